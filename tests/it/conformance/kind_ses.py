"""The SES API: botocore verifies each signature, moto takes the email, and receipts are signed as SNS signs them."""

import base64
import email
import json
from typing import Any

import receipts as ses
import requests
from counterparts import PASSWORD, REGION, Counterparts
from kind_smtp import EMAIL_POLICY, EMAIL_RECEIPTS, EMAIL_VARIANT
from kit import HttpFixture, Receipt, Reply, Request, Response, Site

# The errors of SendEmail in botocore's service model.
ERRORS = {
    Reply.RETRY: (429, "TooManyRequestsException"),
    Reply.BAD_MESSAGE: (400, "BadRequestException"),
    Reply.ACCOUNT_TROUBLE: (400, "SendingPausedException"),
}


class KindFixture(HttpFixture):
    channel, policy, variant = "email", EMAIL_POLICY, EMAIL_VARIANT
    receipts = frozenset(EMAIL_RECEIPTS)
    # SES accepts every well-formed address, and reports the bounce later.
    rejects_dead_address = False

    def __init__(self, site: Site):
        super().__init__(site)
        self.aws = Counterparts(site.directory)
        self.aws.verify_domain("shop.example")
        self.topic = self.aws.aws("sns").create_topic(Name="receipts")["TopicArn"]

    def connector(self) -> dict[str, Any]:
        key = self.site.file("aws", f"aws_access_key_id = AKID\naws_secret_access_key = {PASSWORD}")
        account = {"region": REGION, "endpoint": self.url, "credentials-file": key}
        return account | {"configuration-set": "receipts", "from": "hello@shop.example"}

    def inbound_webhook(self) -> dict[str, Any]:
        return {"verify": "ses", "topic": self.topic, "endpoint": self.aws.url}

    def customer_of(self, request: Request) -> str:
        return json.loads(request.body)["Destination"]["ToAddresses"][0].split("@")[0]

    def respond(self, request: Request, reply: Reply) -> Response:
        if reply in ERRORS:
            status, name = ERRORS[reply]
            return Response(status, b'{"message": "Scripted error"}', {"x-amzn-ErrorType": name})
        url = self.aws.url + request.path
        response = requests.post(url, headers=dict(request.headers), data=request.body, timeout=60)
        assert response.ok, response.text
        return Response(response.status_code, response.content)

    def post_receipt(self, connector: str, attempt: Request, receipt: Receipt) -> None:
        sent = json.loads(attempt.body)
        mail = email.message_from_bytes(base64.b64decode(sent["Content"]["Raw"]["Data"]))
        event = json.dumps(ses.ses(EMAIL_RECEIPTS[receipt], mail, sent))
        body = json.dumps(ses.sign_sns(self.aws.key, {"TopicArn": self.topic, "Message": event}))
        response = requests.post(f"{self.site.public_url}/v1/webhooks/{connector}", data=body, timeout=60)
        assert response.ok, response.text
