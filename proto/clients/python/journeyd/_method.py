"""What `journeyd.api` says of a call: its path, and the types of its messages."""

from dataclasses import dataclass
from typing import Generic, TypeVar

from google.protobuf.message import Message

Request = TypeVar("Request", bound=Message)
Response = TypeVar("Response", bound=Message)

_READING = ("Await", "Check", "Confirm", "Describe", "Explain", "Get", "List", "Plan", "Preview", "Read")


@dataclass(frozen=True)
class _Described(Generic[Request, Response]):
    path: str
    request: type[Request]
    response: type[Response]


class Method(_Described[Request, Response]):
    """One request, one response."""

    @property
    def only_reads(self) -> bool:
        return self.path.rpartition("/")[2].startswith(_READING)


class StreamMethod(_Described[Request, Response]):
    """One request, many responses."""


class DuplexMethod(_Described[Request, Response]):
    """Many requests, many responses."""
