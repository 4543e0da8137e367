"""Converts between native values and the API's exact JSON text."""

import dataclasses
import json
import math
import re
from collections.abc import Mapping
from datetime import UTC, date, datetime
from decimal import Decimal
from enum import Enum
from typing import Any, TypeAlias
from uuid import UUID

from journeyd._errors import invalid
from journeyd._limits import VALUE_DEPTH_MAX

#: What comes out of a node.
Value: TypeAlias = "bool | int | float | str | datetime | list[Value] | dict[str, Value] | None"

# How nodes and these libraries write an instant. JSON has no other mark for one.
_INSTANT = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,6})?Z", re.ASCII)


def to_json(value: object, field: str = "value") -> str:
    """Encodes a value for an API field that ends in `_json`.

    Raises `InvalidArgumentError`, with the path below `field`, for a value that cannot be sent without loss.
    """
    return json.dumps(_plain(value, field, 0), separators=(",", ":"))


def from_json(text: str | bytes) -> Value:
    """Decodes a `_json` field. Integers are exact, and timestamps are `datetime` in UTC."""
    return revived(json.loads(text))


def object_from_json(text: str) -> dict[str, Any]:
    """Decodes a `_json` field that contains an object. Nodes omit an empty object."""
    value = from_json(text) if text else {}
    assert isinstance(value, dict), "nodes send an object"
    return value


def in_utc(instant: datetime, field: str) -> datetime:
    if not isinstance(instant, datetime):
        raise invalid(field, f"is a {type(instant).__name__}, and must be a datetime")
    if instant.utcoffset() is None:
        raise invalid(field, "is a datetime without a zone; give it one, as datetime.now(UTC) does")
    return instant.astimezone(UTC)


def revived(value: Value) -> Value:
    """Converts the timestamps in a value that `json` has parsed."""
    if isinstance(value, dict):
        return {name: revived(item) for name, item in value.items()}
    if isinstance(value, list):
        return [revived(item) for item in value]
    if isinstance(value, str) and _INSTANT.fullmatch(value):
        try:
            return datetime.fromisoformat(value)
        except ValueError:
            return value
    return value


def _plain(value: object, field: str, depth: int) -> object:
    if depth > VALUE_DEPTH_MAX:
        raise invalid(field, f"nests deeper than {VALUE_DEPTH_MAX} levels, or is circular")
    if isinstance(value, Enum):
        return _plain(value.value, field, depth)
    if value is None or isinstance(value, str | int):
        return value
    if isinstance(value, float | Decimal):
        return _number(value, field)
    if isinstance(value, datetime):
        instant = in_utc(value, field).replace(tzinfo=None)
        return instant.isoformat(timespec="microseconds" if instant.microsecond % 1_000 else "milliseconds") + "Z"
    if isinstance(value, date | UUID):
        return str(value)
    if isinstance(value, list | tuple):
        return [_plain(item, f"{field}[{at}]", depth + 1) for at, item in enumerate(value)]
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        value = {part.name: getattr(value, part.name) for part in dataclasses.fields(value)}
    if isinstance(value, Mapping):
        return _object(value, field, depth)
    raise invalid(field, f"is a {type(value).__name__}, which JSON does not allow; give a dict, list, text or number")


def _number(value: float | Decimal, field: str) -> object:
    if not math.isfinite(value):
        raise invalid(field, f"is {value}, which JSON does not allow")
    if isinstance(value, float):
        return value
    is_exact = Decimal(repr(float(value))) == value
    if value == value.to_integral_value() and not (is_exact and "." in f"{value:f}"):
        return int(value)
    # Text where a double would lose digits, as nodes keep such numbers.
    return float(value) if is_exact else str(value)


def _object(value: Mapping[object, object], field: str, depth: int) -> dict[str, object]:
    fields: dict[str, object] = {}
    for key, item in value.items():
        name = key.value if isinstance(key, Enum) else key
        if not isinstance(name, str | int | UUID) or str(name) in fields:
            raise invalid(field, f"has the key {key!r}; keys are text or whole numbers, each of them once")
        fields[str(name)] = _plain(item, f"{field}.{name}", depth + 1)
    return fields
