"""Transactional messages."""

from base64 import b64encode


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


def test_a_worker_receives_the_recipients_headers_and_attachments_of_the_call(library):
    # The file exceeds gRPC's default limit of 4 MiB.
    file = {"filename": "invoice.pdf", "content": b64encode(bytes(range(256)) * 20_000).decode()}
    email = {"cc": ["boss@example.org"], "headers": {"X-Order": "7"}}
    message = {"customer_id": "ann", "content": "code", "data": {"code": 1}, "to": "billing@example.org"}
    library.do("send_message", **message, **email, bcc="archive@example.org", attachments=[file])
    working = library.begin("work", channels=["email"])
    effect = library.effect()
    expected = email | {"address": "billing@example.org", "bcc": ["archive@example.org"]}
    assert {name: effect[name] for name in expected} == expected
    assert effect["attachments"] == [file | {"contentType": "application/pdf"}]
    library.answer(effect, returns=None)
    library.stop(working)
    assert library.refused("send_message", **message, headers={"Bcc": "eve@example.org"}).fields[0][0] == "headers"
