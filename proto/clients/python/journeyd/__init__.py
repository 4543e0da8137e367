"""Client library for journeyd: event ingestion, workers, webhooks, and the full API in `journeyd.api`.

Start with `Client`, or at `AsyncClient` under asyncio.
"""

from journeyd._async_client import AsyncClient
from journeyd._client import Client
from journeyd._customer_token import sign_customer_token
from journeyd._effect import DELIVERED, Effect, FailForGood, FailForNow, GiveBack
from journeyd._errors import (
    FieldViolation,
    InvalidArgumentError,
    JourneydError,
    NotFoundError,
    OverloadedError,
    PermissionDeniedError,
    RejectedError,
    SignatureError,
    UnauthenticatedError,
    UnavailableError,
)
from journeyd._event import Event, EventResult
from journeyd._values import Value, from_json, to_json
from journeyd._webhook import Delivery, verify_webhook
from journeyd._worker import AsyncWorker, Worker

__all__ = [
    "DELIVERED",
    "AsyncClient",
    "AsyncWorker",
    "Client",
    "Delivery",
    "Effect",
    "Event",
    "EventResult",
    "FailForGood",
    "FailForNow",
    "FieldViolation",
    "GiveBack",
    "InvalidArgumentError",
    "JourneydError",
    "NotFoundError",
    "OverloadedError",
    "PermissionDeniedError",
    "RejectedError",
    "SignatureError",
    "UnauthenticatedError",
    "UnavailableError",
    "Value",
    "Worker",
    "from_json",
    "sign_customer_token",
    "to_json",
    "verify_webhook",
]
