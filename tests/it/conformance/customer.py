"""A customer whose messages a test sends and inspects."""

import datetime
import itertools
import time
from collections.abc import Callable
from typing import Any

from kit import Fixture, Site, email_of, phone_of

EVENT_IDS = itertools.count()


def wait_for(read: Callable[[], Any], *expected: Any) -> None:
    """Waits until `read` returns one of the expected values."""
    deadline = time.monotonic() + 60
    while (found := read()) not in expected:
        assert time.monotonic() < deadline, f"expected one of {expected}, found {found}"
        time.sleep(0.05)


def ingest(site: Site, workspace: str, customer: str, events: list[tuple[str, dict]], event_id: str = "") -> None:
    now = datetime.datetime.now(datetime.UTC).isoformat()
    common = {"workspace": workspace, "customerId": customer, "source": "shop", "occurredAt": now}
    batch = [common | {"id": event_id or str(next(EVENT_IDS)), "name": name, "properties": it} for name, it in events]
    results = site.call("IngestService/Ingest", events=batch)["results"]
    assert not any(result["status"].endswith("REJECTED") for result in results), results


class Customer:
    """A customer who is reachable through all `fixtures`. The event `journey` starts the journey of that name."""

    def __init__(self, name: str, workspace: str, journey: str, *fixtures: Fixture):
        self.name, self.workspace, self.journey, self.site = name, workspace, journey, fixtures[0].site
        events = [("identify", {"email": email_of(name), "phone": phone_of(name)})]
        ingest(self.site, workspace, name, events + [event for it in fixtures for event in it.events(name)])

    def send(self) -> None:
        ingest(self.site, self.workspace, self.name, [(self.journey, {})])

    def messages(self) -> list[str]:
        """`CHANNEL STATUS` for each message, oldest first."""
        request = {"workspace": self.workspace, "customerId": self.name, "journey": self.journey}
        journeys = self.site.call("CustomerService/ExplainCustomer", **request).get("journeys", [])
        messages = [it for found in journeys for it in found.get("messages", [])]
        messages.sort(key=lambda it: int(it["effect"]))
        return [f"{it.get('channel')} {it['status'].removeprefix('MESSAGE_STATUS_').lower()}" for it in messages]

    def expect(self, *messages: str) -> None:
        wait_for(self.messages, list(messages))
