"""Selects a wine's prices for the chart on its page. Pure.

Charts of up to 90 days show every price. Longer ones show the lowest price of each day. No chart begins before the
wine's first price.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import UTC, date, datetime, time, timedelta

from pricing.history.daily_prices import Day
from pricing.offers.price_steps import PriceStep


@dataclass(frozen=True, slots=True)
class ChartRange:
    """A period of the chart. `days` is None for the whole history. `by_day` shows one price a day instead of all."""

    key: str
    label: str
    days: int | None
    by_day: bool = False


RANGES = (
    ChartRange("30d", "30 days", 30),
    ChartRange("90d", "90 days", 90),
    ChartRange("1y", "1 year", 365, by_day=True),
    ChartRange("all", "All", None, by_day=True),
)
DEFAULT_RANGE = RANGES[1]
DAY = timedelta(days=1)


def first_price_at(days: Sequence[Day], recent: Sequence[PriceStep]) -> datetime | None:
    """Returns since when we have watched a wine: exactly if its first price is among the `recent` steps."""
    if recent and not (days and days[0].day < recent[0].at.astimezone(UTC).date()):
        return recent[0].at
    return _midnight(days[0].day) if days else None


def list_ranges(watched: timedelta) -> list[ChartRange]:
    """Returns the ranges that show different parts of a history of this length. The last one shows all of it."""
    shorter = [each for each in RANGES if each.days and each.days * DAY < watched]
    return [*shorter, replace(RANGES[len(shorter)], label=RANGES[-1].label)]


def find_range(key: str, ranges: Sequence[ChartRange]) -> ChartRange:
    """Returns the range with this key, or the default one. If that is not among `ranges`, the last of them."""
    key = key if any(each.key == key for each in RANGES) else DEFAULT_RANGE.key
    return next((each for each in ranges if each.key == key), ranges[-1])


def is_worth_a_chart(steps: Sequence[PriceStep], *, until: datetime) -> bool:
    """Returns whether the price has changed, or has stayed for a day."""
    return bool(steps) and until > steps[0].at and (len(steps) > 1 or until - steps[0].at >= DAY)


def lowest_step(days: Sequence[Day], recent: Sequence[PriceStep]) -> PriceStep | None:
    """Returns the first time of the lowest price that we have seen. The days may be seconds behind the steps."""
    lows = [PriceStep(_midnight(day.day) + DAY / 2, "", day.low) for day in days if day.low]
    return min([*lows, *recent], key=lambda step: (step.price, step.at), default=None)


def daily_steps(days: Sequence[Day], *, since: datetime, until: datetime) -> list[PriceStep]:
    """Converts days to steps: each day's low, and its close if the next day has no row."""
    prices = []
    for index, row in enumerate(days):
        next_day = _midnight(row.day) + DAY
        prices.append((_midnight(row.day), row.low))
        if row.close != row.low and (index + 1 == len(days) or _midnight(days[index + 1].day) > next_day):
            prices.append((next_day, row.close))
    steps: list[PriceStep] = []
    for at, price in prices:
        if at > until:
            break
        start = max(at, since)
        if steps and steps[-1].at == start:
            steps.pop()  # replaced before the range begins
        last = steps[-1] if steps and steps[-1].until is None else None
        if last and price is None:
            steps[-1] = PriceStep(last.at, "", last.price, until=start)
        elif price is not None and not (last and last.price == price):
            steps.append(PriceStep(start, "", price))
    return steps


def _midnight(day: date) -> datetime:
    return datetime.combine(day, time(), UTC)
