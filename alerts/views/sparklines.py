"""Draws a wine's best price of up to 90 days as a small line in SVG."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal

from pricing.history.chart import is_worth_a_chart
from pricing.offers.price_steps import PriceStep

WIDTH, HEIGHT = 120, 28


@dataclass(frozen=True, slots=True)
class Sparkline:
    """A small price chart.

    `path` is the line in a box of WIDTH by HEIGHT. `since`, `low` and `high` are for screen readers.
    """

    path: str
    since: datetime
    low: Decimal
    high: Decimal
    width: int = WIDTH
    height: int = HEIGHT


def draw(steps: Sequence[PriceStep], *, until: datetime) -> Sparkline | None:
    """Draws from the first price on. Returns None if there is nothing to see yet."""
    if not is_worth_a_chart(steps, until=until):
        return None
    since, low, high = steps[0].at, min(step.price for step in steps), max(step.price for step in steps)
    return Sparkline(_path(steps, low, high, since, until), since, low, high)


def _path(steps: Sequence[PriceStep], low: Decimal, high: Decimal, since: datetime, until: datetime) -> str:
    def x(at: datetime) -> float:
        return round((at - since) / (until - since) * WIDTH, 1)

    def y(price: Decimal) -> float:
        part = (price - low) / (high - low) if high > low else Decimal("0.5")
        return round(float(1 - part) * (HEIGHT - 4) + 2, 1)

    parts: list[str] = []
    is_connected = False  # to the step before
    for step in steps:
        parts.append(f"H{x(step.at):g}V{y(step.price):g}" if is_connected else f"M{x(step.at):g} {y(step.price):g}")
        is_connected = step.until is None
        if step.until is not None:
            parts.append(f"H{x(step.until):g}")
    return "".join(parts) + (f"H{WIDTH}" if is_connected else "")
