"""Defines messages: the body is the contract between apps, the attributes are metadata of the transport."""

from __future__ import annotations

import json
import re
import secrets
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from decimal import Decimal
from functools import cached_property
from types import MappingProxyType
from typing import Any, NamedTuple

from jobs.errors import PermanentError
from jobs.exact_json import dumps as dumps  # noqa: PLC0414 (callers import it from here)

# Crockford's base 32 sorts like the bytes, and no letter looks like a digit.
_ALPHABET = "0123456789abcdefghjkmnpqrstvwxyz"
_TIME_BITS, _RANDOM_BITS = 48, 82
# Two letters, or ten bits, are written at a time: one event can cause a hundred thousand messages.
_PAIRS = [first + second for first in _ALPHABET for second in _ALPHABET]
_SHIFTS = range(_TIME_BITS + _RANDOM_BITS - 10, -1, -10)

TRACEPARENT = "traceparent"  # the attribute with the trace context
# The attributes of a task. Each has a priority, and some have limits that replace those of their route.
PRIORITY = "jobs.priority"
OWN_MAX_ATTEMPTS = "jobs.max_attempts"
OWN_RETRY_BACKOFF = "jobs.retry_backoff"  # in seconds
OWN_TIME_LIMIT = "jobs.time_limit"  # in seconds
NO_TRACE: Mapping[str, str] = MappingProxyType({})
# Attributes that messages which follow from this one do not inherit.
NOT_INHERITED = frozenset({"only_for", "readapted_from", "caused_by"})
TASK_TYPE_PREFIXES = ("run-tasks-", "run-atomic-tasks-")  # jobs/tasks/messages.py writes these messages
_BODY_DECODER = json.JSONDecoder(parse_float=Decimal)  # `json.loads` would create one for each message
MAX_SHOWN_DEPTH = 100  # of a body on a page: masking and indenting it take several frames of the stack for each level
UNREADABLE = "the body is nested too deeply, or has a number with too many digits"


def new_event_id() -> str:
    """Returns a new event id: `evt_` and 26 letters, of 48 bits of milliseconds and 82 random bits.

    Events of the same time are close together in the ledger's index.
    """
    number = (time.time_ns() // 1_000_000 << _RANDOM_BITS) | secrets.randbits(_RANDOM_BITS)
    return "evt_" + "".join([_PAIRS[number >> shift & 1023] for shift in _SHIFTS])


def is_command(message_type: str) -> bool:
    """Returns whether a type is a command (`send_alert_email`), not an event (`entity.past_tense`)."""
    return "." not in message_type


def is_task(message_type: str) -> bool:
    """Returns whether messages of this type are calls of tasks."""
    return message_type.startswith(TASK_TYPE_PREFIXES)


def task_name(message_type: str, body: Any) -> str:
    """Returns the path of the task that a message calls, or "" for any other message. Imports no task."""
    if is_task(message_type) and isinstance(body, Mapping):
        return str(body.get("task", ""))
    return ""


def parse_body(text: str, decode: Callable[[str], Any] = _BODY_DECODER.decode) -> Any:
    """Parses a stored body. Raises PermanentError for JSON that Postgres accepts and Python does not."""
    try:
        return decode(text)
    except (RecursionError, ValueError):
        raise PermanentError(UNREADABLE) from None


def read_for_display(text: str, decode: Callable[[str], Any] = _BODY_DECODER.decode) -> Any:
    """Parses a stored body for a page or a command. Returns a note in place of one that they could not handle."""
    with suppress(PermanentError):
        body = parse_body(text, decode)
        may_be_deep = text.count("[") + text.count("{") > MAX_SHOWN_DEPTH  # counting is quicker than walking
        if not (may_be_deep and is_deeper_than(body, MAX_SHOWN_DEPTH)):
            return body
    return {"not_shown": UNREADABLE}


def is_deeper_than(value: Any, levels: int) -> bool:
    """Returns whether lists and objects are nested in more than so many levels. `[[1]]` has two."""
    if isinstance(value, str | bytes) or not isinstance(value, Mapping | Sequence):
        return False
    inner_values = value.values() if isinstance(value, Mapping) else value
    return levels == 0 or any(is_deeper_than(inner, levels - 1) for inner in inner_values)


@dataclass(frozen=True, slots=True)
class NewMessage:
    """A message to publish. `key` names the entity whose order is kept. Decimals in `body` keep their digits."""

    type: str
    key: str
    body: Mapping[str, Any]
    event_id: str = field(default_factory=new_event_id)
    attributes: Mapping[str, str] = field(default_factory=dict)

    @property
    def task(self) -> str:
        return task_name(self.type, self.body)

    def as_row(self, trace: Mapping[str, str] = NO_TRACE) -> dict[str, Any]:
        """Returns the row to store. `trace` is used unless the message has a trace context."""
        return {
            "event_id": self.event_id,
            "type": self.type,
            "key": self.key,
            "body": self.body,
            "attributes": {**trace, **self.attributes}
            if trace and TRACEPARENT not in self.attributes
            else dict(self.attributes),
        }


class _Fields(NamedTuple):
    id: int  # of the delivery; ascending within a key in publication order
    message_id: int
    event_id: str
    type: str
    key: str
    body_text: str
    attributes_text: str | None
    published_at_text: str
    receive_count: int


class Message(_Fields):
    """A message as a handler receives it. It is a tuple, because hundreds are made for each batch.

    `body_text` is the stored JSON, for handlers that pass it on to SQL. `body` is parsed at first use, with Decimals.
    """

    @cached_property
    def body(self) -> dict[str, Any]:
        parsed: dict[str, Any] = parse_body(self.body_text)
        return parsed

    @cached_property
    def task(self) -> str:
        """Returns the path of the task that it calls. Returns "" for any other message, and for an unreadable body."""
        try:
            return task_name(self.type, parse_body(self.body_text)) if is_task(self.type) else ""
        except PermanentError:
            return ""

    def number(self, name: str) -> int:
        """Returns a whole number from the body. Raises PermanentError if it is missing."""
        value = self.body.get(name)
        if not isinstance(value, int):
            raise PermanentError(f"{name} required")
        return value

    @property
    def published_at(self) -> datetime:
        """Parses the time at each use, as few handlers need it and it costs more than the rest of the message."""
        return datetime.fromisoformat(self.published_at_text)

    @cached_property
    def attributes(self) -> dict[str, str]:
        parsed: dict[str, str] = json.loads(self.attributes_text) if self.attributes_text else {}
        return parsed

    @property
    def own_time_limit(self) -> timedelta | None:
        seconds = self.attributes.get(OWN_TIME_LIMIT)
        return None if seconds is None else timedelta(seconds=float(seconds))


# Postgres cannot store NUL or half a surrogate pair.
UNSTORABLE = re.compile("[\x00\ud800-\udfff]")


def replace_unstorable(value: Any, replacement: str = "�") -> Any:
    """Replaces the characters that Postgres cannot store, in a text or in all texts of a JSON document."""
    if isinstance(value, str):
        return UNSTORABLE.sub(replacement, value)
    if isinstance(value, Mapping):
        return {
            replace_unstorable(name, replacement): replace_unstorable(inner, replacement)
            for name, inner in value.items()
        }
    return [replace_unstorable(inner, replacement) for inner in value] if isinstance(value, list | tuple) else value


def join_bodies(messages: list[Message]) -> str:
    """Returns the bodies as one JSON array, without parsing them."""
    return "[" + ",".join(message.body_text for message in messages) + "]"
