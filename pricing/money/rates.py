"""Defines exchange rates, and converts amounts by them. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import date
from decimal import ROUND_HALF_UP, Context, Decimal
from typing import NamedTuple

from pricing.constants import LARGEST_PRICE
from pricing.money import CENT

# Enough digits for an amount of 14 times a rate of 10: nothing is rounded before the cent.
_EXACT = Context(prec=50, rounding=ROUND_HALF_UP)


class PublishedRate(NamedTuple):
    """The value of one euro on a day, in one currency. `is_reference`: it came with the package."""

    day: date
    currency: str
    per_eur: Decimal
    is_reference: bool = False


@dataclass(frozen=True, slots=True)
class Rate:
    """The value of one euro on a day, in a currency and in dollars."""

    day: date
    per_eur: Decimal
    usd_per_eur: Decimal

    def to_usd(self, amount: Decimal) -> Decimal | None:
        """Converts to dollars, rounded half up to the cent; None if the result is below a cent or no valid price."""
        dollars = convert_exactly(amount, self.per_eur, self.usd_per_eur)
        return dollars if CENT <= dollars <= LARGEST_PRICE else None


def convert_exactly(amount: Decimal, per_eur: Decimal, other_per_eur: Decimal) -> Decimal:
    """Converts from one currency to another by their values of a euro. Rounds once, half up to the cent."""
    return _EXACT.divide(_EXACT.multiply(amount, other_per_eur), per_eur).quantize(CENT, context=_EXACT)
