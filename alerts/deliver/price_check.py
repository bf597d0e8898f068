"""Checks the prices of notifications again, just before the first attempt to send them on a channel.

A notification whose alert is still met gets the current price. Any other is withdrawn: it is not sent, its alert's log
says why, and the alert returns to its state before, so that the next price is matched as if nothing had been decided. A
notification that was sent on another channel stays, and only this channel leaves it out. The notification of a
found wine is checked against that wine alone, and its AlertMatch takes the place of the alert's state.

Usually no price has changed, and nothing is locked or written. Otherwise this locks the alerts, their notifications and
their deliveries, in this order and each by id, before it reads the prices.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal

import structlog
from django.db import transaction
from django.db.models import Q

from alerts import labels
from alerts.cover.countries import find_countries, vintage_ids, vintages_of_alerts, wines_of_alerts
from alerts.decide.context import MatchingContext, load_current, load_repeat_rules
from alerts.decide.replay import EventContext, FirstCheck
from alerts.decide.rules import AlertKind, AlertSnapshot, AlertState, DecisionOutcome, OfferView, decide_on_offer
from alerts.found.matches import MatchKey, update_states
from alerts.models import Alert, AlertMatch, ChannelDelivery, Notification
from alerts.offer_facts import OfferFacts, marked
from jobs.lib.database import fetch_tuples
from pricing.money.amounts import format_price
from pricing.money.conversion import original_of

log = structlog.get_logger(__name__)

# The fields of a notification that describe the offer.
PRICE_FIELDS = ("new_price", "old_price", "merchant_name", "reason", "occurred_at", "offer", "vintage_id")
# `+ 0` keeps the planner from reading the newest notifications of everybody until it finds one of the alert.
NEWEST = """
SELECT newest.id FROM unnest(%s::bigint[]) AS alert (id) CROSS JOIN LATERAL (
    SELECT max(id + 0) AS id FROM alerts_notification WHERE alert_id = alert.id AND NOT withdrawn
    GROUP BY is_found_wine, CASE WHEN is_found_wine THEN vintage_id END
) newest
"""


def check_prices(notifications: Collection[Notification], *, by_email: bool, now: datetime) -> dict[int, str]:
    """Updates the prices of notifications, which must have their alerts loaded.

    Returns those that this channel must skip: the reasons, by their ids. Makes 2 queries if no price has changed.
    `by_email` is whether the channel is email, or a summary; the site shows the price that was emailed.
    """
    if not notifications:
        return {}
    newest = {pk for (pk,) in fetch_tuples(NEWEST, [list({row.alert_id for row in notifications})])}
    prices = _CurrentPrices(notifications)
    changed = {
        row.pk: row
        for row in notifications
        if row.pk not in newest or row.alert.last_notified_at is None or not prices.is_current(row)
    }
    return _check_again(changed, by_email=by_email, now=now) if changed else {}


def find_met(notifications: Sequence[Notification]) -> list[Notification]:
    """Returns the notifications whose alert an offer meets now, with the price of that offer. Writes nothing."""
    met = []
    prices = _CurrentPrices(notifications)
    for row in notifications:
        offer, target = prices.best(row), row.alert.target
        if offer is None or offer.price is None:
            continue
        if row.alert.kind == Alert.Kind.BACK or offer.price <= (prices.today(row) if target is None else target):
            met.append((row, offer))
    facts = prices.facts_with_titles({offer for _, offer in met})
    for row, offer in met:
        row.set_offer(offer, facts[offer])
    return [row for row, _ in met]


def withdraw_turned_off(ids: Sequence[int], *, now: datetime) -> None:
    """Withdraws those of the notifications whose alert was paused or deleted before anything was sent."""
    is_off = Q(alert__state=Alert.State.PAUSED) | Q(alert__deleted_at__isnull=False)
    queued = Notification.objects.filter(is_off, pk__in=ids, state=Notification.State.QUEUED, open_attempts=0)
    if rows := {row.pk: row for row in queued.select_related("alert")}:
        _check_again(rows, by_email=True, now=now)


class _CurrentPrices:
    """The current offers, as the alerts of these notifications see them."""

    def __init__(self, notifications: Collection[Notification]) -> None:
        self.alerts = {row.pk: _alert_before(row) for row in notifications}
        checks = [FirstCheck(row.event_id, row.alert_id, self.alerts[row.pk].wine_id) for row in notifications]
        whole_alerts = [row.alert for row in notifications if not row.is_found_wine]
        similar = wines_of_alerts(whole_alerts)
        self._context: MatchingContext = load_current(checks, vintage_ids(vintages_of_alerts(whole_alerts)), similar)
        countries = find_countries({row.alert_id for row in notifications}, self._context.conditions.values())
        for row in notifications:
            self.alerts[row.pk].country = countries.get(row.alert_id, "")
            self.alerts[row.pk].all_wine_ids = () if row.is_found_wine else similar.get(row.alert_id, ())
        self._events: dict[int, EventContext] = dict(zip(self.alerts, self._context.events, strict=True))
        self._context.load_lows((alert, [self._events[pk]]) for pk, alert in self.alerts.items())

    def best(self, notification: Notification) -> OfferView | None:
        return self._context.view_offer(self._events[notification.pk], self.alerts[notification.pk])

    def today(self, notification: Notification) -> Decimal:
        """Returns a notification's price by the latest exchange rates."""
        stated = original_of(notification.price, notification.currency)
        return self._context.converter.convert(stated, notification.currency)

    def facts(self, notifications: Iterable[Notification]) -> dict[OfferView, OfferFacts]:
        """Returns what emails say about the best offers of those notifications whose price is no longer current."""
        return self._context.facts_with_lows(
            {best for row in notifications if not self.is_current(row) and (best := self.best(row))}
        )

    def facts_with_titles(self, offers: Collection[OfferView]) -> dict[OfferView, OfferFacts]:
        return self._context.facts_with_titles(offers)

    def is_current(self, notification: Notification) -> bool:
        """Returns whether a notification's price is still current and no other offer is cheaper."""
        alert, best = self.alerts[notification.pk], self.best(notification)
        price, context = self.today(notification), self._context
        if best is None or best.price is None or best.price < price:
            return False
        return any(
            context.conditions_of(wine_id, key).merchant_name == notification.merchant_name
            and (wine_id, key.terms) == (notification.wine_id, notification.facts.terms)
            and (offer.event_id == notification.event_id or context.price(offer, alert.currency) == price)
            for wine_id, key, offer in context.in_stock(self._events[notification.pk], alert)
        )


