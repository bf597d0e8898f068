"""Filters, sorts and groups the bottles of a cellar for its page. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from enum import StrEnum
from typing import Any, NamedTuple

from pricing.money.conversion import Converted
from pricing.text import fold
from winecellar.cellars.valuation_rules import Source
from winecellar.cellars.value_changes import ZERO

MAX_SEARCH_WORDS = 8


class DrinkWindowState(StrEnum):
    UNKNOWN = "unknown"
    EARLY = "early"
    NOW = "now"
    LAST_YEAR = "last year"
    PAST = "past"


READY = frozenset({DrinkWindowState.NOW, DrinkWindowState.LAST_YEAR, DrinkWindowState.PAST})


# The years after the vintage in which wines are usually drunk, by type. Expensive wines keep longer: the first range is
# for bottles below $40, the second for those below $150.
FINE_USD, GREAT_USD = Decimal(40), Decimal(150)
USUAL_YEARS = {
    "red": ((2, 8), (5, 20), (8, 30)),
    "white": ((1, 4), (3, 12), (4, 18)),
    "rose": ((1, 3), (1, 3), (1, 5)),
    "sparkling": ((2, 8), (5, 15), (8, 25)),
    "sweet": ((2, 12), (5, 25), (8, 40)),
    "fortified": ((3, 15), (10, 35), (15, 50)),
}


def suggest_drink_window(colour: str, vintage: int | None, usd: Decimal | None) -> tuple[int, int] | None:
    """Returns the first and the last year in which such a wine is usually drunk. `usd` is the value of 75 cl."""
    if vintage is None or colour not in USUAL_YEARS:
        return None
    price = usd or Decimal(0)
    first, last = USUAL_YEARS[colour][(price >= FINE_USD) + (price >= GREAT_USD)]
    return vintage + first, vintage + last


def vintage_label(vintage: int | None, *, non_vintage: bool) -> str:
    return str(vintage) if vintage else "NV" if non_vintage else ""


def name_with_vintage(name: str, vintage: int | None, *, non_vintage: bool) -> str:
    return f"{name} {vintage_label(vintage, non_vintage=non_vintage)}".strip()


class HeldBottles(NamedTuple):
    """A row of bottles in a cellar, with the value of one bottle today, and its price converted to the same currency.

    If the owner gave no drinking window, it has our suggestion.
    """

    id: int
    name: str
    producer: str
    vintage: int | None
    non_vintage: bool
    size_ml: int
    colour: str
    country: str
    region: str
    quantity: int
    location: str
    bin: str
    drink_from: int | None
    drink_until: int | None
    wine_id: str | None
    unit_value: Decimal | None = None
    source: Source = Source.NONE
    seen_on: date | None = None
    unit_paid: Decimal | None = None
    is_suggested: bool = False  # the drinking window

    @property
    def value(self) -> Decimal | None:
        return None if self.unit_value is None else self.unit_value * self.quantity

    @property
    def vintage_label(self) -> str:
        return vintage_label(self.vintage, non_vintage=self.non_vintage)

    @property
    def main_region(self) -> str:
        """Returns “Bordeaux” for “Pauillac, Bordeaux”; the country if there is no region."""
        return self.region.rpartition(",")[2].strip() or self.country

    @property
    def search_text(self) -> str:
        texts = (self.name, self.producer, self.region, self.country, self.vintage_label, self.location, self.bin)
        return fold(" ".join(texts))


def drink_window_state(bottle: HeldBottles, year: int) -> DrinkWindowState:
    """Compares a year with the bottle's drink window. Both ends belong to it, and one of them may be open."""
    if bottle.drink_from is None and bottle.drink_until is None:
        return DrinkWindowState.UNKNOWN
    if bottle.drink_from is not None and year < bottle.drink_from:
        return DrinkWindowState.EARLY
    if bottle.drink_until is None or year < bottle.drink_until:
        return DrinkWindowState.NOW
    return DrinkWindowState.LAST_YEAR if year == bottle.drink_until else DrinkWindowState.PAST


def list_ready_bottles(bottles: Iterable[HeldBottles], year: int) -> list[HeldBottles]:
    """Returns the bottles to drink this year, the most urgent first."""
    ready = [bottle for bottle in bottles if drink_window_state(bottle, year) in READY]
    return sorted(ready, key=lambda each: (each.drink_until or 9999, each.drink_from or 0, fold(each.name), each.id))


@dataclass(frozen=True, slots=True)
class Worth:
    """The value of bottles, and how much it exceeds what was paid. `paid` is that of the `compared` bottles only."""

    bottles: int
    value: Decimal
    without_value: int
    paid: Decimal
    compared: int
    gain: Decimal

    @property
    def compared_value(self) -> Decimal:
        return self.paid + self.gain

    @property
    def percent(self) -> Decimal:
        return self.gain / self.paid * 100 if self.paid else ZERO


