"""Searches, filters and sorts a cellar's bottles, and finds those to drink next.

Everything here reads the bottles' facts. Call `describe_cellars` (matching/facts.py) first.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import MAXYEAR, datetime
from typing import Any

from django.contrib.postgres.search import SearchVectorField
from django.db.models import BooleanField, Case, F, Func, Q, QuerySet, TextField, Value, When, Window
from django.db.models.functions import MD5, Coalesce, Concat, Lower, NullIf, RowNumber
from django.utils import timezone

from pricing.currencies.display_currency import latest_converter
from pricing.money.conversion import CurrencyAmount
from pricing.search import keywords
from pricing.search.keywords import SearchTerm, TermRole, read_search
from pricing.search.price_limits import PriceLimit, find_price_limit
from pricing.search.query import correct_spelling
from winecellar.cellars.bottles.bottle_list import HeldBottles
from winecellar.cellars.bottles.variety import choose_varied
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.valuation.value_changes import ValuationLine
from winecellar.cellars.valuation.values_now import list_values
from winecellar.cellars.value_sources import SOURCE_GROUPS

FIRST_FACT = HeldBottles._fields.index("colour")
COLUMNS = (*HeldBottles._fields[:FIRST_FACT], *(f"facts__{name}" for name in HeldBottles._fields[FIRST_FACT:]))
BY_NAME = ("facts__sort_name", F("vintage").asc(nulls_first=True), "pk")
ORDERS: dict[str, tuple[Any, ...]] = {
    "name": BY_NAME,
    "vintage": ("vintage", *BY_NAME),
    "drink": (Coalesce("facts__drink_until", "facts__drink_from"), *BY_NAME),
    "location": (NullIf(Lower("location"), Value("")), Lower("bin"), *BY_NAME),
}
DRINK_NEXT, OVERDUE = 5, 3  # rows on the cellar's page and in the weekly email
SHORTLIST = 15  # wines of a cellar, among which a week's varied choice is made


@dataclass(frozen=True, slots=True)
class BottleFilter:
    """The filters and the order of a list of bottles. "" does not filter. An unknown `show` or `sort` is ignored."""

    search: str = ""
    colour: str = ""
    region: str = ""
    vintage: str = ""
    size: str = ""
    location: str = ""
    show: str = ""  # ready, overdue, unlinked or a key of SOURCE_GROUPS
    sort: str = "name"


@dataclass(frozen=True, slots=True)
class FoundBottles:
    """The IDs of the rows that match, in their order. `corrected` is the search after a spelling correction."""

    ids: list[int]
    bottles: int
    corrected: str = ""


def held_in(cellar: Cellar) -> QuerySet[Bottle]:
    return Bottle.objects.filter(cellar=cellar, quantity__gt=0, facts__isnull=False)


def is_ready(year: int) -> Q:
    """Selects the bottles within their drinking window, one end of which may be open."""
    has_begun = Q(facts__drink_from__lte=year) | Q(facts__drink_from=None, facts__drink_until__isnull=False)
    return has_begun & (Q(facts__drink_until__gte=year) | Q(facts__drink_until=None))


def is_overdue(year: int) -> Q:
    return Q(facts__drink_until__lt=year)


def read_rows(bottles: QuerySet[Bottle]) -> list[HeldBottles]:
    return [HeldBottles(*row) for row in bottles.values_list(*COLUMNS)]


def list_bottles(cellar: Cellar, ids: Sequence[int]) -> list[HeldBottles]:
    """Returns the rows with these IDs, in this order: 1 query."""
    rows = {row.id: row for row in read_rows(Bottle.objects.filter(cellar=cellar, pk__in=ids, facts__isnull=False))}
    return [rows[bottle_id] for bottle_id in ids if bottle_id in rows]


def list_ready_bottles(cellar: Cellar, *, year: int, limit: int, colour: str = "") -> list[HeldBottles]:
    """Returns this week's choice among the bottles within their window: 1 query."""
    return choose_bottles([cellar.pk], is_ready(year) & _has_colour(colour), year=year, limit=limit)[cellar.pk]


def list_overdue_bottles(cellar: Cellar, *, year: int, limit: int, colour: str = "") -> list[HeldBottles]:
    """Returns the same for the bottles past their window."""
    return choose_bottles([cellar.pk], is_overdue(year) & _has_colour(colour), year=year, limit=limit)[cellar.pk]


def choose_bottles(cellar_ids: Collection[int], among: Q, *, year: int, limit: int) -> dict[int, list[HeldBottles]]:
    """Returns this week's varied choice in each cellar, the earliest end of a window first: 1 query."""
    shortlists: dict[int, list[HeldBottles]] = {cellar_id: [] for cellar_id in cellar_ids}
    shortlisted = _shortlist(cellar_ids, among, year=year, length=max(limit, SHORTLIST))
    for cellar_id, *columns in shortlisted.values_list("cellar", *COLUMNS):
        shortlists[cellar_id].append(HeldBottles(*columns))
    return {cellar_id: sorted(choose_varied(rows, limit), key=_urgency) for cellar_id, rows in shortlists.items()}


