"""Selects dead letters for a page or a decision. Pure; store.py turns a selection into SQL."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Mapping
from dataclasses import dataclass, fields, replace
from datetime import datetime, timedelta
from functools import partial
from typing import Any

from jobs.lib.time_format import read_time, utc

MAX_IDS = 1_000
MAX_ID = 2**63 - 1
_KINDS = {"open": "undecided dead letters", "quarantine": "quarantined dead letters"}


@dataclass(frozen=True)
class Selection:
    """Dead letters that match every filter given.

    error         class of the error
    task          path of the task that failed
    decision      one of the decisions, or "open" for dead letters that need one. "quarantine" is one that has not ended
    redrive       the redrive that they were last in; with "open", the dead letters that it did not send
    since, until  when they were dead-lettered
    up_to         the last id, so that dead letters which arrive later are not included
    after         the last id of the previous batch of a large decision
    seen_at       when the person saw them, so that a decision ends no quarantine that began later

    A decision leaves quarantined dead letters out, unless the selection `names_quarantined`.
    """

    ids: tuple[int, ...] = ()
    fingerprint: str = ""
    subscription: str = ""
    origin: str = ""
    error: str = ""
    event_id: str = ""
    decision: str = ""
    redrive: int | None = None
    since: datetime | None = None
    until: datetime | None = None
    up_to: int | None = None
    after: int | None = None
    task: str = ""
    seen_at: datetime | None = None

    @property
    def names_quarantined(self) -> bool:
        """Returns whether it selects by number, or asks for the quarantined ones."""
        return bool(self.ids) or self.decision == "quarantine"

    @property
    def is_everything(self) -> bool:
        """Returns whether no filter narrows it, which is too broad for a decision."""
        if self.names_quarantined:
            return False
        return replace(self, up_to=None, after=None, seen_at=None, decision="") == Selection()

    def as_query(self) -> dict[str, str]:
        """Returns the filters as texts, for a query string or hidden form fields."""
        query = {name: value for name, value in vars(self).items() if value}
        if self.ids:
            query["ids"] = ",".join(map(str, self.ids))
        return {name: value.isoformat() if isinstance(value, datetime) else str(value) for name, value in query.items()}

    @classmethod
    def from_query(cls, query: Mapping[str, Any]) -> Selection:
        """Reads the filters from texts. Raises ValueError that names the field."""
        filters: dict[str, Any] = {}
        for field in fields(cls):
            text = str(query.get(field.name) or "").strip()
            if not text:
                continue
            try:
                filters[field.name] = _PARSERS.get(field.name, _parse_text)(text)
            except ValueError as error:
                raise ValueError(f"{field.name}: {text[:60]!r} is not valid. {error}") from error
        return cls(**filters)

    @property
    def description(self) -> str:
        """Describes the selection on pages and in the audit log."""
        if self.ids:
            shown = ", ".join(map(str, self.ids[:10]))
            more = f" and {len(self.ids) - 10} more" if len(self.ids) > 10 else ""
            return f"{'dead letters' if len(self.ids) > 1 else 'dead letter'} {shown}{more}"
        text = _KINDS.get(self.decision, "dead letters")
        others = Selection(
            fingerprint=self.fingerprint,
            error=self.error,
            event_id=self.event_id,
            decision="" if self.decision in _KINDS else self.decision,
            task=self.task,
        )
        filters = {name.replace("_", " "): value for name, value in others.as_query().items()}
        parts = (
            f"of redrive {self.redrive}" if self.redrive else "",
            f"in {self.subscription}" if self.subscription else "",
            f"from {self.origin}" if self.origin else "",
            f"with {', '.join(f'{name} {value}' for name, value in filters.items())}" if filters else "",
            f"since {utc(self.since)}" if self.since else "",
            f"until {utc(self.until)}" if self.until else "",
        )
        narrowed = [part for part in parts if part]
        return " ".join([text, *narrowed] if narrowed else ["all", text])


@dataclass(frozen=True)
class ActionScope:
    """Which dead letters of a selection an action gets. The default is that of a decision."""

    only_undecided: bool = True
    ends_quarantine: bool = True  # so it gets only the quarantined ones that the selection names


DECIDING = ActionScope()
REOPENING = ActionScope(only_undecided=False)
ASSIGNING = ActionScope(ends_quarantine=False)
EVERYTHING = ActionScope(only_undecided=False, ends_quarantine=False)


def siblings(origin: str, time: datetime, window: timedelta) -> Selection:
    """Selects the dead letters from the same origin around the same time."""
    return Selection(origin=origin, since=time - window / 2, until=time + window / 2)


def _parse_ids(text: str) -> tuple[int, ...]:
    ids = tuple(sorted({_parse_id(part) for part in text.split(",")}))
    if len(ids) > MAX_IDS:
        raise ValueError(f"Select at most {MAX_IDS:,} by number, or use the filters.")
    return ids


def _parse_id(text: str, *, of: str = "dead letter") -> int:
    digits = text.strip()
    number = int(digits) if digits.isdecimal() and len(digits) < 20 else 0
    if not 0 < number <= MAX_ID:
        raise ValueError(f"Give the number of a {of}.")
    return number


def parse_time(text: str) -> datetime:
    value = read_time(text)
    if value is None:
        raise ValueError("Give the time with its time zone, for example 2026-03-14T09:00Z.")
    return value


def _parse_text(text: str) -> str:
    if "\x00" in text:
        raise ValueError("Remove the NUL character.")
    return text


_PARSERS: dict[str, Any] = {
    "ids": _parse_ids,
    "redrive": partial(_parse_id, of="redrive"),
    "since": parse_time,
    "until": parse_time,
    "seen_at": parse_time,
    "up_to": _parse_id,
    "after": _parse_id,
}


# The parts of a reason that differ between failures of one kind: quoted text, ids, addresses and numbers.
_QUOTED = re.compile(r"'(?:[^'\\]|\\.)*'|\"(?:[^\"\\]|\\.)*\"|“[^”]*”")
_ID = re.compile(
    r"\b(?:[a-z]{2,4}_[0-9a-z_]+|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|0x[0-9a-f]+)\b", re.IGNORECASE
)
_NUMBER = re.compile(r"\d[\d.,:]*")
MAX_LENGTH = 300


def normalize_reason(reason: str) -> str:
    """Replaces the variable parts of a reason: “amount … not above … and at most …”."""
    text = _NUMBER.sub("…", _ID.sub("…", _QUOTED.sub("…", reason)))
    return " ".join(text.split())[:MAX_LENGTH]


def fingerprint(subscription: str, message_type: str, error_class: str, reason: str, task: str = "") -> str:
    """Returns 16 hexadecimal digits that name a kind of failure."""
    # Among a million kinds, a collision has a chance of one in forty million.
    kind = "\x1f".join((subscription, message_type, error_class, normalize_reason(reason)))
    if task:
        kind += f"\x1f{task}"
    return hashlib.sha256(kind.encode(errors="backslashreplace")).hexdigest()[:16]
