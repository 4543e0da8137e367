"""The kind `http`, with the response rules of the Slack sample."""

import json
import tomllib
from pathlib import Path
from typing import Any

from kit import HttpFixture, Reply, Request, Response

SAMPLE = Path(__file__).parents[3] / "cluster/integrations/slack.toml"
TOKEN = "xoxb-conformance"
ERRORS = {
    Reply.RETRY: "ratelimited",
    Reply.DEAD_ADDRESS: "channel_not_found",
    Reply.BAD_MESSAGE: "invalid_blocks",
    Reply.ACCOUNT_TROUBLE: "invalid_auth",
}


class KindFixture(HttpFixture):
    channel = "chat"
    policy = {"address": "'chat:' + customer.id", "suppress_on": ["bounced"]}
    variant = {"request": {"path": "/chat.postMessage", "json": {"channel": "{{ address }}", "text": "Hello"}}}
    accepted_status = "delivered"

    def connector(self) -> dict[str, Any]:
        return {
            "url": f"{self.url}/api",
            "allow-private": True,
            "token-file": self.site.file("slack.token", TOKEN),
            "responses": tomllib.loads(SAMPLE.read_text())["connectors"]["slack"]["responses"],
        }

    def customer_of(self, request: Request) -> str:
        return json.loads(request.body)["channel"].removeprefix("chat:")

    def respond(self, request: Request, reply: Reply) -> Response:
        assert (request.method, request.path) == ("POST", "/api/chat.postMessage")
        assert request.headers["Authorization"] == f"Bearer {TOKEN}"
        assert request.headers["Idempotency-Key"]
        body = {"ok": True} if reply is Reply.ACCEPT else {"ok": False, "error": ERRORS[reply]}
        headers = {"Content-Type": "application/json"}
        if reply is Reply.RETRY:
            return Response(429, json.dumps(body).encode(), headers | {"Retry-After": "1"})
        return Response(200, json.dumps(body).encode(), headers)
