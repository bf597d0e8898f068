"""Finds a wine's usual price, and its lowest, among the offers that count for a shopper. Pure.

The usual price is the middle one of the best prices of the last 90 days: for half of the time in stock, the wine cost
that or less. Alerts, emails and pages all take it from here. recent_prices.py loads the history.

Matching does this for thousands of prices in a batch. So they stay in plain tuples, with their times in microseconds:
the objects of offers/price_steps.py would double its cost.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from functools import cached_property
from itertools import pairwise, repeat, takewhile
from operator import itemgetter
from typing import NamedTuple

from pricing.money.conversion import Converter, CurrencyAmount
from pricing.shopper import OfferConditions, OfferKey, Shopper

USUAL_PERIOD = timedelta(days=90)
SHORTEST_HISTORY = timedelta(days=14)  # in stock. With less, no price is usual
EPOCH, MICROSECOND = datetime(1970, 1, 1, tzinfo=UTC), timedelta(microseconds=1)

Change = tuple[int, Decimal | None]  # a time, and the price from then on. None: out of stock
Period = tuple[Decimal, int, int]  # a best price, its start and its end
TIME, PRICE = itemgetter(0), itemgetter(0)  # of a change, and of a period


class PriceSeries(NamedTuple):
    """An offer's prices in one currency, in any order. The times are microseconds since 1970."""

    currency: str
    times: Sequence[int]
    amounts: Sequence[Decimal]


class EndOrReturn(NamedTuple):
    at: datetime
    has_ended: bool
    is_lapse: bool = False


class OfferHistory(NamedTuple):
    """An offer's prices, its changes of stock in order, and the offer as it is now.

    The first two may be seconds behind. Of the time before the period that was loaded, they have only the first, last
    and lowest price. `arrived_at` is when its shop newly listed it, or None if we only got to know it.
    """

    key: OfferKey
    prices: Sequence[PriceSeries]
    stock_changes: Sequence[EndOrReturn]
    current: CurrencyAmount
    occurred_at: datetime
    withdrawn_at: datetime | None = None
    arrived_at: datetime | None = None

    def list_changes(self, converter: Converter, currency: str) -> list[Change]:
        """Returns its prices, sell-outs and returns in order. A lapse from which it has returned is no gap."""
        prices: list[Change] = []
        for code, times, amounts in self.prices:
            if code != currency:
                converted = {each: converter.convert(CurrencyAmount(each, code), currency) for each in set(amounts)}
                amounts = [converted[each] for each in amounts]  # noqa: PLW2901
            prices += zip(times, amounts, strict=True)
        prices.append((to_microseconds(self.occurred_at), converter.convert(self.current, currency)))
        prices.sort(key=TIME)
        stock: list[Change] = []
        for change, following in pairwise([*self.stock_changes, EndOrReturn(EPOCH, has_ended=False)]):
            at = to_microseconds(change.at)
            if not change.has_ended:
                if prices_until_then := bisect_right(prices, at, key=TIME):
                    _, last_price = prices[prices_until_then - 1]
                    stock.append((at, last_price))
            elif not change.is_lapse or following.has_ended:
                stock.append((at, None))
        if self.withdrawn_at:
            stock.append((to_microseconds(self.withdrawn_at), None))
        return sorted(prices + stock, key=TIME) if stock else prices


class EarlierPrice(NamedTuple):
    """A best price, and when it began."""

    price: Decimal
    at: datetime


