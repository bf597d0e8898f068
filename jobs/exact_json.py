"""Writes JSON in which a Decimal is a number with all its digits, and a named tuple is an object. Imports no Django.

Python's `json` can do neither. simplejson can, but `requests` behaves differently wherever that is installed.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Mapping
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from functools import partial
from json.encoder import encode_basestring as _write_text
from types import NoneType
from typing import Any
from uuid import UUID

_MAX_WRITTEN_KEYS = 1_000
_written_keys: dict[str, str] = {}  # rows repeat their keys; with `lru_cache`, a batch takes a tenth longer


def dumps(value: Any) -> str:
    """Returns JSON in which Decimals are numbers with all their digits, and times are texts in ISO 8601.

    Decimal("189.00") is 189.00, and a NamedTuple is an object. So rows can be passed to SQL as they are.
    Raises TypeError for other objects than those of docs/queue/messages.md, and ValueError for NaN and infinity.
    """
    try:
        return _WRITERS.get(type(value), _write_other)(value)
    except RecursionError:
        raise ValueError("A value that contains itself, or is nested this deeply, cannot be written as JSON") from None


def dumps_readable(value: Any, *, multiline: bool = True, write_value: Callable[[Any], str] = dumps) -> str:
    """Returns JSON for people: indented, or on one line with spaces. `write_value` gets all but lists and objects."""
    write = partial(dumps_readable, multiline=multiline, write_value=write_value)
    if _is_named_tuple(value):
        return write(value._asdict())
    if isinstance(value, dict):
        opening, closing = "{", "}"
        items = [f"{_write_key(key)}: {write(inner)}" for key, inner in value.items()]
    elif isinstance(value, list | tuple):
        opening, closing = "[", "]"
        items = [write(inner) for inner in value]
    else:
        return write_value(value)
    if not (multiline and items):
        return opening + ", ".join(items) + closing
    indented = ",\n".join(items).replace("\n", "\n  ")
    return f"{opening}\n  {indented}\n{closing}"


def _write_object(value: Mapping[Any, Any]) -> str:
    # Every published field passes through here, so the most common values take short cuts.
    if not value:
        return "{}"
    items = []
    for key, inner in value.items():
        name = _written_keys.get(key) or _write_key(key)
        text = _write_text(inner) if type(inner) is str else _WRITERS.get(type(inner), _write_other)(inner)
        items.append(f"{name}:{text}")
    return f"{{{','.join(items)}}}"


def _write_list(value: Iterable[Any]) -> str:
    items = [_WRITERS.get(type(inner), _write_other)(inner) for inner in value]
    return f"[{','.join(items)}]"


def _write_key(key: Any) -> str:
    if isinstance(key, str):
        if len(_written_keys) >= _MAX_WRITTEN_KEYS:
            _written_keys.clear()
        name = _written_keys[key] = _write_text(key)
        return name
    if isinstance(key, int | float | Decimal | None):
        return f'"{dumps(key)}"'
    raise TypeError(f"keys must be str, int, float, bool or None, not {type(key).__name__}")


def _write_float(value: float) -> str:
    if not math.isfinite(value):
        raise ValueError(f"{value} cannot be written as JSON")
    return float.__repr__(value)


def _write_decimal(value: Decimal) -> str:
    if not value.is_finite():
        raise ValueError(f"{value} cannot be written as JSON")
    return Decimal.__str__(value)  # a subclass may print itself otherwise


def _write_time(value: date | time) -> str:
    return f'"{value.isoformat()}"'


def _write_seconds(value: timedelta) -> str:
    return str(Decimal(value // timedelta(microseconds=1)) / 1_000_000)


def _write_other(value: Any) -> str:
    """Writes a value whose own class has no writer."""
    if _is_named_tuple(value):
        return _write_object(value._asdict())
    if isinstance(value, int):
        return repr(int(value))  # a subclass may have another repr, as IntEnum does
    for kind, write in _WRITERS.items():
        if isinstance(value, kind):
            return write(value)
    if any(base.__name__ == "Promise" for base in type(value).__mro__):  # Django's lazy texts
        return _write_text(str(value))
    raise TypeError(f"{type(value).__name__} cannot be written as JSON")


def _is_named_tuple(value: Any) -> bool:
    return callable(getattr(value, "_asdict", None))


# A subclass gets the first writer that fits.
_WRITERS: dict[type, Callable[[Any], str]] = {
    str: _write_text,
    int: repr,
    bool: {True: "true", False: "false"}.__getitem__,
    NoneType: lambda _: "null",
    float: _write_float,
    Decimal: _write_decimal,
    dict: _write_object,
    list: _write_list,
    tuple: _write_list,
    date: _write_time,
    datetime: _write_time,
    time: _write_time,
    timedelta: _write_seconds,
    bytes: lambda value: _write_text(value.decode()),
    UUID: lambda value: f'"{value}"',
    Enum: lambda member: dumps(member.value),
    Mapping: _write_object,
}
