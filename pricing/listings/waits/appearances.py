"""Describes how a product appears in its shop, so that a list can be compared with what a webhook has replaced.

We cannot tell a cached list from a change that was taken back without a webhook, so such a change waits for CACHE_TIME.
Nor can we tell a cut from £30 to £25 from a purchase whose webhook lacks the VAT or has a club's price, so the first
such purchase costs four requests.
"""

from __future__ import annotations

from collections.abc import Mapping
from decimal import Decimal
from typing import Any, NamedTuple

from pricing.listings import state
from pricing.models import Listing
from pricing.money.tax_rates import find_tax_factor
from pricing.names.listed import ListedPrice, ListingDetails


class Appearance(NamedTuple):
    """A wine at the shop's own price, before any discount. `is_entered`: visitors may see that price with VAT."""

    name: str
    year: int | None
    price: Decimal | None
    is_entered: bool = False

    @classmethod
    def of_price(cls, sent: ListedPrice, *, is_entered: bool = False) -> Appearance:
        if not state.has_price(sent):
            return NOT_ON_SALE
        price = sent.price
        if sent.pair and sent.pair.discounted and not is_entered:
            price = sent.pair.shown
        return cls._of_details(sent.listed, price, is_entered=is_entered)

    @classmethod
    def of_listing(cls, listing: Listing | None, waiting_price: Decimal | None = None) -> Appearance:
        if listing is None or not (waiting_price or listing.price):
            return NOT_ON_SALE
        price = waiting_price or state.own_price(listing)
        return cls._of_details(state.listing_details(listing), price, is_entered=waiting_price is not None)

    @classmethod
    def of_discount(cls, listed: ListingDetails, discounted: Decimal | None) -> Appearance:
        return cls._of_details(listed, discounted, is_entered=False)

    @classmethod
    def _of_details(cls, listed: ListingDetails, price: Decimal | None, *, is_entered: bool) -> Appearance:
        year = listed.vintage.year if listed.vintage else None
        return cls(listed.name, year, price, is_entered)

    @classmethod
    def from_json(cls, stored: Mapping[str, Any]) -> Appearance:
        price = Decimal(stored["price"]) if stored["price"] else None
        return cls(stored["name"], stored["year"], price, stored["is_entered"])

    def as_json(self) -> dict[str, Any]:
        return self._asdict() | {"price": str(self.price or "")}

    def may_appear_as(self, other: Appearance) -> bool:
        """Returns whether both are the same, or `other` may be this entered price as visitors see it."""
        if self.price and other.price and self.is_entered and not other.is_entered:
            is_same_wine = (self.name, self.year) == (other.name, other.year)
            return is_same_wine and (self.price == other.price or find_tax_factor(self.price, other.price) is not None)
        return self == other


NOT_ON_SALE = Appearance("", None, None)  # sold out, hidden, deleted or still unknown
