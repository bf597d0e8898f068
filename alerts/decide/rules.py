"""Decides whether the owner of an alert hears of a wine. Pure, and the same for a bottle, a vintage and a search.

1. A wine is news when it comes down to the alert's price, arrives, or is back after a long absence.
2. Within that price, it is also news when it is on sale: a drop below its usual price. Each sale is news once.
3. A drop from the last email, or before that from the price when the alert began, is sent at once. Other news waits
   until the last email is some hours old, and a sale until it is a week old.

“New low” and “back in stock” differ in what meets them, and know no sales. The rule compares the wine as it is now with
what the alert remembers, and does not know why it is called. So a second call finds no news, and news that waits is
found again if it still stands.
"""

from __future__ import annotations

from datetime import datetime, timedelta
from decimal import Decimal
from enum import StrEnum, auto
from typing import NamedTuple

from alerts.decide import reasons
from alerts.decide.inputs import AlertKind, AlertTerms, OfferNow, PriceOrigin, RepeatRules, WineMemory, WineNow
from pricing.money.conversion import Converted
from pricing.times import ALWAYS, WEEK

INSTANT = timedelta(microseconds=1)


class DecisionOutcome(StrEnum):
    """The values of Decision.Outcome."""

    EMAILED = "mailed"
    NOT_EMAILED = "not_mailed"
    ARMED = "armed"


class NewsKind(StrEnum):
    MET = auto()  # it has come down to the price, arrived or returned
    DROP = auto()  # from the price that the owner knows, or from the usual one


class AlertDecision(NamedTuple):
    """The new memory, and the reason for the alert's history. `if_unsent` is the memory without the email."""

    memory: WineMemory
    reason: str = ""
    outcome: DecisionOutcome = DecisionOutcome.NOT_EMAILED
    if_unsent: WineMemory | None = None


def decide(alert: AlertTerms, memory: WineMemory, wine: WineNow, *, now: datetime, rules: RepeatRules) -> AlertDecision:
    was_met = memory.is_met
    if memory.is_new:
        memory = _begin_to_watch(alert, memory, wine, now)
    offer = wine.best
    if offer is None or not _meets(alert, memory, wine, offer):
        reason = reasons.no_longer_met(alert, wine) if was_met else reasons.not_met_yet(alert, wine)
        return AlertDecision(_remember_unmet(alert, memory, wine, now), reason, DecisionOutcome.ARMED)

    news = _find_news(alert, memory, wine, offer, rules)
    if news is not NewsKind.MET:
        memory = _remember_met(memory, offer)
    if news is None:
        return AlertDecision(memory._replace(recheck_at=None), reasons.no_news(alert, memory, wine, offer, rules))
    if news is NewsKind.MET and _is_only_exchange_rate(alert, memory, wine, offer):
        return AlertDecision(memory, reasons.ONLY_EXCHANGE_RATE)
    if _is_only_found(alert, memory, offer, news):
        noted_price = min(price for price in (offer.price, memory.known_price) if price and alert.accepts(price))
        return AlertDecision(_remember_met(memory, offer)._replace(noted_price=noted_price), reasons.found(offer))

    if alert.snoozed_until_rise:
        return AlertDecision(memory, reasons.SNOOZED_UNTIL_RISE)
    if alert.snoozed_until is not None and now < alert.snoozed_until:
        return AlertDecision(memory._replace(recheck_at=alert.snoozed_until), reasons.SNOOZED)
    if now < (due_at := _end_of_wait(alert, memory, offer, news, rules)):
        return AlertDecision(memory._replace(recheck_at=due_at), reasons.too_soon(alert, memory))

    if news is NewsKind.MET:
        reason = reasons.newly_met(alert, offer)
    else:
        reason = reasons.dropped(alert, memory, wine, offer, rules)
    emailed = WineMemory(is_met=True, emailed_price=offer.price, emailed_at=now, offer_id=offer.event_id)
    return AlertDecision(emailed, reason, DecisionOutcome.EMAILED, if_unsent=memory)


