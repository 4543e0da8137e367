"""A webhook receiver that verifies each request with the library `standardwebhooks`."""

import json
from typing import Any

from customer import ingest
from kit import HttpFixture, Receipt, Reply, Request, Response, Site
from standardwebhooks import Webhook

SECRET = "whsec_Y29uZm9ybWFuY2Utc3VpdGUtb25seS0xMjM0NTY3OA=="
STATUSES = {Reply.ACCEPT: 200, Reply.RETRY: 503, Reply.BAD_MESSAGE: 400, Reply.ACCOUNT_TROUBLE: 401}
EVENTS: dict[Receipt, tuple[str, dict]] = {
    Receipt.DELIVERED: ("message_delivered", {}),
    Receipt.DEAD_ADDRESS: ("message_bounced", {}),
    Receipt.UNDELIVERED: ("message_bounced", {"permanent": False, "fallback": True}),
}


class KindFixture(HttpFixture):
    channel = "hook"
    accepted_status = "delivered"
    # The receiver reports a dead address as an event.
    receipts = frozenset(EVENTS)
    rejects_dead_address = False

    def __init__(self, site: Site):
        super().__init__(site)
        self.policy = {"address": "customer.traits.email", "suppress_on": ["bounced"]}
        self.variant = {"body": "Grüße"}
        self.stream_records: list[dict] = []
        self.ids: dict[str, str] = {}

    def connector(self) -> dict[str, Any]:
        secret = self.site.file("webhook.secret", SECRET + "\n")
        return {"url": self.url, "allow-private": True, "signature": "standard-webhooks", "secret-file": secret}

    def customer_of(self, request: Request) -> str | None:
        return json.loads(request.body).get("customer_id")

    def respond(self, request: Request, reply: Reply) -> Response:
        body = Webhook(SECRET).verify(request.body, dict(request.headers))
        self.stream_records += body.get("records", [])
        # A receiver deduplicates by `webhook-id`, so it must identify the effect in every attempt.
        webhook_id, key = request.headers["webhook-id"], request.headers["Idempotency-Key"]
        assert self.ids.setdefault(key, webhook_id) == webhook_id and self.ids.setdefault(webhook_id, key) == key
        return Response(STATUSES[reply])

    def post_receipt(self, connector: str, attempt: Request, receipt: Receipt) -> None:
        body, (name, properties) = json.loads(attempt.body), EVENTS[receipt]
        event = (name, properties | {"effect_id": body["effect_id"]})
        ingest(self.site, body["workspace"], body["customer_id"], [event], f"{body['message_token']}-{receipt.name}")
