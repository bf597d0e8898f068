"""Calculates a wine's prices by day, with one row for each UTC day on which something changed. Pure.

A row has the price of every merchant at the end of its day, so that the next row can be made from it, and the low and
high of the best price during the day. daily_store.py stores the rows.
"""

from __future__ import annotations

from bisect import bisect_left, insort
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, date, timedelta
from decimal import ROUND_HALF_UP, Decimal
from typing import NamedTuple

from pricing.history.price_steps import ObservedPrice

CENT = Decimal("0.01")
WEEK, MONTH, QUARTER, YEAR = 7, 30, 90, 365  # days


@dataclass(frozen=True, slots=True)
class Day:
    """A wine's prices on one day: the `low` and `high` of its best price, and other values at the end of the day.

    `merchant_prices` has the last price of each merchant, None if the merchant has not offered the wine since then.
    """

    day: date
    low: Decimal | None = None
    high: Decimal | None = None
    close: Decimal | None = None
    average: Decimal | None = None
    offers: int = 0
    merchant_prices: Mapping[str, ObservedPrice] = field(default_factory=dict)

    def carry_to(self, day: date) -> Day:
        """Returns a later day on which nothing has changed yet."""
        return replace(self, day=day, low=self.close, high=self.close)

    def include(self, best: Decimal | None) -> Day:
        """Extends the low and high to a best price during the day."""
        if best is None:
            return self
        return replace(self, low=min(best, self.low or best), high=max(best, self.high or best))

    def close_with(self, observed: ObservedPrice) -> Day:
        """Sets the merchant's last price of the day."""
        merchant_prices = {**self.merchant_prices, observed.merchant_id: observed}
        prices = [each.price_usd for each in merchant_prices.values() if each.price_usd is not None]
        average = (sum(prices, Decimal(0)) / len(prices)).quantize(CENT, ROUND_HALF_UP) if prices else None
        closed = replace(
            self, close=min(prices, default=None), average=average, offers=len(prices), merchant_prices=merchant_prices
        )
        return closed.include(closed.close)


class DailyPrices:
    """The days of one wine. `changed` are those that must be saved.

    Observations may be added in any order and more than once. The latest one of a merchant counts, by the merchant's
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
            known = day.merchant_prices.get(observed.merchant_id)
            is_superseded = known is not None and known.at > observed.at
            if not is_superseded:
                day = day.close_with(observed)
            elif (
                before is None and observed.price_usd is not None and (day.low is None or observed.price_usd < day.low)
            ):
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


class PeriodRange(NamedTuple):
    """The low and high of a period, for a table."""

    label: str
    low: Decimal | None
    high: Decimal | None


PERIODS = (("7 days", WEEK), ("30 days", MONTH), ("90 days", QUARTER), ("1 year", YEAR))


@dataclass(frozen=True, slots=True)
class PriceSummary:
    """A wine's best prices within a year, and its lowest price ever. Unknown prices are None.

    `days` has those of the last year, and the last one before, in order.
    """

    today: date
    days: Sequence[Day] = ()
    ever_low: Decimal | None = None
    ever_low_on: date | None = None

    @property
    def now(self) -> Decimal | None:
        return self.days[-1].close if self.days else None

    def low(self, period: int) -> Decimal | None:
        """Returns the low since the beginning of the day `period` days ago, which is what charts show."""
        return min(self._prices(period, "low"), default=None)

    def high(self, period: int) -> Decimal | None:
        return max(self._prices(period, "high"), default=None)

    def spans(self) -> list[PeriodRange]:
        return [PeriodRange(label, self.low(days), self.high(days)) for label, days in PERIODS]

    def _within(self, period: int) -> list[Day]:
        """Returns the days of the period. The first one is carried over from before it."""
        since = self.today - timedelta(days=period)
        index = bisect_left(self.days, since, key=lambda each: each.day)
        carried = [self.days[index - 1].carry_to(since)] if index else []
        return [*carried, *self.days[index:]]

    def _prices(self, period: int, name: str) -> list[Decimal]:
        return [price for day in self._within(period) if (price := getattr(day, name)) is not None]
