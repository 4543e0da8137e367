"""What each provider does: reads the token from an email's metadata, and writes and signs receipts."""

import base64
import datetime
import hmac
import json
import secrets
import time
from email.message import Message

from counterparts import OWN_CERTIFICATE, REGION
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa
from sendgrid.helpers.eventwebhook import EventWebhook  # type: ignore[import-untyped]
from standardwebhooks import Webhook

SECRET = "whsec_c2VjcmV0LW9mLXRoaXMtdGVzdC1vbmx5"
SENDGRID_KEY = ec.generate_private_key(ec.SECP256R1())
SENDGRID_PUBLIC_KEY = base64.b64encode(
    SENDGRID_KEY.public_key().public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
).decode()
SNS_HOST = f"https://sns.{REGION}.amazonaws.com"
DEAD = "smtp; 550 5.1.1 user unknown"
BLOCK = "smtp; 554 5.7.1 blocked using zen.spamhaus.org"
NOW = datetime.datetime.now(datetime.UTC)


def ses(kind: str, mail: Message, request: dict) -> dict:
    if request:
        tags = {tag["Name"]: [tag["Value"]] for tag in request["EmailTags"]}
    else:
        name, value = mail["X-SES-MESSAGE-TAGS"].split("=")
        tags = {name: [value]}
    assert (request.get("ConfigurationSetName") or mail["X-SES-CONFIGURATION-SET"]) == "receipts"

    def bounce(diagnostic: str) -> dict:
        recipients = [{"emailAddress": mail["To"], "diagnosticCode": diagnostic}]
        details = {"bounceType": "Permanent", "bounceSubType": "General", "bouncedRecipients": recipients}
        return {"eventType": "Bounce", "bounce": details}

    subscription = {"timestamp": NOW.isoformat(), "newTopicPreferences": {"unsubscribeAll": True}}
    events: dict[str, dict] = {
        "delivered": {"eventType": "Delivery"},
        "dead": bounce(DEAD),
        "blocked": bounce(BLOCK),
        "complained": {"eventType": "Complaint", "complaint": {"complaintFeedbackType": "abuse"}},
        "unsubscribed": {"eventType": "Subscription", "subscription": subscription},
    }
    return events[kind] | {"mail": {"destination": [mail["To"]], "tags": tags}}


def sendgrid(kind: str, mail: Message, request: dict) -> list[dict]:
    event = {
        "delivered": {"event": "delivered"},
        "dead": {"event": "bounce", "type": "bounce", "reason": DEAD},
        "blocked": {"event": "bounce", "type": "blocked", "reason": BLOCK},
        "complained": {"event": "spamreport"},
        "unsubscribed": {"event": "unsubscribe"},
    }[kind]
    common = {"email": mail["To"], "timestamp": int(NOW.timestamp())}
    return [event | common | json.loads(mail["X-SMTPAPI"])["unique_args"]]


def postmark(kind: str, mail: Message, request: dict) -> dict:
    assert mail["X-PM-Message-Stream"] == "broadcast"
    prefix = "X-PM-Metadata-"
    metadata = {name.removeprefix(prefix): value for name, value in mail.items() if name.startswith(prefix)}
    change = {"SuppressSending": True, "SuppressionReason": "ManualSuppression", "ChangedAt": NOW.isoformat()}
    events: dict[str, dict] = {
        "delivered": {"RecordType": "Delivery", "Recipient": mail["To"]},
        "dead": {"RecordType": "Bounce", "Type": "HardBounce", "Email": mail["To"], "Details": DEAD},
        "blocked": {"RecordType": "Bounce", "Type": "Blocked", "Email": mail["To"], "Details": BLOCK},
        "complained": {"RecordType": "SpamComplaint", "Type": "SpamComplaint", "Email": mail["To"]},
        "unsubscribed": {"RecordType": "SubscriptionChange", "Recipient": mail["To"], **change},
    }
    return events[kind] | {"Metadata": metadata}


def mailgun(kind: str, mail: Message, request: dict) -> dict:
    failed = {"event": "failed", "severity": "permanent", "reason": "generic"}
    events: dict[str, dict] = {
        "dead": {**failed, "delivery-status": {"message": DEAD}},
        "blocked": {**failed, "delivery-status": {"message": BLOCK}},
    }
    variables = json.loads(mail["X-Mailgun-Variables"])
    common = {"recipient": mail["To"], "timestamp": NOW.timestamp(), "user-variables": variables}
    return {"event-data": events.get(kind, {"event": kind}) | common}


def resend(kind: str, mail: Message, request: dict) -> dict:
    data: dict = {"to": [mail["To"]], "headers": [{"name": name, "value": value} for name, value in mail.items()]}
    if diagnostic := {"dead": DEAD, "blocked": BLOCK}.get(kind):
        data["bounce"] = {"type": "Permanent", "subType": "General", "diagnosticCode": [diagnostic]}
    return {"type": "email.bounced" if diagnostic else f"email.{kind}", "data": data}


def sign_sendgrid(events, age: int = 0) -> tuple[dict[str, str], str]:
    body, now = json.dumps(events) + "\r\n", str(int(time.time()) - age)
    signature = base64.b64encode(SENDGRID_KEY.sign((now + body).encode(), ec.ECDSA(hashes.SHA256()))).decode()
    assert EventWebhook(SENDGRID_PUBLIC_KEY).verify_signature(body, signature, now)
    prefix = "X-Twilio-Email-Event-Webhook-"
    return {prefix + "Signature": signature, prefix + "Timestamp": now}, body


def sign_mailgun(event: dict, age: int = 0) -> tuple[dict[str, str], str]:
    now, token = str(int(time.time()) - age), secrets.token_hex(25)
    signature = hmac.new(SECRET.encode(), (now + token).encode(), "sha256").hexdigest()
    return {}, json.dumps(event | {"signature": {"timestamp": now, "token": token, "signature": signature}})


def sign_resend(event: dict, age: int = 0) -> tuple[dict[str, str], str]:
    body, now = json.dumps(event), datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=age)
    signature = Webhook(SECRET).sign("msg_1", now, body)
    return {"svix-id": "msg_1", "svix-timestamp": str(int(now.timestamp())), "svix-signature": signature}, body


def sign_sns(key: rsa.RSAPrivateKey, fields: dict[str, str]) -> dict[str, str]:
    """Signature version 1, which moto does not produce."""
    fields = {"Type": "Notification", "MessageId": "1", "Timestamp": NOW.isoformat()} | fields
    text = "".join(f"{name}\n{value}\n" for name, value in sorted(fields.items()))
    signature = base64.b64encode(key.sign(text.encode(), padding.PKCS1v15(), hashes.SHA1())).decode()
    return fields | {"SignatureVersion": "1", "Signature": signature, "SigningCertURL": f"{SNS_HOST}/{OWN_CERTIFICATE}"}
