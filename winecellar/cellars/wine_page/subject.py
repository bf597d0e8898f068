"""Finds what a wine's page is about: the wine in the shops and in the household, and the bottling that is open."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import NamedTuple

from jobs.lib.database import fetch_tuples
from pricing.family_lists import MAX_ON_PAGE
from pricing.models import Wine
from pricing.offers.selectors import WineOffers, load_offers
from pricing.selectors import CHART_PERIOD, ListedWine, WinePrices, read_prices
from pricing.shopper import Shopper
from pricing.vintages import members_of
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.my_wines.cellar_names import CellarNames, MyWine
from winecellar.cellars.my_wines.own_names import Row
from winecellar.cellars.my_wines.selectors import WineRecord, load_records
from winecellar.cellars.notes.selectors import WineNote
from winecellar.cellars.wine_page.bottlings import ShownBottling, join_bottlings, rank_by_interest

READ_FACTS = "SELECT colour, country, region, grapes FROM cellars_rowfacts WHERE id = %s"


class OwnFacts(NamedTuple):
    colour: str
    country: str
    region: str
    grapes: str
    are_grapes_guessed: bool


@dataclass(frozen=True)
class WineSubject:
    """`prices` are those of the `opened` bottling, if it is listed.

    `record` is None for a visitor, and for a wine that the reader's household has nothing of.
    """

    bottlings: list[ShownBottling]
    opened: ShownBottling
    prices: WinePrices | None
    record: WineRecord | None

    @property
    def listed(self) -> Wine | None:
        """Returns the open bottling's wine in the catalogue."""
        return self.opened.listed.wine if self.opened.listed else None

    @cached_property
    def relative(self) -> Wine | None:
        """Returns the listed wine, or else another of its family, if possible in the open size and for sale."""
        ranked = sorted(self.bottlings, key=lambda each: (each.size_ml != self.opened.size_ml, not each.has_price))
        return self.listed or next((each.listed.wine for each in ranked if each.listed), None)

    @cached_property
    def wine(self) -> Wine:
        """Describes the open bottling, in the shops' words if there are any. Not saved unless it is listed."""
        if self.listed:
            return self.listed
        assert self.record, "a bottling that is not listed is the household's"
        named = self.relative or self.record.wine.label
        described = self.relative or self.facts or named
        return Wine(
            name=named.name,
            producer=named.producer,
            colour=described.colour,
            country=described.country,
            region=described.region,
            vintage=self.opened.year,
            vintage_unknown=not self.opened.vintage_label,
            size_ml=self.opened.size_ml,
        )

    @cached_property
    def facts(self) -> OwnFacts | None:
        """Returns what is known of the household's bottles, if possible of the open bottling's: up to 1 query."""
        bottles = [*self.opened.bottles, *self.record.bottles, *self.record.finished] if self.record else []
        rows = fetch_tuples(READ_FACTS, [bottles[0].pk]) if bottles else []
        return OwnFacts._make((*rows[0], not bottles[0].grapes)) if rows else None

    @cached_property
    def bottles(self) -> list[Bottle]:
        """Returns the bottles that are left or on order, those of the open bottling first."""
        of_opened = set(self.opened.bottles)
        return sorted(self.record.bottles if self.record else [], key=lambda bottle: bottle not in of_opened)

    @property
    def opened_quantity(self) -> int:
        """Counts the bottles of the open vintage and size, also those that are linked to a namesake."""
        return sum(bottling.quantity for bottling in self.bottlings if bottling.key == self.opened.key)

    @property
    def last_rating(self) -> WineNote | None:
        return self.record.last_rating_of(self.opened.vintage_label) if self.record else None


def open_listed(wine: Wine, cellar: Cellar | None, *, shopper: Shopper, now: datetime) -> WineSubject:
    """Opens a wine of the catalogue. `cellar` is the reader's, if they have one."""
    record = _find_record(wine, cellar) if cellar else None
    family = record.wine.listed if record else members_of([wine.family_id])
    return _gather([*family[:MAX_ON_PAGE], wine], record, lambda each: each.wine_id == wine.pk, shopper, now)


def _find_record(wine: Wine, cellar: Cellar) -> WineRecord | None:
    names = CellarNames(cellar.pk)
    found = names.find_by_name(wine) if wine.is_private else names.find_listed([wine])
    return load_records(cellar, found)[0] if found else None


def open_own(wine: MyWine, row: Row, cellar: Cellar, *, shopper: Shopper, now: datetime) -> WineSubject:
    """Opens a household's wine at the vintage and size of one of its bottles or notes."""
    (record,) = load_records(cellar, [wine])
    return _gather(wine.listed[:MAX_ON_PAGE], record, lambda each: each.has_row(*row), shopper, now)


def _gather(
    family: Sequence[Wine],
    record: WineRecord | None,
    is_wanted: Callable[[ShownBottling], bool],
    shopper: Shopper,
    now: datetime,
) -> WineSubject:
    """Opens the wanted bottling. A note without a vintage has none, and opens the most interesting one."""
    bottles = [*record.bottles, *record.finished] if record else []
    wines = _add_linked_wines(family, bottles)
    since = now - CHART_PERIOD
    offers = load_offers([wine.pk for wine in wines], earlier=since)
    listed = [_price(wine, offers, shopper) for wine in wines]
    bottlings = join_bottlings(listed, bottles, record.notes if record else ())
    opened = next(filter(is_wanted, bottlings), None) or min(bottlings, key=rank_by_interest)
    prices = read_prices(opened.wine_id, offers, shopper, since=since, now=now) if opened.wine_id else None
    return WineSubject(bottlings, opened, prices, record)


def _add_linked_wines(family: Sequence[Wine], bottles: Sequence[Bottle]) -> list[Wine]:
    """A bottle's wine may be hidden from the catalogue, and still have prices."""
    wines = {wine.pk: wine for wine in family}
    linked_ids = {bottle.wine_id for bottle in bottles if bottle.wine_id}
    if missing_ids := linked_ids - wines.keys():
        wines |= Wine.objects.filter(visibility=Wine.Visibility.UNLISTED, retired_at=None).in_bulk(missing_ids)
    return list(wines.values())


def _price(wine: Wine, offers: WineOffers, shopper: Shopper) -> ListedWine:
    in_stock = offers.in_stock(shopper, wine.pk)
    best = next(filter(shopper.counts, in_stock), None)
    return ListedWine(wine, best, offers=in_stock, lapsed=offers.last_lapsed(wine.pk))
