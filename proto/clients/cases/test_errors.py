"""Refusals are errors of a type, with reason and fields; and every call of the API can be made."""

import re
from datetime import UTC, datetime, timedelta

import pytest
from nodes import CLIENTS, free_address


def test_an_event_that_is_rejected_raises_with_the_nodes_reason(library):
    error = library.refused("track", customer_id="ann", name="seen", occurred_at=datetime.now(UTC) + timedelta(days=3))
    assert (error.kind, error.reason, error.retry) == ("RejectedError", "occurred_in_future", False)
    error = library.refused("track", customer_id="ann", name="seen", id="")
    assert (error.reason, error.message) == ("event_id_invalid", "event id is empty; give it at least one character")


def test_a_bad_event_stops_no_other(library):
    properties = [{}, {"x": {"$": "nan"}}, {"x": "x" * 140_000}, {"x": "x" * 5_000_000}, {}]
    results = library.do("ingest", events=[{"customer_id": "ann", "name": "seen", "properties": p} for p in properties])
    assert [result["status"] for result in results] == ["accepted", "rejected", "rejected", "rejected", "accepted"]
    kinds = [result["error"]["kind"] for result in results[1:4]]
    assert kinds == ["InvalidArgumentError", "RejectedError", "InvalidArgumentError"]
    assert library.do("ingest", events=[]) == []


def test_a_request_that_does_not_fit_names_its_fields(library):
    error = library.refused("call", service="IngestService", method="Ingest", request={})
    assert (error.kind, error.reason, error.retry) == ("InvalidArgumentError", "INVALID_ARGUMENT", False)
    assert error.fields == [["events", "contains 0 events, 1 to 1000 are allowed"]]
    error = library.refused("work", channels=["push"], credit=10_001)
    assert error.fields == [["credit", "is 10001, at most 10000 is allowed"]]
    assert library.refused("work").fields[0][0] == "handlers"


def test_what_is_not_there_is_not_found(library):
    error = library.refused("enroll", customer_id="ann", journey="nowhere")
    assert (error.kind, error.reason) == ("NotFoundError", "NOT_FOUND")


@pytest.mark.parametrize("address", ["", "localhost", "ftp://127.0.0.1:1", "http://127.0.0.1:1,https://127.0.0.1:2"])
def test_an_address_that_is_none_is_refused_at_once(driver, address):
    assert driver.refused("connect", address=address).fields[0][0] == "address"


def test_where_nobody_answers_the_error_says_where_and_keeps_the_id(driver, node, workspace):
    address = free_address()
    driver.do("connect", address=address, retry_for=0.2)
    error = driver.refused("track", customer_id="ann", name="seen")
    assert (error.kind, error.reason, error.retry) == ("UnavailableError", "UNREACHABLE", True)
    assert f"no journeyd answers at {address}" in error.message
    driver.do("connect", address=f"{address}, http://{node.address}", workspace=workspace)
    statuses = [driver.do("track", customer_id="ann", name="seen", id=error.ids[0])["status"] for _ in range(2)]
    assert statuses == ["accepted", "duplicate"]


def test_every_call_of_the_api_is_there(library):
    expected = set()
    for file in CLIENTS.parent.glob("journey/v1/*.proto"):
        for service, body in re.findall(r"(?ms)^service (\w+) \{(.*?)^\}", file.read_text()):
            expected |= {f"{service}/{method}" for method in re.findall(r"(?m)^\s*rpc (\w+)", body)}
    assert len(expected) > 80 and set(library.do("methods")) == expected
    listed = library.do("call", service="JourneyService", method="ListJourneys", request={})
    assert "echo" in [journey["id"] for journey in listed["journeys"]]


def test_streams_of_the_api_answer_and_refuse(library, workspace):
    event = {"workspace": workspace, "customerId": "ann", "id": "1", "name": "seen"}
    requests = [{"batch": batch, "events": [event]} for batch in ("1", "2")]
    responses = library.do("stream", service="IngestService", method="IngestStream", requests=requests)
    assert [response["results"][0]["status"] for response in responses] == ["STATUS_ACCEPTED", "STATUS_DUPLICATE"]
    error = library.refused("stream", service="BackupService", method="CreateBackup", request={})
    assert error.reason in ("FAILED_PRECONDITION", "INVALID_ARGUMENT") and "backup" in error.message


def test_an_opt_out_that_was_widened_has_a_warning(library):
    result = library.do("track", customer_id="ann", name="unsubscribed", properties={"channel": "pigeon"})
    assert (result["status"], result["warnings"]) == ("accepted", ["unknown_channel"])
    assert library.do("track", customer_id="ann", name="unsubscribed")["warnings"] == []
