"""Brings an alert's memory of a wine up to date, before rules.py looks for news in it. Pure.

This is where a change becomes news or not: a wine that meets the alert is news while its memory is not met, and a
drop is measured from the memory's highest price.
"""

from __future__ import annotations

from decimal import Decimal

from alerts.decide.inputs import NO_STOCK, AlertKind, AlertTerms, RepeatRules, WineCause, WineMemory, WineSituation


def remember(alert: AlertTerms, memory: WineMemory, wine: WineSituation, rules: RepeatRules) -> WineMemory:
    if wine.is_old_price and wine.best_price is not None and alert.accepts(wine.best_price):
        return _note(memory, wine.best_price)
    if memory.highest is None and alert.target is not None:
        return memory  # its owner has not heard of the wine yet
    if alert.follows_best_price and wine.absence is not None:
        memory = _raise_highest(memory, wine.lapsed_price)  # it would have been the best price
    if wine.lapsed_price is not None and _knew_lapsed_offer(alert, memory, wine, wine.lapsed_price):
        memory = _continue_after_lapse(alert, memory, wine, wine.lapsed_price, rules)
    elif not alert.follows_best_price:
        return memory
    elif wine.cause is WineCause.CORRECTION:
        memory = _follow_correction(alert, memory, wine)
    elif alert.kind is AlertKind.ANY:
        memory = _follow_without_price(alert, memory, wine, rules)
    else:
        memory = _follow_shops(alert, memory, wine, rules)
    may_rise = alert.follows_best_price and wine.cause is not WineCause.LAPSE
    return _raise_highest(memory, wine.best_price) if may_rise else memory


def _follow_shops(alert: AlertTerms, memory: WineMemory, wine: WineSituation, rules: RepeatRules) -> WineMemory:
    if _has_moved_with_offer(memory, wine):
        return memory
    memory = _raise_highest(memory, wine.earlier_price)
    if wine.absence is None:
        was_outside = memory.is_met and wine.earlier_price is not None and not alert.accepts(wine.earlier_price)
        return memory._replace(is_met=False) if was_outside else memory
    if wine.absence >= rules.long_absence:
        return memory._replace(is_met=False, highest=None, emailed_price=None, emailed_at=None)
    was_known = memory.highest is not None and alert.accepts(memory.highest) and not memory.has_unsent_news
    return memory._replace(is_met=was_known and wine.cause is WineCause.RETURN)


def _has_moved_with_offer(memory: WineMemory, wine: WineSituation) -> bool:
    """A pasted page that becomes public brings its alerts along. Its price is new to the wine, but not to them."""
    joins_other_offers = wine.cause is WineCause.FIRST_IMPORT and wine.absence is None
    return joins_other_offers and memory.is_met and wine.best_price == memory.highest == memory.emailed_price


def _follow_without_price(alert: AlertTerms, memory: WineMemory, wine: WineSituation, rules: RepeatRules) -> WineMemory:
    """Every wine in stock meets such an alert. So it only notes the prices that we have merely got to know."""
    if memory.is_new:
        memory = _begin_to_watch(alert, wine)
    memory = _follow_shops(alert, memory, wine, rules)
    if wine.cause is not WineCause.FIRST_IMPORT or wine.lowered_to is None:
        return memory
    if wine.absence is not None:
        return _note(memory, wine.lowered_to)
    if memory.is_met and memory.highest is not None:
        return _note(memory, min(memory.highest, wine.lowered_to))
    return memory


def _begin_to_watch(alert: AlertTerms, wine: WineSituation) -> WineMemory:
    if alert.is_older_than(wine.arrived_at) or wine.absence is not None:
        return WineMemory()
    if wine.earlier_price is not None:
        return _note(WineMemory(), wine.earlier_price)
    is_check = wine.cause is WineCause.CHECK  # it skips the queued events from before the alert
    if wine.offer is not None:
        is_old = is_check and not alert.is_older_than(wine.offer.occurred_at)
        return _note(WineMemory(), wine.offer.price, offer_id=wine.offer.event_id if is_old else "")
    return WineMemory(offer_id=NO_STOCK) if is_check and wine.has_ended_offers else WineMemory(is_new=True)


def _follow_correction(alert: AlertTerms, memory: WineMemory, wine: WineSituation) -> WineMemory:
    """A correction is no drop, and a wrong price that it removes must not keep back the email about a right one."""
    has_lost_price = memory.highest is not None and (wine.best_price is None or wine.best_price > memory.highest)
    is_unreported_arrival = not memory.is_met and alert.is_older_than(wine.arrived_at)
    if memory.is_met and memory.offer_id and has_lost_price:
        memory = WineMemory()
    if memory.recheck_at:
        return memory  # news is waiting
    is_no_news = memory.is_met or (alert.kind is AlertKind.ANY and not is_unreported_arrival)
    return _note(memory, wine.best_price) if is_no_news and wine.best_price is not None else memory


def _knew_lapsed_offer(alert: AlertTerms, memory: WineMemory, wine: WineSituation, lapsed_price: Decimal) -> bool:
    if alert.kind is AlertKind.ANY:
        return True
    if not alert.is_older_than(wine.lapsed_at):
        return False
    if alert.kind is AlertKind.LOW:
        return memory.emailed_price is not None and lapsed_price <= memory.emailed_price
    return True


def _continue_after_lapse(
    alert: AlertTerms, memory: WineMemory, wine: WineSituation, lapsed_price: Decimal, rules: RepeatRules
) -> WineMemory:
    """Goes on as if the offer had stayed. A dearer one that stood in for it was no rise."""
    if not alert.follows_best_price:
        return memory if memory.recheck_at else memory._replace(is_met=True)
    if memory.has_unsent_news:
        return memory
    earlier_price = min(lapsed_price, wine.earlier_price or lapsed_price)
    highest = memory.highest or earlier_price
    if _is_price_of_stand_in(highest, wine, lapsed_price, rules):
        highest = lapsed_price
    if alert.accepts(lapsed_price):
        return _note(memory, highest)
    return _follow_shops(alert, memory._replace(highest=highest), wine._replace(earlier_price=earlier_price), rules)


def _is_price_of_stand_in(highest: Decimal, wine: WineSituation, lapsed_price: Decimal, rules: RepeatRules) -> bool:
    """Returns whether the highest price counts as that of a dearer offer, which was the best only during the lapse."""
    stand_in = wine.earlier_price
    if stand_in is None or stand_in <= lapsed_price:
        return False
    was_repriced = wine.lapsed_at and wine.earlier_price_at and wine.earlier_price_at > wine.lapsed_at
    if highest < stand_in and not was_repriced:
        return False
    # A price other than the stand-in's may be older than the lapse. It stays, unless the return would seem a drop.
    return highest == stand_in or lapsed_price <= rules.drop_level(highest)


def _note(memory: WineMemory, price: Decimal, *, offer_id: str = "") -> WineMemory:
    """Measures drops from this price, without an email."""
    return memory._replace(is_met=True, highest=price, offer_id=offer_id, is_new=False)


def _raise_highest(memory: WineMemory, price: Decimal | None) -> WineMemory:
    if memory.highest is None or price is None or price <= memory.highest:
        return memory
    return memory._replace(highest=price)
