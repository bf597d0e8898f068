"""Finds what alerts can hear: how many wines they watch, at which shops, and which of these we cannot read."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from alerts import labels
from alerts.cover.countries import find_countries
from alerts.cover.searches import list_covered_by_each
from alerts.cover.twins import Twins
from alerts.cover.wines import wines_of
from alerts.models import Alert
from pricing.shopper import Shopper
from pricing.stockists import Stockist, find_stockists


@dataclass(frozen=True, slots=True)
class Reach:
    """An alert's wines that its shops list or have listed, and these `stockists`.

    `known` also counts its wines without such a shop. With `has_more`, we have looked at only some wines of a search.
    """

    known: int
    wine_ids: Sequence[str]
    wine_count: int  # a pasted bottle and the same wine at other shops are one
    stockists: Collection[Stockist]
    has_more: bool

    @property
    def shops(self) -> list[Stockist]:
        """Returns each shop once, by name. Of its list and its pasted pages, the one that works best stands for it."""
        best_last = sorted(self.stockists, key=lambda stockist: (not stockist.trouble, _heard_at(stockist)))
        by_merchant = {stockist.merchant_id: stockist for stockist in best_last}
        return sorted(by_merchant.values(), key=lambda stockist: stockist.name.casefold())

    @property
    def troubled(self) -> list[Stockist]:
        return [shop for shop in self.shops if shop.trouble]

    @property
    def troubles(self) -> list[str]:
        return [labels.describe_trouble(shop) for shop in self.troubled]

    @property
    def summary(self) -> str:
        return labels.wines_at_shops(self.wine_count, len(self.shops), has_more=self.has_more)

    @property
    def heard_at(self) -> datetime | None:
        return max((stockist.heard_at for stockist in self.stockists if stockist.heard_at), default=None)

    @property
    def is_empty(self) -> bool:
        return not (self.stockists or self.has_more)

    @property
    def is_cut_off(self) -> bool:
        """Returns whether it has shops, and the prices of none of them reach us."""
        return bool(self.stockists) and not self.has_more and all(stockist.trouble for stockist in self.stockists)


def _heard_at(stockist: Stockist) -> float:
    return stockist.heard_at.timestamp() if stockist.heard_at else 0


def find_reach(alerts: Collection[Alert], twins: Iterable[Twins], *, limit: int | None) -> dict[int, Reach]:
    """Returns it by alert, from `limit` wines of each search. Twins share their shops.

    Makes 1 query, and a few more for all searches, other vintages and countries together.
    """
    pairs = [pair for pair in twins if pair.for_page in alerts or pair.for_all_shops in alerts]
    watched = wines_of({*alerts, *(alert for pair in pairs for alert in pair)})
    covered = list_covered_by_each([alert for alert in alerts if alert.is_search], limit=limit and limit + 1)
    wines = {pk: list(each.ids) for pk, each in watched.items()} | {pk: ids[:limit] for pk, ids in covered.items()}
    same_as = {watched[pair.for_page.pk].own_id: watched[pair.for_all_shops.pk].own_id for pair in pairs}
    for pair in pairs:
        wines[pair.for_all_shops.pk].append(watched[pair.for_page.pk].own_id)
        wines[pair.for_page.pk] = wines[pair.for_all_shops.pk]

    stockists = find_stockists({wine_id for wine_ids in wines.values() for wine_id in wine_ids})
    all_stockists = {stockist for of_wine in stockists.values() for stockist in of_wine}
    countries = find_countries([alert.pk for alert in alerts], [stockist.conditions for stockist in all_stockists])
    return {
        alert.pk: make_reach(
            wines[alert.pk],
            stockists,
            alert.shopper(countries.get(alert.pk, "")),
            has_more=len(covered.get(alert.pk, ())) > len(wines[alert.pk]),
            same_as=same_as,
        )
        for alert in alerts
    }


def make_reach(
    wine_ids: Sequence[str],
    stockists: Mapping[str, Sequence[Stockist]],
    shopper: Shopper,
    *,
    has_more: bool,
    same_as: Mapping[str, str] | None = None,
) -> Reach:
    """Keeps the stockists that count for the shopper. `same_as` has the public wines of pasted bottles."""
    of_any_wine = {stockist for wine_id in wine_ids for stockist in stockists.get(wine_id, ())}
    counted = {stockist for stockist in of_any_wine if shopper.counts(stockist.conditions)}
    listed = [wine_id for wine_id in wine_ids if not counted.isdisjoint(stockists.get(wine_id, ()))]
    different = {(same_as or {}).get(wine_id, wine_id) for wine_id in listed}
    return Reach(known=len(wine_ids), wine_ids=listed, wine_count=len(different), stockists=counted, has_more=has_more)
