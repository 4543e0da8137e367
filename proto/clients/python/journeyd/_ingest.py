"""Sends events in their order, each with the same id until it has an answer that stands."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from uuid import uuid4

from journeyd import api
from journeyd._batches import batches
from journeyd._errors import InvalidArgumentError, JourneydError, UnavailableError, of_result
from journeyd._event import Event, EventResult, to_wire
from journeyd._nodes import Backoff, Nodes

# The node takes nothing of a partition behind what failed for now.
_IN_ORDER = (("journey-in-order", "1"),)

# An event with its place among the results.
_Numbered = tuple[int, api.CustomerEvent]


def _should_retry_now(error: JourneydError) -> bool:
    """Excludes the rejections that can last for days, because they would block all other customers."""
    has_too_many_ids = error.reason == "HOT_CUSTOMER" and error.retry_after == 0
    return error.retry and not has_too_many_ids and error.reason != "QUARANTINE_FULL"


class Ingest:
    """One list of events on its way. One request is under way at a time, so that none overtakes another."""

    def __init__(self, nodes: Nodes, events: Iterable[Event], history: bool) -> None:
        self._nodes = nodes
        self._mode = api.IngestMode.INGEST_MODE_HISTORY if history else api.IngestMode.INGEST_MODE_LIVE
        self._events = [replace(event, id=str(uuid4())) if event.id is None else event for event in events]
        self._results: dict[int, EventResult] = {}

    async def run(self, workspace: str, source: str) -> list[EventResult]:
        is_given_up = False
        for batch in batches(self._encoded(workspace, source), lambda numbered: numbered[1].ByteSize()):
            if is_given_up:
                message = "not sent, since an earlier event failed; send that one again first"
                for at, _ in batch:
                    self._reject(at, UnavailableError(message, "RETRY_IN_ORDER"))
            else:
                is_given_up = not await self._send(batch)
        return [self._results[at] for at in range(len(self._events))]

    def _encoded(self, workspace: str, source: str) -> Iterator[_Numbered]:
        for at, event in enumerate(self._events):
            try:
                yield at, to_wire(event, workspace, source)
            except InvalidArgumentError as error:
                self._reject(at, error)

    async def _send(self, batch: list[_Numbered]) -> bool:
        """Whether each event has an answer that stands."""
        backoff = Backoff(self._nodes.retry_for)
        while True:
            await self._attempt(batch)
            errors = {at: error for at, _ in batch if (error := self._results[at].error) and _should_retry_now(error)}
            if not errors:
                return True
            has_progress = len(errors) < len(batch)
            if has_progress:
                backoff = Backoff(self._nodes.retry_for)
            batch = [numbered for numbered in batch if numbered[0] in errors]
            first = next(iter(errors.values()))
            # A full mailbox has room again once the customer's earlier events have their results.
            if has_progress and first.reason == "HOT_CUSTOMER":
                continue
            if not await backoff.wait(first):
                return False

    async def _attempt(self, batch: list[_Numbered]) -> None:
        request = api.IngestRequest(events=[event for _, event in batch], mode=self._mode)
        try:
            response = await self._nodes.attempt(api.IngestService.Ingest, request, _IN_ORDER)
        except JourneydError as error:
            error.events = self._events
            is_too_large = len(batch) == 1 and any(field == "request" for field, _ in error.fields)
            if not (error.retry or is_too_large):
                raise
            for at, _ in batch:
                self._reject(at, error)
            return
        for (at, _), result in zip(batch, response.results, strict=True):
            if result.status == api.EventResult.STATUS_ACCEPTED:
                event, warnings = self._events[at], tuple(result.warnings)
                self._results[at] = EventResult(event, "accepted", result.reason, None, result.index, warnings)
            elif result.status == api.EventResult.STATUS_DUPLICATE:
                self._results[at] = EventResult(self._events[at], "duplicate", result.reason, None, result.index)
            else:
                self._reject(at, of_result(result.message, result.reason, result.retry, result.retry_after_ms))

    def _reject(self, at: int, error: JourneydError) -> None:
        error.events = self._events
        before = self._results.get(at)
        # That one attempt may have taken effect stays true, whatever keeps the next from doing so.
        if not (before and before.reason == "OUTCOME_UNKNOWN" and error.retry):
            self._results[at] = EventResult(self._events[at], "rejected", error.reason, error)
