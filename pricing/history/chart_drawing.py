"""Calculates the coordinates of a price chart, which pages show as inline SVG. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import ROUND_CEILING, Decimal
from itertools import groupby
from operator import attrgetter

from pricing.offers.price_steps import PriceStep

# x is in percent of the plot's width, so that the chart fits any screen; y is in CSS pixels. Only the price line is
# drawn in a box of 1000 units, which the browser stretches. We do not use pygal 3.1, since our content security policy
# forbids its inline styles and it does not support dark mode.
WIDTH = 1000  # units of the stretched box
HEIGHT = 220  # pixels, without the dates below
HEADROOM = Decimal("0.16")  # for labels above and below the line, as a share of the price range
GRID_LINES = 5
MAX_DATES = 4  # as many labels as fit on a phone
# The periods from which the labels name days instead of times, first days of months, and months.
BY_DAY, BY_FIRST_DAY, BY_MONTH = timedelta(days=2), timedelta(days=60), timedelta(days=180)
LABEL_DISTANCE = 15  # pixels
EDGE = 22  # percent from an end within which a label is aligned to that end


@dataclass(frozen=True, slots=True)
class Mark:
    """A labelled point, or a line across the chart, which has only one coordinate.

    `anchor` is the SVG text-anchor of the label.
    """

    x: float = 0
    y: float = 0
    value: Decimal = Decimal(0)
    anchor: str = ""
    at: datetime | None = None


@dataclass(frozen=True, slots=True)
class PriceChart:
    """The values for the template.

    `high` is None if all prices are the same, `now` if there is no offer now, and `target` if it is outside the chart.
    The label of the target's line is at the end that is farther from the price line.
    """

    line: str
    grid: list[Mark]
    dates: list[Mark]
    date_unit: str  # what the labels of `dates` name: time, day or month
    now: Mark | None
    low: Mark
    high: Mark | None
    target: Mark | None
    width: int = WIDTH
    height: int = HEIGHT


def draw(
    steps: Sequence[PriceStep],
    *,
    since: datetime,
    until: datetime,
    target: Decimal | None = None,
    has_times: bool = True,
) -> PriceChart:
    """Draws one or more steps. Leaves out a `target` below half the lowest or above double the highest price.

    Without `has_times`, the steps are whole days.
    """
    period = until - since
    low, high = min(steps, key=attrgetter("price")), max(steps, key=attrgetter("price"))
    if target is not None and not low.price / 2 <= target <= high.price * 2:
        target = None
    scale = _Scale.for_prices([low.price, high.price, *([target] if target else [])], since, until)
    last, now = steps[-1], None
    if last.until is None:
        now = Mark(100, scale.y(last.price), last.price, "start", last.at)
    return PriceChart(
        line="".join(_step_path(part, scale) for part in _split_at_gaps(steps)),
        grid=[tick for tick in scale.grid() if now is None or abs(tick.y - now.y) >= LABEL_DISTANCE],
        dates=_date_ticks(scale),
        date_unit="time" if has_times and period < BY_DAY else "day" if period < BY_MONTH else "month",
        now=now,
        low=scale.mark(low),
        high=None if high.price == low.price else scale.mark(high),
        target=None if target is None else _target_line(target, scale, steps),
    )


@dataclass(frozen=True, slots=True)
class _Scale:
    bottom: Decimal
    top: Decimal
    since: datetime
    until: datetime

    @classmethod
    def for_prices(cls, prices: list[Decimal], since: datetime, until: datetime) -> _Scale:
        low, high = min(prices), max(prices)
        margin = (high - low) * HEADROOM or high / 10
        return cls(max(low - margin, Decimal(0)), high + margin, since, until)

    def x(self, at: datetime) -> float:
        return round((at - self.since) / (self.until - self.since) * 100, 2)

    def y(self, price: Decimal) -> float:
        return round(float((self.top - price) / (self.top - self.bottom)) * HEIGHT, 1)

    def mark(self, step: PriceStep) -> Mark:
        x = self.x(step.at)
        anchor = "start" if x < EDGE else "end" if x > 100 - EDGE else "middle"
        return Mark(x, self.y(step.price), step.price, anchor, step.at)

    def grid(self) -> list[Mark]:
        unit = _round_unit((self.top - self.bottom) / GRID_LINES)
        value = (self.bottom / unit).to_integral_value(ROUND_CEILING) * unit
        lines = []
        while value <= self.top:
            lines.append(Mark(y=self.y(value), value=value))
            value += unit
        return lines


def _round_unit(rough: Decimal) -> Decimal:
    """Rounds up to 1, 2, 2.5, 5 or 10 times a power of ten, and to at least a cent."""
    power = Decimal(10) ** rough.adjusted()
    factors = (Decimal(factor) for factor in ("1", "2", "2.5", "5", "10"))
    return max(next(factor * power for factor in factors if factor * power >= rough), Decimal("0.01"))


def _thin_out(points: list[tuple[float, float]]) -> list[tuple[float, float]]:
    """Keeps at most four points per unit of width, including the highest and the lowest. More are not visible."""
    kept: list[tuple[float, float]] = []
    for _, group in groupby(points, key=lambda point: int(point[0])):
        column = list(group)
        if len(column) > 4:
            indexes = {0, len(column) - 1}
            indexes.add(min(range(len(column)), key=lambda i: column[i][1]))
            indexes.add(max(range(len(column)), key=lambda i: column[i][1]))
            column = [column[i] for i in sorted(indexes)]
        kept += column
    return kept


def _split_at_gaps(steps: Sequence[PriceStep]) -> list[list[PriceStep]]:
    """Splits the steps where there was no offer."""
    parts: list[list[PriceStep]] = [[]]
    for step in steps:
        if parts[-1] and parts[-1][-1].until is not None:
            parts.append([])
        parts[-1].append(step)
    return parts


def _step_path(part: list[PriceStep], scale: _Scale) -> str:
    (x, y), *rest = _thin_out([(scale.x(step.at) * WIDTH / 100, scale.y(step.price)) for step in part])
    end = WIDTH if part[-1].until is None else scale.x(part[-1].until) * WIDTH / 100
    return f"M{x:g} {y:g}" + "".join(f"H{x:g}V{y:g}" for x, y in rest) + f"H{end:g}"


def _target_line(target: Decimal, scale: _Scale, steps: Sequence[PriceStep]) -> Mark:
    quarter = (scale.until - scale.since) / 4
    left = _distance(target, [step for step in steps if step.at <= scale.since + quarter])
    right = _distance(target, [step for step in steps if step.at >= scale.until - quarter] or [steps[-1]])
    at_left = left >= right
    return Mark(0 if at_left else 100, scale.y(target), target, "start" if at_left else "end")


def _distance(target: Decimal, steps: Sequence[PriceStep]) -> Decimal:
    return min((abs(step.price - target) for step in steps), default=Decimal("Infinity"))


def _date_ticks(scale: _Scale) -> list[Mark]:
    """Returns some midnights or first days of months in the zone of `since`, except close to the ends.

    A short period gets only its beginning.
    """
    since, period = scale.since, scale.until - scale.since
    if period < BY_DAY:
        return [Mark(0, anchor="start", at=since)]
    midnight = since.replace(hour=0, minute=0, second=0, microsecond=0)
    days = (midnight + timedelta(days=count) for count in range(period.days + 2))
    ticks = [Mark(scale.x(at), anchor="middle", at=at) for at in days if period < BY_FIRST_DAY or at.day == 1]
    ticks = [tick for tick in ticks if 5 <= tick.x <= 95]
    return ticks[:: -(-len(ticks) // MAX_DATES) or 1]
