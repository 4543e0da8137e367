"""A Web Push service and its browsers. `http_ece`, by the author of RFC 8291, decrypts, and PyJWT verifies VAPID.

The endpoint of a customer's browser ends with the customer's id.
"""

import base64
import json
import os
import re
import subprocess
import time

import jwt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from kit import HttpFixture, Reply, Request, Response, Site

SUBJECT = "mailto:ops@example.com"
STATUSES = {
    Reply.ACCEPT: 201,
    Reply.RETRY: 429,
    Reply.DEAD_ADDRESS: 410,
    Reply.BAD_MESSAGE: 413,
    Reply.ACCOUNT_TROUBLE: 403,
}
DECRYPT = """
const [key, authSecret] = process.argv.slice(1);
const privateKey = require('node:crypto').createECDH('prime256v1');
privateKey.setPrivateKey(key, 'base64url');
const body = require('node:fs').readFileSync(0);
process.stdout.write(require('http_ece').decrypt(body, { version: 'aes128gcm', privateKey, authSecret }));
"""


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def private_part(key: ec.EllipticCurvePrivateKey) -> str:
    return encode(key.private_numbers().private_value.to_bytes(32))


def public_part(key: ec.EllipticCurvePrivateKey) -> str:
    point = key.public_key().public_bytes(serialization.Encoding.X962, serialization.PublicFormat.UncompressedPoint)
    return encode(point)


class KindFixture(HttpFixture):
    channel = "web_push"

    def __init__(self, site: Site):
        super().__init__(site)
        self.policy = {"devices": True}
        self.variant = {"title": 'Your "cart"', "body": "Zoë, <it> is kept & ready", "link": "/cart?a=1&b=2"}
        self.vapid_key = ec.generate_private_key(ec.SECP256R1())
        self.browsers: dict[str, tuple[ec.EllipticCurvePrivateKey, str]] = {}

    def connector(self) -> dict:
        pair = {"publicKey": public_part(self.vapid_key), "privateKey": private_part(self.vapid_key)}
        key_file = self.site.file("vapid.json", json.dumps(pair))
        return {"vapid-key-file": key_file, "subject": SUBJECT, "allow-private": True}

    def subscription(self, name: str) -> dict:
        """The result of `subscription.toJSON()` in the browser of that name."""
        key, auth = self.browsers.setdefault(name, (ec.generate_private_key(ec.SECP256R1()), encode(os.urandom(16))))
        keys = {"p256dh": public_part(key), "auth": auth}
        return {"endpoint": f"{self.url}/push/{name}", "expirationTime": None, "keys": keys}

    def events(self, customer: str) -> list[tuple[str, dict]]:
        return [("device_registered", self.subscription(customer))]

    def customer_of(self, request: Request) -> str:
        return request.path.removeprefix("/push/")

    def respond(self, request: Request, reply: Reply) -> Response:
        vapid = re.fullmatch(r"vapid t=(\S+), k=(\S+)", request.headers["Authorization"])
        assert vapid and vapid[2] == public_part(self.vapid_key)
        claims = jwt.decode(vapid[1], self.vapid_key.public_key(), ["ES256"], audience=self.url)
        assert claims["sub"] == SUBJECT and claims["exp"] < time.time() + 86400
        assert request.headers["Content-Encoding"] == "aes128gcm" and request.headers["TTL"].isdigit()
        assert re.fullmatch(r"[\w-]{32}", request.headers["Topic"]) and len(request.body) <= 4096
        if reply is Reply.ACCEPT:
            payload = self.decrypt(request)
            assert payload.pop("tag") == request.headers["Topic"]
            # A connector test has no message token and another text.
            assert not payload.pop("message_token", None) or payload == self.variant, payload
        return Response(STATUSES[reply])

    def decrypt(self, request: Request) -> dict:
        key, auth = self.browsers[self.customer_of(request)]
        command = ["node", "-e", DECRYPT, "--", private_part(key), auth]
        return json.loads(subprocess.run(command, input=request.body, stdout=subprocess.PIPE, check=True).stdout)
