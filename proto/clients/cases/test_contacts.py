"""Contacts that the application makes itself: check, reserve, confirm and release."""

from datetime import datetime

CALL = {"customer_id": "ann", "channel": "phone_call", "purpose": "sales", "sender": "crm"}


def test_a_reservation_holds_the_only_place_until_it_is_released(library):
    assert library.do("check_contact", **CALL)["reason"] == "REASON_UNKNOWN_CUSTOMER"
    library.do("track", customer_id="ann", name="seen")
    assert library.do("check_contact", **CALL) == {"allowed": True, "channel": "phone_call"}

    first = library.do("reserve_contact", **CALL, id=7, ttl=90.5)
    assert library.do("reserve_contact", **CALL, id=7) == first
    held = first["reservation"]
    ttl = datetime.fromisoformat(held["expiresAt"]) - datetime.fromisoformat(held["updatedAt"])
    assert (held["state"], held["sender"], ttl.total_seconds()) == ("STATE_OPEN", "crm", 90.5)
    denied = library.do("reserve_contact", **CALL)["decision"]
    assert (denied["reason"], denied["cap"], denied["retryAt"]) == ("REASON_CAP_REACHED", "calls", held["expiresAt"])
    released = library.do("release_contact", customer_id="ann", reservation_id=held["reservationId"])
    assert released["state"] == "STATE_RELEASED"

    second = library.do("reserve_contact", **CALL | {"channel": ["letter", "phone_call"]})["reservation"]
    confirmed = library.do("confirm_contact", customer_id="ann", reservation_id=second["reservationId"])
    assert (confirmed["state"], confirmed["channel"]) == ("STATE_CONFIRMED", "letter")
    error = library.refused("confirm_contact", customer_id="bob", reservation_id=second["reservationId"])
    assert error.reason == "NOT_FOUND"
