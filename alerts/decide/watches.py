"""Pairs locked alerts with the wines that a batch concerns, and with what they remember of them.

An alert that follows several wines, or has no price, remembers each in an AlertMatch. The others have one memory, in
their own row: an alert with a price for one bottle, a “new low” and a “back in stock”.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from alerts.cover.countries import find_countries
from alerts.cover.wines import AlertWines
from alerts.decide import rules
from alerts.decide.candidates import LockedAlert
from alerts.decide.inputs import AlertKind, AlertTerms, PriceOrigin, RepeatRules, WineMemory
from alerts.decide.market import Viewpoint, WineMarket
from alerts.decide.memories import NOTHING_STORED, StoredMemory, load_matches
from alerts.decide.rules import AlertDecision
from alerts.decide.triggers import Occasion, Trigger
from alerts.models import Alert, Notification, was_met
from pricing.money.conversion import CurrencyAmount, original_of
from pricing.times import ALWAYS


class Watch(NamedTuple):
    """One memory of an alert, or of several that differ only in their owners. `alert` is the first of them.

    Its decision is saved under the event of the `trigger`.
    """

    alert_ids: list[int]
    alert: LockedAlert
    terms: AlertTerms
    viewpoint: Viewpoint
    memory: WineMemory
    trigger: Trigger

    def needs_past(self, market: WineMarket) -> bool:
        wine = market.describe(self.viewpoint)
        is_correction = self.trigger.occasion is Occasion.CORRECTION
        return is_correction or rules.needs_past(self.terms, self.memory, wine, now=market.now)

    def decide(self, market: WineMarket, repeat_rules: RepeatRules) -> AlertDecision:
        memory = WineMemory(is_new=True) if self._knows_wrong_price(market) else self.memory
        return rules.decide(self.terms, memory, market.describe(self.viewpoint), now=market.now, rules=repeat_rules)

    def _knows_wrong_price(self, market: WineMarket) -> bool:
        """Returns whether the alert remembers a price that a correction has removed.

        Such a price must not keep back the email about a right one.
        """
        known_price = self.memory.known_price
        if self.trigger.occasion is not Occasion.CORRECTION or not self.alert.has_matches or known_price is None:
            return False
        past = market.past(self.viewpoint.shopper, self.trigger.wine_id)
        return all(price > known_price for price, _ in past.prices_after(ALWAYS))


def load_watches(alerts: Sequence[LockedAlert], wines: AlertWines, market: WineMarket) -> list[Watch]:
    """Pairs equal alerts with the wines to evaluate. `wines` are those of the alerts that are not for one bottle."""
    countries = find_countries([alert.id for alert in alerts], [offer.conditions for offer in market.all_offers()])
    stated = _load_stated_prices(alerts, market)
    matched = {alert.id: _concerned_wines(alert, wines, market) for alert in alerts if alert.has_matches}
    matches = load_matches(matched)

    groups: dict[tuple[Any, ...], list[LockedAlert]] = defaultdict(list)
    for alert in alerts:
        pk = alert.id
        own_trigger = pk if pk in market.triggers_by_alert else None  # which no two alerts share
        shared = (alert.shared_columns(), own_trigger, countries.get(pk), stated.get(pk))
        if alert.has_matches:
            for wine_id in matched[pk]:
                groups[shared, (wine_id,), matches.get((pk, wine_id), NOTHING_STORED)].append(alert)
        else:
            groups[shared, alert.wine_ids(wines), None].append(alert)

    watches = []
    for (_, wine_ids, match), alike in groups.items():
        stored = match or own_memory(alike[0], stated)
        if watch := make_watch(alike, wine_ids, stored, countries.get(alike[0].id, ""), market):
            watches.append(watch)
    return watches


def make_watch(
    alike: Sequence[LockedAlert], wine_ids: tuple[str, ...], stored: StoredMemory, country: str, market: WineMarket
) -> Watch | None:
    """Returns None if no trigger of the batch concerns these alerts."""
    alert = alike[0]
    terms, own_trigger = alert.terms(), _find_own_trigger(alert, market)
    viewpoint = Viewpoint.of(terms, alert.shopper(country), wine_ids, is_checked=own_trigger is not None)
    memory = stored.convert(market.converter, terms)
    trigger = own_trigger or _find_trigger_of_wines(alert, viewpoint, memory, market)
    if trigger is None or (trigger.occasion is Occasion.COVERED and not memory.is_new):
        return None
    if memory.is_new and terms.target and trigger.offer and not terms.accepts(market.describe(viewpoint).lowered_to):
        return None  # search may only just have learnt that the wine fits, which is no news
    if terms.kind is AlertKind.BACK and trigger.asked_at and not (memory.is_met or memory.recheck_at):
        # What is in stock when its owner creates, changes or resumes the alert is not back.
        terms, memory = terms._replace(created_at=trigger.asked_at), memory._replace(is_new=True)
    return Watch([each.id for each in alike], alert, terms, viewpoint, memory, trigger)


def _find_own_trigger(alert: LockedAlert, market: WineMarket) -> Trigger | None:
    for trigger in market.triggers_by_alert.get(alert.id, ()):
        if trigger.occasion is not Occasion.CHECK or alert.wine_id is None:
            return trigger
        if alert.is_pending and trigger.wine_id == alert.wine_id:  # one under its earlier wine is followed by another
            return trigger
    return None


def _find_trigger_of_wines(
    alert: LockedAlert, viewpoint: Viewpoint, memory: WineMemory, market: WineMarket
) -> Trigger | None:
    """Returns the first of the triggers for its wines that concerns the alert."""
    triggers, best = market.triggers_for(viewpoint), market.describe(viewpoint).best
    # Its check will see these prices. But that of an alert with matches may have passed this wine already.
    if alert.is_pending and (not alert.has_matches or (best and best.origin is PriceOrigin.INDEX)):
        return None
    if alert.kind == Alert.Kind.PERCENT:  # its target may be from a misread price; matching/misread_lists.py checks it
        triggers = [each for each in triggers if not (each.offer and each.offer.is_read_again)]
    if not alert.has_matches and not (alert.target and memory.is_met):  # matching/corrections.py adjusts these
        triggers = [each for each in triggers if each.occasion is not Occasion.CORRECTION or _may_meet(alert, each)]
    return triggers[0] if triggers else None


def _may_meet(alert: LockedAlert, correction: Trigger) -> bool:
    """Returns whether a misread list's right price may reach the alert's target. No other event would tell it."""
    return bool(alert.target and correction.offer and correction.offer.is_read_again)


def _concerned_wines(alert: LockedAlert, wines: AlertWines, market: WineMarket) -> Sequence[str]:
    wine_ids = alert.wine_ids(wines)
    if alert.id in market.triggers_by_alert:
        return wine_ids
    return [wine_id for wine_id in wine_ids if wine_id in market.triggers_by_wine]


def own_memory(alert: LockedAlert, stated: Mapping[int, CurrencyAmount]) -> StoredMemory:
    price, currency = stated.get(alert.id, (alert.emailed_price, alert.currency))
    return StoredMemory(
        state=Alert.State.FIRED if was_met(alert.state, alert.known_offer_id) else alert.state,
        price=price,
        currency=currency,
        last_notified_at=alert.emailed_at,
        highest_price=alert.highest_price,
        highest_currency=alert.highest_currency,
        recheck_at=alert.recheck_at,
        known_offer_id=alert.known_offer_id,
    )


def _load_stated_prices(alerts: Sequence[LockedAlert], market: WineMarket) -> dict[int, CurrencyAmount]:
    """Returns the converted prices of last emails as their shops stated them. With one currency it makes no query."""
    currencies = {offer.stated.currency for offer in market.all_offers()}
    emailed = (alert for alert in alerts if alert.emailed_price and not alert.has_matches)
    own = {alert.id: alert.currency for alert in emailed if currencies != {alert.currency}}
    if not own:
        return {}
    sent = Notification.objects.filter(alert__in=own, withdrawn=False, is_outdated=False)
    newest = sent.order_by("alert_id", "-id").distinct("alert_id").only("alert_id", "new_price", "currency", "offer")
    converted = [row for row in newest if row.facts.original or row.currency != own[row.alert_id]]
    return {row.alert_id: original_of(row.price, row.currency) for row in converted}
