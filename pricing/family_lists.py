"""Shows a wine once with all its vintages and sizes, in lists."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import replace
from datetime import datetime
from decimal import Decimal
from uuid import UUID

from django.db.models import F

from jobs.lib.database import fetch_tuples
from pricing import labels
from pricing.currencies.display_currency import current_reader
from pricing.history.price_drops import StoredDrops
from pricing.models import Wine
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.offers.dollar_prices import DOLLARS_TODAY, dollar_values
from pricing.offers.store import SHOP_OFFERS
from pricing.selectors import ListedWine, price_for_reader
from pricing.vintages import members_of

MAX_PRICED = 12  # the best members of a family in a list, whose offers are loaded
MAX_NAMED = 5  # vintages in a list
MAX_ON_PAGE = 200

COUNTS, UNTAXED, UNDELIVERED, NO_OFFER = range(4)  # grades of an offer for the reader, the best first
BEST_OFFERS = f"""
SELECT DISTINCT ON (wine_id) wine_id,
       CASE WHEN %(country)s <> '' AND delivers_to <> '{{}}' AND %(country)s <> ALL (delivers_to) THEN {UNDELIVERED}
            WHEN is_untaxed AND NOT %(counts_untaxed)s THEN {UNTAXED} ELSE {COUNTS} END AS grade,
       {DOLLARS_TODAY} AS usd
FROM {SHOP_OFFERS} offer WHERE wine_id = ANY (%(wines)s) AND withdrawn_at IS NULL ORDER BY wine_id, grade, usd
"""  # noqa: S608  (constants)
GradedOffers = dict[str, tuple[int, Decimal]]  # the grade and dollar price of each wine's best offer, by its ID


def list_families(wine_ids: Sequence[str], *, is_narrow: bool, now: datetime) -> list[ListedWine]:
    """Returns a row for the family of each wine, with the member that is the reader's best offer: 4 to 6 queries.

    `is_narrow`: the wines were asked for by vintage, size, price or shop, so no other member may replace them.
    """
    if not wine_ids:
        return []
    by_id = Wine.objects.in_bulk(wine_ids)
    first_of_family: dict[UUID | str, Wine] = {}
    for wine in filter(None, map(by_id.get, wine_ids)):
        first_of_family.setdefault(wine.family_id or wine.pk, wine)
    wines = list(first_of_family.values())
    members: dict[UUID | None, list[Wine]] = defaultdict(list)
    cheapest_first = F("document__best_usd").asc(nulls_last=True)
    for member in members_of({wine.family_id for wine in wines}).order_by(cheapest_first, "pk"):
        members[member.family_id].append(member)
    graded = {} if is_narrow else _grade_large_families(members.values())
    choices = {wine: [wine] if is_narrow else _list_choices(wine, members[wine.family_id], graded) for wine in wines}
    drops = StoredDrops({choice.pk for of_wine in choices.values() for choice in of_wine}, now=now)
    rows = []
    for wine in wines:
        best = min((price_for_reader(choice, drops.offers, drops) for choice in choices[wine]), key=_preference)
        vintages = _name_vintages(members[wine.family_id])
        row = replace(best, found_id=wine.pk, vintages=vintages, is_any_vintage=not is_narrow)
        rows.append(replace(row, stands_for_all=bool(vintages) and not is_narrow))
    return rows


def _grade_large_families(families: Iterable[Sequence[Wine]]) -> GradedOffers:
    """Reads the offers of families that are too large to price whole. The index does not know the reader."""
    wine_ids = [member.pk for members in families if len(members) > MAX_PRICED for member in members]
    if not wine_ids:
        return {}
    reader = current_reader()
    values = {"country": reader.country, "counts_untaxed": reader.includes_untaxed, "dollars": dollar_values()}
    return {wine_id: (grade, usd) for wine_id, grade, usd in fetch_tuples(BEST_OFFERS, values | {"wines": wine_ids})}


def _list_choices(wine: Wine, members: Sequence[Wine], graded: GradedOffers) -> list[Wine]:
    def rank(member: Wine) -> tuple[int, bool, Decimal]:
        grade, usd = graded.get(member.pk, (NO_OFFER, Decimal(0)))
        return grade, member.size_ml != BOTTLE_ML, usd

    return [wine, *sorted(members, key=rank)[:MAX_PRICED]]


def _preference(row: ListedWine) -> tuple[int, bool, Decimal]:
    """Prefers a price, 75 cl, and then the lowest: that of a half bottle would mislead."""
    is_other_size = row.wine.size_ml != BOTTLE_ML
    if row.best:
        return COUNTS, is_other_size, row.best.price
    if row.has_untaxed_offer:
        return UNTAXED, is_other_size, Decimal(0)
    return UNDELIVERED if row.offers else NO_OFFER, is_other_size, Decimal(0)


def _name_vintages(members: Sequence[Wine]) -> str:
    """Returns “2015, 2016, 2018”, or “12 vintages, 1990–2018”. Empty unless there are several."""
    years = sorted({member.vintage for member in members if member.vintage})
    if len(years) > MAX_NAMED:
        return labels.MANY_VINTAGES.format(count=len(years), first=years[0], last=years[-1])
    named = [str(year) for year in years]
    if len(years) == 1 and not all(member.vintage for member in members):
        named.append(labels.WITHOUT_YEAR)
    return ", ".join(named) if len(named) > 1 else ""
