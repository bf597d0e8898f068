"""Decides whether the owner of an alert hears of a wine. Pure, and the same for a bottle, a vintage and a search.

Within the alert's price, if it has one, a wine is news when it arrives or comes down to that price, when its best price
has dropped from the highest since the last email, and when it returns after a long absence. “New low” and “back in
stock” differ in what meets them.

News is not sent if a newer price has replaced it, if only an exchange rate has caused it, or during a snooze. It then
stays news for the next event or check. A price that is hardly below the last email is held back for a while.
"""

from __future__ import annotations

from datetime import datetime
from decimal import Decimal
from enum import StrEnum
from typing import NamedTuple

from alerts.decide import reasons
from alerts.decide.inputs import (
    AlertKind,
    AlertTerms,
    OfferAfterEvent,
    RepeatRules,
    WineCause,
    WineMemory,
    WineSituation,
)
from alerts.decide.remembering import remember
from pricing.money.conversion import Converted


class DecisionOutcome(StrEnum):
    """The values of Decision.Outcome."""

    EMAILED = "mailed"
    NOT_EMAILED = "not_mailed"
    ARMED = "armed"


class AlertDecision(NamedTuple):
    """The new memory, and with a reason an entry for the history. `if_unsent` is the memory without the email."""

    memory: WineMemory
    reason: str = ""
    outcome: DecisionOutcome = DecisionOutcome.NOT_EMAILED
    if_unsent: WineMemory | None = None


def decide(
    alert: AlertTerms, memory: WineMemory, wine: WineSituation, *, now: datetime, rules: RepeatRules
) -> AlertDecision:
    if _knows_already(memory, wine):
        return AlertDecision(memory)
    was_met = memory.is_met
    memory = remember(alert, memory, wine, rules)
    if not _meets(alert, memory, wine):
        recheck_at = now + rules.between_repeats if _waits_through_lapse(alert, memory, wine) else None
        return _decide_not_met(alert, memory._replace(recheck_at=recheck_at), wine, was_met=was_met)
    offer = wine.offer
    if offer is None or not alert.accepts(offer.price):
        return AlertDecision(memory)
    if alert.kind is AlertKind.BACK:
        return _decide_in_stock(alert, memory, wine, offer, now, rules, was_met=was_met)
    decision = _decide_on_price(alert, memory, wine, offer, now, rules)
    return decision._replace(memory=_note_offer(alert, decision.memory, offer))


def _note_offer(alert: AlertTerms, memory: WineMemory, offer: OfferAfterEvent) -> WineMemory:
    """Notes an offer that meets the target again without an email. Otherwise a check would take it for news."""
    is_met_again = alert.target and memory.is_met and memory.emailed_price and not memory.offer_id
    return memory._replace(offer_id=offer.event_id) if is_met_again else memory


def _knows_already(memory: WineMemory, wine: WineSituation) -> bool:
    """Returns whether the memory is ahead of this event, or of a wine that the alert has watched before."""
    is_ahead = bool(memory.offer_id) and memory.offer_id == wine.upcoming_offer_id
    return is_ahead or (wine.cause is WineCause.COVERED and not memory.is_new)


def _meets(alert: AlertTerms, memory: WineMemory, wine: WineSituation) -> bool:
    if wine.best_price is None:
        return False
    if alert.kind is not AlertKind.LOW:
        return alert.accepts(wine.best_price)
    if memory.is_met and memory.emailed_price is not None:
        return wine.best_price <= memory.emailed_price
    return wine.offer is not None and wine.offer.is_new_low


def _waits_through_lapse(alert: AlertTerms, memory: WineMemory, wine: WineSituation) -> bool:
    """What was held back stays news while we cannot read its shop. It is over when the wine sells out."""
    if wine.best_price is not None and wine.cause is not WineCause.LAPSE:
        return False
    is_held_back = memory.recheck_at is not None if alert.kind is AlertKind.BACK else memory.has_unsent_news
    has_sold_out = wine.cause is WineCause.SOLD_OUT and wine.absence is None
    return is_held_back and not has_sold_out and wine.cause is not WineCause.CORRECTION


def _decide_not_met(alert: AlertTerms, memory: WineMemory, wine: WineSituation, *, was_met: bool) -> AlertDecision:
    memory = memory._replace(is_met=False, offer_id="" if was_met else memory.offer_id)
    if wine.cause is WineCause.CHECK:
        return AlertDecision(memory, reasons.not_met_yet(alert, wine), DecisionOutcome.ARMED)
    return AlertDecision(memory, reasons.no_longer_met(alert, wine) if was_met else "", DecisionOutcome.ARMED)


