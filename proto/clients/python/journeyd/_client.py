"""The blocking client, which runs the asyncio client in a background thread."""

import asyncio
import os
import threading
from collections.abc import AsyncIterator, Callable, Coroutine, Generator, Iterable, Mapping, Sequence
from datetime import datetime
from typing import Any, Self, TypeVar, overload

from journeyd import _limits as limits
from journeyd import api
from journeyd._async_client import AsyncClient
from journeyd._effect import Effect
from journeyd._event import Event, EventResult, Id
from journeyd._method import DuplexMethod, Method, Request, Response, StreamMethod
from journeyd._worker import Worker, WorkerOptions

Result = TypeVar("Result")


class Client:
    """`AsyncClient` with blocking calls; see that class for details. Thread-safe."""

    def __init__(
        self,
        address: str | Sequence[str] = "127.0.0.1:7701",
        *,
        token: str | Callable[[], str] | None = None,
        ca_file: str | os.PathLike[str] | None = None,
        workspace: str = "",
        source: str = "",
        retry_for: float = limits.RETRY_FOR_DEFAULT,
    ) -> None:
        self._client = AsyncClient(
            address, token=token, ca_file=ca_file, workspace=workspace, source=source, retry_for=retry_for
        )
        self._lock = threading.Lock()
        self._running: tuple[asyncio.AbstractEventLoop, threading.Thread] | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the connections. Wait for workers and calls to finish first."""
        with self._lock:
            running, self._running = self._running, None
        if running and running[1].is_alive():
            loop, thread = running
            asyncio.run_coroutine_threadsafe(self._close(), loop).result()
            loop.call_soon_threadsafe(loop.stop)
            thread.join()
            loop.close()

    def track(
        self,
        customer_id: Id,
        name: str,
        properties: Mapping[str, object] | None = None,
        *,
        id: Id | None = None,
        occurred_at: datetime | None = None,
    ) -> EventResult:
        """Sends one event, and returns when it is durable. Raises if the event is rejected."""
        return self._wait(self._client.track(customer_id, name, properties, id=id, occurred_at=occurred_at))

    def identify(
        self,
        customer_id: Id,
        traits: Mapping[str, object],
        *,
        id: Id | None = None,
        occurred_at: datetime | None = None,
    ) -> EventResult:
        """Sets traits, and returns when they are durable. `None` removes a trait, and a newer value stays."""
        return self.track(customer_id, "identify", traits, id=id, occurred_at=occurred_at)

    def ingest(self, events: Iterable[Event], *, history: bool = False) -> list[EventResult]:
        """Sends any number of events, in order per customer. Not atomic: check the result of each event."""
        # Read in the caller's thread: what yields them may block, or belong to it.
        return self._wait(self._client.ingest(list(events), history=history))

    def enroll(
        self, customer_id: Id, journey: str, input: Mapping[str, object] | None = None, *, id: Id | None = None
    ) -> api.EnrollResult:
        """Enrolls a customer in a journey with `api: enroll`, once for each `id`.

        Raises if the entry rules reject the customer.
        """
        return self._wait(self._client.enroll(customer_id, journey, input, id=id))

    def send_message(
        self,
        customer_id: Id,
        content: str,
        data: Mapping[str, object] | None = None,
        *,
        idempotency_key: Id | None = None,
        traits: Mapping[str, object] | None = None,
        channels: Sequence[str] = (),
        purpose: str = "",
        ttl_seconds: int = 0,
        allow_message_log: bool = False,
        to: str = "",
        cc: str | Sequence[str] = (),
        bcc: str | Sequence[str] = (),
        headers: Mapping[str, str] | None = None,
        attachments: Sequence[api.Attachment] = (),
    ) -> api.SendMessageResponse:
        """Sends a transactional message, once for each `idempotency_key`.

        Raises if the content is missing or cannot be rendered. Check `status` for a suppressed address: it equals
        both a name, such as `"suppressed"`, and the value of `api.MessageStatus`. `to` names the recipient without
        changing the profile.
        """
        call = self._client.send_message(
            customer_id,
            content,
            data,
            idempotency_key=idempotency_key,
            traits=traits,
            channels=channels,
            purpose=purpose,
            ttl_seconds=ttl_seconds,
            allow_message_log=allow_message_log,
            to=to,
            cc=cc,
            bcc=bcc,
            headers=headers,
            attachments=attachments,
        )
        return self._wait(call)

    def message_status(self, message_id: str) -> api.GetMessageStatusResponse:
        """Returns the status of a transactional message."""
        return self._wait(self._client.message_status(message_id))

    def decide(
        self, customer_id: Id, placement: str, context: Mapping[str, object] | None = None
    ) -> api.DecideResponse:
        """Decides which content to show now. The first of `arms` is the one to show."""
        return self._wait(self._client.decide(customer_id, placement, context))

    def check_contact(
        self, customer_id: Id, channel: str | Sequence[str], purpose: str, *, sender: str = ""
    ) -> api.ContactDecision:
        """Returns whether the customer may be contacted now, and reserves nothing."""
        return self._wait(self._client.check_contact(customer_id, channel, purpose, sender=sender))

    def reserve_contact(
        self,
        customer_id: Id,
        channel: str | Sequence[str],
        purpose: str,
        *,
        sender: str = "",
        id: Id | None = None,
        ttl: float | None = None,
    ) -> api.ReserveContactResponse:
        """Reserves a place under the frequency caps for `ttl` seconds, once for each `id`.

        Contact the customer only if `decision.allowed` is true. Then confirm or release the reservation.
        """
        return self._wait(self._client.reserve_contact(customer_id, channel, purpose, sender=sender, id=id, ttl=ttl))

    def confirm_contact(self, customer_id: Id, reservation_id: str) -> api.ContactReservation:
        """Reports that the customer was contacted. The contact counts even if the reservation has expired."""
        return self._wait(self._client.confirm_contact(customer_id, reservation_id))

    def release_contact(self, customer_id: Id, reservation_id: str) -> api.ContactReservation:
        """Reports that the customer was not contacted, and frees the place."""
        return self._wait(self._client.release_contact(customer_id, reservation_id))

    def traits(self, customer_id: Id, *, after: EventResult | None = None) -> dict[str, Any]:
        """Returns a customer's traits. With `after`, waits until that event is visible."""
        return self._wait(self._client.traits(customer_id, after=after))

    def confirm(self, effect: Effect) -> bool:
        """Checks with a quorum whether this worker still holds the claim on an effect."""
        return self._wait(self._client.confirm(effect))

    def worker(
        self,
        name: str = "python",
        *,
        credit: int = limits.CREDIT_DEFAULT,
        concurrency: int = limits.CONCURRENCY_DEFAULT,
        grace: float = limits.GRACE_DEFAULT,
    ) -> Worker:
        """Creates a worker that holds at most `credit` effects and runs `concurrency` handlers at once, in threads."""
        options = WorkerOptions(self._client._workspace, name, credit, concurrency, grace)
        return Worker(self._client._nodes, options, self._wait)

    def call(self, method: Method[Request, Response], request: Request, *, repeat: bool = False) -> Response:
        """Calls any method of `journeyd.api`.

        After an unknown outcome the call is retried only if it is a read or `repeat` is set.
        """
        return self._wait(self._client.call(method, request, repeat=repeat))

    @overload
    def stream(
        self, method: StreamMethod[Request, Response], request: Request, /
    ) -> Generator[Response, None, None]: ...

    @overload
    def stream(
        self, method: DuplexMethod[Request, Response], requests: Iterable[Request], /
    ) -> Generator[Response, None, None]: ...

    def stream(self, method: Any, sent: Any, /) -> Generator[Any, None, None]:
        """Calls any server-streaming method of `journeyd.api`."""
        responses = self._client.stream(method, _from_thread(sent) if isinstance(method, DuplexMethod) else sent)

        async def next_response() -> Any:
            return await anext(responses, None)

        try:
            while (response := self._wait(next_response())) is not None:
                yield response
        finally:
            self._wait(responses.aclose())

    async def _close(self) -> None:
        await self._client.close()
        await asyncio.get_running_loop().shutdown_asyncgens()

    def _wait(self, call: Coroutine[Any, Any, Result]) -> Result:
        with self._lock:
            # No thread outlives a fork.
            if self._running is None or not self._running[1].is_alive():
                loop = asyncio.new_event_loop()
                self._running = loop, threading.Thread(target=loop.run_forever, name="journeyd", daemon=True)
                self._running[1].start()
            future = asyncio.run_coroutine_threadsafe(call, self._running[0])
        try:
            return future.result()
        finally:
            future.cancel()


async def _from_thread(items: Iterable[Result]) -> AsyncIterator[Result]:
    iterator = iter(items)
    while (item := await asyncio.to_thread(next, iterator, None)) is not None:
        yield item