def _alert_before(notification: Notification) -> AlertSnapshot:
    """Returns the alert as it was when the notification was decided."""
    alert, previous = notification.alert, notification.previous_price
    kind = AlertKind(alert.kind)
    return AlertSnapshot(
        kind=kind,
        state=AlertState.FIRED if notification.was_fired else AlertState.ARMED,
        currency=alert.currency,
        target=alert.target,
        low_days=alert.low_days,
        last_notified_price=previous and marked(previous, notification.facts.last_original),
        last_notified_at=None if kind is AlertKind.BACK else notification.previous_at,  # its cooldown was over
        wine_id=notification.wine_id if notification.is_found_wine or not alert.wine_id else alert.wine_id,
        merchant_id=alert.merchant_id,
        shop=alert.saved_search.shop,
        includes_untaxed=alert.includes_untaxed,
        includes_cases=alert.includes_cases,
        any_vintage=alert.any_vintage and not notification.is_found_wine,
        alert_ids=[alert.pk],
    )


@dataclass
class PriceCheckChanges:
    """The rows that a price check has changed."""

    notifications: dict[int, Notification] = field(default_factory=dict)
    alerts: dict[int, Alert] = field(default_factory=dict)
    matches: dict[int, AlertMatch] = field(default_factory=dict)
    deliveries: dict[int, ChannelDelivery] = field(default_factory=dict)

    def add_state(self, state: Alert | AlertMatch) -> None:
        if isinstance(state, Alert):
            self.alerts[state.pk] = state
        else:
            self.matches[state.pk] = state

    def write(self) -> None:
        fields = (*PRICE_FIELDS, "state", "settled_at", "withdrawn", "unsent_reason", "was_fired", "previous_price")
        Notification.objects.bulk_update(self.notifications.values(), [*fields, "previous_at"], batch_size=500)
        Alert.objects.bulk_update(
            self.alerts.values(), ["state", "last_notified_price", "last_notified_at"], batch_size=500
        )
        AlertMatch.objects.bulk_update(
            self.matches.values(), ["state", "price", "currency", "last_notified_at"], batch_size=500
        )
        update_states({match.alert_id for match in self.matches.values()})
        ChannelDelivery.objects.bulk_update(self.deliveries.values(), ["state", "settled_at", "answer"], batch_size=500)


