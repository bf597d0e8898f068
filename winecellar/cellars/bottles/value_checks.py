"""Refuses values that cannot be, whether they come from a form or from a file. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import date
from typing import Any

from pricing.names.details import EARLIEST_VINTAGE
from winecellar.cellars.bottles import labels
from winecellar.cellars.bottles.cells import RowError

SIZES = (187, 200, 375, 500, 750, 1000, 1500, 3000, 4500, 5000, 6000, 9000, 12_000, 15_000)


def check_day(day: date | None, *, today: date) -> str:
    """Returns why nothing can have been bought or drunk on this day, or ""."""
    if day and (day > today or day.year < EARLIEST_VINTAGE):
        return labels.IMPOSSIBLE_DAY.format(first=EARLIEST_VINTAGE)
    return ""


def check_dates(
    *, vintage: int | None, purchased_on: date | None, drink_until: int | None, stored: object, today: date
) -> Mapping[str, str]:
    """Returns the errors by field. Dates that the `stored` bottles have stay, so that their other fields can change."""
    given: dict[str, Any] = {"vintage": vintage, "purchased_on": purchased_on, "drink_until": drink_until}
    changed = {name for name, value in given.items() if value != getattr(stored, name, None)}
    errors = {}
    if "vintage" in changed and vintage and vintage > today.year:
        errors["vintage"] = labels.YEAR_TOO_LATE.format(last=today.year)
    elif changed & {"vintage", "drink_until"} and vintage and drink_until and drink_until < vintage:
        errors["drink_until"] = labels.YEAR_TOO_EARLY.format(first=vintage)
    if "purchased_on" in changed and (error := check_day(purchased_on, today=today)):
        errors["purchased_on"] = error
    return errors


def add_unit(size: str) -> str:
    """Gives a bare number its unit. Raises RowError for a small one that is no common size in centilitres."""
    if not size.isdecimal():
        return size
    if int(size) >= min(SIZES):
        return f"{size} ml"
    if int(size) * 10 in SIZES:
        return f"{size} cl"
    raise RowError(labels.SIZE_NEEDS_UNIT)
