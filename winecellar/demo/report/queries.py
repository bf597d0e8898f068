"""Reads what the demo shows and verifies: offers, alerts, pending deliveries, published events and acks."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from decimal import Decimal

from django.db.models import Count, QuerySet

from alerts.events import ALERT_CREATED, SEND_ALERT_EMAIL, SEND_WINE_LIST_EMAIL
from alerts.models import Alert, Notification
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
    ALWAYS,
    NEVER,
    AlertModel,
    NotificationKey,
    PriceEvent,
    Prices,
    RecordedNotification,
)

MATCHING = "alert-matching"
RECENTLY = timedelta(seconds=10)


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
        alerts=[_read_alert(alert) for alert in alerts],
        alert_names={
            alert.pk: f"{alert.user.get_short_name()}’s alert on {alert.wine.full_name} at ${alert.target:,.2f}"
            for alert in alerts
            if alert.wine
        },
    )


def _read_alert(alert: Alert) -> AlertModel:
    assert alert.wine_id is not None
    assert alert.target is not None
    emailed, noted = alert.last_notified_price, None
    if alert.highest_price:  # a best price after the last email
        noted = latest_converter().convert(CurrencyAmount(alert.highest_price, alert.highest_currency), PRICE_CURRENCY)
    last_price = noted or emailed
    has_only_sold_out = last_price is not None and last_price <= alert.target
    return AlertModel(
        id=alert.pk,
        wine_id=alert.wine_id,
        merchant_id=alert.merchant_id,
        target=alert.target,
        knows_wine=alert.state == Alert.State.FIRED or has_only_sold_out,
        known_price=min(filter(None, (emailed, noted)), default=None),
        sales_from=alert.last_notified_at + WEEK if alert.last_notified_at else ALWAYS,
    )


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


def note_matched_events(matched_at: dict[str, datetime]) -> None:
    """Adds the events that matching has recently finished, with the time now. Call it often while prices flow."""
    # Not `processed_at`: it is written with the claim, and matching can see prices that are published after that.
    ledger = ProcessedMessage.objects.filter(consumer_name=MATCHING, processed_at__gte=now() - RECENTLY)
    event_ids = set(ledger.values_list("event_id", flat=True))
    matched_at.update(dict.fromkeys(event_ids.difference(matched_at), now()))


def price_events_since(since: datetime, matched_at: Mapping[str, datetime]) -> list[PriceEvent]:
    """Returns the price changes, withdrawals and returns published since, in order, whoever sent them.

    Leaves out returns at another price, since each has a price change of its own.
    """
    types = on_any_terms(PRICE_CHANGED, OFFER_WITHDRAWN, OFFER_RETURNED)
    rows = LoggedMessage.objects.filter(published_at__gte=since, type__in=types).order_by("id")
    return [
        PriceEvent(
            event_id=message.event_id,
            wine_id=message.body["wine_id"],
            merchant_id=message.body["merchant_id"],
            price_usd=_read_price(message),
            published_at=message.published_at,
            matched_at=matched_at.get(message.event_id, NEVER),
            terms=message.body.get("terms", ""),
        )
        for message in rows.iterator()
        if "price_event_id" not in message.body
    ]


def _read_price(message: LoggedMessage) -> Decimal | None:
    if message.type.startswith(OFFER_WITHDRAWN):
        return None
    return Decimal(str(message.body["price_usd" if message.type.startswith(OFFER_RETURNED) else "new_price_usd"]))


def notifications_since(since: datetime) -> list[RecordedNotification]:
    """Returns the notifications whose email commands were published since, in order, withdrawn ones included."""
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
    return [
        RecordedNotification(
            key=NotificationKey(row.alert_id, row.event_id),
            wine_id=row.wine_id,
            offer=None if row.withdrawn else (merchant_ids.get(row.merchant_name, ""), row.new_price),
            command_id=command_ids[row.pk],
            acked_at=acks.get(command_ids[row.pk], NEVER),
        )
        for row in Notification.objects.filter(pk__in=command_ids).select_related("alert").order_by("pk")
    ]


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