def _check_again(originals: Mapping[int, Notification], *, by_email: bool, now: datetime) -> dict[int, str]:
    """Locks the alerts, then checks the notifications against current prices. `originals` get the new prices.

    Matching locks the alerts too. So either it has decided about a new price before, and we see that price, or it
    decides after us, and sees what became of the notification.
    """
    unsent: dict[int, str] = {}
    changes = PriceCheckChanges()
    with transaction.atomic():
        alert_ids = {row.alert_id for row in originals.values()}
        alerts = {
            alert.pk: alert
            for alert in Alert.objects.filter(pk__in=alert_ids).order_by("pk").select_for_update(no_key=True)
        }
        rows = Notification.objects.filter(alert__in=alerts, pk__gte=min(originals), withdrawn=False)
        by_alert: dict[tuple[int, str], list[Notification]] = defaultdict(list)  # and by the wine, if it was found
        for row in rows.order_by("pk").select_for_update(no_key=True):
            row.alert = alerts[row.alert_id]
            by_alert[row.alert_id, row.wine_id if row.is_found_wine else ""].append(row)
        deliveries = ChannelDelivery.objects.filter(notification__in=originals).order_by("pk")
        by_notification: dict[int | None, list[ChannelDelivery]] = defaultdict(list)
        for delivery in deliveries.select_for_update(no_key=True):
            by_notification[delivery.notification_id].append(delivery)
        checked = [row for of_alert in by_alert.values() for row in of_alert if row.pk in originals]
        prices = _CurrentPrices(checked)
        facts = prices.facts(checked)
        matches = _load_matches(checked)
        for key, of_alert in by_alert.items():
            for position, row in enumerate(of_alert):
                if row.pk not in originals:
                    continue
                stored = matches.get(key) if row.is_found_wine else row.alert
                check = _Check(row, stored, by_notification[row.pk], of_alert[position + 1 :], by_email, now, changes)
                reason = check.decide(prices, facts)
                if reason is None:
                    for name in PRICE_FIELDS:
                        setattr(originals[row.pk], name, getattr(row, name))
                else:
                    unsent[row.pk] = reason
        changes.write()
    unsent |= dict.fromkeys(originals.keys() - {row.pk for row in checked}, "")  # withdrawn or deleted meanwhile
    return unsent


def _load_matches(notifications: Sequence[Notification]) -> dict[MatchKey, AlertMatch]:
    """Returns the rows of the found wines, with their alerts. Makes no query without any."""
    found = [row for row in notifications if row.is_found_wine]
    alerts = {row.alert_id: row.alert for row in found}
    matches = AlertMatch.objects.filter(alert__in=alerts, wine__in={row.wine_id for row in found})
    for match in matches:
        match.alert = alerts[match.alert_id]
    return {(match.alert_id, match.wine_id): match for match in matches}


