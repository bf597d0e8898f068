"""Moves alerts along with a correction of wines, and adjusts them to the offers that their wine has now.

A correction is not a price change, so it causes no “new low” and no “down another 5%”. It causes an email only if an
alert that was waiting is met by a current offer of its wine.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime

from django.db.models import Q

from alerts import services
from alerts.alert_offers import AlertOffers
from alerts.models import Alert, Notification, PageRequest
from pricing.models import FollowedBottle, Wine
from pricing.money.conversion import original_of
from pricing.offers.selectors import WineOffers
from pricing.vintages import vintage_name

State = Alert.State


def move_alerts(
    *,
    source_id: str,
    target_id: str,
    ids: Collection[int] | None,
    page_ids: Collection[int],
    divided_shops: Collection[str],
    now: datetime,
) -> list[int]:
    """Moves the source's alerts with these IDs, or all, and returns the IDs of those moved.

    Alerts that were created for the pages `page_ids` move too. `divided_shops` have prices of both wines, which were
    mixed until now. Call it with both wines locked, after their offers have moved.
    """
    of_wines = Alert.objects.filter(wine__in=[source_id, target_id])
    list(of_wines.select_for_update(no_key=True).order_by("pk").values_list("pk"))
    moving = of_wines.filter(wine=source_id)
    if ids is not None:
        for_pages = PageRequest.objects.filter(source__in=page_ids).values("alert")
        followers = FollowedBottle.objects.filter(source__in=page_ids, private_wine=None).values("user")
        moving = moving.filter(Q(pk__in=ids) | Q(pk__in=for_pages) | Q(user__in=followers))
    moved = list(moving.values_list("pk", flat=True))
    Alert.objects.filter(pk__in=moved).update(wine=target_id)
    if any_vintage := list(Alert.objects.filter(pk__in=moved).exclude(vintage_name="").values_list("pk", flat=True)):
        Alert.objects.filter(pk__in=any_vintage).update(vintage_name=vintage_name(Wine.objects.get(pk=target_id)))
    for wine_id in (source_id, target_id):
        _adjust(wine_id, divided_shops, now)
    return moved


def _adjust(wine_id: str, divided_shops: Collection[str], now: datetime) -> None:
    alerts = list(Alert.objects.filter(wine=wine_id).order_by("pk"))
    offers = AlertOffers(alerts)
    misled = _find_misled(wine_id, offers.offers, divided_shops)
    to_arm, to_check = set(misled), []
    for alert in alerts:
        if alert.state == State.PAUSED or alert.deleted_at or (alert.expires_at and alert.expires_at <= now):
            continue
        is_met = services.is_met(alert, offers)
        if alert.state == State.FIRED and not is_met:
            to_arm.add(alert.pk)
        is_waiting = alert.state == State.ARMED or alert.pk in misled
        # The check of a pending alert is queued under the wine that it had.
        if alert.state == State.PENDING or (is_waiting and is_met and alert.kind != Alert.Kind.LOW):
            to_check.append(alert)
    Alert.objects.filter(pk__in=to_arm, state=State.FIRED).update(state=State.ARMED, snoozed_until_rise=False)
    # A wrong price must not keep back the email about a right one.
    Alert.objects.filter(pk__in=misled).update(last_notified_price=None, last_notified_at=None)
    waiting_for_stock = [alert.pk for alert in to_check if alert.kind == Alert.Kind.BACK and alert.state == State.ARMED]
    Alert.objects.filter(pk__in=waiting_for_stock).update(recheck_at=now)
    services.check_again(to_check)


def _find_misled(wine_id: str, offers: WineOffers, divided_shops: Collection[str]) -> set[int]:
    """Returns the alerts whose last notification was about a price that has left the wine."""
    by_name = {(offer.merchant_name, offer.terms): offer for offer in offers.of(wine_id)}
    sent = Notification.objects.filter(alert__wine=wine_id, alert__last_notified_at__isnull=False, withdrawn=False)
    misled = set()
    for row in sent.order_by("alert_id", "-id").distinct("alert_id"):
        if row.vintage_id:
            continue
        offer, emailed = by_name.get((row.merchant_name, row.facts.terms)), original_of(row.price, row.currency)
        if offer is None or (
            offer.merchant_id in divided_shops and offers.priced(offer, emailed.currency).price > emailed.amount
        ):
            misled.add(row.alert_id)
    return misled
