"""The nodes of a cluster: how each is reached, which is asked, and what is asked again."""

import asyncio
import os
import re
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NamedTuple

import grpc

from journeyd import _limits as limits
from journeyd import api
from journeyd._errors import JourneydError, UnavailableError, invalid, of_call
from journeyd._method import Method, Request, Response

Metadata = tuple[tuple[str, str], ...]

_ADDRESS = re.compile(r"(?:(https?)://)?((\[[0-9a-fA-F:.]+\]|[^\s:/]+):\d{1,5})/?")
_OPTIONS = [
    ("grpc.max_receive_message_length", limits.RESPONSE_SIZE_BYTES_MAX),
    ("grpc.keepalive_time_ms", int(limits.KEEPALIVE_INTERVAL * 1_000)),
    ("grpc.keepalive_timeout_ms", int(limits.KEEPALIVE_ANSWER_MAX * 1_000)),
    ("grpc.http2.ping_timeout_ms", int(limits.KEEPALIVE_ANSWER_MAX * 1_000)),
    ("grpc.http2.max_pings_without_data", 0),
    # What is sent again is decided here.
    ("grpc.enable_retries", 0),
    # Despite its name this bounds the making of a connection.
    ("grpc.min_reconnect_backoff_ms", int(limits.CONNECT_MAX * 1_000)),
    ("grpc.initial_reconnect_backoff_ms", int(limits.RETRY_PAUSE_MAX * 1_000)),
    ("grpc.max_reconnect_backoff_ms", int(limits.RETRY_PAUSE_MAX * 1_000)),
]
# The process in which gRPC has begun its threads. In one that is forked from it, every call would hang.
_connected_in: int | None = None


class Node(NamedTuple):
    address: str
    #: The name that its certificate has, where that is not the one of its address.
    certified_as: str = ""


class Backoff:
    """Growing pauses within a span."""

    def __init__(self, span: float) -> None:
        self._deadline = time.monotonic() + span
        self._pause = limits.RETRY_PAUSE_FIRST

    async def wait(self, error: JourneydError) -> bool:
        """Waits before the next attempt; false where there is no time for one."""
        # What else nodes advise is for callers who have only that node.
        advice = 0.0 if isinstance(error, UnavailableError) else error.retry_after
        pause = max(self._pause, advice)
        if time.monotonic() + pause >= self._deadline:
            return False
        self._pause = min(self._pause * 2, limits.RETRY_PAUSE_MAX)
        await asyncio.sleep(pause)
        return True


