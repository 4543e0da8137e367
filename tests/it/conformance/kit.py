"""The interface between the conformance suite and the fixture of one connector kind.

The fixture of the kind `web-push` is the class `KindFixture` in `kind_web_push.py`. Its servers listen on loopback.
"""

import enum
import threading
import zlib
from abc import ABC, abstractmethod
from collections import defaultdict
from dataclasses import dataclass, field
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import requests

# The longest time for which a provider delays a reply. It only ends a test that has already failed.
HOLD_SECONDS_MAX = 120


class Reply(enum.Enum):
    """What the provider does with one attempt."""

    ACCEPT = enum.auto()
    RETRY = enum.auto()
    DEAD_ADDRESS = enum.auto()
    BAD_MESSAGE = enum.auto()
    ACCOUNT_TROUBLE = enum.auto()
    # The provider accepts the message and closes the connection without a reply.
    LOST_ANSWER = enum.auto()


class Receipt(enum.Enum):
    """What the provider reports about a message that it has accepted."""

    DELIVERED = enum.auto()
    DEAD_ADDRESS = enum.auto()
    # The provider has given up, but the address may be valid.
    UNDELIVERED = enum.auto()


@dataclass
class Site:
    """The node under test. It starts after the fixtures, so `api_url` is empty in their constructors."""

    directory: Path
    public_url: str
    api_url: str = ""

    def file(self, name: str, text: str) -> str:
        """Writes a file, and returns its path."""
        (self.directory / name).write_text(text)
        return str(self.directory / name)

    def call(self, method: str, **request: Any) -> dict:
        """Calls an RPC such as `IngestService/Ingest`."""
        response = requests.post(f"{self.api_url}/journey.v1.{method}", json=request, timeout=60)
        assert response.ok, response.text
        return response.json()


def email_of(customer: str) -> str:
    return f"{customer}@shop.example"


def phone_of(customer: str) -> str:
    return f"+1415{2_000_000 + zlib.crc32(customer.encode()) % 8_000_000}"


class Fixture(ABC):
    """A provider, and the configuration that leads to it. Every customer has the traits `email` and `phone`."""

    # The channel that the connector serves, its rule under `channels` in a policy, and its variant in a content.
    # A dead address is suppressed only if the rule has `suppress_on: [bounced]`.
    channel: str
    policy: dict | None = None
    variant: dict
    # The status of a message that the provider has accepted.
    accepted_status = "sent"
    # The receipts that the provider has.
    receipts: frozenset[Receipt] = frozenset()
    # Whether the reply to a send can show that the address is dead.
    rejects_dead_address = True

    def __init__(self, site: Site):
        self.site = site
        # By customer: the replies to the next attempts, and the attempts so far.
        self.script: dict[str, list[Reply]] = defaultdict(list)
        self.attempts: dict[str, list[Any]] = defaultdict(list)
        # The reply to these customers waits for the event.
        self.holds: dict[str, threading.Event] = {}

    @abstractmethod
    def connector(self) -> dict[str, Any]:
        """The keys of `[connectors.NAME]`, except `kind`, `channels` and `workspace`. Keys may be dotted."""

    def inbound_webhook(self) -> dict[str, Any] | None:
        """The keys of `[inbound-webhooks.NAME]`, if receipts arrive there."""
        return None

    def events(self, customer: str) -> list[tuple[str, dict]]:
        """The names and properties of the events that make a customer reachable, such as `device_registered`."""
        return []

    def post_receipt(self, connector: str, attempt: Any, receipt: Receipt) -> None:
        """Reports on an entry of `attempts` as the provider does, and asserts that the node acknowledges it."""
        raise NotImplementedError

    def close(self) -> None:
        """Stops the processes that the fixture has started."""
        return

    def next_reply(self, customer: str, attempt: Any) -> Reply:
        """Records an attempt, and returns what the provider must do with it. It may block."""
        script = self.script[customer]
        reply = script.pop(0) if script else Reply.ACCEPT
        self.attempts[customer].append(attempt)
        if hold := self.holds.get(customer):
            hold.wait(HOLD_SECONDS_MAX)
        return reply


@dataclass
class Request:
    method: str
    # The path with the query.
    path: str
    headers: Message
    body: bytes


@dataclass
class Response:
    status: int
    body: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)


class HttpFixture(Fixture):
    """A provider with an HTTP API at `self.url`. The entries of `attempts` are `Request`s."""

    def __init__(self, site: Site):
        super().__init__(site)
        # Failed assertions of the fixture. The suite fails if there is one.
        self.failures: list[Exception] = []
        server = ThreadingHTTPServer(("127.0.0.1", 0), lambda *request: Handler(self, *request))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.url = f"http://127.0.0.1:{server.server_port}"

    @abstractmethod
    def customer_of(self, request: Request) -> str | None:
        """The recipient, or None if the request is not a message, such as a request for an access token."""

    @abstractmethod
    def respond(self, request: Request, reply: Reply) -> Response:
        """Checks the request with the independent counterpart, and returns the provider's form of the reply.

        `reply` is never LOST_ANSWER. It is ACCEPT for a request that is not a message.
        """


class Handler(BaseHTTPRequestHandler):
    def __init__(self, fixture: HttpFixture, *request: Any):
        self.fixture = fixture
        super().__init__(*request)

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        request = Request(self.command, self.path, self.headers, body)
        try:
            customer = self.fixture.customer_of(request)
            reply = Reply.ACCEPT if customer is None else self.fixture.next_reply(customer, request)
            response = self.fixture.respond(request, Reply.ACCEPT if reply is Reply.LOST_ANSWER else reply)
        except Exception as failure:
            self.fixture.failures.append(failure)
            raise
        if reply is Reply.LOST_ANSWER:
            return
        self.send_response(response.status)
        for name, value in (response.headers | {"Content-Length": str(len(response.body))}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(response.body)

    do_GET = do_PUT = do_PATCH = do_POST

    def log_message(self, *arguments: Any) -> None:
        pass
