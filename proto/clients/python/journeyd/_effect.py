"""Effects as handlers receive them, and the outcomes that handlers can report."""

from datetime import UTC, datetime, timedelta
from enum import Enum
from functools import cached_property
from typing import Any, Final

from google.protobuf.timestamp_pb2 import Timestamp

from journeyd import api
from journeyd._values import object_from_json


class Delivered(Enum):
    DELIVERED = "delivered"


#: Returned by the handler of a message: it is not only sent, it has arrived.
DELIVERED: Final = Delivered.DELIVERED


class FailForNow(Exception):
    """Raised by a handler: the effect is retried with exponential backoff, not before `retry_after` (seconds)."""

    def __init__(self, reason: str, retry_after: float | timedelta = 0) -> None:
        super().__init__(reason)
        self.retry_after = retry_after if isinstance(retry_after, timedelta) else timedelta(seconds=retry_after)


class FailForGood(Exception):
    """Raised by a handler: a message falls back to the next channel; a call or task fails its step."""


class GiveBack(Exception):
    """Raised by a handler that has done nothing: the effect is redelivered without using its retry budget."""


class Effect:
    """A message, a call or a task. Fields are decoded when they are read."""

    def __init__(self, wire: api.Effect) -> None:
        #: Every field of the API, such as `why`, `purpose`, `locale` and `input_json`.
        self.wire = wire

    def __repr__(self) -> str:
        return f"Effect({self.kind} of {self.journey}.{self.step}, attempt {self.attempt})"

    @property
    def id(self) -> str:
        """The idempotency key, which is the same for all attempts."""
        return self.wire.effect_id

    @property
    def attempt(self) -> int:
        return self.wire.attempt

    @property
    def kind(self) -> str:
        """`message`, `call` or `task`."""
        return self.wire.kind

    @property
    def customer_id(self) -> str:
        return self.wire.customer_id

    @property
    def journey(self) -> str:
        return self.wire.journey

    @property
    def step(self) -> str:
        return self.wire.step

    @property
    def channel(self) -> str:
        return self.wire.channel

    @property
    def queue(self) -> str:
        return self.wire.queue

    @property
    def address(self) -> str:
        """The customer's address on the channel, if a policy defines one."""
        return self.wire.address

    @property
    def message_token(self) -> str:
        """An opaque token that identifies this message after a bounce. Empty for a call or task."""
        return self.wire.message_token

    @property
    def devices(self) -> list[api.EffectDevice]:
        """The customer's push devices, if a policy sets `devices: true` on the channel."""
        return list(self.wire.devices)

    @property
    def unsubscribe_url(self) -> str:
        """The one-click unsubscribe URL. Empty for a service message or without a public URL."""
        return self.wire.unsubscribe_url

    @property
    def cc(self) -> list[str]:
        """For a transactional email: the addresses that get a copy."""
        return list(self.wire.cc)

    @property
    def bcc(self) -> list[str]:
        """For a transactional email: the addresses that get a blind copy."""
        return list(self.wire.bcc)

    @property
    def headers(self) -> dict[str, str]:
        """For a transactional email: its custom headers."""
        return dict(self.wire.headers)

    @property
    def attachments(self) -> list[api.Attachment]:
        """For a transactional email: its attachments."""
        return list(self.wire.attachments)

    @cached_property
    def rendered(self) -> dict[str, str]:
        """For a message: `subject`, `body` and the other fields of its content."""
        return dict(self.wire.rendered)

    @cached_property
    def traits(self) -> dict[str, Any]:
        """For a message: `email`, `phone`, and the traits that its content lists."""
        return object_from_json(self.wire.traits_json)

    @cached_property
    def input(self) -> dict[str, Any]:
        """The input of a call or task."""
        return object_from_json(self.wire.input_json)

    @property
    def until(self) -> datetime:
        """When the claim expires. Without an outcome by then, the effect is redelivered."""
        return self.wire.until.ToDatetime(UTC)

    @property
    def send_by(self) -> datetime | None:
        """The send deadline. Do not send the effect after this time."""
        return _instant(self.wire.send_by)

    @property
    def due_at(self) -> datetime | None:
        """The due time of a task with `sla`."""
        return _instant(self.wire.due_at)


def _instant(instant: Timestamp) -> datetime | None:
    return instant.ToDatetime(UTC) if instant.seconds else None
