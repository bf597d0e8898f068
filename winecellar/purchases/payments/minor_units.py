"""Converts amounts to Stripe's: whole numbers of a currency's smallest unit. Pure.

Amounts are never rounded: fractions of a unit, and amounts that Stripe does not accept, are refused. The rules
are those of https://docs.stripe.com/currencies.
"""

from __future__ import annotations

from decimal import Decimal

from pricing.money import CENT
from winecellar.purchases import labels

# “Zero-decimal currencies”: 500 JPY is 500.
WITHOUT_CENTS = frozenset(
    ["BIF", "CLP", "DJF", "GNF", "JPY", "KMF", "KRW", "MGA", "PYG", "RWF", "VND", "VUV", "XAF", "XOF", "XPF"]
)
# “Special cases”: charged in whole units but sent in hundredths: 5 UGX is 500.
WHOLE_IN_HUNDREDTHS = frozenset(["ISK", "UGX"])
# In thousandths, whose last digit must be 0. Our prices have two decimals.
WITH_THOUSANDTHS = frozenset(["BHD", "JOD", "KWD", "OMR", "TND"])
# “Minimum charge amount by currency”. For other currencies Stripe converts its minimum, and refuses smaller amounts.
MINIMUM = {
    currency: Decimal(amount)
    for amount, currencies in {
        "0.30": "GBP",
        "0.50": "USD ARS AUD BRL CAD CHF COP EUR IDR ILS INR NZD PHP RUB SGD ZAR",
        "2.00": "AED MYR PLN RON",
        "2.50": "DKK",
        "3.00": "NOK SEK",
        "4.00": "HKD",
        "10.00": "MXN THB",
        "15.00": "CZK",
        "50.00": "JPY KRW",
        "175.00": "HUF",
    }.items()
    for currency in currencies.split()
}
MAX_UNITS = 999_999_999  # “Maximum charge amounts”: nine digits with American Express, more with other cards


class AmountError(ValueError):
    """The amount cannot be charged; the message says why."""


def _exponent(currency: str) -> int:
    return 0 if currency in WITHOUT_CENTS else 3 if currency in WITH_THOUSANDTHS else 2


def smallest_amount(currency: str) -> Decimal:
    """Returns the smallest price step of a currency: 0.01, or 1 without cents."""
    return Decimal(1) if currency in WITHOUT_CENTS | WHOLE_IN_HUNDREDTHS else Decimal("0.01")


def to_minor_units(amount: Decimal, currency: str) -> int:
    """Converts dollars to cents: 154.00 USD is 15400, 1540 JPY is 1540. Raises AmountError."""
    scaled = amount.scaleb(_exponent(currency))
    whole = currency in WITHOUT_CENTS | WHOLE_IN_HUNDREDTHS
    if scaled != scaled.to_integral_value() or (whole and amount != amount.to_integral_value()):
        smallest = Decimal(1) if whole else Decimal(1).scaleb(-_exponent(currency))
        raise AmountError(labels.AMOUNT_TOO_PRECISE.format(currency=currency, smallest=smallest))
    if not 0 < scaled <= MAX_UNITS:
        raise AmountError(
            labels.AMOUNT_OUT_OF_RANGE.format(maximum=from_minor_units(MAX_UNITS, currency), currency=currency)
        )
    return int(scaled)


def check_total(amount: Decimal, currency: str) -> None:
    """Raises AmountError if Stripe would not charge this total."""
    to_minor_units(amount, currency)
    minimum = MINIMUM.get(currency, Decimal(0))
    if amount < minimum:
        raise AmountError(labels.AMOUNT_TOO_SMALL.format(minimum=minimum, currency=currency))


def from_minor_units(count: int, currency: str) -> Decimal:
    """Converts cents to dollars."""
    return Decimal(count).scaleb(-_exponent(currency)).quantize(CENT)