def _shortlist(cellar_ids: Collection[int], among: Q, *, year: int, length: int) -> QuerySet[Bottle]:
    """Selects wines whose window ends by next year, and then others, each in an order that changes every Monday.

    Of a wine's rows and vintages, it takes the one whose window ends first.
    """
    held = Bottle.objects.filter(among, cellar__in=cellar_ids, quantity__gt=0)
    wine = ("cellar_id", "facts__sort_name", "facts__colour")
    one_of_each_wine = held.order_by(*wine, "facts__drink_until", "vintage", "pk").distinct(*wine)
    ends_soon = Case(When(facts__drink_until__lte=year + 1, then=True), default=False)
    shuffled = MD5(Concat("facts__sort_name", Value(f"{timezone.localdate():%G %V}"), output_field=TextField()))
    rank = Window(RowNumber(), partition_by="cellar", order_by=(ends_soon.desc(), shuffled, "pk"))
    ranked = Bottle.objects.filter(pk__in=one_of_each_wine.values("pk")).annotate(rank=rank)
    return ranked.filter(rank__lte=length).order_by("rank")


def _urgency(row: HeldBottles) -> tuple[int, str]:
    return row.drink_until or MAXYEAR, row.name


def _has_colour(colour: str) -> Q:
    return Q(facts__colour=colour) if colour else Q()


def find_bottles(cellar: Cellar, chosen: BottleFilter, *, now: datetime) -> FoundBottles:
    """Searches with the words of the site's search, and in places and notes. `now` is in the reader's time zone."""
    limit, text = find_price_limit(chosen.search[: keywords.MAX_SEARCH_LENGTH], cellar.currency)
    terms = read_search(text)
    if limit and all(term.role is TermRole.FILLER for term in terms):
        terms = []  # “wine under $20”
    bottles = _apply_filters(held_in(cellar), chosen, now.year).order_by(*ORDERS.get(chosen.sort, BY_NAME))
    quantities = _search(bottles, terms)
    corrected = correct_spelling(text, terms) if terms and not quantities else ""
    if corrected:
        quantities = _search(bottles, read_search(corrected))
    ids = list(quantities)
    if limit or chosen.show in SOURCE_GROUPS or chosen.sort == "value":
        ids = _choose_by_value(cellar, ids, chosen, limit, now)
    return FoundBottles(ids, sum(quantities[bottle_id] for bottle_id in ids), corrected if ids else "")


def _apply_filters(bottles: QuerySet[Bottle], chosen: BottleFilter, year: int) -> QuerySet[Bottle]:
    bottles = bottles.filter(_has_colour(chosen.colour))
    if chosen.region:
        bottles = bottles.filter(facts__main_region=chosen.region)
    if chosen.vintage == "NV":
        bottles = bottles.filter(non_vintage=True)
    elif chosen.vintage:
        bottles = bottles.filter(vintage=_read_number(chosen.vintage))
    if chosen.size:
        bottles = bottles.filter(size_ml=_read_number(chosen.size))
    if chosen.location:
        bottles = bottles.filter(location=chosen.location)
    if chosen.show == "ready":
        bottles = bottles.filter(is_ready(year))
    if chosen.show == "overdue":
        bottles = bottles.filter(is_overdue(year))
    if chosen.show == "unlinked":
        bottles = bottles.filter(wine=None)
    return bottles


def _read_number(text: str) -> int:
    """Returns 0, which no vintage or size is, for anything but a short number."""
    return int(text) if text.isascii() and text.isdigit() and len(text) <= 5 else 0


def _search(bottles: QuerySet[Bottle], terms: Sequence[SearchTerm]) -> dict[int, int]:
    """Returns the quantities of the rows that have all terms, by ID: 1 query."""
    if terms:
        words: F | Func = F("facts__words")
        # “Red” alone asks for a colour, not for the Champagne whose note says “red apples”.
        if any(term.role is not TermRole.TYPE for term in terms):
            words = Func(words, "facts__own_words", function="", arg_joiner=" || ", output_field=SearchVectorField())
        query = Func(Value(keywords.query(terms)), template="%(expressions)s::tsquery")
        bottles = bottles.filter(Func(words, query, function="", arg_joiner=" @@ ", output_field=BooleanField()))
    return dict(bottles.values_list("pk", "quantity"))


def _choose_by_value(
    cellar: Cellar, ids: Sequence[int], chosen: BottleFilter, limit: PriceLimit | None, now: datetime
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
