"""Verifies the signature of a webhook request and parses the request."""

import hmac
import json
import re
import time
from dataclasses import dataclass, field, fields
from datetime import datetime
from typing import Any

from journeyd._errors import SignatureError, invalid
from journeyd._limits import SIGNATURE_TOLERANCE_DEFAULT
from journeyd._values import revived


@dataclass(frozen=True)
class Delivery:
    """A message or a call as a webhook receives it."""

    #: The same over all attempts: the idempotency key.
    effect_id: str
    #: `message` or `call`.
    kind: str
    workspace: str
    customer_id: str
    journey: str
    version: int
    step: str
    instance: int
    created_at: datetime
    send_by: datetime | None = None
    channel: str = ""
    address: str = ""
    content: str = ""
    content_version: int = 0
    purpose: str = ""
    why: str = ""
    rendered: dict[str, str] = field(default_factory=dict)
    traits: dict[str, Any] = field(default_factory=dict)
    input: dict[str, Any] = field(default_factory=dict)


def verify_webhook(
    body: bytes, signature: str | None, secret: str | bytes, *, tolerance: float = SIGNATURE_TOLERANCE_DEFAULT
) -> Delivery:
    """Verifies the `Journeyd-Signature` header against the raw request body, and parses the body.

    `secret` is the content of the connector's `secret-file`. Raises `SignatureError` with the reason
    `SIGNATURE_MISSING`, `SIGNATURE_WRONG`, or `SIGNATURE_EXPIRED` beyond `tolerance` seconds.
    """
    key = (secret.encode() if isinstance(secret, str) else secret).rstrip(b"\r\n")
    if not key:
        raise invalid("secret", "is empty, so anybody could sign")
    if not isinstance(body, bytes | bytearray):
        raise invalid("body", "must be the bytes of the request, not the parsed body")
    parts = [part.strip() for part in (signature or "").split(",")]
    stamps = [part[2:] for part in parts if re.fullmatch(r"t=[0-9]{1,15}", part)]
    digests = [part[3:] for part in parts if re.fullmatch(r"v1=[0-9a-f]{64}", part)]
    if len(stamps) != 1 or not digests:
        raise SignatureError("there is no header Journeyd-Signature of the form t=…,v1=…", "SIGNATURE_MISSING")
    expected = hmac.digest(key, stamps[0].encode() + b"." + body, "sha256").hex()
    if not any(hmac.compare_digest(expected, digest) for digest in digests):
        raise SignatureError("the signature does not match the body and the secret", "SIGNATURE_WRONG")
    if not abs(time.time() - int(stamps[0])) <= tolerance:
        raise SignatureError(
            f"it was signed more than {tolerance:g} s from now: a replay, or a wrong clock", "SIGNATURE_EXPIRED"
        )
    told = json.loads(body)
    told |= {name: revived(told[name]) for name in ("created_at", "send_by", "traits", "input") if name in told}
    return Delivery(**{part.name: told[part.name] for part in fields(Delivery) if part.name in told})
