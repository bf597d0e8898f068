"""Counts a list's rows by colour, and lists the values that its filters offer."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from typing import Any

from django.contrib.postgres.aggregates import ArrayAgg
from django.db.models import Count, QuerySet, Sum

from pricing.text import fold
from winecellar.cellars.lists.filters import ASPECTS, UNKNOWN
from winecellar.cellars.lists.stock import in_stock
from winecellar.cellars.models import Cellar, RowFacts


@dataclass(frozen=True, slots=True)
class ListOverview:
    """It counts bottles, or the entries of the diary, which has no sizes or locations."""

    by_colour: Counter[str]
    regions: list[str]
    vintages: list[str]
    sizes: list[int]
    locations: list[str]

    @property
    def total(self) -> int:
        return self.by_colour.total()


def read_overview(cellar: Cellar) -> ListOverview:
    """Describes the bottles in stock: 1 query."""
    return _summarize(in_stock(cellar), Sum("bottle__quantity"), sizes=ASPECTS["size"], locations="bottle__location")


def count_by_colour(cellar: Cellar) -> Counter[str]:
    """Counts the bottles in stock: 1 query. An unknown colour is ""."""
    return Counter(dict(in_stock(cellar).values_list("colour").annotate(Sum("bottle__quantity"))))


def read_diary_overview(rows: QuerySet[RowFacts]) -> ListOverview:
    return _summarize(rows, Count("pk"))


def _summarize(rows: QuerySet[RowFacts], count: Sum | Count, **columns: str) -> ListOverview:
    columns |= {"regions": ASPECTS["region"], "vintages": ASPECTS["vintage"]}
    distinct = {name: ArrayAgg(column, distinct=True) for name, column in columns.items()}
    colours: list[Any] = list(rows.values("colour").annotate(count=count, **distinct))

    def gather(name: str) -> set[Any]:
        return {value for colour in colours for value in colour.get(name, ())}

    return ListOverview(
        by_colour=Counter({colour["colour"] or UNKNOWN: colour["count"] for colour in colours}),
        regions=_sort_with_unknown(gather("regions")),
        vintages=_sort_with_unknown(gather("vintages")),
        sizes=sorted(gather("sizes")),
        locations=_sort_locations(gather("locations") - {""}),
    )


def _sort_locations(locations: set[str]) -> list[str]:
    """Keeps one of “Garage” and “garage”, since the filter finds both."""
    by_lower_case = {location.lower(): location for location in sorted(locations, reverse=True)}
    return sorted(by_lower_case.values(), key=fold)


def _sort_with_unknown(values: set[str]) -> list[str]:
    return sorted({value or UNKNOWN for value in values}, key=lambda value: (value == UNKNOWN, fold(value)))
