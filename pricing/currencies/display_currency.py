"""Knows who reads a page: their currency, and which offers count for them.

It is set for each request, as Django does for the time zone, with the exchange rates that the whole page uses.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from decimal import Decimal

from pricing.currencies.exchange_rates import latest_rates
from pricing.money.conversion import Converted, Converter
from pricing.money.rates import PublishedRate
from pricing.shopper import Shopper


@dataclass
class _PricesOnPage:
    find_reader: Callable[[], Shopper] = Shopper
    converter: Converter = field(default_factory=lambda: Converter(latest_rates))
    shown_rates: set[PublishedRate] = field(default_factory=set)


_page: ContextVar[_PricesOnPage | None] = ContextVar("prices on page", default=None)


@contextmanager
def shown_to(find_reader: Callable[[], Shopper]) -> Iterator[None]:
    """Shows prices to a reader within the block. The reader and the rates are looked up when they are needed."""
    token = _page.set(_PricesOnPage(find_reader))
    try:
        yield
    finally:
        _page.reset(token)


def current_reader() -> Shopper:
    """Returns the reader of the page. Elsewhere it is a shopper who pays in dollars."""
    return _current().find_reader()


def shown_currency() -> str:
    return current_reader().currency


def latest_converter() -> Converter:
    """Returns the converter of the page, or elsewhere a new one. It makes 1 query when it first converts."""
    return _current().converter


def note_shown(amount: Decimal) -> None:
    """Remembers the exchange rate of an amount that the page shows."""
    if isinstance(amount, Converted) and amount.rate:
        _current().shown_rates.add(amount.rate)


def oldest_shown_rate() -> PublishedRate | None:
    return min(_current().shown_rates, default=None)


def _current() -> _PricesOnPage:
    return _page.get() or _PricesOnPage()
