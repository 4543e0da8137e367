"""Firebase Cloud Messaging. Every message must equal the one that the Firebase Admin SDK encodes.

The token of a customer's device is the customer's id.
"""

import json
import re
import time
import uuid
from urllib.parse import parse_qsl

import jwt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from firebase_admin import messaging  # type: ignore[import-untyped]
from kit import HttpFixture, Reply, Request, Response, Site

ACCOUNT = "sender@corner-shop.iam.example"
TITLE, BODY = 'Your "cart"', "Zoë, <it> is kept & ready"
LINK, IMAGE = "https://shop.example/cart?a=1&b=2", "https://shop.example/cart.png"
# A token with this prefix is malformed, which FCM reports like an oversized message.
MALFORMED = "malformed"
ERRORS = {
    Reply.RETRY: (429, "RESOURCE_EXHAUSTED", "QUOTA_EXCEEDED", messaging.QuotaExceededError),
    Reply.DEAD_ADDRESS: (404, "NOT_FOUND", "UNREGISTERED", messaging.UnregisteredError),
    Reply.BAD_MESSAGE: (400, "INVALID_ARGUMENT", "INVALID_ARGUMENT", None),
    Reply.ACCOUNT_TROUBLE: (403, "PERMISSION_DENIED", "UNSPECIFIED_ERROR", None),
}
# A token with this prefix belongs to another Firebase project.
FOREIGN = "foreign"
FOREIGN_ERROR = (403, "PERMISSION_DENIED", "SENDER_ID_MISMATCH", messaging.SenderIdMismatchError)


def json_response(status: int, body: dict) -> Response:
    return Response(status, json.dumps(body).encode(), {"Content-Type": "application/json"})


def error_response(code: int, status: str, fcm_code: str, exception: type | None) -> Response:
    details = [{"@type": "type.googleapis.com/google.firebase.fcm.v1.FcmError", "errorCode": fcm_code}]
    error = {"code": code, "message": "Rejected", "status": status, "details": details}
    assert messaging._MessagingService._build_fcm_error(error) is exception
    return json_response(code, {"error": error})


def check_message(message: dict) -> None:
    tag, ttl = message["android"]["notification"]["tag"], int(message["android"]["ttl"].removesuffix("s"))
    expiration = message["apns"]["headers"]["apns-expiration"]
    assert re.fullmatch(r"[\w-]{32}", tag) and 0 <= ttl <= 28 * 86400 and abs(int(expiration) - ttl - time.time()) < 300
    expected = messaging.Message(
        token=message["token"],
        notification=messaging.Notification(TITLE, BODY, IMAGE),
        data={"link": LINK, "message_token": message["data"]["message_token"]},
        android=messaging.AndroidConfig(ttl=ttl, notification=messaging.AndroidNotification(tag=tag)),
        apns=messaging.APNSConfig(
            headers={"apns-collapse-id": tag, "apns-expiration": expiration},
            payload=messaging.APNSPayload(messaging.Aps(mutable_content=True)),
        ),
        webpush=messaging.WebpushConfig(
            headers={"TTL": str(ttl)},
            notification=messaging.WebpushNotification(tag=tag),
            fcm_options=messaging.WebpushFCMOptions(LINK),
        ),
    )
    assert message == json.loads(str(expected)), message


class KindFixture(HttpFixture):
    channel = "push"

    def __init__(self, site: Site):
        super().__init__(site)
        self.policy = {"devices": True, "suppress_on": ["bounced"]}
        self.variant = {"title": TITLE, "body": BODY, "link": LINK, "image": IMAGE}
        self.key = rsa.generate_private_key(65537, 2048)
        self.issued: list[str] = []

    def connector(self) -> dict:
        pem = self.key.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        )
        account = {"type": "service_account", "project_id": "corner-shop", "client_email": ACCOUNT}
        account |= {"private_key_id": "key1", "private_key": pem.decode(), "token_uri": f"{self.url}/token"}
        return {"service-account-file": self.site.file("firebase.json", json.dumps(account)), "endpoint": self.url}

    def events(self, customer: str) -> list[tuple[str, dict]]:
        return [("device_registered", {"token": customer, "platform": "android"})]

    def customer_of(self, request: Request) -> str | None:
        if request.path == "/token" or json.loads(request.body).get("validate_only"):
            return None
        return json.loads(request.body)["message"]["token"]

    def respond(self, request: Request, reply: Reply) -> Response:
        if request.path == "/token":
            return self.issue_token(dict(parse_qsl(request.body.decode())))
        assert request.path == "/v1/projects/corner-shop/messages:send"
        access_token, body = request.headers["Authorization"].removeprefix("Bearer "), json.loads(request.body)
        assert access_token in self.issued
        # A connector test has no message token and another text.
        if "message_token" in body["message"].get("data", {}):
            check_message(body["message"])
        if body["message"]["token"].startswith(MALFORMED):
            return error_response(*ERRORS[Reply.BAD_MESSAGE])
        if body["message"]["token"].startswith(FOREIGN):
            return error_response(*FOREIGN_ERROR)
        if reply is Reply.ACCEPT:
            return json_response(200, {"name": "projects/corner-shop/messages/1"})
        return error_response(*ERRORS[reply])

    def issue_token(self, form: dict[str, str]) -> Response:
        assert form["grant_type"] == "urn:ietf:params:oauth:grant-type:jwt-bearer"
        assertion, public_key = form["assertion"], self.key.public_key()
        claims = jwt.decode(assertion, public_key, ["RS256"], audience=f"{self.url}/token", issuer=ACCOUNT, leeway=5)
        assert claims["scope"] == "https://www.googleapis.com/auth/firebase.messaging"
        assert claims["exp"] - claims["iat"] <= 3600 and jwt.get_unverified_header(assertion)["kid"] == "key1"
        self.issued.append(access_token := uuid.uuid4().hex)
        return json_response(200, {"access_token": access_token, "expires_in": 3599, "token_type": "Bearer"})
