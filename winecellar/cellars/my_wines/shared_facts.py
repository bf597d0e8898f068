"""Decides which rows of one wine share a fact, and what each of them gets from the others. No queries.

Each row stores its own copy, so that lists, the valuation and the export read one table.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from winecellar.cellars.models import Bottle

Values = dict[str, Any]  # by the name of the field


class SharedFact(NamedTuple):
    """Some fields of a row. Rows share them if `scope` returns the same for both, unless that is None."""

    fields: tuple[str, ...]
    scope: Callable[[Bottle], Hashable]

    def read(self, row: object) -> Values:
        return {field: getattr(row, field) for field in self.fields}

    def is_stated_by(self, row: object) -> bool:
        return any(getattr(row, field) for field in self.fields)

    def is_shared(self, row: Bottle, other: Bottle) -> bool:
        scope = self.scope(row)
        return scope is not None and scope == self.scope(other)


class Copy(NamedTuple):
    """What a row gets from another row of its wine."""

    row: Bottle
    values: Values


def _whole_wine(row: Bottle) -> Hashable:
    return ()


def _vintage(row: Bottle) -> Hashable:
    """Returns None for a non-vintage wine, whose window depends on when it was bought."""
    return row.vintage


def _bottling(row: Bottle) -> Hashable:
    """Returns None for finished bottles, whose value may be years old, and for bottles of an unknown year."""
    return (row.vintage_label, row.size_ml) if row.vintage_label and is_held(row) else None


NAME = SharedFact(("name", "producer"), _whole_wine)
DESCRIPTION = [SharedFact((field,), _whole_wine) for field in ("colour", "country", "region", "grapes")]
WINDOW = SharedFact(("drink_from", "drink_until"), _vintage)
ESTIMATE = SharedFact(("own_value", "own_currency"), _bottling)
MARKET_VALUE = SharedFact(("imported_value", "imported_currency", "imported_value_on"), _bottling)
EDITED = [NAME, *DESCRIPTION, WINDOW, ESTIMATE]
OF_VINTAGE = [WINDOW, ESTIMATE, MARKET_VALUE]


def is_held(row: Bottle) -> bool:
    return bool(row.quantity or row.on_order)


def list_corrections(source: Bottle, facts: Iterable[SharedFact], others: Sequence[Bottle]) -> dict[int, Values]:
    """Returns what the other rows of a wine have to change to agree with `source` in these facts, by their IDs."""
    corrections: defaultdict[int, Values] = defaultdict(dict)
    for fact in facts:
        values = read_name(source) if fact is NAME else fact.read(source)
        for other in others:
            if fact.is_shared(source, other) and fact.read(other) != values:
                corrections[other.pk] |= values
    return dict(corrections)


def read_name(row: Bottle) -> Values:
    """Returns a row's name for all vintages, without a year that its owner has typed at its end."""
    return {"name": row.name.removesuffix(f" {row.vintage}"), "producer": row.producer}


def fill_gaps(fact: SharedFact, rows: Iterable[Bottle]) -> Iterator[Copy]:
    """Yields the fact for the held rows of a wine that lack it, from the latest row that has it."""
    for sharing in _group(fact, rows):
        stating = [row for row in sharing if fact.is_stated_by(row)]
        if not stating:
            continue
        latest = max(stating, key=lambda row: row.pk)
        for row in sharing:
            if is_held(row) and not fact.is_stated_by(row):
                yield Copy(row, fact.read(latest))


def follow_changes(fact: SharedFact, rows: Iterable[Bottle], former: Mapping[int, Values]) -> Iterator[Copy]:
    """Yields the new values of changed rows for the rows of their wine that still have their `former` ones."""
    for sharing in _group(fact, rows):
        changed = [row for row in sharing if row.pk in former]
        for row in sharing if changed else ():
            source = next((other for other in changed if former[other.pk] == fact.read(row)), None)
            if source and row.pk not in former:
                yield Copy(row, fact.read(source))


def _group(fact: SharedFact, rows: Iterable[Bottle]) -> list[list[Bottle]]:
    groups = defaultdict(list)
    for row in rows:
        groups[fact.scope(row)].append(row)
    return [sharing for scope, sharing in groups.items() if scope is not None]