def needs_past(alert: AlertTerms, memory: WineMemory, wine: WineNow, *, now: datetime) -> bool:
    """Returns whether the wine may be news. If not, `decide` does without its past, which is slow to load."""
    if wine.best is None or not alert.accepts(wine.best.price):
        return False
    if memory.is_new and alert.target is None:
        return any(offer.changed_at >= _watching_since(alert, now) for offer in wine.offers)
    if memory.is_met or alert.kind is AlertKind.LOW:
        return _changed_price(memory, wine) is not None
    return True


def _watching_since(alert: AlertTerms, now: datetime) -> datetime:
    """Returns the time from which a change can be news.

    A wine that an alert covers only now, such as one with a new title, brings no news that is older than a week.
    """
    return max(alert.created_at, now - WEEK)


def _begin_to_watch(alert: AlertTerms, memory: WineMemory, wine: WineNow, now: datetime) -> WineMemory:
    """Notes the price that the wine had when an alert without a target began. With a target, that price is news."""
    if alert.target is not None:
        return memory
    since = _watching_since(alert, now)
    price = min(filter(None, (_price_at(offer, since) for offer in wine.offers)), default=None)
    noted_price = price or wine.lapsed_price
    if price and wine.lapsed_price and wine.lapsed_since and wine.lapsed_since >= since:  # a dearer shop stands in
        noted_price = min(price, wine.lapsed_price)
    return memory._replace(is_new=False, is_met=price is not None, noted_price=noted_price)


def _price_at(offer: OfferNow, time: datetime) -> Decimal | None:
    """Returns None if the offer was not on sale then."""
    if offer.changed_at < time:
        return offer.price
    has_arrived = offer.arrived_at is not None and offer.arrived_at >= time
    is_back = offer.origin is PriceOrigin.RETURN and offer.lapsed_at is None
    return None if has_arrived or is_back else offer.old_price or offer.price


def _meets(alert: AlertTerms, memory: WineMemory, wine: WineNow, offer: OfferNow) -> bool:
    if alert.kind is not AlertKind.LOW:
        return alert.accepts(offer.price)
    is_known = memory.is_met or _ends_known_lapse(alert, memory, offer)
    if is_known and memory.emailed_price is not None and offer.price <= memory.emailed_price:
        return True
    is_older_than_alert = offer.origin is PriceOrigin.FIRST_IMPORT and offer.changed_at < alert.created_at
    return wine.is_new_low and _changed_price(memory, wine) == offer.price and not is_older_than_alert


def _remember_met(memory: WineMemory, offer: OfferNow) -> WineMemory:
    return memory._replace(is_met=True, is_new=False, offer_id=memory.offer_id or offer.event_id)


def _remember_unmet(alert: AlertTerms, memory: WineMemory, wine: WineNow, now: datetime) -> WineMemory:
    """Returns the memory of a wine that does not meet the alert.

    A lapse changes nothing: a dearer shop that stands in is no rise, and news waits for the offer's return.
    """
    has_lapsed = alert.accepts(wine.lapsed_price)
    recheck_at = None if memory.is_met else memory.recheck_at
    if recheck_at is not None and recheck_at <= now:
        recheck_at = now + WEEK if has_lapsed else None
    has_risen = memory.is_met and not has_lapsed and alert.follows_best_price and alert.accepts(memory.last_price)
    memory = memory._replace(is_met=False, offer_id="", recheck_at=recheck_at)
    if wine.best and has_risen:
        return memory._replace(noted_price=Decimal(wine.best.price))  # not as stated, or a rate could move it back
    return memory


def _find_news(
    alert: AlertTerms, memory: WineMemory, wine: WineNow, offer: OfferNow, rules: RepeatRules
) -> NewsKind | None:
    if not memory.is_met and _is_newly_met(alert, memory, wine, offer, rules):
        return NewsKind.MET
    price = _changed_price(memory, wine)
    if price is None or alert.kind is AlertKind.BACK:
        return None
    # Some stored drops wait with the price that they have come down from.
    earlier = memory.last_price if memory.recheck_at else memory.known_price
    is_drop = rules.is_drop(price, earlier) or _is_unheard_sale(alert, memory, wine, price, rules)
    return NewsKind.DROP if is_drop else None