def _decide_on_price(
    alert: AlertTerms,
    memory: WineMemory,
    wine: WineSituation,
    offer: OfferAfterEvent,
    now: datetime,
    rules: RepeatRules,
) -> AlertDecision:
    level = alert.target  # the highest price that is news. None: any
    if memory.is_met and memory.highest is not None:
        level = rules.drop_level(memory.highest)
    is_lowered = wine.lowered_to is not None and alert.accepts(wine.lowered_to) and _reaches(wine.lowered_to, level)
    if not wine.is_about_best and not is_lowered:
        return AlertDecision(memory)
    if not _reaches(offer.price, level):
        return AlertDecision(memory._replace(recheck_at=None), reasons.not_dropped(alert, memory, offer.price, wine))

    depends_on_rate = _depends_on_rate(alert, memory, offer)
    if _is_superseded(offer, level, depends_on_rate=depends_on_rate):
        return AlertDecision(memory, reasons.SUPERSEDED)
    if depends_on_rate and not is_lowered:
        return AlertDecision(memory, reasons.ONLY_EXCHANGE_RATE)
    if snoozed := reasons.snoozed(alert, now):
        if alert.follows_best_price and not memory.is_met:
            memory = memory._replace(recheck_at=alert.snoozed_until)
        return AlertDecision(memory, snoozed)
    if held_back := _hold_back(alert, memory, wine, offer.price, now, rules):
        return held_back
    if memory.is_met:
        return _email(memory, offer, reasons.dropped(alert, memory, offer.price, rules), now)
    return _email(memory, offer, reasons.newly_met(alert, offer.price, wine), now)


def _reaches(price: Decimal, level: Decimal | None) -> bool:
    return level is None or price <= level


def _depends_on_rate(alert: AlertTerms, memory: WineMemory, offer: OfferAfterEvent) -> bool:
    if memory.is_met:
        return offer.is_converted or isinstance(memory.highest, Converted)
    return offer.is_converted and alert.kind is not AlertKind.ANY


def _is_superseded(offer: OfferAfterEvent, level: Decimal | None, *, depends_on_rate: bool) -> bool:
    """Returns whether the decision is left to a newer price of the offer.

    A converted price that rises is never news. So if the newer price is higher and still reaches the level, this one
    is the news, and the email gets the newer one (deliver/price_check.py).
    """
    if offer.is_current or offer.current_price is None or level is None:
        return not offer.is_current
    return not (depends_on_rate and offer.price <= offer.current_price <= level)


def _hold_back(
    alert: AlertTerms, memory: WineMemory, wine: WineSituation, price: Decimal, now: datetime, rules: RepeatRules
) -> AlertDecision | None:
    """Holds back a price that the last email still covers. If it is a drop that lasts, it is only sent later."""
    emailed_price, emailed_at = memory.emailed_price, memory.emailed_at
    if emailed_price is None or emailed_at is None or price <= rules.drop_level(emailed_price):
        return None
    next_repeat_at = emailed_at + max(rules.between_repeats, rules.cooldown)
    is_repeat = memory.is_met or (wine.cause is WineCause.RETURN and price == emailed_price)
    if now >= (next_repeat_at if is_repeat else emailed_at + rules.cooldown):
        return None
    is_drop = alert.follows_best_price and price <= rules.drop_level(memory.highest or emailed_price)
    memory = memory._replace(is_met=True, recheck_at=next_repeat_at if is_drop else None)
    return AlertDecision(memory, reasons.too_soon(alert, emailed_price, is_checked_again=is_drop))


def _decide_in_stock(
    alert: AlertTerms,
    memory: WineMemory,
    wine: WineSituation,
    offer: OfferAfterEvent,
    now: datetime,
    rules: RepeatRules,
    *,
    was_met: bool,
) -> AlertDecision:
    """Decides for “back in stock”. A check reports only a return that was held back."""
    if memory.is_met:
        return AlertDecision(memory, "" if was_met else reasons.CONFIRMED_AGAIN)
    if wine.cause is WineCause.CHECK and memory.recheck_at is None:
        return AlertDecision(memory._replace(is_met=True), reasons.IN_STOCK_ALREADY, DecisionOutcome.ARMED)
    if not offer.is_current:
        return AlertDecision(memory, reasons.SUPERSEDED)
    if snoozed := reasons.snoozed(alert, now):
        return AlertDecision(memory._replace(recheck_at=alert.snoozed_until), snoozed)
    is_due = wine.cause in (WineCause.CHECK, WineCause.RECHECK)
    if not is_due and memory.emailed_at is not None and now < memory.emailed_at + rules.cooldown:
        held_back = memory._replace(is_met=True, recheck_at=memory.emailed_at + rules.cooldown)
        return AlertDecision(held_back, reasons.BACK_AGAIN)
    return _email(memory, offer, reasons.newly_met(alert, offer.price, wine), now)


def _email(memory: WineMemory, offer: OfferAfterEvent, reason: str, now: datetime) -> AlertDecision:
    emailed = WineMemory(
        is_met=True, highest=offer.price, emailed_price=offer.price, emailed_at=now, offer_id=offer.event_id
    )
    return AlertDecision(emailed, reason, DecisionOutcome.EMAILED, if_unsent=memory)
