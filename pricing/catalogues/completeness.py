"""Tells a merchant's whole list from one that was cut off, and from changes or parts. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta
from fractions import Fraction
from typing import NamedTuple

SAMPLE_SIZE = 64
NEARLY_ALL, MOST = Fraction(4, 5), Fraction(2, 3)
NEXT_DAY = timedelta(hours=20)  # daily lists do not come at the same minute
OVER_A_WEEK = timedelta(days=8)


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


def is_new_size(short: ListOutline, earlier: Iterable[ListOutline], *, usual_rows: int, is_sent: bool) -> bool:
    """Returns whether a short list has come for long enough to be the whole one. `earlier` begins with the last list.

    Merchants that send their lists may send one small part every day, and everything once a week.
    """
    may_be_part = is_sent and 2 * short.rows <= usual_rows
    period = OVER_A_WEEK if may_be_part else NEXT_DAY
    for other in earlier:
        if not short.repeats(other):
            return False
        if short.as_of - other.as_of >= period:
            return True
    return False


def is_nearly_full(*, held: int, offers: int, is_repeated: bool) -> bool:
    """Returns whether a file that holds so many of the merchant's offers shows what it no longer sells."""
    return held >= offers * (MOST if is_repeated else NEARLY_ALL)
