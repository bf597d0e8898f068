"""Draws a wine's best price over the last 90 days as a small line in SVG."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal

from jobs.lib.database import fetch_tuples
from pricing.history.price_steps import ObservedPrice, PriceStep, best_price_steps
from pricing.selectors import CHART_PERIOD

WIDTH, HEIGHT = 120, 28

# Each merchant's price when the period began, and every price and withdrawal since.
OBSERVATIONS = """
SELECT wine.id, observed.at, observed.merchant_id, observed.price_usd
FROM unnest(%(wines)s::text[]) AS wine (id),
LATERAL (
    (SELECT DISTINCT ON (merchant_id) %(since)s::timestamptz AS at, merchant_id, price_usd, 0 AS place, id
     FROM pricing_pricehistory WHERE wine_id = wine.id AND observed_at <= %(since)s AND NOT late
     ORDER BY merchant_id, observed_at DESC, id DESC)
    UNION ALL
    (SELECT DISTINCT ON (merchant_id) %(since)s::timestamptz, merchant_id, price_usd, 1, id
     FROM pricing_availability WHERE wine_id = wine.id AND observed_at <= %(since)s
     ORDER BY merchant_id, observed_at DESC, id DESC)
    UNION ALL
    SELECT observed_at, merchant_id, price_usd, 0, id FROM pricing_pricehistory
    WHERE wine_id = wine.id AND observed_at > %(since)s AND observed_at <= %(until)s AND NOT late
    UNION ALL
    SELECT observed_at, merchant_id, price_usd, 1, id FROM pricing_availability
    WHERE wine_id = wine.id AND observed_at > %(since)s AND observed_at <= %(until)s
) observed
ORDER BY wine.id, observed.at, observed.place, observed.id
"""


@dataclass(frozen=True, slots=True)
class Sparkline:
    """A small price chart.

    `path` is the line in a box of WIDTH by HEIGHT. `low` and `high` are in dollars, for screen readers.
    """

    path: str
    low: Decimal
    high: Decimal
    width: int = WIDTH
    height: int = HEIGHT


def load_observations(wine_ids: Collection[str], *, now: datetime) -> dict[str, list[ObservedPrice]]:
    """Returns the prices of these wines over the chart's period: 1 query, or none without wines."""
    found: dict[str, list[ObservedPrice]] = defaultdict(list)
    if wine_ids:
        for wine_id, at, merchant_id, price in fetch_tuples(
            OBSERVATIONS, {"wines": list(wine_ids), "since": now - CHART_PERIOD, "until": now}
        ):
            found[wine_id].append(ObservedPrice(at, merchant_id, price))
    return found


def draw(observations: Collection[ObservedPrice], *, merchant_id: str | None, now: datetime) -> Sparkline | None:
    """Draws the prices of one merchant or of all. Returns None without prices."""
    since = now - CHART_PERIOD
    relevant = [each for each in observations if merchant_id in (None, each.merchant_id)]
    steps = best_price_steps(relevant, since=since, until=now)
    if not steps:
        return None
    low, high = min(step.price_usd for step in steps), max(step.price_usd for step in steps)
    return Sparkline(_path(steps, low, high, since, now), low, high)


def _path(steps: list[PriceStep], low: Decimal, high: Decimal, since: datetime, until: datetime) -> str:
    def x(at: datetime) -> float:
        return round((at - since) / (until - since) * WIDTH, 1)

    def y(price: Decimal) -> float:
        part = (price - low) / (high - low) if high > low else Decimal("0.5")
        return round(float(1 - part) * (HEIGHT - 4) + 2, 1)

    parts: list[str] = []
    is_connected = False  # to the step before
    for step in steps:
        parts.append(
            f"H{x(step.at):g}V{y(step.price_usd):g}" if is_connected else f"M{x(step.at):g} {y(step.price_usd):g}"
        )
        is_connected = step.until is None
        if step.until is not None:
            parts.append(f"H{x(step.until):g}")
    return "".join(parts) + (f"H{WIDTH}" if is_connected else "")
