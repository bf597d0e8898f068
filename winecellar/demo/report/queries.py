"""Reads what the demo shows and verifies: offers, alerts, pending deliveries, published events and acks."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, replace
from datetime import datetime
from decimal import Decimal

from django.db.models import Count, QuerySet

SUPERSEDED = ""
from alerts.events import ALERT_CREATED, SEND_ALERT_EMAIL, SEND_WINE_LIST_EMAIL
from alerts.models import Alert, Decision, Notification
from jobs.lib.database import now
from jobs.models import DeadLetter, Delivery, LoggedMessage, Process, ProcessedMessage
from pricing.constants import PRICE_CURRENCY
from pricing.currencies.display_currency import latest_converter
from pricing.events import OFFER_RETURNED, OFFER_WITHDRAWN, PRICE_CHANGED, on_any_terms
from pricing.models import AnyOffer, Merchant
from pricing.money.conversion import CurrencyAmount, stated_price
from pricing.terms import PLAIN
from pricing.times import WEEK
from winecellar.demo.data import catalogue
from winecellar.demo.data.market import MarketListing
from winecellar.demo.report.alert_model import (
    NEVER,
    AlertModel,
    ExpectedNotification,
    ModelMemory,
    PriceEvent,
    Prices,
    RecordedNotification,
)


@dataclass(frozen=True)
class SiteSnapshot:
    """The site's prices and alerts at one time.

    `at` is by the database's clock. `alert_names` describe each alert with its owner.
    """

    at: datetime
    prices: Prices
    alerts: list[AlertModel]
    alert_names: dict[int, str]


def take_snapshot() -> SiteSnapshot:
    """Reads the current prices and alerts. Call it when no delivery is pending, or they may not match.

    Leaves out alerts that the model of the alerts does not cover: without a target in dollars, expiring or snoozed,
    for several wines, or with an offer on special terms that counts for them.
    """
    alerts = list(
        _active_alerts()
        .filter(target__isnull=False, currency=PRICE_CURRENCY, expires_at__isnull=True)
        .exclude(wine__in=catalogue.CASES.wine_ids)
        .filter(includes_untaxed=False, vintage_name="", similar_wine_ids__isnull=True)
        .select_related("user", "wine")
        .order_by("pk")
    )
    plain_offers = AnyOffer.objects.filter(terms=PLAIN)
    at = now()
    return SiteSnapshot(
        at=at,
        prices={
            (offer.wine_id, offer.merchant_id): None if offer.withdrawn_at else offer.price_usd
            for offer in plain_offers
        },
        alerts=[
            AlertModel(
                id=alert.pk,
                wine_id=alert.wine.pk,
                merchant_id=alert.merchant_id,
                target=alert.target or Decimal(0),
                memory=_read_memory(alert, at),
            )
            for alert in alerts
            if alert.wine
        ],
        alert_names={
            alert.pk: f"{alert.user.get_short_name()}’s alert on {alert.wine.full_name} at ${alert.target:,.2f}"
            for alert in alerts
            if alert.wine
        },
    )


def _read_memory(alert: Alert, at: datetime) -> ModelMemory:
    highest = alert.last_notified_price
    if alert.highest_price:
        highest = latest_converter().convert(
            CurrencyAmount(alert.highest_price, alert.highest_currency), PRICE_CURRENCY
        )
    is_recent = alert.last_notified_at is not None and at - alert.last_notified_at < WEEK
    return ModelMemory(alert.state == Alert.State.ARMED, highest, alert.last_notified_price if is_recent else None)


def unchanged_alerts(before: SiteSnapshot) -> list[AlertModel]:
    """Returns the alerts that nobody has deleted, paused, resumed or changed since the snapshot."""
    rechecks = LoggedMessage.objects.filter(published_at__gte=before.at, type=ALERT_CREATED)
    changed = {body["alert_id"] for body in rechecks.values_list("body", flat=True)}
    active = set(_active_alerts().values_list("pk", flat=True))
    return [alert for alert in before.alerts if alert.id in active - changed]


def _active_alerts() -> QuerySet[Alert]:
    for_wines = Alert.live.exclude(state=Alert.State.PAUSED).exclude(wine=None)
    return for_wines.filter(snoozed_until__isnull=True, snoozed_until_rise=False)


def pending_deliveries() -> int:
    """Counts published messages without an ack, over all subscriptions."""
    return Delivery.objects.count()


def is_alive(kind: str, *, since: datetime) -> bool:
    """Returns whether a process of this kind has sent a heartbeat since."""
    return Process.objects.filter(kind=kind, beat_at__gte=since).exists()


def price_events_since(since: datetime) -> list[PriceEvent]:
    """Returns the price changes, withdrawals and returns published since, in order, whoever sent them.

    Leaves out returns at another price, since each has a price change of its own.
    """
    types = on_any_terms(PRICE_CHANGED, OFFER_WITHDRAWN, OFFER_RETURNED)
    rows = LoggedMessage.objects.filter(published_at__gte=since, type__in=types).order_by("id")
    return [_price_event(message) for message in rows.iterator() if "price_event_id" not in message.body]


def _price_event(message: LoggedMessage) -> PriceEvent:
    body, is_return = message.body, message.type.startswith(OFFER_RETURNED)
    price = None
    if not message.type.startswith(OFFER_WITHDRAWN):
        price = Decimal(str(body["price_usd" if is_return else "new_price_usd"]))
    return PriceEvent(
        message.event_id,
        body["wine_id"],
        body["merchant_id"],
        price,
        is_return,
        message.published_at,
        body.get("terms", ""),
    )


def superseded_since(since: datetime, alert_ids: Collection[int]) -> set[ExpectedNotification]:
    """Returns the (alert, event) pairs that matching skipped because a newer price had come."""
    decisions = Decision.objects.filter(
        alert_id__in=alert_ids,
        decided_at__gte=since,
        outcome=Decision.Outcome.NOT_EMAILED,
        reason=SUPERSEDED,
    )
    return {ExpectedNotification(*ids) for ids in decisions.values_list("alert_id", "event_id")}


def notifications_since(since: datetime) -> dict[ExpectedNotification, RecordedNotification]:
    """Returns the notifications whose email commands were published since, withdrawn ones included."""
    commands = LoggedMessage.objects.filter(published_at__gte=since, type__in=(SEND_ALERT_EMAIL, SEND_WINE_LIST_EMAIL))
    ledger = ProcessedMessage.objects.filter(event_id__in=commands.values("event_id"))
    # Not `settled_at`: it is taken before the check reads the prices, so the check can see a later event.
    acks = dict(ledger.values_list("event_id", "processed_at"))
    command_ids = {
        pk: command.event_id
        for command in commands
        for pk in (command.body["notification_id"], *command.body.get("also", ()))
    }
    merchant_ids = dict(Merchant.objects.values_list("name", "pk"))
    return {
        ExpectedNotification(row.alert_id, row.event_id): RecordedNotification(
            wine_id=row.wine_id,
            offer=None if row.withdrawn else (merchant_ids.get(row.merchant_name, ""), row.new_price),
            command_id=command_ids[row.pk],
            acked_at=acks.get(command_ids[row.pk], NEVER),
        )
        for row in Notification.objects.filter(pk__in=command_ids).select_related("alert")
    }


def acked_since(since: datetime) -> dict[str, int]:
    """Counts deliveries acked since, by subscription."""
    rows = ProcessedMessage.objects.filter(processed_at__gte=since).values_list("consumer_name")
    return dict(rows.annotate(Count("event_id")).order_by("consumer_name"))


def dead_letters_since(since: datetime) -> list[str]:
    rows = DeadLetter.objects.filter(dead_lettered_at__gte=since)
    return [f"{row.event_id} for {row.subscription_name}: {row.reason}" for row in rows]


def current_listings() -> list[MarketListing]:
    """Returns the demo's offers with their usual and current prices."""
    offers = AnyOffer.objects.filter(wine__retired_at=None)
    prices = {(offer.wine_id, offer.merchant_id, offer.terms): stated_price(offer) for offer in offers}
    return [
        # A stored demo may have all prices in dollars.
        replace(listing, current_price=price.amount if price.currency == listing.currency else None)
        for listing in catalogue.listings()
        if (price := prices.get(listing.key))
    ]