class Nodes:
    """Asks one node for as long as it answers, since any passes a call on, and then the next."""

    def __init__(
        self,
        addresses: str | Sequence[str],
        token: str | Callable[[], str] | None,
        ca_file: str | os.PathLike[str] | None,
        retry_for: float,
    ) -> None:
        self.retry_for = retry_for
        self._token = token
        seeds, has_tls = _read_addresses(addresses, ca_file is not None)
        authority = None if ca_file is None else Path(ca_file).read_bytes()
        self._credentials = grpc.ssl_channel_credentials(authority) if has_tls else None
        self._seeds = [Node(seed) for seed in seeds]
        self._all = self._seeds
        self.current = self._seeds[0]
        self._channels: dict[Node, grpc.aio.Channel] = {}
        self._loop: asyncio.AbstractEventLoop | None = None
        self._table_read_at: float | None = None

    def channel(self, node: Node) -> grpc.aio.Channel:
        global _connected_in
        if _connected_in not in (None, os.getpid()):
            advice = "use clients only after the fork, or start processes with `spawn`"
            raise JourneydError(f"gRPC does not work in a fork of a process that has connected; {advice}", "FORKED")
        _connected_in = os.getpid()
        # A channel serves the loop that it was made in.
        if self._loop is not asyncio.get_running_loop():
            self._loop, self._channels = asyncio.get_running_loop(), {}
        if node not in self._channels:
            target = f"dns:///{node.address}"
            name = [("grpc.ssl_target_name_override", node.certified_as)] if node.certified_as else []
            self._channels[node] = (
                grpc.aio.insecure_channel(target, _OPTIONS)
                if self._credentials is None
                else grpc.aio.secure_channel(target, self._credentials, [*_OPTIONS, *name])
            )
        return self._channels[node]

    def metadata(self) -> Metadata:
        token = self._token() if callable(self._token) else self._token
        if token is None:
            return ()
        if not re.fullmatch(r"[!-~]+", token.strip()):
            raise invalid("token", "is empty, or contains invalid characters")
        return (("authorization", f"Bearer {token.strip()}"),)

    def failed(self, node: Node, failure: grpc.aio.AioRpcError) -> JourneydError:
        error = of_call(failure, node.address, self._table_read_at is not None)
        if isinstance(error, UnavailableError):
            self.leave(node)
        return error

    def leave(self, node: Node) -> None:
        """Turns to the next node, once however many calls have failed at this one."""
        if node == self.current:
            at = self._all.index(node) if node in self._all else -1
            self.current = self._all[(at + 1) % len(self._all)]

    async def follow_table(self) -> None:
        """Learns of the other nodes, unless it has lately. Raises where the node that is asked is gone."""
        if self._table_read_at is not None and time.monotonic() - self._table_read_at < limits.TABLE_REFRESH_INTERVAL:
            return
        try:
            table = await self._ask(api.ClusterService.GetTable, api.GetTableRequest(), (), limits.CONNECT_MAX)
        except UnavailableError as error:
            # Whatever the caller is about to ask, nothing of it was sent.
            error.reason = "UNREACHABLE" if error.reason == "OUTCOME_UNKNOWN" else error.reason
            raise
        except JourneydError:
            # The call itself is refused likewise, or needs no token.
            return
        self._table_read_at = time.monotonic()
        told = [Node(node.api_address) for node in table.nodes[: limits.NODES_MAX] if node.api_address]
        if self._credentials is not None:
            # Behind a service, nodes may be certified by its name alone.
            name = self._seeds[0].address.rpartition(":")[0].strip("[]")
            told += [Node(node.address, name) for node in told]
        # Seeds first: they are what the user can reach, whatever nodes say of themselves.
        self._all = list(dict.fromkeys(self._seeds + told))
        for gone in self._channels.keys() - {self.current, *self._all}:
            await self._channels.pop(gone).close()

    async def attempt(self, method: Method[Request, Response], request: Request, metadata: Metadata = ()) -> Response:
        await self.follow_table()
        return await self._ask(method, request, metadata, limits.ATTEMPT_MAX)

    async def call(self, method: Method[Request, Response], request: Request, may_repeat: bool) -> Response:
        """Asks until a node answers; after an unknown outcome only where a repeat does no harm."""
        backoff = Backoff(self.retry_for)
        while True:
            try:
                return await self.attempt(method, request)
            except JourneydError as error:
                is_safe = may_repeat or error.reason != "OUTCOME_UNKNOWN"
                if not (error.retry and is_safe and await backoff.wait(error)):
                    raise

    async def close(self) -> None:
        channels, self._channels = self._channels, {}
        for channel in channels.values():
            await channel.close()

    async def _ask(
        self, method: Method[Request, Response], request: Request, metadata: Metadata, timeout_s: float
    ) -> Response:
        node = self.current
        call = self.channel(node).unary_unary(method.path, method.request.SerializeToString, method.response.FromString)
        try:
            response: Response = await call(request, timeout=timeout_s, metadata=self.metadata() + metadata)
        except grpc.aio.AioRpcError as failure:
            raise self.failed(node, failure) from None
        return response


def _read_addresses(addresses: str | Sequence[str], has_authority: bool) -> tuple[list[str], bool]:
    """Each `host:port`, and whether they have TLS."""
    written = addresses.split(",") if isinstance(addresses, str) else addresses
    seeds, schemes = [], {"https"} if has_authority else set()
    for address in filter(None, map(str.strip, written)):
        if not (parts := _ADDRESS.fullmatch(address)):
            raise invalid("address", f"`{address}` is not a node address; write it as 127.0.0.1:7701, with its port")
        seeds.append(parts[2])
        schemes |= {parts[1]} if parts[1] else set()
    if not seeds:
        raise invalid("address", "is empty; write it as 127.0.0.1:7701")
    if len(schemes) > 1:
        raise invalid("address", "mixes http:// with https:// or a CA; use TLS for all addresses or for none")
    return seeds, "https" in schemes
