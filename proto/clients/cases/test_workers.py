"""What a handler does becomes the outcome; credit holds, and a stop leaves nothing claimed."""

import time

import pytest
from nodes import CLIENTS, PATIENCE, Node, wait_until
from test_values import traits_with


def notes(customers):
    return [{"customer_id": customer_id, "name": "note", "properties": {"n": 1}} for customer_id in customers]


def open_effects(library, workspace):
    listed = library.do("call", service="CustomerService", method="ListCustomers", request={"workspace": workspace})
    return sum(customer.get("openEffects", 0) for customer in listed["customers"])


def timeline(library, workspace, customer_id):
    request = {"workspace": workspace, "customerId": customer_id}
    entries = library.do("call", service="CustomerService", method="GetTimeline", request=request)["entries"]
    return "\n".join(entry["text"] for entry in entries)


def test_a_message_comes_rendered_and_is_sent_or_delivered(library, workspace):
    library.do("track", customer_id="ann", name="identify", properties={"email": "ann@shop.example"})
    library.do("track", customer_id="ann", name="parcel", properties={"n": 7})
    working = library.begin("work", channels=["push"])
    effect = library.effect()
    assert (effect["kind"], effect["channel"], effect["journey"], effect["step"]) == (
        "message",
        "push",
        "parcel",
        "tell",
    )
    assert (effect["rendered"], effect["traits"]) == ({"body": "7"}, {"email": "ann@shop.example"})
    assert effect["until"] < effect["send_by"]
    assert library.do("confirm", ticket=effect["ticket"])
    library.answer(effect, returns={"$": "delivered"})
    traits_with(library, "arrived")
    assert not library.do("confirm", ticket=effect["ticket"])
    library.do("track", customer_id="bob", name="parcel", properties={"n": 8})
    library.answer(library.effect(), returns="what the provider said")
    library.stop(working)
    assert "sent" in timeline(library, workspace, "bob")
    assert library.do("traits", customer_id="bob") == {}


def test_failures_for_now_come_again_and_for_good_go_on(library, workspace):
    library.do("ingest", events=notes(["ann", "bob", "cem"]))
    working = library.begin("work", channels=["push", "sms"])
    first = {effect["customer_id"]: effect for effect in (library.effect() for _ in range(3))}
    begun = time.time()
    library.answer(first["ann"], raises="FailForNow", reason="too many requests", retry_after=2)
    library.answer(first["bob"], raises="a bug", reason="é" * 600)
    library.answer(first["cem"], raises="FailForGood", reason="no such device")
    again = {}
    for _ in range(3):
        effect = library.effect()
        again[effect["customer_id"]] = effect | {"after": time.time() - begun}
        library.answer(effect)
    library.stop(working)
    for name in ("ann", "bob"):
        assert (again[name]["id"], again[name]["attempt"]) == (first[name]["id"], 2)
    assert again["ann"]["after"] > 1.9 and again["cem"]["channel"] == "sms"
    assert "no such device" in timeline(library, workspace, "cem")
    assert open_effects(library, workspace) == 0


@pytest.mark.parametrize("size", [None, 20_000, 5_000_000])
def test_an_answer_that_cannot_be_kept_fails_its_step(library, size):
    library.do("track", customer_id="ann", name="echo")
    working = library.begin("work", queues=["echo"])
    library.answer(library.effect(), returns="x" * size if size else {"$": "set"})
    library.stop(working)
    assert library.do("traits", customer_id="ann") == {"failed": True}


def test_a_stop_waits_for_handlers_and_gives_back_the_rest(driver, programs, tmp_path):
    # A node of its own, whose metrics count nothing else.
    with Node(programs, tmp_path) as node:
        node.publish(CLIENTS / "cases/journeys.yaml")
        driver.do("connect", address=node.address)
        driver.do("ingest", events=notes(f"c{n}" for n in range(12)))
        working = driver.begin("work", channels=["push"], credit=5, concurrency=2)
        done, undone = driver.effect(), driver.effect()
        wait_until("the credit to be used", lambda: node.effects("handed_over") >= 5)
        driver.do("stop")
        assert not working.done()
        driver.answer(done)
        driver.answer(undone, raises="GiveBack")
        working.result(PATIENCE)
        assert driver.effects.empty() and open_effects(driver, "") == 11
        wait_until("three that waited, and the one, to be given back", lambda: node.effects("returned") == 4)
        assert node.effects("handed_over") == 5

        working = driver.begin("work", channels=["push"])
        rest = [driver.effect() for _ in range(11)]
        for effect in rest:
            driver.answer(effect)
        driver.stop(working)
        assert len({effect["id"] for effect in [done, undone, *rest]}) == 12 and open_effects(driver, "") == 0


def test_a_stop_waits_no_longer_than_its_grace(library):
    library.do("ingest", events=notes(["ann"]))
    working = library.begin("work", channels=["push"], grace=0.1)
    hanging = library.effect()
    library.stop(working)
    library.answer(hanging)


def test_what_waits_beyond_its_send_by_is_not_begun(library, workspace):
    library.do("ingest", events=notes(["ann"]))
    working = library.begin("work", channels=["push"], concurrency=1)
    holding_up = library.effect()
    library.do("track", customer_id="bob", name="flash", properties={"n": 1})
    traits_with(library, "late", "bob")
    library.do("ingest", events=notes(["cem"]))
    library.answer(holding_up)
    effect = library.effect()
    library.answer(effect)
    assert effect["customer_id"] == "cem"
    wait_until("nothing to be open", lambda: open_effects(library, workspace) == 0)
    library.stop(working)
    assert library.effects.empty()


def test_a_message_with_an_address_has_a_token(library):
    library.do("track", customer_id="ann", name="identify", properties={"phone": "+14155550100"})
    library.do("track", customer_id="ann", name="text")
    working = library.begin("work", channels=["sms"])
    effect = library.effect()
    assert len(effect["message_token"]) == 48
    library.answer(effect)
    library.stop(working)
