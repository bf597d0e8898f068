"""Converts the amounts that merchants state to other currencies, once and by the latest rates. Pure.

Everything that is compared goes through the same Converter. So two amounts in one currency keep their order whatever
the rates are, and a rate that has moved is never a change of price.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from decimal import Decimal
from functools import cached_property
from typing import NamedTuple, Protocol, Self

from pricing.constants import LARGEST_NATIVE_PRICE, PRICE_CURRENCY
from pricing.money import CENT
from pricing.money.rates import PublishedRate, convert_exactly


class CurrencyAmount(NamedTuple):
    amount: Decimal
    currency: str


class Priced(Protocol):
    """A record with a price in dollars, and in the merchant's currency if that is another one."""

    @property
    def price_usd(self) -> Decimal | None: ...
    @property
    def native_price(self) -> Decimal | None: ...
    @property
    def native_currency(self) -> str | None: ...


def stated_price(record: Priced) -> CurrencyAmount:
    """Returns what the merchant asks. The record must have a price."""
    if record.native_price is not None and record.native_currency:
        return CurrencyAmount(record.native_price, record.native_currency)
    assert record.price_usd is not None
    return CurrencyAmount(record.price_usd, PRICE_CURRENCY)


class Converted(Decimal):
    """An approximate amount. It remembers its `original`, so that whatever shows it can mark it and name that.

    `min` and sorting keep it, and arithmetic gives a plain Decimal. A sum of converted amounts has no original.
    `rate` is the older of the two rates that converted it, if that is known.
    """

    __slots__ = ("original", "rate")
    original: CurrencyAmount | None
    rate: PublishedRate | None

    def __new__(
        cls, amount: Decimal | str, original: CurrencyAmount | None = None, rate: PublishedRate | None = None
    ) -> Self:
        converted = super().__new__(cls, amount)
        converted.original, converted.rate = original, rate
        return converted


def original_of(amount: Decimal, currency: str) -> CurrencyAmount:
    """Returns what an amount in this currency was converted from, or the amount itself."""
    return (amount.original if isinstance(amount, Converted) else None) or CurrencyAmount(amount, currency)


def dump_amount(amount: Decimal) -> str:
    """Returns a text for JSON: “39.00”, or “135.29 115.00 GBP” for a converted amount with its original."""
    original = amount.original if isinstance(amount, Converted) else None
    return f"{amount:f} {original.amount:f} {original.currency}" if original else f"{amount:f}"


def load_amount(text: str) -> Decimal:
    amount, *original = text.split()
    return Converted(amount, CurrencyAmount(Decimal(original[0]), original[1])) if original else Decimal(amount)


class Converter:
    """Converts by one set of rates. It calls `load_rates` when it first needs them, so one currency needs none."""

    def __init__(self, load_rates: Callable[[], Iterable[PublishedRate]]) -> None:
        self._load_rates = load_rates

    @cached_property
    def rates(self) -> dict[str, PublishedRate]:
        return {rate.currency: rate for rate in self._load_rates()}

    def convert(self, money: CurrencyAmount, currency: str) -> Decimal:
        """Returns the amount itself in its own currency, and otherwise a Converted of at least a cent."""
        if money.currency == currency:
            return money.amount
        amount = convert_exactly(money.amount, self.rates[money.currency].per_eur, self.rates[currency].per_eur)
        return Converted(min(max(amount, CENT), LARGEST_NATIVE_PRICE), money, self.older_rate(money.currency, currency))

    def older_rate(self, one: str, other: str) -> PublishedRate:
        """Returns the older rate of two currencies. Rates are per euro, so the euro has none that could be old."""
        return min((self.rates[code] for code in (one, other) if code != "EUR"), key=lambda rate: rate.day)
