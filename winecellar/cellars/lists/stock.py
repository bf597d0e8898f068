"""Searches, filters and sorts the bottles in stock."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from django.db.models import F, Q, QuerySet, Value
from django.db.models.functions import Coalesce, Lower, NullIf

from pricing.currencies.display_currency import latest_converter
from pricing.money.conversion import CurrencyAmount
from pricing.search.price_limits import PriceLimit
from winecellar.cellars.bottles.browsing import is_overdue, is_ready
from winecellar.cellars.lists.filters import RATINGS, ListFilter
from winecellar.cellars.models import Cellar, RowFacts
from winecellar.cellars.my_wines.cellar_names import group_rows
from winecellar.cellars.my_wines.own_names import BOTTLE
from winecellar.cellars.my_wines.search import CellarSearch, FoundRows
from winecellar.cellars.notes.selectors import WineNote, find_last_rating, load_notes
from winecellar.cellars.valuation.value_changes import ValuationLine
from winecellar.cellars.valuation.values_now import list_values
from winecellar.cellars.value_sources import SOURCE_GROUPS

BY_NAME = ("sort_name", F("bottle__vintage").asc(nulls_first=True), "pk")
ORDERS: dict[str, tuple[Any, ...]] = {
    "vintage": ("bottle__vintage", *BY_NAME),
    "drink": (Coalesce("drink_until", "drink_from"), *BY_NAME),
    "location": (NullIf(Lower("bottle__location"), Value("")), Lower("bottle__bin"), *BY_NAME),
}


@dataclass(frozen=True, slots=True)
class FoundBottles:
    """The IDs of the rows that match, in their order, and their number of bottles."""

    ids: list[int]
    bottles: int
    search: FoundRows


def in_stock(cellar: Cellar) -> QuerySet[RowFacts]:
    return cellar.facts.filter(bottle__cellar=cellar, bottle__quantity__gt=0)


def find_bottles(cellar: Cellar, chosen: ListFilter, *, now: datetime) -> FoundBottles:
    """`now` is in the reader's time zone."""
    found = CellarSearch(cellar).find(chosen.search, among=_apply_filters(cellar, chosen, now.year))
    rows = found.rows.order_by(*ORDERS.get(chosen.sort, BY_NAME))
    quantities = dict(rows.values_list("pk", "bottle__quantity"))
    ids = list(quantities)
    if chosen.rating in RATINGS or chosen.sort == "rating":
        ids = _choose_by_rating(ids, chosen, find_last_ratings(cellar, dict(found.rows.values_list("pk", "vintage"))))
    if found.price_limit or chosen.show in SOURCE_GROUPS or chosen.sort == "value":
        ids = _choose_by_value(cellar, ids, chosen, found.price_limit, now)
    return FoundBottles(ids, sum(quantities[bottle_id] for bottle_id in ids), found)


def find_last_ratings(cellar: Cellar, vintages: Mapping[int, str]) -> dict[int, WineNote]:
    """Returns the reader's last rating for each row of bottles that has one, given their vintages by ID: 2 queries."""
    if not vintages:
        return {}
    wines = group_rows(cellar.pk, [(BOTTLE, bottle_id) for bottle_id in vintages])
    bottle_ids = [pk for wine in wines for pk in wine.bottle_ids]
    note_ids = [pk for wine in wines for pk in wine.note_ids]
    all_notes = load_notes(cellar, bottle_ids, note_ids)
    ratings = {}
    for wine in wines:
        notes = all_notes.list_of(wine.bottle_ids, wine.note_ids)
        for bottle_id in vintages.keys() & wine.bottle_ids:
            if rating := find_last_rating(notes, vintages[bottle_id]):
                ratings[bottle_id] = rating
    return ratings


def _apply_filters(cellar: Cellar, chosen: ListFilter, year: int) -> QuerySet[RowFacts]:
    rows = chosen.filter_aspects(in_stock(cellar))
    if chosen.location:
        rows = rows.filter(bottle__location=chosen.location)
    states = {"ready": is_ready(year), "overdue": is_overdue(year), "unlinked": Q(wine=None)}
    if chosen.show in states:
        rows = rows.filter(bottle__in=cellar.bottles.filter(states[chosen.show]))
    return rows


def _choose_by_rating(ids: list[int], chosen: ListFilter, ratings: Mapping[int, WineNote]) -> list[int]:
    points = {bottle_id: note.points for bottle_id, note in ratings.items() if note.points}
    if chosen.rating in RATINGS:
        ids = [bottle_id for bottle_id in ids if points.get(bottle_id, 0) in RATINGS[chosen.rating]]
    if chosen.sort == "rating":
        ids = sorted(ids, key=lambda bottle_id: -points.get(bottle_id, 0))
    return ids


def _choose_by_value(
    cellar: Cellar, ids: Sequence[int], chosen: ListFilter, limit: PriceLimit | None, now: datetime
) -> list[int]:
    values = {line.bottle_id: line for line in list_values(cellar, now=now)}
    lines = [values[bottle_id] for bottle_id in ids if bottle_id in values]
    if chosen.show in SOURCE_GROUPS:
        lines = [line for line in lines if line.source in SOURCE_GROUPS[chosen.show]]
    if limit and not limit.unclear_sign:
        lines = _keep_within(lines, limit, cellar.currency)
    if chosen.sort == "value":
        lines.sort(key=lambda line: -line.value)
    return [line.bottle_id for line in lines]


def _keep_within(lines: list[ValuationLine], limit: PriceLimit, currency: str) -> list[ValuationLine]:
    converter = latest_converter()
    if limit.low:
        low = converter.convert(CurrencyAmount(limit.low, limit.currency), currency)
        lines = [line for line in lines if line.unit_value and line.unit_value >= low]
    if limit.high:
        high = converter.convert(CurrencyAmount(limit.high, limit.currency), currency)
        lines = [line for line in lines if line.unit_value and line.unit_value <= high]
    return lines
