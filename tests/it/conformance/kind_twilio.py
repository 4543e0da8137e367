"""Twilio. Its Python library signs the callbacks, and every request must equal the one that the library builds.

If TWILIO_OPENAPI names Twilio's OpenAPI file, openapi-core also validates every request against it.
"""

import base64
import functools
import gzip
import json
import os
import re
import threading
import uuid
from typing import Any
from urllib.parse import parse_qsl, urldefrag

import requests
from kit import HttpFixture, Receipt, Reply, Request, Response, Site, phone_of
from openapi_core import Config, OpenAPI
from openapi_core.contrib.requests import RequestsOpenAPIRequest
from twilio.http import HttpClient  # type: ignore[import-untyped]
from twilio.http.response import Response as TwilioResponse  # type: ignore[import-untyped]
from twilio.request_validator import RequestValidator  # type: ignore[import-untyped]
from twilio.rest import Client  # type: ignore[import-untyped]

ACCOUNT_SID = "AC" + "0123456789abcdef" * 2
AUTH_TOKEN = "f0e1d2c3b4a5968778695a4b3c2d1e0f"
SENDER = "+14155550100"
# Only the library and the validator see this URL. Neither sends a request.
API = "https://api.twilio.com"
ERRORS = {
    Reply.RETRY: (429, 20429, "Too Many Requests"),
    Reply.DEAD_ADDRESS: (400, 21211, "Invalid 'To' Phone Number: {to}"),
    Reply.BAD_MESSAGE: (400, 21620, "Invalid media URL(s)"),
    Reply.ACCOUNT_TROUBLE: (401, 20003, "Authenticate"),
}
STATUSES = {
    Receipt.DELIVERED: {"MessageStatus": "delivered"},
    Receipt.DEAD_ADDRESS: {"MessageStatus": "undelivered", "ErrorCode": "30005"},
    Receipt.UNDELIVERED: {"MessageStatus": "undelivered", "ErrorCode": "30003"},
}


def form_of(request: Request) -> dict[str, str]:
    return dict(parse_qsl(request.body.decode(), strict_parsing=True, keep_blank_values=True))


def error_response(status: int, code: int, message: str) -> Response:
    body = {"code": code, "message": message, "status": status}
    return Response(status, json.dumps(body).encode(), {"Content-Type": "application/json"})


class Recorder(HttpClient):
    """Prepares the library's request and does not send it."""

    def __init__(self) -> None:
        self.is_async = False

    def request(self, method: str, uri: str, *_: Any, **options: Any) -> TwilioResponse:
        parts = {name: options[name] for name in ("data", "headers", "auth")}
        self.prepared = requests.Request(method, uri, **parts).prepare()
        return TwilioResponse(201, "{}")


def assert_library_sends(request: Request, **arguments: Any) -> None:
    """Asserts that `messages.create(**arguments)` has the same URL, login, media type and parameters."""
    recorder = Recorder()
    Client(ACCOUNT_SID, AUTH_TOKEN, http_client=recorder).messages.create(**arguments)
    expected = recorder.prepared
    assert (request.method, API + request.path) == (expected.method, expected.url), request.path
    for header in ("Authorization", "Content-Type"):
        assert request.headers[header] == expected.headers[header], header
    assert form_of(request) == dict(parse_qsl(str(expected.body))), (form_of(request), expected.body)


@functools.cache
def specification() -> OpenAPI | None:
    if not (path := os.environ.get("TWILIO_OPENAPI")):
        return None
    with gzip.open(path) as file:
        return OpenAPI.from_dict(json.load(file), config=Config(spec_validator_cls=None))


def post_signed(url: str, form: dict[str, str], token: str = AUTH_TOKEN, signed_url: str = "") -> requests.Response:
    """Posts a callback. Twilio neither sends nor signs the fragment, which holds its retry settings."""
    url = urldefrag(url).url
    signature = RequestValidator(token).compute_signature(signed_url or url, form)
    return requests.post(url, data=form, headers={"X-Twilio-Signature": signature}, timeout=60)


def inbound_form(number: str, text: str, **more: str) -> dict[str, str]:
    form = {"MessageSid": f"SM{uuid.uuid4().hex}", "AccountSid": ACCOUNT_SID, "SmsStatus": "received"}
    return form | {"From": number, "To": SENDER, "Body": text, "NumMedia": "0", "FromCity": ""} | more


class KindFixture(HttpFixture):
    channel = "sms"
    policy = {"address": "customer.traits.phone", "suppress_on": ["bounced"]}
    variant = {"body": "Hello & welcome: 1+1=2, 100% für {{ customer.id }}"}
    receipts = frozenset(STATUSES)

    def __init__(self, site: Site):
        super().__init__(site)
        self.customers: dict[str, str] = {}
        # The numbers whose STOP only Twilio knows.
        self.opted_out: set[str] = set()
        self.specification = specification()
        self.validating = threading.Lock()

    def connector(self) -> dict[str, Any]:
        token_file = self.site.file("twilio.token", AUTH_TOKEN + "\n")
        return {"account-sid": ACCOUNT_SID, "auth-token-file": token_file, "from": SENDER, "endpoint": self.url}

    def events(self, customer: str) -> list[tuple[str, dict]]:
        self.customers[phone_of(customer)] = customer
        return []

    def customer_of(self, request: Request) -> str | None:
        if request.method == "GET":
            return None
        return self.customers[form_of(request)["To"].removeprefix("whatsapp:")]

    def respond(self, request: Request, reply: Reply) -> Response:
        self.validate(request)
        if request.method == "GET":
            login = base64.b64encode(f"{ACCOUNT_SID}:{AUTH_TOKEN}".encode()).decode()
            is_known = request.headers["Authorization"] == f"Basic {login}"
            return Response(200, b'{"messages":[]}') if is_known else error_response(*ERRORS[Reply.ACCOUNT_TROUBLE])
        form = form_of(request)
        arguments = {re.sub("(?<!^)(?=[A-Z])", "_", name).lower(): value for name, value in form.items()}
        lists = {"media_url": [form["MediaUrl"]]} if "MediaUrl" in form else {}
        sender = {"from_": arguments.pop("from")} if "From" in form else {}
        assert_library_sends(request, **arguments | lists | sender)
        if form["To"] in self.opted_out:
            return error_response(400, 21610, "Attempt to send to unsubscribed recipient")
        if reply is Reply.ACCEPT:
            return Response(201, json.dumps({"sid": f"SM{uuid.uuid4().hex}", "status": "queued"}).encode())
        status, code, message = ERRORS[reply]
        return error_response(status, code, message.format(to=form["To"]))

    def validate(self, request: Request) -> None:
        if self.specification:
            prepared = requests.Request(request.method, API + request.path, dict(request.headers), data=request.body)
            with self.validating:
                self.specification.validate_request(RequestsOpenAPIRequest(prepared))

    def post_status(self, attempt: Request, **status: str) -> None:
        form = form_of(attempt)
        fields = {"MessageSid": "SM" + "0" * 32, "AccountSid": ACCOUNT_SID, "To": form["To"], "From": SENDER}
        response = post_signed(form["StatusCallback"], fields | status)
        assert response.status_code == 200, response.text

    def post_receipt(self, connector: str, attempt: Any, receipt: Receipt) -> None:
        self.post_status(attempt, **STATUSES[receipt])

    def post_inbound(self, connector: str, customer: str, text: str) -> None:
        url = f"{self.site.public_url}/v1/connectors/{connector}/inbound"
        response = post_signed(url, inbound_form(phone_of(customer), text))
        assert (response.status_code, response.text) == (200, "<Response></Response>"), response.text
