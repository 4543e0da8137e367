"""Customer events and their ingestion results."""

from collections.abc import Mapping
from dataclasses import KW_ONLY, dataclass
from datetime import datetime
from typing import Literal, TypeAlias
from uuid import UUID

from journeyd import api
from journeyd._errors import JourneydError, invalid
from journeyd._values import in_utc, to_json

#: Ids are kept as text.
Id: TypeAlias = str | int | UUID


@dataclass(frozen=True)
class Event:
    """A customer event."""

    #: None for somebody who is known by `anonymous_id` alone.
    customer_id: Id | None
    name: str
    properties: Mapping[str, object] | None = None
    _: KW_ONLY
    #: With `source`, what makes a repeat within 7 days a duplicate. Drawn when the event is sent, unless set.
    id: Id | None = None
    #: When it arrives at the node, unless set.
    occurred_at: datetime | None = None
    anonymous_id: Id | None = None
    channel: str = ""
    device: str = ""
    #: Those of the client, unless set.
    source: str = ""
    workspace: str = ""


@dataclass(frozen=True)
class EventResult:
    """The ingestion result of an event."""

    #: With its id.
    event: Event
    status: Literal["accepted", "duplicate", "rejected"]
    #: Why it is rejected; `not_merged_yet` of some that are accepted.
    reason: str = ""
    #: Of one that is rejected; with `error.retry` it may be sent again.
    error: JourneydError | None = None
    #: Where it was journaled, for a read that is to see it.
    index: int = 0
    #: The parts of an accepted event that were not applied as written, each with `code` and `message`.
    warnings: tuple[api.EventWarning, ...] = ()


def id_text(id: Id | None, field: str) -> str:
    if id is not None and (isinstance(id, bool) or not isinstance(id, str | int | UUID)):
        raise invalid(field, f"is a {type(id).__name__}, and must be text, a whole number or a UUID")
    return "" if id is None else str(id)


def to_wire(event: Event, workspace: str, source: str) -> api.CustomerEvent:
    properties = "" if event.properties is None else to_json(event.properties, "properties")
    try:
        wire = api.CustomerEvent(
            workspace=event.workspace or workspace,
            customer_id=id_text(event.customer_id, "customer_id"),
            anonymous_id=id_text(event.anonymous_id, "anonymous_id"),
            source=event.source or source,
            id=id_text(event.id, "id"),
            name=event.name,
            channel=event.channel,
            device=event.device,
            properties_json=properties,
        )
    except (TypeError, ValueError) as error:
        raise invalid("event", f"has a name or an id that is not text: {error}") from None
    if event.occurred_at is not None:
        wire.occurred_at.FromDatetime(in_utc(event.occurred_at, "occurred_at"))
    return wire
