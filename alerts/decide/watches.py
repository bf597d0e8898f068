"""Pairs locked alerts with the wines that a batch concerns, and with what they remember of them.

An alert that follows several wines, or has no price, remembers each in an AlertMatch. The others have one memory, in
their own row: an alert with a price for one bottle, a “new low” and a “back in stock”.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from alerts.cover.countries import find_countries
from alerts.cover.wines import AlertWines
from alerts.decide.batch_offers import Viewpoint
from alerts.decide.candidates import LockedAlert, find_decided
from alerts.decide.context import MatchingContext
from alerts.decide.inputs import AlertTerms, WineMemory
from alerts.decide.memories import NOTHING_STORED, StoredMemory, load_matches
from alerts.models import Alert, Notification
from pricing.money.conversion import CurrencyAmount, original_of


@dataclass(slots=True)
class Watch:
    """One memory of an alert, or of several that differ only in their owners. `alert` is the first of them.

    `decided` are the batch's events that have a decision already.
    """

    alert_ids: list[int]
    alert: LockedAlert
    terms: AlertTerms
    viewpoint: Viewpoint
    memory: WineMemory
    is_pending: bool
    decided: frozenset[str]

    @property
    def other_email_at(self) -> datetime | None:
        """Returns when a search last reported a wine, unless that was this one."""
        is_of_other_wine = self.alert.wine_id is None and self.alert.emailed_at != self.memory.emailed_at
        return self.alert.emailed_at if is_of_other_wine else None


def make_watches(alerts: Sequence[LockedAlert], wines: AlertWines, context: MatchingContext) -> list[Watch]:
    """`wines` are those of the alerts that are not for one bottle."""
    alert_ids = [alert.id for alert in alerts]
    countries = find_countries(alert_ids, context.offers.conditions.values())
    decided = find_decided(alert_ids, context.decided_events)
    stated = _load_stated_prices(alerts, context)
    matched = {alert.id: _concerned_wines(alert, wines, context) for alert in alerts if alert.has_matches}
    matches = load_matches(matched)

    groups: dict[tuple[Any, ...], list[LockedAlert]] = defaultdict(list)
    for alert in alerts:
        pk = alert.id
        own_look = pk if pk in context.looks else None  # which no two alerts share
        shared = (alert.without_id(), own_look, countries.get(pk), decided.get(pk), stated.get(pk))
        if alert.has_matches:
            for wine_id in matched[pk]:
                groups[shared, (wine_id,), matches.get((pk, wine_id), NOTHING_STORED)].append(alert)
        else:
            groups[shared, wines.get(pk) or (alert.wine_id,), None].append(alert)

    watches = []
    for (_, wine_ids, match), alike in groups.items():
        alert = alike[0]
        terms, stored = alert.terms(), match or _own_memory(alert, stated)
        watch = Watch(
            alert_ids=[each.id for each in alike],
            alert=alert,
            terms=terms,
            viewpoint=Viewpoint.of(terms, alert.shopper(countries.get(alert.id, "")), wine_ids),
            memory=stored.convert(context.offers.converter, alert.currency),
            is_pending=alert.state == Alert.State.PENDING,
            decided=decided.get(alert.id, frozenset()),
        )
        watches.append(watch)
    return watches


def _concerned_wines(alert: LockedAlert, wines: AlertWines, context: MatchingContext) -> Sequence[str]:
    wine_ids = wines.get(alert.id, (alert.wine_id,) if alert.wine_id else ())
    if alert.id in context.looks:
        return wine_ids
    return [wine_id for wine_id in wine_ids if wine_id in context.wine_events]


def _own_memory(alert: LockedAlert, stated: Mapping[int, CurrencyAmount]) -> StoredMemory:
    price, currency = stated.get(alert.id, (alert.emailed_price, alert.currency))
    # A pause or a check replaces the state, but the owner still knows the offer that has met their price.
    was_met = alert.state == Alert.State.PENDING and alert.target is not None and alert.known_offer_id
    return StoredMemory(
        state=Alert.State.FIRED if was_met else alert.state,
        price=price,
        currency=currency,
        last_notified_at=alert.emailed_at,
        highest_price=alert.highest_price,
        highest_currency=alert.highest_currency,
        recheck_at=alert.recheck_at,
        known_offer_id=alert.known_offer_id,
    )


def _load_stated_prices(alerts: Sequence[LockedAlert], context: MatchingContext) -> dict[int, CurrencyAmount]:
    """Returns the converted prices of last emails as their shops stated them. With one currency it makes no query."""
    currencies = context.offers.stated_currencies()
    emailed = (alert for alert in alerts if alert.emailed_price and not alert.has_matches)
    alert_ids = [alert.id for alert in emailed if currencies != {alert.currency}]
    if not alert_ids:
        return {}
    sent = Notification.objects.filter(alert__in=alert_ids, withdrawn=False)
    newest = sent.order_by("alert_id", "-id").distinct("alert_id").only("alert_id", "new_price", "currency", "offer")
    return {row.alert_id: original_of(row.price, row.currency) for row in newest if row.facts.original}