class PastPrices:
    """A wine's best prices until now, by today's rates. Only those of its `offers` count that do so for the shopper."""

    def __init__(
        self,
        histories: Iterable[OfferHistory],
        offers: Iterable[OfferConditions],
        shopper: Shopper,
        converter: Converter,
        *,
        now: datetime,
    ) -> None:
        counted = {offer.key for offer in offers if shopper.counts(offer)}
        self._histories = [history for history in histories if history.key in counted]
        self._changes = {each.key: each.list_changes(converter, shopper.currency) for each in self._histories}
        self._now = to_microseconds(now)
        self._periods = _list_periods(self._changes.values(), self._now)

    @cached_property
    def usual(self) -> Decimal | None:
        """Returns None if the wine was in stock for too short a time."""
        return _find_middle_price(self._periods, since=self._now - USUAL_PERIOD // MICROSECOND)

    @cached_property
    def before_sale(self) -> Decimal | None:
        """Returns the price that a sale has to be below: the usual one, unless we have only begun to read a shop.

        That shop may have had its first price all along, and so reduces no wine.
        """
        periods, since = self._periods, self._now - USUAL_PERIOD // MICROSECOND
        for history in self._histories:
            found_at, first = self._changes[history.key][0]
            if first and not (history.arrived_at or history.withdrawn_at) and found_at > max(since, periods[0][1]):
                periods = [(min(price, first) if at < found_at else price, at, end) for price, at, end in periods]
        return self.usual if periods is self._periods else _find_middle_price(periods, since=since)

    def last_time_above(self, level: Decimal) -> datetime | None:
        """Returns when the best price was last higher than this."""
        return next((_to_time(end) for price, _, end in reversed(self._periods) if price > level), None)

    def prices_to_beat(self, key: OfferKey | None, *, since: datetime) -> list[EarlierPrice]:
        """Returns the prices of all offers since then. Of those as new as this offer's price, only lower ones."""
        began_at, current = self._last_price(key) if key else (self._now, None)
        start, found = to_microseconds(since), []
        for changes in self._changes.values():
            for (at, price), (end, _) in pairwise([*changes, (self._now, None)]):
                if price is None or (end <= start and at < start):
                    continue
                if current is None or at < began_at or price < current:
                    found.append(EarlierPrice(price, _to_time(at)))
        return found

    def _last_price(self, key: OfferKey) -> Change:
        """Returns an offer's last price, and since when it has had it, through any lapses."""
        changes = self._changes[key]
        *_, first = takewhile(lambda change: change[1] == changes[-1][1], reversed(changes))
        return first

    def prices_after(self, time: datetime) -> list[EarlierPrice]:
        """Returns the best prices that still stood at that time or began later, in order."""
        since = to_microseconds(time)
        return [EarlierPrice(price, _to_time(at)) for price, at, end in self._periods if end > since or at >= since]

    def longest_absence(self, *, ended_after: datetime) -> timedelta | None:
        """Returns the longest time without stock that has ended since then, or None if there was none."""
        since = to_microseconds(ended_after)
        gaps = (back - gone for (_, _, gone), (_, back, _) in pairwise(self._periods) if back > max(gone, since))
        return max((gap * MICROSECOND for gap in gaps), default=None)

    @property
    def lowest_before(self) -> EarlierPrice | None:
        """Returns the last time of the lowest price before the current one, unless we have hardly any history."""
        earlier = self._periods[:-1]
        if not earlier or self._now - earlier[0][1] < SHORTEST_HISTORY // MICROSECOND:
            return None
        price, at, _ = min(reversed(earlier), key=PRICE)
        return EarlierPrice(price, _to_time(at))


def _list_periods(offers: Iterable[Sequence[Change]], now: int) -> list[Period]:
    """Returns each best price with its start and end, in order. Times without stock are left out."""
    changes = [each for number, own in enumerate(offers) for each in zip(own, repeat(number))]
    changes.sort(key=lambda each: each[0][0])
    periods: list[Period] = []
    in_stock: dict[int, Decimal] = {}
    best, began_at = None, 0
    for (at, price), number in changes:
        if price is None:
            in_stock.pop(number, None)
        else:
            in_stock[number] = price
        lowest = min(in_stock.values()) if in_stock else None
        if lowest != best:
            if best is not None and at > began_at:
                periods.append((best, began_at, at))
            best, began_at = lowest, at
    if best is not None:
        periods.append((best, began_at, max(began_at, now)))
    return periods


def _find_middle_price(periods: Iterable[Period], *, since: int) -> Decimal | None:
    lengths = [(price, end - (at if at > since else since)) for price, at, end in periods if end > since]
    total = sum(length for _, length in lengths)
    if total < SHORTEST_HISTORY // MICROSECOND:
        return None
    lengths.sort(key=PRICE)
    passed = 0
    for price, length in lengths:
        passed += length
        if 2 * passed >= total:
            return price
    return None


def to_microseconds(time: datetime) -> int:
    return (time - EPOCH) // MICROSECOND


def _to_time(microseconds: int) -> datetime:
    return EPOCH + microseconds * MICROSECOND
