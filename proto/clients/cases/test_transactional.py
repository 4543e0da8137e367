"""Transactional messages."""


def test_a_transactional_message_is_sent_once_and_has_a_status(library):
    message = {"customer_id": "ann", "content": "code", "idempotency_key": "first", "data": {"code": 2**53 + 1}}
    message |= {"traits": {"email": "ann@example.org"}, "channels": ["email"]}
    first, again = library.do("send_message", **message), library.do("send_message", **message)
    [message_id] = [value for name, value in first.items() if name in ("message_id", "messageId")]
    assert again == first | {"duplicate": True}
    status = library.do("message_status", message_id=message_id)
    assert (status["status"], status["channel"]) == ("MESSAGE_STATUS_QUEUED", "email")

    error = library.refused("send_message", **message | {"data": {"code": 2**53}})
    assert (error.kind, error.fields[0][0]) == ("InvalidArgumentError", "idempotency_key")
    assert library.refused("send_message", customer_id="ann", content="code").fields[0][0] == "data"
    assert library.refused("send_message", customer_id="ann", content="missing").kind == "NotFoundError"
