"""Exceptions, which carry the node's reason code."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from grpc import StatusCode
from grpc.aio import AioRpcError

from journeyd._generated.clients import refusal_pb2 as refusal

if TYPE_CHECKING:
    from journeyd._event import Event


class FieldViolation(NamedTuple):
    """An invalid field and the reason."""

    field: str
    description: str


class JourneydError(Exception):
    """Base class of the errors that this library raises for a call, an event or a webhook."""

    #: Whether the same may succeed later. The library has tried for `retry_for` where that is safe.
    retry = False

    def __init__(
        self, message: str, reason: str, fields: Sequence[FieldViolation] = (), retry_after: float = 0.0
    ) -> None:
        super().__init__(message, reason)
        self.message = message
        #: What programs tell refusals apart by, such as `WORKSPACE_RATE` or `occurred_in_future`.
        self.reason = reason
        self.fields = list(fields)
        #: Seconds that the node asks to wait.
        self.retry_after = retry_after
        #: Of `track` and `ingest`: the events with their ids, as they can be sent again.
        self.events: list[Event] = []

    def __str__(self) -> str:
        return f"{self.message} [{self.reason}]"


class InvalidArgumentError(JourneydError):
    """The request is invalid; `fields` lists the invalid fields."""


class RejectedError(JourneydError):
    """An event or an enrollment was rejected permanently; a retry would be rejected too."""


class NotFoundError(JourneydError):
    """The requested object does not exist."""


class UnauthenticatedError(JourneydError):
    """The caller is not authenticated, or the client does not trust the node's certificate."""


class PermissionDeniedError(JourneydError):
    """The token does not permit this call or workspace."""


class SignatureError(JourneydError):
    """The signature of a webhook request is missing, wrong or expired."""


class OverloadedError(JourneydError):
    """The request was rejected because of overload; nothing took effect."""

    retry = True


class UnavailableError(JourneydError):
    """Temporarily unavailable. With the reason `OUTCOME_UNKNOWN`, the request may have taken effect."""

    retry = True


_BY_CODE = {
    StatusCode.INVALID_ARGUMENT: InvalidArgumentError,
    StatusCode.NOT_FOUND: NotFoundError,
    StatusCode.UNAUTHENTICATED: UnauthenticatedError,
    StatusCode.PERMISSION_DENIED: PermissionDeniedError,
    StatusCode.RESOURCE_EXHAUSTED: OverloadedError,
    StatusCode.UNAVAILABLE: UnavailableError,
}
_OVERLOADS = {"NODE_BUSY", "PARTITION_BUSY", "WORKSPACE_BUSY", "WORKSPACE_RATE", "HOT_CUSTOMER", "DISK_LOW"}
# Without a reason of the node's these mean that the connection broke, or that time was up.
_BROKEN = {
    StatusCode.UNAVAILABLE,
    StatusCode.UNKNOWN,
    StatusCode.CANCELLED,
    StatusCode.DEADLINE_EXCEEDED,
    StatusCode.INTERNAL,
}
# gRPC tells only in words that nothing was sent. Words that are not known here count as an unknown outcome.
_NOT_SENT = ("failed to connect to all addresses", "errors resolving", "DNS resolution failed")
_NOT_TRUSTED = ("CERTIFICATE_VERIFY_FAILED", "Hostname Verification", "not in peer certificate")


def invalid(field: str, description: str) -> InvalidArgumentError:
    return InvalidArgumentError(f"{field}: {description}", "INVALID_ARGUMENT", [FieldViolation(field, description)])


def of_result(message: str, reason: str, retry: bool, retry_after_ms: int) -> JourneydError:
    """Converts the rejection of a single item to an error."""
    kind = RejectedError if not retry else OverloadedError if reason in _OVERLOADS else UnavailableError
    return kind(message, reason, retry_after=retry_after_ms / 1_000)


def of_call(failure: AioRpcError, address: str, was_answered: bool) -> JourneydError:
    """Converts a failed call to an error.

    A certificate failure is a configuration error until a node has been trusted.
    """
    code, message = failure.code(), failure.details() or ""
    details = _details(failure)
    if "ErrorInfo" in details:
        violations = refusal.BadRequest.FromString(details.get("BadRequest", b"")).field_violations
        return _BY_CODE.get(code, JourneydError)(
            message,
            refusal.ErrorInfo.FromString(details["ErrorInfo"]).reason,
            [FieldViolation(violation.field, violation.description) for violation in violations],
            refusal.RetryInfo.FromString(details.get("RetryInfo", b"")).retry_delay.ToMilliseconds() / 1_000,
        )
    if code == StatusCode.UNIMPLEMENTED:
        return JourneydError(f"{address} does not support this call: it runs a different release", code.name)
    if "speaks TLS" in message:
        return UnauthenticatedError(f"{address} uses TLS: begin the address with https://", "TLS_REQUIRED")
    if code not in _BROKEN:
        return _BY_CODE.get(code, JourneydError)(f"{message}; is {address} the API of a node?", code.name)
    if not was_answered and any(words in message for words in _NOT_TRUSTED):
        advice = "set `ca_file` to its CA, and use a host name from the certificate"
        return UnauthenticatedError(f"the certificate of {address} is not trusted; {advice}: {message}", "CERTIFICATE")
    if any(words in message for words in _NOT_SENT):
        advice = "is it running, and with TLS if the address requires it?"
        return UnavailableError(f"no journeyd answers at {address}; {advice} {message}", "UNREACHABLE")
    return UnavailableError(
        f"no answer from {address}, so it may or may not have taken effect: {message}", "OUTCOME_UNKNOWN"
    )


def _details(failure: AioRpcError) -> dict[str, bytes]:
    trailer = (failure.trailing_metadata() or {}).get("grpc-status-details-bin")
    if not isinstance(trailer, bytes):
        return {}
    return {detail.type_url.rpartition(".")[2]: detail.value for detail in refusal.Status.FromString(trailer).details}
