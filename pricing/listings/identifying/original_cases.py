"""Checks a price under a title such as “Talbot (OWC 6)”, which may be for the case or for a bottle from it.

Only a price without that doubt can tell. So neither the listing's own offer counts, nor another such title.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from dataclasses import replace

from pricing import labels
from pricing.constants import PRICE_CURRENCY
from pricing.models import AnyOffer, Listing
from pricing.names import matching
from pricing.names.bottle_sizes import counts_only_original_case
from pricing.names.listed import MatchedBy
from pricing.names.matching import KnownWine, SoughtWine
from pricing.terms import Terms


def is_case_by_title(title: str, pack: int | None) -> bool:
    """Returns whether we divide a price, although its title may only say what a bottle comes from."""
    return (pack or 1) > 1 and counts_only_original_case(title)


class ClearPrices:
    """The prices per bottle that are not in doubt, by wine and currency, except those of a `misread_merchant`."""

    def __init__(self, *, misread_merchant: str) -> None:
        self._misread_merchant = misread_merchant
        self._loaded: set[str] = set()
        self._prices: defaultdict[str, dict[str, list[float]]] = defaultdict(dict)

    def load(self, wine_ids: Collection[str]) -> None:
        """Loads the stored prices of these wines: at most 2 queries."""
        ids = sorted(set(wine_ids) - self._loaded)
        self._loaded.update(ids)
        if not ids:
            return
        clear_offers = set()
        listings = Listing.objects.filter(wine__pk__any_of=ids).exclude(merchant=self._misread_merchant)
        columns = ("wine_id", "merchant_id", "terms", "title", "pack", "matched_by", "currency", "price")
        for each in listings.values_list(*columns, named=True):
            if each.matched_by == MatchedBy.PERSON or not is_case_by_title(each.title, each.pack):
                clear_offers.add((each.wine_id, each.merchant_id, each.terms))
                if each.price:
                    self._add(each.wine_id, each.currency, float(each.price) / (each.pack or 1))
        offers = AnyOffer.objects.filter(wine__pk__any_of=ids).exclude(merchant=self._misread_merchant)
        for wine_id, merchant_id, terms, price in offers.values_list("wine_id", "merchant_id", "terms", "price_usd"):
            if not Terms.parse(terms).is_case or (wine_id, merchant_id, terms) in clear_offers:
                self._add(wine_id, PRICE_CURRENCY, float(price))

    def note(self, wine: KnownWine, product: SoughtWine) -> None:
        """Adds the price of a product that is not stored yet."""
        for currency, price in product.prices.items():
            self._add(wine.id, currency, price)

    def find_doubt(self, product: SoughtWine, terms: Terms, wine: KnownWine | None) -> str | None:
        """Returns why the price may be for one bottle, or None if the wine's other prices show that it is not."""
        if wine is None or not matching.price_factor(product, self._prices[wine.id]):
            return labels.CASE_PRICE_UNCHECKED
        return matching.doubt_price(product, terms, replace(wine, prices=self._prices[wine.id]))

    def _add(self, wine_id: str, currency: str, price: float) -> None:
        self._prices[wine_id].setdefault(currency, []).append(price)
