"""Ids are made once, batches fit, and only what is safe is sent again."""

from concurrent.futures import ThreadPoolExecutor

import grpc
import pytest
from conftest import build
from nodes import CLIENTS, PATIENCE, Wire, free_address, wait_until


def timeline(node, workspace, customer_id):
    return node.run("--workspace", workspace, "customer", "timeline", customer_id).stdout


def test_an_event_whose_answer_is_lost_takes_effect_once(driver, node, workspace):
    with Wire(node.address) as wire:
        driver.do("connect", address=wire.address, workspace=workspace)
        wire.mute_after = b"unheard"
        tracked = driver.begin("track", customer_id="ann", name="unheard")
        wait_until("the event", lambda: "event unheard" in timeline(node, workspace, "ann"))
        wire.cut()
        assert tracked.result(PATIENCE)["status"] == "duplicate"
    assert timeline(node, workspace, "ann").count("event unheard") == 1


def test_a_change_whose_answer_is_lost_is_not_made_again(driver, node, workspace):
    event = {"workspace": workspace, "customerId": "ann", "id": "1", "name": "unheard"}
    with Wire(node.address) as wire:
        driver.do("connect", address=wire.address)
        wire.mute_after = b"unheard"
        called = driver.begin("call", service="IngestService", method="Ingest", request={"events": [event]})
        wait_until("the event", lambda: "event unheard" in timeline(node, workspace, "ann"))
        wire.cut()
        error = called.exception(PATIENCE)
    assert (error.kind, error.reason, error.retry) == ("UnavailableError", "OUTCOME_UNKNOWN", True)


def test_a_worker_leaves_a_node_that_falls_silent(driver, node, workspace):
    with Wire(node.address) as wire:
        driver.do("connect", address=wire.address, workspace=workspace)
        driver.do("ingest", events=[{"customer_id": "ann", "name": "note", "properties": {"n": n}} for n in (1, 2)])
        working = driver.begin("work", channels=["push"], credit=1)
        first = driver.effect()
        wire.mute()
        driver.answer(first)
        second = driver.effect()
        driver.answer(second)
        driver.stop(working)
    assert [(effect["rendered"]["body"], effect["attempt"]) for effect in (first, second)] == [("1", 1), ("2", 1)]


def test_events_are_cut_into_batches_by_number_and_by_bytes(library):
    # More than 1,000, and more than the 4 MiB of a request among the first 1,000.
    sizes = [30_000] * 145 + [0] * 1_001
    events = [
        {"customer_id": f"c{n % 20}", "name": "seen", "properties": {"x": "x" * size}} for n, size in enumerate(sizes)
    ]
    results = library.do("ingest", events=events, history=True)
    assert {result["status"] for result in results} == {"accepted"}
    assert len({result["id"] for result in results}) == len(events)


def test_more_events_of_one_customer_than_its_mailbox_holds_need_no_pause(driver, node, workspace):
    driver.do("connect", address=node.address, workspace=workspace, retry_for=0)
    results = driver.do("ingest", events=[{"customer_id": "ann", "name": "seen"}] * 200, history=True)
    assert [result["status"] for result in results] == ["accepted"] * 200


@pytest.fixture
def rejecting_node(monkeypatch):
    """The address of a mock that rejects the events of `bot`, with the event's name as the reason code."""
    build("python")
    monkeypatch.syspath_prepend(CLIENTS / "python")
    from journeyd import api

    def result(event):
        if event.customer_id != "bot":
            return api.EventResult(status=api.EventResult.STATUS_ACCEPTED)
        return api.EventResult(status=api.EventResult.STATUS_REJECTED, reason=event.name, retry=True)

    def ingest(request, _):
        events = api.IngestRequest.FromString(request).events
        return api.IngestResponse(results=map(result, events)).SerializeToString()

    methods: dict = {"Ingest": grpc.unary_unary_rpc_method_handler(ingest)}
    service = grpc.method_handlers_generic_handler("journey.v1.IngestService", methods)
    server, address = grpc.server(ThreadPoolExecutor(1), [service]), free_address()
    server.add_insecure_port(address)
    server.start()
    yield address
    server.stop(None).wait()


@pytest.mark.parametrize(
    ("reason", "later"), [("HOT_CUSTOMER", "accepted"), ("QUARANTINE_FULL", "accepted"), ("NODE_BUSY", "rejected")]
)
def test_only_a_short_rejection_blocks_later_events(driver, rejecting_node, reason, later):
    driver.do("connect", address=rejecting_node, retry_for=0)
    # The last event is in a second batch.
    events = [{"customer_id": "bot", "name": reason}] + [{"customer_id": "ann", "name": "seen"}] * 1_000
    first, *_, last = driver.do("ingest", events=events)
    assert (first["error"]["reason"], first["error"]["retry"]) == (reason, True)
    assert last["status"] == later


def test_history_enters_no_journey(library, node, workspace):
    library.do("ingest", events=[{"customer_id": "ann", "name": "note", "properties": {"n": 1}}], history=True)
    told = timeline(node, workspace, "ann")
    assert "note" in told and "entered" not in told


def test_a_workspace_over_its_rate_is_waited_for(driver, node, workspace):
    events = [{"customer_id": workspace, "name": "seen"}] * 20
    driver.do("connect", address=node.address, workspace="slow", retry_for=0)
    refused = wait_until("a refusal", lambda: driver.do("ingest", events=events)[-1].get("error"))
    assert (refused["kind"], refused["reason"], refused["retry"]) == ("OverloadedError", "WORKSPACE_RATE", True)
    assert refused["retry_after"] > 0
    driver.do("connect", address=node.address, workspace="slow")
    assert {result["status"] for result in driver.do("ingest", events=events * 2)} == {"accepted"}
