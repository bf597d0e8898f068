"""Finds a wine's usual price, and its lowest, among the offers that count for a shopper. Pure.

The usual price is the middle one of the best prices of the last 90 days: for half of the time in stock, the wine cost
that or less. Alerts, emails and pages all take it from here. recent_prices.py loads the history.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta
from decimal import Decimal
from functools import cached_property
from operator import attrgetter
from typing import NamedTuple

from pricing.offers.price_steps import ObservedPrice, PriceOf, PriceStep, best_price_steps
from pricing.shopper import OfferKey
from pricing.times import ALWAYS, NEVER

USUAL_PERIOD = timedelta(days=90)
SHORTEST_HISTORY = timedelta(days=14)  # in stock. With less, no price is usual


class StockChange(NamedTuple):
    """An offer has ended or returned."""

    at: datetime
    has_ended: bool
    is_lapse: bool = False


class OfferHistory(NamedTuple):
    """An offer's prices and its changes of stock, oldest first, and the offer as it is now.

    The lists may be seconds behind `current`. Of the time before the period that was loaded, they have only the last
    price and the lowest ones. `arrived_at` is when its shop newly listed it, or None if we only got to know it.
    """

    prices: Sequence[ObservedPrice]
    stock_changes: Sequence[StockChange]
    current: ObservedPrice
    withdrawn_at: datetime | None = None
    arrived_at: datetime | None = None

    @property
    def key(self) -> OfferKey:
        return self.current.key

    @property
    def has_just_returned(self) -> bool:
        """Returns whether an offer in stock had ended before its current price."""
        return any(change.has_ended or change.at == self.current.at for change in self.stock_changes[-1:])

    def observations(self) -> list[ObservedPrice]:
        """Returns its prices, sell-outs and returns. A lapse from which it has returned is no gap."""
        observed = [*self.prices, self.current]
        for position, change in enumerate(self.stock_changes):
            if not change.has_ended:
                observed += self._price_at(change.at)
            elif not change.is_lapse or self._has_sold_out_after(position):
                observed.append(self._end_at(change.at))
        if self.withdrawn_at:
            observed.append(self._end_at(self.withdrawn_at))
        return observed

    def _has_sold_out_after(self, position: int) -> bool:
        return any(change.has_ended for change in self.stock_changes[position + 1 : position + 2])

    def _price_at(self, at: datetime) -> list[ObservedPrice]:
        earlier = [price for price in self.prices if price.at <= at]
        return [price._replace(at=at) for price in earlier[-1:]]

    def _end_at(self, at: datetime) -> ObservedPrice:
        return ObservedPrice(at, self.current.merchant_id, None, terms=self.current.terms)


class PastPrices:
    """A wine's best prices until now. `price_of` converts by today's rates, and leaves out what does not count."""

    def __init__(self, offers: Iterable[OfferHistory], price_of: PriceOf, *, now: datetime) -> None:
        self._offers = [offer for offer in offers if price_of(offer.current)]
        self._price_of = price_of
        self._now = now
        observations = (observed for offer in self._offers for observed in offer.observations())
        self.steps = best_price_steps(observations, since=ALWAYS, until=NEVER, price_of=price_of)

    @cached_property
    def _ends(self) -> list[datetime]:
        """Returns when each step ended. The last one may last until now."""
        next_starts = [*(step.at for step in self.steps[1:]), self._now]
        return [step.until or start for step, start in zip(self.steps, next_starts, strict=False)]

    @cached_property
    def usual(self) -> Decimal | None:
        """Returns None if the wine was in stock for too short a time."""
        first = self._now - USUAL_PERIOD
        unseen = self._first_prices_of_found_offers(after=first)
        periods = []
        for step, end in zip(self.steps, self._ends, strict=True):
            if end > first:
                price = step.price
                for found_at, first_price in unseen:
                    price = min(price, first_price) if step.at < found_at else price
                periods.append((price, end - max(step.at, first)))
        return _middle_price(periods)

    def _first_prices_of_found_offers(self, *, after: datetime) -> list[tuple[datetime, Decimal]]:
        """A shop that we have only begun to read may have had its first price all along. So it reduces no wine."""
        found = (offer for offer in self._offers if not offer.arrived_at and not offer.withdrawn_at)
        firsts = (offer.prices[0] if offer.prices else offer.current for offer in found)
        return [(first.at, price) for first in firsts if first.at > after and (price := self._price_of(first))]

    def last_time_above(self, level: Decimal) -> datetime | None:
        """Returns when the best price was last higher than this."""
        ends = (end for step, end in zip(self.steps, self._ends, strict=True) if step.price > level)
        return max(ends, default=None)

    def steps_after(self, time: datetime) -> list[PriceStep]:
        return [step for step, end in zip(self.steps, self._ends, strict=True) if end > time]

    def longest_absence(self, *, ended_after: datetime) -> timedelta | None:
        """Returns the longest time without stock that has ended since then, or None if there was none."""
        pairs = zip(self.steps, self.steps[1:], strict=False)
        absences = (back.at - last.until for last, back in pairs if last.until and back.at > ended_after)
        return max(absences, default=None)

    @property
    def lowest_before(self) -> PriceStep | None:
        """Returns the last time of the lowest price before the current one, unless we have hardly any history."""
        is_in_stock = bool(self.steps) and self.steps[-1].until is None
        earlier = self.steps[:-1] if is_in_stock else self.steps
        if not earlier or self._now - earlier[0].at < SHORTEST_HISTORY:
            return None
        return min(reversed(earlier), key=attrgetter("price"))


def _middle_price(periods: list[tuple[Decimal, timedelta]]) -> Decimal | None:
    total = sum((length for _, length in periods), timedelta(0))
    if total < SHORTEST_HISTORY:
        return None
    remaining = total / 2
    for price, length in sorted(periods):
        remaining -= length
        if remaining <= timedelta(0):
            return price
    return None