@dataclass
class _Check:
    """The check of one notification. `stored` has the state that it changed, and `later` changed that again."""

    row: Notification
    stored: Alert | AlertMatch | None
    deliveries: Sequence[ChannelDelivery]
    later: Sequence[Notification]
    by_email: bool
    now: datetime
    changes: PriceCheckChanges

    def decide(self, prices: _CurrentPrices, facts: Mapping[OfferView, OfferFacts]) -> str | None:
        """Returns why the notification is not sent, or None with its current price."""
        row, alert = self.row, self.row.alert
        is_off = alert.state == Alert.State.PAUSED or alert.deleted_at is not None
        if self.later:
            if not self.was_sent and self.later[0].previous_at == row.created_at:
                self._pass_previous_state_to(self.later[0])
            return self._skip("" if is_off else labels.NEWER_PRICE_BY_THEN)
        if (
            self.stored is None or self.stored.last_notified_at is None
        ):  # the owner has changed the alert, which is checked anew
            return self._skip("")
        if is_off:
            return self._withdraw("", AlertState.ARMED)
        if _is_snoozed(alert, self.now):
            return ""  # the alert is checked again afterwards
        offer = prices.best(row)
        if offer is None or offer.price is None:
            return self._withdraw(labels.OUT_OF_STOCK_BY_THEN, AlertState.ARMED)
        decision = decide_on_offer(_alert_before(row), offer, now=self.now, repeat_rules=load_repeat_rules())
        if decision is not None and decision.outcome is DecisionOutcome.EMAILED:
            if not prices.is_current(row):
                self._update_price(offer, facts[offer], decision.reason)
            return None
        reason = labels.PRICE_BY_THEN.format(price=format_price(offer.price, alert.currency))
        if decision is None or decision.outcome is DecisionOutcome.ARMED:
            return self._withdraw(reason, AlertState.ARMED)
        return self._withdraw(f"{reason} {decision.reason}", decision.state)

    @property
    def was_sent(self) -> bool:
        """Returns whether the notification was sent on another channel, as far as we know."""
        by_email = self.row.open_attempts > 0 or self.row.state == Notification.State.SENT
        return by_email or any(
            delivery.open_attempts or delivery.state == ChannelDelivery.State.DELIVERED for delivery in self.deliveries
        )

    def _update_price(self, offer: OfferView, facts: OfferFacts, reason: str) -> None:
        assert offer.price is not None
        assert offer.occurred_at is not None
        assert self.stored is not None
        row = self.row
        row.set_offer(offer, facts)
        row.old_price, row.reason, row.occurred_at = None, reason, offer.occurred_at
        if self.by_email or not self.was_sent:
            self.changes.notifications[row.pk] = row
            self.stored.set_last_notified(offer.price, self.stored.last_notified_at)
            self.changes.add_state(self.stored)

    def _withdraw(self, reason: str, state: AlertState) -> str:
        """Skips the notification, and restores its alert's previous state if no channel has sent it.

        `state` is what the current price makes of the alert, unless matching has armed it since.
        """
        row, stored = self.row, self.stored
        if stored is not None and not self.was_sent:
            previous_price = row.previous_price and marked(row.previous_price, row.facts.last_original)
            stored.set_last_notified(previous_price, row.previous_at)
            if stored.state == AlertState.FIRED and (state is AlertState.ARMED or row.previous_at is None):
                stored.state = AlertState.ARMED.value
            self.changes.add_state(stored)
        return self._skip(reason)

    def _skip(self, reason: str) -> str:
        """Withdraws the notification if no channel has sent it. Otherwise skips only its email."""
        row = self.row
        log.info("notification.not_sent", notification_id=row.pk, alert_id=row.alert_id, reason=reason)
        if not self.was_sent:
            for delivery in self.deliveries:
                if delivery.state == ChannelDelivery.State.QUEUED:
                    delivery.state, delivery.settled_at = ChannelDelivery.State.UNWANTED, self.now
                    delivery.answer = reason[:120]
                    self.changes.deliveries[delivery.pk] = delivery
            row.withdrawn = True
        elif not self.by_email:
            return reason
        row.state, row.settled_at, row.unsent_reason = Notification.State.UNWANTED, self.now, reason[:200]
        self.changes.notifications[row.pk] = row
        return reason

    def _pass_previous_state_to(self, next_row: Notification) -> None:
        """Passes this notification's previous alert state to the next one, which assumed that this one was sent."""
        next_row.was_fired = self.row.was_fired
        next_row.previous_price, next_row.previous_at = self.row.previous_price, self.row.previous_at
        next_row.offer = next_row.facts._replace(last_original=self.row.facts.last_original).to_json()
        self.changes.notifications[next_row.pk] = next_row


def _is_snoozed(alert: Alert, now: datetime) -> bool:
    return alert.snoozed_until_rise or (alert.snoozed_until is not None and alert.snoozed_until > now)
