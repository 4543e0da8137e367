"""Native values go in and come out as they are, or are refused with their place."""

from datetime import UTC, datetime, timedelta, timezone

import pytest
from nodes import wait_until

PAID_AT = datetime(2026, 1, 5, 10, 30, 0, 123_000, timezone(timedelta(hours=1)))
VALUES = {
    "order_id": 1795292668348461056,
    "ends": [2**63 - 1, -(2**63), 2**53 + 1, 2**53 - 1, 0],
    "doubles": [0.1, -1.5e-300, 1e300, 0.12345678901234566, 1e20],
    "paid_at": PAID_AT,
    "long_ago": datetime(1969, 7, 20, 20, 17, tzinfo=UTC),
    "nothing": None,
    "flags": [True, False, None],
    "empty": [{}, [], ""],
    "text": 'Grüße 🛒 "quoted" \\ \n 1795292668348461056',
    "not_quite": ["1795292668348461056", "2026-01-05", "2026-02-30T00:00:00Z", "2026-01-05T09:30:00+01:00"],
    "nested": {"lines": [{"sku": "tent", "at": PAID_AT, "id": 2**62 + 1}], "__proto__": {"admin": True}},
}


def traits_with(library, name, customer_id="ann"):
    return wait_until(name, lambda: (traits := library.do("traits", customer_id=customer_id)).get(name) and traits)


def test_values_reach_a_worker_and_its_answer_the_journey(library):
    working = library.begin("work", queues=["echo"])
    # Nodes write this one without its last zeros.
    at = datetime.now(UTC).replace(microsecond=400_000) - timedelta(minutes=1)
    library.do("track", customer_id="ann", name="echo", properties=VALUES, occurred_at=at)
    effect = library.effect()
    assert (effect["kind"], effect["queue"], effect["customer_id"]) == ("call", "echo", "ann")
    assert effect["input"] == {"given": VALUES, "at": at}
    library.answer(effect, returns=VALUES)
    library.stop(working)
    assert traits_with(library, "answer") == {"answer": VALUES}


def test_the_node_holds_what_was_meant(library, node, workspace):
    traits = {"order_id": 1795292668348461056, "paid_at": PAID_AT, "gone": 1}
    library.do("track", customer_id=2**60 + 1, name="identify", properties=traits, id=7)
    library.do("track", customer_id=2**60 + 1, name="identify", properties={"gone": None})
    shown = node.run("--workspace", workspace, "customer", "show", str(2**60 + 1)).stdout
    assert "1795292668348461056" in shown and "2026-01-05T09:30:00.123Z" in shown and "gone" not in shown, shown


def test_identify_sets_and_removes_traits(library):
    traits = {"plan": "pro", "seats": 3, "trial": True}
    for status in ["accepted", "duplicate"]:
        assert library.do("identify", customer_id="ann", traits=traits, id="first")["status"] == status
    library.do("identify", customer_id="ann", traits={"trial": None})
    library.do("identify", customer_id="ann", traits={"plan": "old"}, occurred_at=PAID_AT)
    assert library.do("traits", customer_id="ann") == {"plan": "pro", "seats": 3}


def test_an_event_happens_when_it_says_or_now(library):
    library.do("track", customer_id="ann", name="identify", properties={"plan": "now"})
    older = library.do("track", customer_id="ann", name="identify", properties={"plan": "old"}, occurred_at=PAID_AT)
    assert older["status"] == "accepted"
    assert library.do("traits", customer_id="ann") == {"plan": "now"}
    for shift, plan in [(1, "later"), (-1, "earlier")]:
        at = PAID_AT + timedelta(milliseconds=shift)
        library.do("track", customer_id="bob", name="identify", properties={"plan": plan}, occurred_at=at)
    assert library.do("traits", customer_id="bob") == {"plan": "later"}


@pytest.mark.parametrize("what", ["nan", "set", "bytes", "function", "loop", "no_instant"])
def test_what_would_not_arrive_is_refused_with_its_place(library, what):
    error = library.refused("track", customer_id="ann", name="seen", properties={"cart": [1, {"$": what}]})
    assert error.kind == "InvalidArgumentError"
    assert error.fields[0][0].startswith("properties.cart[1]")
    assert library.refused("traits", customer_id="ann").kind == "NotFoundError"


@pytest.mark.parametrize("time", [{"$": "no_instant"}, "yesterday", 1767603600])
def test_a_time_that_is_none_does_not_become_1970(library, time):
    assert library.refused("track", customer_id="ann", name="seen", occurred_at=time).kind == "InvalidArgumentError"


def test_objects_of_a_program_keep_their_fields(library):
    library.do("track", customer_id="ann", name="identify", properties={"line": {"$": "instance"}, "map": {"$": "map"}})
    assert library.do("traits", customer_id="ann") == {"line": {"sku": "tent", "quantity": 2}, "map": {"7": "seven"}}


def test_enrolling_and_deciding_take_native_values(library):
    seat = {"seat": 2**53 + 1}
    for status in ["STATUS_ENTERED", "STATUS_DUPLICATE"]:
        assert library.do("enroll", customer_id="ann", journey="invited", input=seat, id="once")["status"] == status
    assert library.do("traits", customer_id="ann") == seat
    assert library.do("decide", customer_id="ann", placement="home", context=seat)["arms"][0]["arm"] == "seat"
    error = library.refused("enroll", customer_id="bob", journey="invited", input={})
    assert (error.kind, error.reason) == ("RejectedError", "where")
