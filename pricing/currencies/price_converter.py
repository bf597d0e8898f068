"""Converts the prices of offers to other currencies."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, date
from decimal import Decimal
from itertools import product

from pricing.constants import PRICE_CURRENCY
from pricing.currencies.exchange_rates import find_rates
from pricing.offers.rules import OfferState
from pricing.selectors import CurrentOffer


class PriceConverter:
    """Converts the prices of offers to the currencies of alerts, at the rate of the day each changed or returned.

    Makes 1 query, or none for dollars. Pages and digests use it too, so that they show the price that matching sees.
    """

    def __init__(self, currencies: Iterable[str], offers: Iterable[OfferState | CurrentOffer]) -> None:
        foreign = set(currencies) - {PRICE_CURRENCY}
        days = {_rate_day(offer) for offer in offers} if foreign else set()
        self._rates = find_rates(product(foreign, days), any_age=True) if days else {}

    def convert(self, offer: OfferState | CurrentOffer, currency: str) -> Decimal | None:
        """Returns the offer's price, or None if no exchange rate is known. The merchant's own currency needs none."""
        if currency == PRICE_CURRENCY:
            return offer.price_usd
        if currency == offer.native_currency:
            return offer.native_price
        rate = self._rates.get((currency, _rate_day(offer)))
        return None if rate is None else rate.from_usd(offer.price_usd)


def _rate_day(offer: OfferState | CurrentOffer) -> date:
    return offer.occurred_at.astimezone(UTC).date()