def _sum_values(rows: Sequence[HeldBottles]) -> Decimal:
    """Adds up values. The sum is approximate if one of them is."""
    value = sum((row.value or ZERO for row in rows), ZERO)
    converted = [row.unit_value for row in rows if isinstance(row.unit_value, Converted)]
    return (
        Converted(value, rate=min((each.rate for each in converted if each.rate), default=None)) if converted else value
    )


def sum_worth(bottles: Iterable[HeldBottles]) -> Worth:
    """Adds up bottles. Those without a value, or without a price paid, are not compared."""
    rows = list(bottles)
    both = [(row, row.unit_value, row.unit_paid) for row in rows if row.unit_value and row.unit_paid]
    paid = sum((unit_paid * row.quantity for row, _, unit_paid in both), ZERO)
    return Worth(
        bottles=sum(row.quantity for row in rows),
        value=_sum_values(rows),
        without_value=sum(row.quantity for row in rows if row.unit_value is None),
        paid=paid,
        compared=sum(row.quantity for row, _, _ in both),
        gain=sum((unit_value * row.quantity for row, unit_value, _ in both), ZERO) - paid,
    )


SORTS: dict[str, Callable[[HeldBottles], Any]] = {
    "name": lambda bottle: (fold(bottle.name), bottle.vintage or 0),
    "vintage": lambda bottle: (bottle.vintage or 9999, fold(bottle.name)),
    "value": lambda bottle: (-(bottle.value or ZERO), fold(bottle.name)),
    "drink": lambda bottle: (bottle.drink_until or bottle.drink_from or 9999, fold(bottle.name)),
    "location": lambda bottle: (fold(bottle.location), fold(bottle.bin), fold(bottle.name)),
}


@dataclass(frozen=True, slots=True)
class BottleFilter:
    """The filters and the order of a list of bottles. "" does not filter, and unknown values are ignored."""

    search: str = ""
    region: str = ""
    vintage: str = ""
    size: str = ""
    location: str = ""
    show: str = ""  # ready, unvalued or unlinked
    sort: str = "name"

    def apply(self, bottles: Iterable[HeldBottles], year: int) -> list[HeldBottles]:
        words = fold(self.search).split()[:MAX_SEARCH_WORDS]
        found = [
            bottle
            for bottle in bottles
            if self._matches(bottle, year) and all(word in bottle.search_text for word in words)
        ]
        sort_key = SORTS.get(self.sort, SORTS["name"])
        return sorted(found, key=lambda bottle: (*sort_key(bottle), bottle.id))

    def _matches(self, bottle: HeldBottles, year: int) -> bool:
        if self.show == "ready" and drink_window_state(bottle, year) not in READY:
            return False
        if self.show == "unvalued" and bottle.source is not Source.NONE:
            return False
        if self.show == "unlinked" and bottle.wine_id is not None:
            return False
        return (
            self.region in {"", bottle.main_region}
            and self.vintage in {"", bottle.vintage_label}
            and self.size in {"", str(bottle.size_ml)}
            and self.location in {"", bottle.location}
        )


@dataclass(frozen=True, slots=True)
class BottleGroup:
    """The bottles of one region, vintage or size. `percent` is their share of the cellar's value."""

    label: str
    bottles: int
    without_value: int  # counted, and not part of `value`
    value: Decimal
    percent: Decimal


def group_bottles(
    bottles: Sequence[HeldBottles], get_label: Callable[[HeldBottles], str], *, max_groups: int
) -> list[BottleGroup]:
    """Returns the largest groups by value, then by bottles. The smallest are merged into “Other”."""
    cellar_value = sum((bottle.value or ZERO for bottle in bottles), ZERO)

    def summarize(label: str, rows: Sequence[HeldBottles]) -> BottleGroup:
        value = _sum_values(rows)
        without_value = sum(row.quantity for row in rows if row.unit_value is None)
        percent = value / cellar_value * 100 if cellar_value else ZERO
        return BottleGroup(label, sum(row.quantity for row in rows), without_value, value, percent)

    by_label = defaultdict(list)
    for bottle in bottles:
        by_label[get_label(bottle)].append(bottle)
    groups = [summarize(label, rows) for label, rows in by_label.items()]
    groups.sort(key=lambda group: (-group.value, -group.bottles, fold(group.label)))
    if len(groups) > max_groups:
        rest = [row for group in groups[max_groups - 1 :] for row in by_label[group.label]]
        groups[max_groups - 1 :] = [summarize("Other", rest)]
    return groups
