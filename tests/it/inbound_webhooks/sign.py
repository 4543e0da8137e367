"""Signs webhook requests with the senders' own libraries.

The argument is a JSON list of [sender, secret, body, age in seconds]. The output has the headers of each request.
"""

import base64
import hmac
import importlib
import json
import sys
from datetime import UTC, datetime, timedelta

from shopify_app import ShopifyApp
from standardwebhooks import Webhook

# A plain import would make mypy check this very large package.
stripe = importlib.import_module("stripe")


def shopify_headers(secret: str, body: str) -> dict[str, str]:
    """Shopify's library only verifies, so it must accept the signature that is computed here."""
    signature = base64.b64encode(hmac.digest(secret.encode(), body.encode(), "sha256")).decode()
    headers = {"X-Shopify-Hmac-SHA256": signature}
    app = ShopifyApp(client_id="test", client_secret=secret)
    result = app.verify_webhook_req({"method": "POST", "url": "http://127.0.0.1/", "headers": headers, "body": body})
    assert result.ok, result
    return headers


def headers_of(sender: str, secret: str, body: str, age_seconds: int) -> dict[str, str]:
    time = datetime.now(UTC) - timedelta(seconds=age_seconds)
    seconds = int(time.timestamp())
    if sender == "stripe":
        return {"Stripe-Signature": stripe.WebhookSignature.generate_signature_header(body, secret, seconds)}
    if sender == "standard":
        signature = Webhook(secret).sign("msg_1", time, body)
        return {"webhook-id": "msg_1", "webhook-timestamp": str(seconds), "webhook-signature": signature}
    if sender == "customer_io":
        signature = hmac.digest(secret.encode(), f"v0:{seconds}:{body}".encode(), "sha256").hex()
        return {"X-CIO-Timestamp": str(seconds), "X-CIO-Signature": signature}
    if sender == "shopify":
        return shopify_headers(secret, body)
    digest = hmac.digest(secret.encode(), body.encode(), sender)
    return {"X-Signature": base64.b64encode(digest).decode() if sender == "sha512" else f"{sender}={digest.hex()}"}


print(json.dumps([headers_of(*request) for request in json.loads(sys.argv[1])]))
