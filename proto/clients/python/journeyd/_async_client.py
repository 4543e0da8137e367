"""The asyncio client."""

import os
from collections.abc import AsyncGenerator, AsyncIterable, Callable, Iterable, Mapping, Sequence
from datetime import datetime
from typing import Any, Self, overload
from uuid import uuid4

import grpc
from google.protobuf.json_format import MessageToDict

from journeyd import _limits as limits
from journeyd import api
from journeyd._effect import Effect
from journeyd._errors import invalid, of_result
from journeyd._event import Event, EventResult, Id, id_text
from journeyd._ingest import Ingest
from journeyd._message_status import readable
from journeyd._method import DuplexMethod, Method, Request, Response, StreamMethod
from journeyd._nodes import Backoff, Nodes
from journeyd._values import object_from_json, to_json
from journeyd._worker import AsyncWorker, WorkerOptions


class AsyncClient:
    """A cluster client. Connects on first use and discovers the other nodes automatically.

    `address` is `host:port`, or several addresses as a list or separated by commas; `https://` or `ca_file` means TLS.
    `token` may be a function, which is called for each request. Transient failures are retried for `retry_for` seconds.
    """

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
        self._nodes = Nodes(address, token, ca_file, retry_for)
        self._workspace = workspace
        self._source = source

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Closes the connections. Stop all workers first."""
        await self._nodes.close()

    async def track(
        self,
        customer_id: Id,
        name: str,
        properties: Mapping[str, object] | None = None,
        *,
        id: Id | None = None,
        occurred_at: datetime | None = None,
    ) -> EventResult:
        """Sends one event, and returns when it is durable. Raises if the event is rejected."""
        [result] = await self.ingest([Event(customer_id, name, properties, id=id, occurred_at=occurred_at)])
        if result.error:
            raise result.error
        return result

    async def identify(
        self,
        customer_id: Id,
        traits: Mapping[str, object],
        *,
        id: Id | None = None,
        occurred_at: datetime | None = None,
    ) -> EventResult:
        """Sets traits, and returns when they are durable. `None` removes a trait, and a newer value stays."""
        return await self.track(customer_id, "identify", traits, id=id, occurred_at=occurred_at)

    async def ingest(self, events: Iterable[Event], *, history: bool = False) -> list[EventResult]:
        """Sends any number of events, in order per customer. Not atomic: check the result of each event.

        With `history` the events update profiles and aggregates but trigger no journey.
        """
        return await Ingest(self._nodes, events, history).run(self._workspace, self._source)

    async def enroll(
        self, customer_id: Id, journey: str, input: Mapping[str, object] | None = None, *, id: Id | None = None
    ) -> api.EnrollResult:
        """Enrolls a customer in a journey with `api: enroll`, once for each `id`.

        Raises if the entry rules reject the customer.
        """
        enrollment = api.Enrollment(
            customer_id=id_text(customer_id, "customer_id"),
            id=id_text(uuid4() if id is None else id, "id"),
            input_json=to_json(input or {}, "input"),
        )
        request = api.EnrollRequest(workspace=self._workspace, journey=journey, customers=[enrollment])
        backoff = Backoff(self._nodes.retry_for)
        while True:
            [result] = (await self.call(api.JourneyService.Enroll, request, repeat=True)).results
            if result.status not in (result.STATUS_REJECTED, result.STATUS_REFUSED):
                return result
            error = of_result(
                result.message, result.reason, result.status == result.STATUS_REFUSED, result.retry_after_ms
            )
            if not (error.retry and await backoff.wait(error)):
                raise error

    async def send_message(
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
        if isinstance(channels, str):
            raise invalid("channels", "is a string; pass a list of channels")
        request = api.SendMessageRequest(
            workspace=self._workspace,
            customer_id=id_text(customer_id, "customer_id"),
            content=content,
            idempotency_key=id_text(uuid4() if idempotency_key is None else idempotency_key, "idempotency_key"),
            data_json=to_json(data or {}, "data"),
            traits_json=to_json(traits or {}, "traits"),
            channels=channels,
            purpose=purpose,
            ttl_seconds=ttl_seconds,
            allow_message_log=allow_message_log,
            to=to,
            cc=[cc] if isinstance(cc, str) else cc,
            bcc=[bcc] if isinstance(bcc, str) else bcc,
            headers=headers,
            attachments=attachments,
        )
        return readable(await self.call(api.MessageService.SendMessage, request, repeat=True))

    async def message_status(self, message_id: str) -> api.GetMessageStatusResponse:
        """Returns the status of a transactional message."""
        request = api.GetMessageStatusRequest(workspace=self._workspace, message_id=message_id)
        return readable(await self.call(api.MessageService.GetMessageStatus, request))

    async def decide(
        self, customer_id: Id, placement: str, context: Mapping[str, object] | None = None
    ) -> api.DecideResponse:
        """Decides which content to show now. The first of `arms` is the one to show."""
        request = api.DecideRequest(
            workspace=self._workspace,
            customer_id=id_text(customer_id, "customer_id"),
            placement=placement,
            context_json=to_json(context or {}, "context"),
        )
        return await self.call(api.DecisionService.Decide, request, repeat=True)

    async def check_contact(
        self, customer_id: Id, channel: str | Sequence[str], purpose: str, *, sender: str = ""
    ) -> api.ContactDecision:
        """Returns whether the customer may be contacted now, and reserves nothing."""
        request = api.CheckContactRequest(
            workspace=self._workspace,
            customer_id=id_text(customer_id, "customer_id"),
            channels=[channel] if isinstance(channel, str) else channel,
            purpose=purpose,
            sender=sender,
        )
        return (await self.call(api.ContactService.CheckContact, request, repeat=True)).decision

    async def reserve_contact(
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
        request = api.ReserveContactRequest(
            workspace=self._workspace,
            customer_id=id_text(customer_id, "customer_id"),
            channels=[channel] if isinstance(channel, str) else channel,
            purpose=purpose,
            sender=sender,
            idempotency_key=id_text(uuid4() if id is None else id, "id"),
        )
        if ttl is not None:
            request.ttl.FromMilliseconds(round(ttl * 1000))
        return await self.call(api.ContactService.ReserveContact, request, repeat=True)

    async def confirm_contact(self, customer_id: Id, reservation_id: str) -> api.ContactReservation:
        """Reports that the customer was contacted. The contact counts even if the reservation has expired."""
        request = api.ConfirmContactRequest(
            workspace=self._workspace, customer_id=id_text(customer_id, "customer_id"), reservation_id=reservation_id
        )
        return (await self.call(api.ContactService.ConfirmContact, request, repeat=True)).reservation

    async def release_contact(self, customer_id: Id, reservation_id: str) -> api.ContactReservation:
        """Reports that the customer was not contacted, and frees the place."""
        request = api.ReleaseContactRequest(
            workspace=self._workspace, customer_id=id_text(customer_id, "customer_id"), reservation_id=reservation_id
        )
        return (await self.call(api.ContactService.ReleaseContact, request, repeat=True)).reservation

    async def traits(self, customer_id: Id, *, after: EventResult | None = None) -> dict[str, Any]:
        """Returns a customer's traits. With `after`, waits until that event is visible."""
        request = api.GetCustomerRequest(workspace=self._workspace, customer_id=id_text(customer_id, "customer_id"))
        request.read.min_index = after.index if after else 0
        customer = (await self.call(api.CustomerService.GetCustomer, request)).customer
        return object_from_json(customer.traits_json or to_json(MessageToDict(customer.traits)))

    async def confirm(self, effect: Effect) -> bool:
        """Checks with a quorum whether this worker still holds the claim on an effect."""
        request = api.ConfirmRequest(effect_id=effect.id, attempt=effect.attempt)
        return (await self.call(api.WorkerService.Confirm, request)).stands

    def worker(
        self,
        name: str = "python",
        *,
        credit: int = limits.CREDIT_DEFAULT,
        concurrency: int = limits.CONCURRENCY_DEFAULT,
        grace: float = limits.GRACE_DEFAULT,
    ) -> AsyncWorker:
        """Creates a worker that holds at most `credit` effects and runs `concurrency` handlers at once.

        When it stops, it waits `grace` seconds for running handlers.
        """
        return AsyncWorker(self._nodes, WorkerOptions(self._workspace, name, credit, concurrency, grace))

    async def call(self, method: Method[Request, Response], request: Request, *, repeat: bool = False) -> Response:
        """Calls any method of `journeyd.api`. The request is sent unchanged, including its `workspace`.

        After an unknown outcome the call is retried only if it is a read or `repeat` is set.
        """
        if not isinstance(request, method.request):
            raise invalid("request", f"is a {type(request).__name__}, and must be an api.{method.request.__name__}")
        return await self._nodes.call(method, request, repeat or method.only_reads)

    @overload
    def stream(
        self, method: StreamMethod[Request, Response], request: Request, /
    ) -> AsyncGenerator[Response, None]: ...

    @overload
    def stream(
        self, method: DuplexMethod[Request, Response], requests: Iterable[Request] | AsyncIterable[Request], /
    ) -> AsyncGenerator[Response, None]: ...

    async def stream(
        self, method: StreamMethod[Any, Any] | DuplexMethod[Any, Any], sent: Any, /
    ) -> AsyncGenerator[Any, None]:
        """Calls any server-streaming method of `journeyd.api`. The call is made once, on a reachable node."""
        await self.call(api.ClusterService.GetTable, api.GetTableRequest())
        node = self._nodes.current
        channel = self._nodes.channel(node)
        kind: Any = channel.stream_stream if isinstance(method, DuplexMethod) else channel.unary_stream
        start = kind(method.path, method.request.SerializeToString, method.response.FromString)
        call = start(sent, metadata=self._nodes.metadata())
        try:
            async for response in call:
                yield response
        except grpc.aio.AioRpcError as failure:
            raise self._nodes.failed(node, failure) from None
        finally:
            call.cancel()
