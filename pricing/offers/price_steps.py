"""Calculates a wine's best price over time, as steps. Pure.

Each offer's last price counts until the merchant changes it or withdraws it. The lowest of them is the best.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from datetime import datetime
from decimal import Decimal

from pricing.shopper import OfferKey
from pricing.terms import PLAIN


@dataclass(frozen=True, slots=True)
class ObservedPrice:
    """The price of one offer at one time. None: the merchant withdrew the offer."""

    at: datetime
    merchant_id: str
    price_usd: Decimal | None
    native_price: Decimal | None = None
    native_currency: str = ""
    terms: str = PLAIN

    @property
    def key(self) -> OfferKey:
        return OfferKey(self.merchant_id, self.terms)


PriceOf = Callable[[ObservedPrice], Decimal | None]  # None: withdrawn, or the offer does not count


def in_dollars(observed: ObservedPrice) -> Decimal | None:
    """Returns the dollars of an observation's own day."""
    return observed.price_usd


@dataclass(frozen=True, slots=True)
class PriceStep:
    """The best price, with its merchant and terms, from `at` until the next step.

    If `until` is set, the price ended then, and there was no offer before the next step.
    """

    at: datetime
    merchant_id: str
    price: Decimal
    until: datetime | None = None
    terms: str = PLAIN


def best_price_steps(
    observations: Iterable[ObservedPrice],
    *,
    since: datetime,
    until: datetime,
    price_of: PriceOf = in_dollars,
) -> list[PriceStep]:
    """Returns the best price from `since` to `until`, with one step for each change of price or offer.

    Earlier observations count from `since` on. If two observations of an offer have the same time, the later one in
    the given order counts. If two offers have the same price, the first one stays.
    """
    current: dict[OfferKey, Decimal] = {}
    steps: list[PriceStep] = []
    for observation in sorted(observations, key=lambda observation: observation.at):
        if observation.at > until:
            break
        at = max(observation.at, since)
        if (price := price_of(observation)) is None:
            current.pop(observation.key, None)
        else:
            current[observation.key] = price
        lowest = min(current.values(), default=None)
        if steps and steps[-1].until == at:  # withdrawn and returned at the same time
            steps[-1] = replace(steps[-1], until=None)
        last = steps[-1] if steps and steps[-1].until is None else None
        if last and last.price == lowest and current.get(OfferKey(last.merchant_id, last.terms)) == lowest:
            continue
        if last and last.at == at:
            steps.pop()  # replaced at the same time, so nobody could buy at this price
        if lowest is not None:
            merchant_id, terms = best = min(key for key, each in current.items() if each == lowest)
            steps.append(PriceStep(at, merchant_id, current[best], terms=terms))
        elif steps and steps[-1].until is None:
            steps[-1] = replace(steps[-1], until=at)
    return steps
