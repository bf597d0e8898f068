"""Calculates a wine's best price over time, as steps, and compares target prices with it. Pure.

Each merchant's last price counts until the merchant changes it or withdraws the offer. The lowest of them is the best.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from decimal import Decimal


@dataclass(frozen=True, slots=True)
class ObservedPrice:
    """The price of one merchant at one time. None: the merchant withdrew the offer."""

    at: datetime
    merchant_id: str
    price_usd: Decimal | None


@dataclass(frozen=True, slots=True)
class PriceStep:
    """The best price, and its merchant, from `at` until the next step.

    If `until` is set, the price ended then, and there was no offer before the next step.
    """

    at: datetime
    merchant_id: str
    price_usd: Decimal
    until: datetime | None = None


def best_price_steps(observations: Iterable[ObservedPrice], *, since: datetime, until: datetime) -> list[PriceStep]:
    """Returns the best price from `since` to `until`, with one step for each change of price or merchant.

    Earlier observations count from `since` on. If two observations of a merchant have the same time, the later one in
    the given order counts. If two merchants have the same price, the first one stays.
    """
    current: dict[str, Decimal] = {}
    steps: list[PriceStep] = []
    for observation in sorted(observations, key=lambda observation: observation.at):
        if observation.at > until:
            break
        at = max(observation.at, since)
        if observation.price_usd is None:
            current.pop(observation.merchant_id, None)
        else:
            current[observation.merchant_id] = observation.price_usd
        lowest = min(current.values(), default=None)
        if steps and steps[-1].until == at:  # withdrawn and returned at the same time
            steps[-1] = replace(steps[-1], until=None)
        last = steps[-1] if steps and steps[-1].until is None else None
        if last and last.price_usd == lowest and current.get(last.merchant_id) == lowest:
            continue
        if last and last.at == at:
            steps.pop()  # replaced at the same time, so nobody could buy at this price
        if lowest is not None:
            steps.append(PriceStep(at, min(merchant for merchant, price in current.items() if price == lowest), lowest))
        elif steps and steps[-1].until is None:
            steps[-1] = replace(steps[-1], until=at)
    return steps


def price_at(steps: Sequence[PriceStep], when: datetime) -> Decimal | None:
    """Returns the best price at that time, or None if there was no offer."""
    begun = [step for step in steps if step.at <= when]
    if not begun or (begun[-1].until is not None and begun[-1].until <= when):
        return None
    return begun[-1].price_usd


# --- Target prices ---------------------------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class TargetComparison:
    """A target price compared with the best price now and over a period, in USD.

    `percent_below_now` is how far the price must fall: zero or less if the target is met, None without an offer.
    `times_seen` counts the separate periods at or below the target.
    """

    target: Decimal
    percent_below_now: Decimal | None
    times_seen: int


def compare_target(steps: Sequence[PriceStep], target: Decimal) -> TargetComparison:
    times_seen, was_met = 0, False
    for step in steps:
        is_met = step.price_usd <= target
        times_seen += is_met and not was_met
        was_met = is_met and step.until is None  # a gap without offers ends the period
    now = _current_price(steps)
    return TargetComparison(target, None if now is None else (now - target) / now * 100, times_seen)


def suggest_targets(steps: Sequence[PriceStep]) -> list[Decimal]:
    """Returns up to three targets below the current price, highest first: 5% and 10% below it, and the lowest step."""
    now = _current_price(steps)
    if now is None:
        return []
    low = min(step.price_usd for step in steps)
    targets = {_round_down(now * factor) for factor in (Decimal("0.95"), Decimal("0.90"))} | {low}
    return sorted((price for price in targets if 0 < price < now), reverse=True)


def _current_price(steps: Sequence[PriceStep]) -> Decimal | None:
    return steps[-1].price_usd if steps and steps[-1].until is None else None


def _round_down(price: Decimal) -> Decimal:
    """Rounds down to whole dollars, or to half dollars below $50."""
    unit = Decimal(1) if price >= 50 else Decimal("0.50")
    return (price // unit * unit).quantize(Decimal("0.01"))
