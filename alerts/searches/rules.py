"""Decides what a wine's offers mean for an alert whose search covers it. Pure.

Each wine has a state of its own, and follows the rules of an alert for that one wine (alerts/decide/rules.py). An alert
without a price would report every wine in stock. So it only notes the price of a wine that we have merely got to know,
and reports what shops have done since: arrivals, returns to stock and drops.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum, auto

from alerts.decide.rules import (
    AlertDecision,
    AlertKind,
    AlertSnapshot,
    AlertState,
    DecisionOutcome,
    OfferView,
    RepeatRules,
    decide_on_offer,
    decide_on_withdrawal,
)


class OfferCause(StrEnum):
    """Why we look at a wine's best offer."""

    NONE = auto()  # only another offer has changed
    CHECK = auto()  # the alert was created, changed or resumed
    INDEXED = auto()  # the search may only now cover the wine
    CORRECTION = auto()
    FIRST_PRICE = auto()
    NEW_PRICE = auto()
    BACK_IN_STOCK = auto()
    CONFIRMED_AGAIN = auto()  # after a lapse


@dataclass(frozen=True, slots=True)
class WineSituation:
    """A wine as an alert sees it. `best` is None if no offer counts.

    is_known        the alert has a state for the wine
    has_arrived     an offer that counts is an arrival, and newer than the alert
    is_unconfirmed  an offer that would meet the alert has lapsed
    is_sold_out     an offer that would count has sold out
    """

    best: OfferView | None
    cause: OfferCause = OfferCause.NONE
    is_known: bool = False
    has_arrived: bool = False
    is_unconfirmed: bool = False
    is_sold_out: bool = False


# These two only change the wine's state. The alert's history does not show them.
NOTE_PRICE = AlertDecision(AlertState.FIRED, DecisionOutcome.NOT_EMAILED, "")
NOTE_SOLD_OUT = AlertDecision(AlertState.ARMED, DecisionOutcome.ARMED, "")


def decide_on_wine(
    alert: AlertSnapshot, wine: WineSituation, *, now: datetime, repeat_rules: RepeatRules
) -> AlertDecision | None:
    """Returns None if nothing changes. The state and the last price of `alert` are those of this wine."""
    best = wine.best
    if best is None or best.price is None or (alert.target is not None and best.price > alert.target):
        return _decide_not_met(alert, wine)
    if wine.cause is OfferCause.NONE:
        return None  # if the best offer has changed too, its own event follows
    if alert.kind is AlertKind.ANY and not _is_news(alert, wine, best):
        return NOTE_PRICE if _needs_new_price(alert, wine, best) else None
    if alert.state is AlertState.FIRED and wine.cause in (OfferCause.INDEXED, OfferCause.CORRECTION):
        return None  # no shop has changed a price
    return decide_on_offer(alert, best, now=now, repeat_rules=repeat_rules)


def _decide_not_met(alert: AlertSnapshot, wine: WineSituation) -> AlertDecision | None:
    if wine.is_unconfirmed:
        return None  # so that its return is no news
    if not wine.is_known:
        return NOTE_SOLD_OUT if alert.kind is AlertKind.ANY and wine.is_sold_out else None
    return decide_on_withdrawal(alert, best_price=wine.best.price if wine.best else None)


def _is_news(alert: AlertSnapshot, wine: WineSituation, best: OfferView) -> bool:
    """Returns whether a shop has done something that an alert without a price may report."""
    is_lowered = best.price is not None and best.previous_price is not None and best.price < best.previous_price
    if not wine.is_known:
        return wine.has_arrived or wine.cause is OfferCause.BACK_IN_STOCK
    match wine.cause:
        case OfferCause.FIRST_PRICE:
            return wine.has_arrived
        case OfferCause.CONFIRMED_AGAIN:
            return is_lowered or alert.state is AlertState.ARMED
        case OfferCause.INDEXED | OfferCause.CORRECTION:
            return wine.has_arrived and alert.state is AlertState.ARMED
    return True


def _needs_new_price(alert: AlertSnapshot, wine: WineSituation, best: OfferView) -> bool:
    """Returns whether later drops have to be measured from this price."""
    if not wine.is_known:
        return True
    if wine.cause is OfferCause.INDEXED:
        return False  # the event of a lower price may still follow
    last_price = alert.last_notified_price
    return alert.state is AlertState.ARMED or last_price is None or (best.price or last_price) < last_price
