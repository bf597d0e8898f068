"""Decides on a listing's year if its title and its field for the vintage disagree. Pure.

Shops sell the next vintage under the ID of the last, and often update only one of the two.
"""

from __future__ import annotations

from typing import NamedTuple

from pricing.names.details import OLDEST_USUAL_VINTAGE

# A number in a title that is further from the field's year is part of the name: “Cuvée 1976”, “Project 2050”.
MAX_YEARS_BEFORE_FIELD, MAX_YEARS_AFTER_FIELD = 10, 20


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
    if not (new.title and new.field):
        return old.taken if old and new.field and new.field == old.field else new.field or new.title
    if has_siblings and (new.is_selected or not (old and old.has_stale_field)):
        return new.field
    if old and new.title == old.title and old.field:
        return old.taken if new.field == old.field else new.field
    if old and new.title != old.title and _has_followed_title(old, new.field):
        return new.title
    if new.is_selected or _is_part_of_name(new.title, new.field):
        return new.field
    if old and new.title == old.title:
        return max(new.title, new.field)  # we have not seen which one changed, but shops move on to later years
    return new.title


def _has_followed_title(old: SettledYears, field: int) -> bool:
    """Returns whether the title has had the right year so far, and the field is unchanged."""
    return old.taken == old.title and field == (old.field or old.taken)


def _is_part_of_name(number: int, field: int) -> bool:
    is_near = field - MAX_YEARS_BEFORE_FIELD <= number <= field + MAX_YEARS_AFTER_FIELD
    return not is_near or number < OLDEST_USUAL_VINTAGE <= field
