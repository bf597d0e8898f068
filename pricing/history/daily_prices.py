"""Calculates a wine's prices by day, with one row for each UTC day on which something changed. Pure.

A row has the price of every offer at the end of its day, so that the next row can be made from it, and each offer's
lowest and highest price during the day, all as the merchants stated them. A shopper's best prices follow from those.
The row's own numbers are in dollars, about the offers on plain terms. daily_store.py stores the rows.
"""

from __future__ import annotations

from bisect import bisect_left, insort
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, date
from decimal import ROUND_HALF_UP, Decimal

from pricing.money import CENT
from pricing.offers.price_steps import ObservedPrice, PriceOf
from pricing.shopper import OfferKey


@dataclass(frozen=True, slots=True)
class Day:
    """A wine's prices on one day: the `low` and `high` of its best price, and other values at the end of the day.

    `closes` has the last price of each offer, None if it has been withdrawn since then. `lows` and `highs` have an
    offer only if it had another price during the day.
    """

    day: date
    low: Decimal | None = None
    high: Decimal | None = None
    close: Decimal | None = None
    average: Decimal | None = None
    offers: int = 0
    closes: Mapping[OfferKey, ObservedPrice] = field(default_factory=dict)
    lows: Mapping[OfferKey, ObservedPrice] = field(default_factory=dict)
    highs: Mapping[OfferKey, ObservedPrice] = field(default_factory=dict)

    def carry_to(self, day: date) -> Day:
        """Returns a later day on which nothing has changed yet."""
        return replace(self, day=day, low=self.close, high=self.close, lows={}, highs={})

    def include(self, best: Decimal | None) -> Day:
        """Extends the low and high to a best price during the day."""
        if best is None:
            return self
        return replace(self, low=min(best, self.low or best), high=max(best, self.high or best))

    def include_offer(self, observed: ObservedPrice | None) -> Day:
        """Extends an offer's low and high to a price that it had during the day."""
        if observed is None or observed.price_usd is None:
            return self
        key, lows, highs = observed.key, self.lows, self.highs
        close = self.closes[key]
        if _is_lower(observed, lows.get(key, close)):
            lows = {**lows, key: observed}
        if highs.get(key, close).price_usd is None or _is_lower(highs.get(key, close), observed):
            highs = {**highs, key: observed}
        return self if lows is self.lows and highs is self.highs else replace(self, lows=lows, highs=highs)

    def close_with(self, observed: ObservedPrice) -> Day:
        """Sets an offer's last price of the day."""
        key = observed.key
        closes = {**self.closes, key: observed}
        prices = [each.price_usd for each in closes.values() if each.price_usd is not None and not each.terms]
        close = min(prices, default=None)
        day = Day(
            self.day,
            self.low if close is None else min(close, self.low or close),
            self.high if close is None else max(close, self.high or close),
            close,
            average=(sum(prices, Decimal(0)) / len(prices)).quantize(CENT, ROUND_HALF_UP) if prices else None,
            offers=len(prices),
            closes=closes,
            lows={other: each for other, each in self.lows.items() if other != key},
            highs={other: each for other, each in self.highs.items() if other != key},
        )
        for earlier in (self.lows, self.highs, self.closes):
            day = day.include_offer(earlier.get(key))
        return day


def _is_lower(price: ObservedPrice, other: ObservedPrice) -> bool:
    """Compares two prices of an offer, in dollars only if their currencies differ. Any price is below none."""
    if price.price_usd is None or other.price_usd is None:
        return price.price_usd is not None
    if price.native_currency == other.native_currency and price.native_price and other.native_price:
        return price.native_price < other.native_price
    return price.price_usd < other.price_usd


def days_for(days: Iterable[Day], price_of: PriceOf) -> list[Day]:
    """Returns the low and close of a shopper's best price on each day, from the first that has one."""
    found: list[Day] = []
    for day in days:
        closes = [price for each in day.closes.values() if (price := price_of(each))]
        lows = [price for key, close in day.closes.items() if (price := price_of(day.lows.get(key, close)))]
        if found or lows:
            found.append(Day(day.day, min(lows, default=None), close=min(closes, default=None), offers=len(closes)))
    return found


class DailyPrices:
    """The days of one wine. `changed` are those that must be saved.

    Observations may be added in any order and more than once. The latest one of an offer counts, by the merchant's
    clock. An older one can still lower its day's low, since the wine could be bought at that price.
    """

    def __init__(self, days: Iterable[Day] = ()) -> None:
        """Starts with the stored days: all since the day of the first observation, and the last one before."""
        self._days = {each.day: each for each in days}
        self._order = sorted(self._days)
        self._changed: set[date] = set()

    @property
    def changed(self) -> list[Day]:
        return [self._days[day] for day in sorted(self._changed)]

    def add(self, observed: ObservedPrice) -> None:
        first = observed.at.astimezone(UTC).date()
        self._ensure_day(first)
        before: Day | None = None
        for date_ in self._order[bisect_left(self._order, first) :]:
            day = self._days[date_]
            if before is not None:
                day = day.include(before.close)  # the day opens with the changed close of the day before
            known = day.closes.get(observed.key)
            is_superseded = known is not None and known.at > observed.at
            if not is_superseded:
                day = day.close_with(observed)
            else:
                day = day.include_offer(observed)
                is_plain = before is None and observed.price_usd is not None and not observed.terms
                if is_plain and (day.low is None or (observed.price_usd or 0) < day.low):
                    day = day.include(observed.price_usd)
            if day != self._days[date_]:
                self._days[date_] = day
                self._changed.add(date_)
            if is_superseded:
                return
            before = day

    def _ensure_day(self, day: date) -> None:
        if day in self._days:
            return
        index = bisect_left(self._order, day)
        self._days[day] = self._days[self._order[index - 1]].carry_to(day) if index else Day(day)
        insort(self._order, day)
        self._changed.add(day)