def _changed_price(memory: WineMemory, wine: WineNow) -> Decimal | None:
    """Returns the price that may be a drop: one that a shop has just lowered, or the best while news waits."""
    return wine.best.price if wine.best and memory.recheck_at else wine.lowered_to


def _heard_at(alert: AlertTerms, memory: WineMemory) -> datetime:
    return memory.emailed_at or alert.created_at


def _is_newly_met(alert: AlertTerms, memory: WineMemory, wine: WineNow, offer: OfferNow, rules: RepeatRules) -> bool:
    """Returns False only if the owner knows the wine at such a price, and it has merely been away for a while."""
    if memory.has_unsent_news or (alert.follows_best_price and not alert.accepts(memory.last_price)):
        return True
    if _ends_known_lapse(alert, memory, offer):
        return False
    if not alert.follows_best_price or offer.origin not in (PriceOrigin.CHANGE, PriceOrigin.RETURN):
        return True

    assert wine.past is not None
    since = min(_heard_at(alert, memory), offer.occurred_at - INSTANT)
    prices_since = [past.price for past in wine.past.prices_after(since)]
    if offer.old_price and offer.origin is PriceOrigin.CHANGE:
        # The history may be seconds behind.
        prices_since.append(min([offer.old_price, *(other.price for other in wine.offers[1:])]))
    if not all(map(alert.accepts, prices_since)):
        return True
    absence = wine.past.longest_absence(ended_after=since)
    if absence is not None:
        return absence >= rules.long_absence
    has_returned = any(each.origin is PriceOrigin.RETURN and (each.is_lowered or each is offer) for each in wine.offers)
    return not has_returned


def _ends_known_lapse(alert: AlertTerms, memory: WineMemory, offer: OfferNow) -> bool:
    """Returns whether the offer is back from a lapse, before which it met the alert."""
    if memory.has_unsent_news or offer.lapsed_at is None or offer.lapsed_at < _heard_at(alert, memory):
        return False
    lapsed_price = offer.old_price or offer.price
    if alert.kind is AlertKind.LOW:
        return memory.emailed_price is not None and lapsed_price <= memory.emailed_price
    return alert.accepts(lapsed_price)


def _is_unheard_sale(alert: AlertTerms, memory: WineMemory, wine: WineNow, price: Decimal, rules: RepeatRules) -> bool:
    if not (alert.follows_best_price and wine.best and wine.past and (usual := wine.past.before_sale)):
        return False
    if not rules.is_drop(price, usual):
        return False
    began_at = wine.past.last_time_above(rules.drop_level(usual)) or ALWAYS
    return min(began_at, wine.best.changed_at) > _heard_at(alert, memory)  # a shop's clock may be ahead of ours


def _is_only_exchange_rate(alert: AlertTerms, memory: WineMemory, wine: WineNow, offer: OfferNow) -> bool:
    return isinstance(offer.price, Converted) and not alert.accepts(_changed_price(memory, wine))


def _is_only_found(alert: AlertTerms, memory: WineMemory, offer: OfferNow, news: NewsKind) -> bool:
    """Returns whether the price is no news because we have merely got to know it. It swallows no news that waits."""
    if memory.recheck_at is not None:
        return False
    if news is NewsKind.DROP and offer.lapsed_at and offer.old_price is None:
        return alert.created_at < offer.lapsed_at < _heard_at(alert, memory)  # the last email was about a stand-in
    match offer.origin:
        case PriceOrigin.FIRST_IMPORT:
            return alert.kind is AlertKind.ANY
        case PriceOrigin.CORRECTION | PriceOrigin.INDEX:
            return alert.kind is AlertKind.ANY or news is NewsKind.DROP
    return False


def _end_of_wait(
    alert: AlertTerms, memory: WineMemory, offer: OfferNow, news: NewsKind, rules: RepeatRules
) -> datetime:
    is_further_drop = alert.kind is not AlertKind.BACK and rules.is_drop(offer.price, memory.known_price)
    if memory.emailed_at is None or is_further_drop:
        return ALWAYS
    return memory.emailed_at + (rules.cooldown if news is NewsKind.MET else max(rules.cooldown, rules.between_repeats))
