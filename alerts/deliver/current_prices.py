"""Loads the current offers for notifications that are about to be sent, so that price_check.py can compare them."""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime
from decimal import Decimal

from alerts.cover.countries import find_countries
from alerts.cover.wines import wines_of
from alerts.decide.facts import describe_for_emails
from alerts.decide.inputs import AlertKind, AlertTerms, OfferNow, WineMemory, WineNow
from alerts.decide.loading import load_market, load_past
from alerts.decide.market import Viewpoint
from alerts.models import Alert, Notification
from alerts.offer_facts import OfferFacts
from pricing.money.conversion import CurrencyAmount, original_of


class CurrentPrices:
    """The current offers, as the alerts of these notifications see them."""

    def __init__(self, notifications: Collection[Notification], now: datetime) -> None:
        watched = wines_of([row.alert for row in notifications if not row.is_found_wine])
        wines: dict[int, tuple[str, ...]] = {}
        for row in notifications:
            if row.is_found_wine:
                wines[row.pk] = (row.wine_id,)
            else:
                wines[row.pk] = watched[row.alert_id].ids
        self._market = load_market(set().union(*wines.values()), now=now)
        conditions = [offer.conditions for offer in self._market.all_offers()]
        countries = find_countries({row.alert_id for row in notifications}, conditions)
        self._facts: dict[Viewpoint, OfferFacts] = {}
        self._viewpoints: dict[int, Viewpoint] = {}
        for row in notifications:
            shopper = row.alert.shopper(countries.get(row.alert_id, ""))
            self._viewpoints[row.pk] = Viewpoint.of(read_terms(row.alert), shopper, wines[row.pk], is_checked=True)

    def load_past(self, notifications: Collection[Notification]) -> None:
        """Loads what the rule and `set_best_offer` need: at most 4 queries."""
        viewpoints = {self._viewpoints[row.pk] for row in notifications}
        load_past(self._market, viewpoints)
        self._facts = describe_for_emails(self._market, viewpoints)

    def wine(self, notification: Notification) -> WineNow:
        return self._market.describe(self._viewpoints[notification.pk])

    def memory_before(self, row: Notification) -> WineMemory:
        """Returns what the alert would remember of the wine if this notification were still waiting."""
        return WineMemory(
            is_met=row.was_fired,
            emailed_price=self._convert(row.stated_previous_price, row.alert),
            emailed_at=row.previous_at,
            noted_price=self._convert(row.facts.highest, row.alert),
            recheck_at=self._market.now,
        )

    def _convert(self, amount: CurrencyAmount | None, alert: Alert) -> Decimal | None:
        return self._market.converter.convert(amount, alert.currency) if amount else None

    def at_todays_rate(self, notification: Notification) -> Decimal:
        """Returns a notification's price in its alert's currency, by the latest exchange rates."""
        stated = original_of(notification.price, notification.currency)
        return self._market.converter.convert(stated, notification.alert.currency)

    def highest_accepted(self, notification: Notification) -> Decimal:
        """Returns the alert's target, or for an alert without one the notification's price."""
        target: Decimal | None = notification.alert.target
        if target is None:
            return self.at_todays_rate(notification)
        return target

    def is_current(self, notification: Notification) -> bool:
        """Returns whether a notification's price has not changed since, and no other offer is cheaper."""
        if notification.currency != notification.alert.currency:
            return False
        offers = self.wine(notification).offers
        price = self.at_todays_rate(notification)
        if not offers or offers[0].price < price:
            return False
        return any(
            self._merchant_name(offer) == notification.merchant_name
            and (offer.wine_id, offer.key.terms) == (notification.wine_id, notification.facts.terms)
            and offer.price == price
            and not _is_news_again(offer, notification)
            for offer in offers
        )

    def set_best_offer(self, row: Notification) -> None:
        """Makes the notification one about the best offer, in its alert's currency, without saving it."""
        offer = self.wine(row).best
        facts = self._facts[self._viewpoints[row.pk]]
        assert offer is not None
        row.new_price = offer.price
        row.merchant_name = self._merchant_name(offer)
        row.offer = facts._replace(last_original=row.stated_previous_price, highest=row.facts.highest).to_json()
        row.currency = row.alert.currency
        row.target = row.alert.target
        row.vintage_id = offer.wine_id if offer.wine_id != row.alert.wine_id else None

    def _merchant_name(self, offer: OfferNow) -> str:
        return self._market.stored(offer).conditions.merchant_name


def _is_news_again(offer: OfferNow, notification: Notification) -> bool:
    """Returns whether the price has gone and come back, which its alert must not tell twice. A low is new only once."""
    return offer.occurred_at > notification.occurred_at and notification.alert.kind != Alert.Kind.LOW


def read_terms(alert: Alert) -> AlertTerms:
    kind = AlertKind(alert.kind)
    floor = alert.saved_search.low
    return AlertTerms(kind, alert.currency, alert.target, floor, alert.low_days, created_at=alert.created_at)
