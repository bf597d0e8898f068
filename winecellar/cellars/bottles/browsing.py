"""Reads a cellar's rows of bottles for lists, and finds those to drink next.

Everything here reads the bottles' facts. Call `describe_cellars` (matching/facts.py) first.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from datetime import MAXYEAR

from django.db.models import Case, Q, QuerySet, TextField, Value, When, Window
from django.db.models.functions import MD5, Concat, RowNumber
from django.utils import timezone

from winecellar.cellars.bottles.bottle_list import HeldBottles
from winecellar.cellars.bottles.variety import choose_varied
from winecellar.cellars.models import Bottle, Cellar

FIRST_FACT = HeldBottles._fields.index("colour")
COLUMNS = (*HeldBottles._fields[:FIRST_FACT], *(f"facts__{name}" for name in HeldBottles._fields[FIRST_FACT:]))
DRINK_NEXT, OVERDUE = 5, 3  # rows on the cellar's page and in the weekly email
SHORTLIST = 15  # wines of a cellar, among which a week's varied choice is made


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
