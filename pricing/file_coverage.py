"""Decides what a merchant's file covers: its whole list, or less. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import StrEnum
from fractions import Fraction
from typing import NamedTuple

from pricing.import_settings import ImportSettings, Origin, ShortFileAnswer

SAMPLE_SIZE = 64
NEARLY_ALL = Fraction(4, 5)
NEXT_DAY = timedelta(hours=20)  # daily lists do not come at the same minute


class Coverage(StrEnum):
    WHOLE = "whole"  # the listings that it lacks have gone
    PART = "part"  # they stay
    UNSURE = "unsure"  # it may be either, so they are unconfirmed until somebody has said which
    DAMAGED = "damaged"  # we have only the rows before an error
    LATE = "late"  # a newer list was imported before it


class ListOutline(NamedTuple):
    """`id_sample` has the lowest hashes of a list's IDs, so two lists sample the same rows (MinHash)."""

    as_of: datetime
    rows: int
    id_sample: Sequence[int] | None

    def repeats(self, earlier: ListOutline) -> bool:
        """Returns whether both have about the same size, and share more than half of all their rows."""
        ours, theirs = set(self.id_sample or ()), set(earlier.id_sample or ())
        sample = set(sorted(ours | theirs)[:SAMPLE_SIZE])
        shared = sample & ours & theirs
        smaller, larger = sorted((self.rows, earlier.rows))
        return smaller >= NEARLY_ALL * larger and 2 * len(shared) > len(sample)


@dataclass(frozen=True, slots=True, kw_only=True)
class FileFacts:
    """What reading a file has shown. A count of rows is None if there is nothing to compare the file with."""

    rows: int
    usual_rows: int | None  # of the last whole list
    is_late: bool = False
    is_damaged: bool = False
    has_price: bool = True
    is_whole_list_again: bool = False  # it is that list, with a corrected answer
    has_come_for_a_day: bool = False  # a followed shop's list, at this size
    repeated_rows: int | None = None  # rows that the merchant's list has in just this way
    kept_percent: float = 100  # how much of the merchant's list it has, changed or not


def decide_coverage(facts: FileFacts, settings: ImportSettings) -> Coverage:
    if facts.is_late:
        return Coverage.LATE
    if facts.is_damaged:
        return Coverage.DAMAGED
    if settings.origin in (Origin.INTERRUPTED_DOWNLOAD, Origin.EXPORT_OF_FOLLOWED_SHOP):
        return Coverage.PART
    if facts.usual_rows is None or facts.is_whole_list_again:
        return Coverage.WHOLE

    is_short = is_short_list(facts.rows, facts.usual_rows, settings)
    if settings.origin is Origin.DOWNLOAD:
        return Coverage.UNSURE if is_short and not facts.has_come_for_a_day else Coverage.WHOLE

    has_other_rows = facts.kept_percent < settings.smallest_share  # such as the whites after the reds
    if settings.short_files == ShortFileAnswer.WHOLE or not (is_short or has_other_rows):
        return Coverage.WHOLE
    if settings.short_files == ShortFileAnswer.PARTS or settings.keeps_missing_rows:
        return Coverage.PART
    only_ends_offers = not facts.has_price
    return Coverage.PART if only_ends_offers or _has_only_changes(facts, facts.usual_rows) else Coverage.UNSURE


def is_short_list(rows: int, usual_rows: int, settings: ImportSettings) -> bool:
    return rows * 100 < usual_rows * settings.smallest_share


def _has_only_changes(facts: FileFacts, usual_rows: int) -> bool:
    """Returns whether a file is too short and too new to be a whole list, which would repeat some of the last one."""
    return facts.repeated_rows is not None and 2 * facts.rows < usual_rows and 10 * facts.repeated_rows < facts.rows


def is_new_size(short: ListOutline, earlier: Iterable[ListOutline]) -> bool:
    """Returns whether a followed shop's short list has come for a day. `earlier` begins with the last list."""
    for other in earlier:
        if not short.repeats(other):
            return False
        if short.as_of - other.as_of >= NEXT_DAY:
            return True
    return False
