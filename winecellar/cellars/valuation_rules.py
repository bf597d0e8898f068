"""Calculates the value of a bottle. Pure.

The nightly valuation (valuation.py) has the same rules in SQL; tests compare the two.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import date
from decimal import ROUND_HALF_UP, Decimal
from enum import IntEnum

from pricing.money import CENT
from pricing.money.conversion import Converted, CurrencyAmount

USD = "USD"


class Source(IntEnum):
    """The sources of a value in order of precedence. The numbers are stored in the database."""

    OWN = 1  # set by the owner
    OFFER = 2  # the best current offer
    LAST_OFFER = 3  # the last known offer
    PAID = 4
    NONE = 9


@dataclass(frozen=True, slots=True)
class Amount:
    amount: Decimal
    currency: str


@dataclass(frozen=True, slots=True)
class OfferPrice:
    """The price of a wine's bottle of `size_ml`. `seen_on` is set if the offer is no longer current.

    `stated` is the shop's own amount.
    """

    usd: Decimal
    size_ml: int
    seen_on: date | None = None
    stated: CurrencyAmount | None = None


@dataclass(frozen=True, slots=True)
class BottleValue:
    """The value of one bottle. `amount` is None, never 0, if it is unknown."""

    amount: Decimal | None
    source: Source
    seen_on: date | None = None


NO_VALUE = BottleValue(None, Source.NONE)


@dataclass(frozen=True, slots=True)
class ValuationBasis:
    """A cellar's currency, the exchange rates (units for one US dollar), and whether prices scale with the size."""

    currency: str
    rates: Mapping[str, Decimal]
    scales_by_size: bool = True

    def convert(self, money: Amount) -> Decimal | None:
        """Converts to the cellar's currency. None if a rate is missing or the result rounds to 0."""
        if money.currency == self.currency:
            exact = money.amount
        elif money.currency in self.rates and self.currency in self.rates:
            exact = money.amount * self.rates[self.currency] / self.rates[money.currency]
        else:
            return None
        return exact.quantize(CENT, ROUND_HALF_UP) or None

    def scale(self, offer: OfferPrice, size_ml: int) -> Amount | None:
        """Returns the offer's price for a bottle of this size. None for another size if prices do not scale."""
        if offer.size_ml == size_ml:
            return Amount(offer.usd, USD)
        return Amount(offer.usd * size_ml / offer.size_ml, USD) if self.scales_by_size else None


def value_bottle(
    *,
    basis: ValuationBasis,
    size_ml: int,
    own: Amount | None = None,
    offer: OfferPrice | None = None,
    paid: Amount | None = None,
) -> BottleValue:
    """Values one bottle by the first source that has a value."""
    if own and (amount := basis.convert(own)):
        return BottleValue(amount if own.currency == basis.currency else Converted(amount), Source.OWN)
    if offer and (price := basis.scale(offer, size_ml)) and (amount := basis.convert(price)):
        if offer.stated and offer.stated.currency != basis.currency:
            amount = Converted(amount, offer.stated if offer.size_ml == size_ml else None)
        return BottleValue(amount, Source.LAST_OFFER if offer.seen_on else Source.OFFER, offer.seen_on)
    if paid and (amount := basis.convert(paid)):
        return BottleValue(amount if paid.currency == basis.currency else Converted(amount), Source.PAID)
    return NO_VALUE
