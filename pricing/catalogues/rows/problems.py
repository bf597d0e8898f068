"""Counts the rows of a catalogue file that were not accepted, by reason."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable
from typing import Any, NamedTuple

from pricing import labels
from pricing.catalogues.readers.rows import RawRow, RejectedRow
from pricing.names.listed import ListingDetails

MAX_REASONS = 50  # in each part of the import; rows with further reasons are counted together
MAX_VALUE_LENGTH = 80
OTHER_REASON = "|Other reasons."
_UNCLEAR_FIELD = re.compile(r"(title|size|vintage): (.*)", re.DOTALL)


class Problem(NamedTuple):
    """A number of rows that have the same problem: the first of them, and the value of its field."""

    row: RejectedRow
    rows: int = 1
    value: str = ""


class Problems:
    """Counts the rows of a file by the reason why they were not accepted, with the first row as an example.

    `stored` is saved with the file. Its parts are `unread`, replaced when the file is read again, and `taken`. The
    part `wines` repeats those of `taken` that are wines and have no listing that waits for one: for the monitor.
    """

    def __init__(self, stored: dict[str, Any] | None) -> None:
        self.stored: dict[str, Any] = {"unread": {}, "taken": {}, **(stored or {})}

    def add(self, part: str, problems: Iterable[Problem]) -> None:
        for row, count, value in problems:
            reasons = self.stored.setdefault(part, {})
            key = f"{row.field}|{row.reason}"
            if key not in reasons and len(reasons) >= MAX_REASONS:
                key = OTHER_REASON
            if key in reasons:
                reasons[key][0] += count
            else:
                reasons[key] = [count, row.line, row.source_id, value.replace("\0", "")[:MAX_VALUE_LENGTH]]

    def as_list(self) -> list[dict[str, Any]]:
        """Returns the reasons, those with the most rows first."""
        found = []
        for key, (count, line, source_id, value) in [*self.stored["unread"].items(), *self.stored["taken"].items()]:
            field, _, reason = key.partition("|")
            example = {"line": line or None, "listing": source_id or None, "value": value}
            found.append({"field": field, "reason": reason, "rows": count, **example})
        return sorted(found, key=lambda each: (-each["rows"], each["line"] or 0))

    def count_lost_wines(self) -> Counter[str]:
        """Returns the numbers of the part `wines` by reason."""
        counts: Counter[str] = Counter()
        for key, (count, *_) in self.stored.get("wines", {}).items():
            counts[key.partition("|")[2]] += count
        return counts


def rejection_problem(row: RejectedRow, raw: RawRow) -> Problem:
    return Problem(row, value=getattr(raw, row.field, "") if row.field else "")


def unmatched_problem(reason: str, raw: RawRow, count: int = 1) -> Problem:
    """Describes an unmatched row. `reason` is a key of labels.UNMATCHED_REASONS, or the listing's `unclear`."""
    field, text = labels.UNMATCHED_REASONS.get(reason) or describe_unclear(reason)
    return Problem(RejectedRow(raw.line, field, text, raw.source_id), count, getattr(raw, field) if field else "")


def describe_unclear(unclear: str) -> tuple[str, str]:
    """Splits a listing's `unclear` into the field that it is about, if any, and the sentence."""
    found = _UNCLEAR_FIELD.fullmatch(unclear)
    return (found[1], found[2]) if found else ("", unclear)


def unmatched_reason(listed: ListingDetails) -> str:
    """Returns why a listing has no certain match. The SQL of diff.py has the same rules."""
    if listed.unclear:
        return listed.unclear
    return "pack" if listed.packing and listed.packing.pack > 1 else "name"
