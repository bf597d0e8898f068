"""Declares the sections of an import's report. Stored reports have these fields side by side, so rename none."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class FileCounts:
    """What the file has. `bottles` and `undated` count bottles, and the other numbers rows."""

    table: str
    rows: int
    bottles: int
    undated: int
    finished: int
    has_only_notes: bool


@dataclass(frozen=True)
class NewBottles:
    """The numbers count bottles, except `lots`. `paid` has an amount for each currency."""

    new: int
    ordered: int
    matched: int
    without_price: int
    with_value: int
    paid: dict[str, str]
    lots: int
    first_lots: list[list[Any]]


@dataclass(frozen=True)
class HeldBottleCounts:
    """What happens to bottles that the cellar has or had. `refreshed` counts the changes that need no question."""

    there: int
    gone: int
    gone_on_both_sides: int
    arrived: int
    more: int
    fewer: int
    taken_out: int
    changed: int
    revalued: int
    refreshed: int
    history: int
    noted: int


@dataclass(frozen=True)
class DifferenceList:
    """`unlisted` are the IDs of the suggested differences that the page has no room for."""

    differences: list[dict[str, str]]
    unlisted: list[str]
    difference_count: int
    bought_again: list[dict[str, str]]
    changed_entries: int
    unselected: int
    changes_shared_facts: bool


@dataclass(frozen=True)
class UnmatchedWines:
    suggestions: list[list[Any]]
    unknown: int
    unknown_wines: list[str]


@dataclass(frozen=True)
class WishList:
    wishes: int
    wished_wines: list[list[Any]]


@dataclass(frozen=True)
class UnusedRows:
    """`left_out` are the fields that we could not read, in rows that we import."""

    rejected: int
    rejected_rows: list[list[Any]]
    skipped: int
    skipped_rows: list[list[Any]]
    left_out: list[list[Any]]


@dataclass(frozen=True)
class ReadingQuestions:
    questions: list[str]
    common_wines: list[tuple[int | None, int]]
    sheets: list[dict[str, Any]]


@dataclass(frozen=True)
class NoteCounts:
    notes: int
    notes_joining: int
    notes_there: int
    notes_different: int
    notes_marked: int
    first_notes: list[dict[str, Any]]
