"""Searches, filters and sorts the bottles in stock."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal

from django.db.models import F, Func, OrderBy, Q, QuerySet, Value
from django.db.models.functions import Coalesce, Lower, NullIf

from pricing.currencies.display_currency import latest_converter
from pricing.money.conversion import CurrencyAmount
from pricing.search.price_limits import PriceLimit
from winecellar.cellars.bottles.browsing import is_overdue, is_ready
from winecellar.cellars.lists.filters import RATINGS, ListFilter
from winecellar.cellars.lists.ratings import find_last_ratings
from winecellar.cellars.models import Cellar, RowFacts
from winecellar.cellars.my_wines.search import CellarSearch, FoundRows
from winecellar.cellars.notes.selectors import OwnRating
from winecellar.cellars.valuation.value_changes import ValuationLine
from winecellar.cellars.valuation.values_now import list_values
from winecellar.cellars.value_sources import SOURCE_GROUPS

BY_NAME = ("sort_name", F("bottle__vintage").asc(nulls_first=True), "pk")
# Ratings and values are not stored, so Python sorts by them.
SORT_KEYS: dict[str, tuple[F | Func, ...]] = {
    "name": (F("sort_name"),),
    "vintage": (F("bottle__vintage"),),
    "quantity": (F("bottle__quantity"),),
    "drink": (Coalesce("drink_until", "drink_from"),),
    "location": (NullIf(Lower("bottle__location"), Value("")), Lower("bottle__bin")),
}
LARGEST_FIRST = {"quantity", "rating", "value"}  # unless the order is reversed


@dataclass(frozen=True, slots=True)
class FoundBottles:
    """The IDs of the rows that match, in their order, and their number of bottles.

    `ratings` are those of the rows, if filtering or sorting has needed them.
    """

    ids: list[int]
    bottles: int
    search: FoundRows
    ratings: Mapping[int, OwnRating] | None


def in_stock(cellar: Cellar) -> QuerySet[RowFacts]:
    return cellar.facts.filter(bottle__cellar=cellar, bottle__quantity__gt=0)


def find_bottles(cellar: Cellar, chosen: ListFilter, *, now: datetime) -> FoundBottles:
    """Returns the bottles that pass the list's search and filters, in the chosen order.

    Rows that lack what is sorted by come last in both directions. `now` is in the reader's time zone.
    """
    found = CellarSearch(cellar).find(chosen.search, among=_apply_filters(cellar, chosen, now.year))
    order = [OrderBy(key, is_descending(chosen), nulls_last=True) for key in SORT_KEYS.get(chosen.column, ())]
    rows = list(found.rows.order_by(*order, *BY_NAME).values_list("pk", "bottle__quantity", "vintage"))
    quantities = {bottle_id: quantity for bottle_id, quantity, _ in rows}
    ids, ratings = list(quantities), None
    if chosen.rating in RATINGS or chosen.column == "rating":
        ratings = find_last_ratings(cellar, {bottle_id: vintage for bottle_id, _, vintage in rows})
        ids = _choose_by_rating(ids, chosen, ratings)
    if found.price_limit or chosen.show in SOURCE_GROUPS or chosen.column == "value":
        ids = _choose_by_value(cellar, ids, chosen, found.price_limit, now)
    return FoundBottles(ids, sum(quantities[bottle_id] for bottle_id in ids), found, ratings)


def is_descending(chosen: ListFilter) -> bool:
    return (chosen.column in LARGEST_FIRST) != chosen.is_reversed


def _apply_filters(cellar: Cellar, chosen: ListFilter, year: int) -> QuerySet[RowFacts]:
    rows = chosen.filter_aspects(in_stock(cellar))
    if chosen.location:
        rows = rows.filter(bottle__location__iexact=chosen.location)
    states = {"ready": is_ready(year), "overdue": is_overdue(year), "unlinked": Q(wine=None)}
    if chosen.show in states:
        rows = rows.filter(bottle__in=cellar.bottles.filter(states[chosen.show]))
    return rows


def _choose_by_rating(ids: list[int], chosen: ListFilter, ratings: Mapping[int, OwnRating]) -> list[int]:
    points = {bottle_id: rating.points for bottle_id, rating in ratings.items()}
    if chosen.rating in RATINGS:
        ids = [bottle_id for bottle_id in ids if points.get(bottle_id, 0) in RATINGS[chosen.rating]]
    return _sort_by(points, ids, chosen) if chosen.column == "rating" else ids


def _choose_by_value(
    cellar: Cellar, ids: list[int], chosen: ListFilter, limit: PriceLimit | None, now: datetime
) -> list[int]:
    values = {line.bottle_id: line for line in list_values(cellar, now=now)}
    lines = [values[bottle_id] for bottle_id in ids if bottle_id in values]
    if chosen.show in SOURCE_GROUPS:
        lines = [line for line in lines if line.source in SOURCE_GROUPS[chosen.show]]
    if limit and not limit.unclear_sign:
        lines = _keep_within(lines, limit, cellar.currency)
    ids = [line.bottle_id for line in lines]
    if chosen.column == "value":
        return _sort_by({line.bottle_id: line.value for line in lines if line.value}, ids, chosen)
    return ids


def _sort_by(numbers: Mapping[int, int | Decimal], ids: list[int], chosen: ListFilter) -> list[int]:
    known = [bottle_id for bottle_id in ids if bottle_id in numbers]
    unknown = [bottle_id for bottle_id in ids if bottle_id not in numbers]
    return sorted(known, key=numbers.__getitem__, reverse=is_descending(chosen)) + unknown


def _keep_within(lines: list[ValuationLine], limit: PriceLimit, currency: str) -> list[ValuationLine]:
    converter = latest_converter()
    if limit.low:
        low = converter.convert(CurrencyAmount(limit.low, limit.currency), currency)
        lines = [line for line in lines if line.unit_value and line.unit_value >= low]
    if limit.high:
        high = converter.convert(CurrencyAmount(limit.high, limit.currency), currency)
        lines = [line for line in lines if line.unit_value and line.unit_value <= high]
    return lines
