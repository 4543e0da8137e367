"""Does with `AsyncClient` or `Client` what the shared cases say; ../../cases/library.py has the lines."""

import asyncio
import dataclasses
import inspect
import json
import os
import sys
from collections.abc import Callable
from datetime import datetime
from typing import Any

from google.protobuf.json_format import MessageToDict, ParseDict
from google.protobuf.message import Message

import journeyd
from journeyd import api

IS_ASYNC = sys.argv[1] == "async"
PLAIN_CALLS = (
    "track", "identify", "enroll", "message_status", "decide", "traits",
    "check_contact", "reserve_contact", "confirm_contact", "release_contact",
)
EFFECT_FIELDS = (
    "id", "attempt", "kind", "customer_id", "journey", "step", "channel", "queue", "rendered", "traits", "input",
    "until", "send_by", "message_token", "address", "cc", "bcc", "headers", "attachments",
)


@dataclasses.dataclass
class Line:
    sku: str
    quantity: int


LOOP: list[object] = []
LOOP.append(LOOP)
NAMED = {
    "nan": float("nan"),
    "set": {1},
    "bytes": b"x",
    "function": print,
    "loop": LOOP,
    "no_instant": datetime(2026, 1, 5),
    "instance": Line("tent", 2),
    "map": {7: "seven"},
    "delivered": journeyd.DELIVERED,
}


def native(value: dict[str, Any]) -> object:
    if "$time" in value:
        return datetime.fromisoformat(value["$time"])
    return int(value["$int"]) if "$int" in value else NAMED[value["$"]] if "$" in value else value


def marked(value: object) -> object:
    if isinstance(value, datetime):
        return {"$time": value.isoformat()}
    if isinstance(value, Message):
        return MessageToDict(value)
    if isinstance(value, journeyd.EventResult):
        warnings = [warning.code for warning in value.warnings]
        return {"status": value.status, "id": value.event.id, "error": value.error, "warnings": warnings}
    if isinstance(value, journeyd.JourneydError):
        told = {name: getattr(value, name) for name in ("reason", "message", "fields", "retry", "retry_after")}
        return told | {"kind": type(value).__name__, "ids": [event.id for event in value.events[:1]]}
    return {"kind": repr(value)} if isinstance(value, BaseException) else vars(value)


def say(**told: object) -> None:
    print(json.dumps(told, default=marked), flush=True)


async def called(function: Callable[..., Any], *arguments: object, **named: object) -> Any:
    return await (function(*arguments, **named) if IS_ASYNC else asyncio.to_thread(function, *arguments, **named))


class Driver:
    def __init__(self) -> None:
        self.client: Any = None
        self.worker: Any = None
        self.in_hand: list[tuple[journeyd.Effect, asyncio.Future[dict[str, Any]]]] = []

    async def do(self, n: int, do: str, **arguments: Any) -> None:
        try:
            if do in PLAIN_CALLS:
                say(n=n, value=await called(getattr(self.client, do), **arguments))
            else:
                say(n=n, value=await getattr(self, do)(**arguments))
        except Exception as error:
            say(n=n, error=error)

    async def connect(self, token_of_function: str = "", **options: Any) -> None:
        if self.client:
            await called(self.client.close)
        if token_of_function:
            options["token"] = lambda: token_of_function
        self.client = (journeyd.AsyncClient if IS_ASYNC else journeyd.Client)(**options)

    async def ingest(self, events: list[dict[str, Any]], history: bool = False) -> object:
        return await called(self.client.ingest, (journeyd.Event(**event) for event in events), history=history)

    async def send_message(self, attachments: Any = (), **arguments: Any) -> object:
        files = [ParseDict(file, api.Attachment()) for file in attachments]
        sent = await called(self.client.send_message, attachments=files, **arguments)
        name = api.MessageStatus.Name(sent.status)
        readable = name.removeprefix("MESSAGE_STATUS_").lower()
        assert sent.status == api.MessageStatus.Value(name)
        assert sent.status == f"{sent.status}" == readable
        assert sent == api.SendMessageResponse.FromString(sent.SerializeToString())
        return sent

    async def methods(self) -> list[str]:
        services = [service for name, service in vars(api).items() if name.endswith("Service")]
        paths = [method.path for service in services for method in vars(service).values() if hasattr(method, "path")]
        return [path.removeprefix("/journey.v1.") for path in paths]

    async def call(self, service: str, method: str, request: dict[str, Any]) -> object:
        found = getattr(getattr(api, service), method)
        return await called(self.client.call, found, ParseDict(request, found.request()))

    async def stream(self, service: str, method: str, request: Any = None, requests: Any = ()) -> object:
        found = getattr(getattr(api, service), method)
        sent = [ParseDict(one, found.request()) for one in requests] or ParseDict(request, found.request())
        responses = self.client.stream(found, sent)
        return [one async for one in responses] if inspect.isasyncgen(responses) else await called(list, responses)

    async def work(self, channels: Any = (), queues: Any = (), **options: Any) -> None:
        loop = asyncio.get_running_loop()

        def handle_in_thread(effect: journeyd.Effect) -> object:
            return asyncio.run_coroutine_threadsafe(self.handle(effect), loop).result()

        self.worker = self.client.worker(**options)
        for register in [*map(self.worker.message, channels), *map(self.worker.queue, queues)]:
            register(self.handle if IS_ASYNC else handle_in_thread)
        await called(self.worker.run)

    async def handle(self, effect: journeyd.Effect) -> object:
        answered = asyncio.get_running_loop().create_future()
        say(effect={name: getattr(effect, name) for name in EFFECT_FIELDS} | {"ticket": len(self.in_hand)})
        self.in_hand.append((effect, answered))
        how = await asyncio.shield(answered)
        if how.get("raises") == "FailForNow":
            raise journeyd.FailForNow(how["reason"], how["retry_after"])
        if "raises" in how:
            raise getattr(journeyd, how["raises"], RuntimeError)(how.get("reason"))
        return how.get("returns")

    async def answer(self, ticket: int, **how: Any) -> None:
        self.in_hand[ticket][1].set_result(how)

    async def confirm(self, ticket: int) -> object:
        return await called(self.client.confirm, self.in_hand[ticket][0])

    async def stop(self) -> None:
        self.worker.stop()

    async def verify(self, body: str, signature: str | None, secret: str) -> journeyd.Delivery:
        return journeyd.verify_webhook(body.encode(), signature, secret)

    async def sign(self, secret: str, customer_id: str | int, **options: float) -> str:
        return journeyd.sign_customer_token(secret, customer_id, **options)


async def main() -> None:
    driver = Driver()
    async with asyncio.TaskGroup() as tasks:
        while line := await asyncio.to_thread(sys.stdin.readline):
            tasks.create_task(driver.do(**json.loads(line, object_hook=native)))
        os._exit(0)


asyncio.run(main())
