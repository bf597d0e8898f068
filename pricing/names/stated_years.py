"""Decides on a listing's year if its title and its field for the vintage disagree. Pure.

Shops sell the next vintage under the ID of the last, and often update only one of the two.
"""

from __future__ import annotations

from typing import NamedTuple

from pricing.names.details import OLDEST_USUAL_VINTAGE

# A number in a title that is further from the field's year is part of the name: “Cuvée 1976”, “Project 2050”.
MAX_YEARS_BEFORE_FIELD = 10
MAX_YEARS_AFTER_FIELD = 20


class StatedYears(NamedTuple):
    """The years that a listing states."""

    title: int | None
    field: int | None
    is_selected: bool = False  # a person selects the field, as with the option of a variant

    @property
    def disagree(self) -> bool:
        return bool(self.title and self.field) and self.title != self.field


class SettledYears(NamedTuple):
    """The years that a listing stated the last time, and the one that we took."""

    title: int | None
    field: int | None
    taken: int | None

    @property
    def has_stale_field(self) -> bool:
        return self.field not in (None, self.taken)


def choose_year(new: StatedYears, old: SettledYears | None = None, *, has_siblings: bool = False) -> int | None:
    """Returns the year that has changed, and at first sight the title's.

    `has_siblings`: the shop sells other years under the same title, so that only the field tells them apart.
    """
    if not new.field:
        return new.title
    if not new.title:
        return _follow_field(old, new.field)

    if has_siblings:
        is_field_stale = old is not None and old.has_stale_field and not new.is_selected
        if not is_field_stale:
            return new.field

    # What the listing stated the last time may show which of the two the shop updates.
    if old and new.title == old.title and old.field:
        return _follow_field(old, new.field)
    if old and new.title != old.title and _has_followed_title(old, new.field):
        return new.title

    if new.is_selected or _is_part_of_name(new.title, new.field):
        return new.field
    if old and new.title == old.title:
        return max(new.title, new.field)  # we have not seen which one changed, but shops move on to later years
    return new.title


def _follow_field(old: SettledYears | None, field: int) -> int | None:
    """Returns the field's year if it is new, and otherwise the year that we took the last time."""
    if old and field == old.field:
        return old.taken
    return field


def _has_followed_title(old: SettledYears, field: int) -> bool:
    """Returns whether the title has had the right year so far, and the field is unchanged."""
    return old.taken == old.title and field == (old.field or old.taken)


def _is_part_of_name(number: int, field: int) -> bool:
    is_near = field - MAX_YEARS_BEFORE_FIELD <= number <= field + MAX_YEARS_AFTER_FIELD
    return not is_near or number < OLDEST_USUAL_VINTAGE <= field
