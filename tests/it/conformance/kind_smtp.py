"""SendGrid's SMTP relay: aiosmtpd with TLS and a login, and receipts that SendGrid's library verifies."""

import asyncio
import email
from email.message import Message
from typing import Any

import receipts as sendgrid
import requests
from counterparts import PASSWORD, Counterparts
from kit import Fixture, Receipt, Reply, Site

EMAIL_POLICY = {"address": "customer.traits.email", "suppress_on": ["bounced"]}
EMAIL_VARIANT = {"subject": "Hello", "body": "Grüße"}
EMAIL_RECEIPTS = {Receipt.DELIVERED: "delivered", Receipt.DEAD_ADDRESS: "dead"}
REPLIES = {
    Reply.ACCEPT: "250 Ok: queued",
    Reply.LOST_ANSWER: "250 Ok: queued",
    Reply.RETRY: "451 4.3.0 Temporary failure, try again later",
    Reply.DEAD_ADDRESS: "550 5.1.1 User unknown",
    Reply.BAD_MESSAGE: "552 5.3.4 Message size exceeds fixed limit",
    Reply.ACCOUNT_TROUBLE: "550 The from address does not match a verified Sender Identity.",
}


class Relay(Counterparts):
    def __init__(self, fixture: Fixture):
        self.fixture = fixture
        self.directory = fixture.site.directory / "smtp"
        self.directory.mkdir()
        super().__init__(self.directory)

    async def handle_RCPT(self, server, session, envelope, address, options):
        customer = address.split("@")[0]
        if self.fixture.script[customer][:1] == [Reply.DEAD_ADDRESS]:
            return REPLIES[self.fixture.next_reply(customer, None)]
        envelope.rcpt_tos.append(address)
        return "250 Ok"

    async def handle_DATA(self, server, session, envelope):
        [recipient], mail = envelope.rcpt_tos, email.message_from_bytes(envelope.content)
        reply = await asyncio.to_thread(self.fixture.next_reply, recipient.split("@")[0], mail)
        if reply is Reply.LOST_ANSWER:
            server.transport.abort()
        return REPLIES[reply]


class KindFixture(Fixture):
    channel, policy, variant = "email", EMAIL_POLICY, EMAIL_VARIANT
    receipts = frozenset(EMAIL_RECEIPTS)

    def __init__(self, site: Site):
        super().__init__(site)
        self.relay = Relay(self)

    def connector(self) -> dict[str, Any]:
        return {
            "provider": "sendgrid",
            "server": f"localhost:{self.relay.smtp_port}",
            "ca-file": str(self.relay.directory / "ca.pem"),
            "password-file": self.site.file("smtp.password", PASSWORD),
            "from": "hello@shop.example",
        }

    def inbound_webhook(self) -> dict[str, Any]:
        return {"verify": "sendgrid", "secret-file": self.site.file("sendgrid.key", sendgrid.SENDGRID_PUBLIC_KEY)}

    def post_receipt(self, connector: str, attempt: Message, receipt: Receipt) -> None:
        headers, body = sendgrid.sign_sendgrid(sendgrid.sendgrid(EMAIL_RECEIPTS[receipt], attempt, {}))
        url = f"{self.site.public_url}/v1/webhooks/{connector}"
        response = requests.post(url, headers=headers, data=body, timeout=60)
        assert response.ok, response.text
