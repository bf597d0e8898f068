"""Suggests target prices, and compares one with a wine's past prices. Pure."""

from collections.abc import Sequence
from dataclasses import dataclass
from decimal import Decimal

from pricing.money import CENT
from pricing.offers.price_steps import PriceStep

SHARES = (Decimal("0.95"), Decimal("0.90"))  # of the current price
MIN_DISTANCE = Decimal("0.015")  # between suggestions, as a share of it


@dataclass(frozen=True, slots=True)
class TargetComparison:
    """A target price compared with the best price now and over a period.

    `percent_below_now` is how far the price must fall: zero or less if the target is met, None without an offer.
    `times_seen` counts the separate periods at or below the target.
    """

    target: Decimal
    percent_below_now: Decimal | None
    times_seen: int


def compare_target(steps: Sequence[PriceStep], target: Decimal) -> TargetComparison:
    times_seen, was_met = 0, False
    for step in steps:
        is_met = step.price <= target
        times_seen += is_met and not was_met
        was_met = is_met and step.until is None  # a gap without offers ends the period
    now = _current_price(steps)
    return TargetComparison(target, None if now is None else (now - target) / now * 100, times_seen)


def suggest_targets(steps: Sequence[PriceStep]) -> list[Decimal]:
    """Returns up to three targets below the current price, highest first: 5% and 10% below it, and the lowest step.

    Leaves out one that is close to the current price or to another target.
    """
    now = _current_price(steps)
    if now is None:
        return []
    targets: list[Decimal] = []
    for price in (Decimal(min(step.price for step in steps)), *(_round_down(now * share) for share in SHARES)):
        if 0 < price <= now * (1 - MIN_DISTANCE) and all(abs(price - other) >= now * MIN_DISTANCE for other in targets):
            targets.append(price)
    return sorted(targets, reverse=True)


def _current_price(steps: Sequence[PriceStep]) -> Decimal | None:
    return steps[-1].price if steps and steps[-1].until is None else None


def _round_down(price: Decimal) -> Decimal:
    """Rounds down to whole units of the currency, or to half units below 50."""
    unit = Decimal(1) if price >= 50 else Decimal("0.50")
    return (price // unit * unit).quantize(CENT)
