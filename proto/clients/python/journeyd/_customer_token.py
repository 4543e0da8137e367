"""Signs customer tokens, with which a browser key can send events for one customer."""

import base64
import hmac
import json
import time

from journeyd._errors import invalid
from journeyd._event import Id, id_text
from journeyd._limits import TOKEN_LIFETIME_DEFAULT, TOKEN_LIFETIME_MAX


def sign_customer_token(signing_secret: str, customer_id: Id, *, lifetime: float = TOKEN_LIFETIME_DEFAULT) -> str:
    """Signs a token that lets a web page or an app send events for `customer_id` for `lifetime` seconds.

    `signing_secret` belongs to the browser key and must stay on your backend. The page sends the token in
    `context.journeyd.token`.
    """
    if not isinstance(signing_secret, str) or not signing_secret.strip().startswith("jdsign_"):
        raise invalid("signing_secret", "must be the signing secret of a browser key, which starts with jdsign_")
    if not (subject := id_text(customer_id, "customer_id")):
        raise invalid("customer_id", "is empty")
    if not 0 < lifetime <= TOKEN_LIFETIME_MAX:
        raise invalid("lifetime", "must be more than 0 seconds and at most 24 hours")
    parts = ({"alg": "HS256", "typ": "JWT"}, {"exp": int(time.time() + lifetime), "sub": subject})
    signed = b".".join(_encoded(json.dumps(part, separators=(",", ":")).encode()) for part in parts)
    return (signed + b"." + _encoded(hmac.digest(signing_secret.strip().encode(), signed, "sha256"))).decode()


def _encoded(data: bytes) -> bytes:
    return base64.urlsafe_b64encode(data).rstrip(b"=")
