"""Gives the responses about a transactional message a readable status."""

from typing import Any, cast

from journeyd import api
from journeyd._method import Response


class MessageStatus(int):
    """A value of `api.MessageStatus` that prints as its name, such as `queued`, and also equals that name."""

    def __str__(self) -> str:
        value = api.MessageStatus.DESCRIPTOR.values_by_number.get(int(self))
        return str(value.name if value else int(self)).removeprefix("MESSAGE_STATUS_").lower()

    def __repr__(self) -> str:
        return repr(str(self))

    def __eq__(self, other: object) -> bool:
        return other == (str(self) if isinstance(other, str) else int(self))

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return hash(int(self))


class _Readable:
    """Wraps a generated message, whose class cannot be extended."""

    def __init__(self, message: object) -> None:
        object.__setattr__(self, "_message", message)

    def __getattribute__(self, name: str) -> Any:
        value = getattr(object.__getattribute__(self, "_message"), name)
        return MessageStatus(value) if name == "status" else value

    def __setattr__(self, name: str, value: object) -> None:
        setattr(_message_of(self), name, value)

    def __eq__(self, other: object) -> bool:
        return _message_of(self) == _message_of(other)

    def __repr__(self) -> str:
        return repr(_message_of(self))

    __hash__ = None  # type: ignore[assignment]


def _message_of(value: object) -> object:
    return object.__getattribute__(value, "_message") if type(value) is _Readable else value


def readable(response: Response) -> Response:
    """Returns the response with a `MessageStatus` as its `status`."""
    return cast("Response", _Readable(response))
