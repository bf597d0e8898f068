"""Creates alerts for bottles that people found in a shop: they paste the address of the bottle's page.

A worker reads the page. Then the alert is created, or the reason why not is shown.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta
from decimal import Decimal

from django.conf import settings
from django.contrib.auth import get_user_model
from django.db import transaction
from django.db.models import Exists, OuterRef
from django.utils import timezone

from alerts import services
from alerts.models import Alert, PageRequest
from alerts.services import AlertRequest
from jobs.messages import Message
from pricing.models import PriceSource, Wine
from pricing.selectors import best_offer, cheapest_offers
from pricing.sources import handler, pages
from pricing.sources import services as sources

PAGES_AT_ONCE = 100


def watch_page(*, user_id: int, address: str, target: Decimal | None, currency: str, now: datetime) -> PageRequest:
    """Creates the alert if we know the wine on the page. Else a worker reads the page first.

    Raises SourceRefusedError.
    """
    with transaction.atomic():
        source = pages.add_page(address=address, now=now)
        request = PageRequest.objects.create(
            user_id=user_id, source=source, target=target, currency=currency, created_at=now
        )
        if source.wine and source.checked_at:
            _create_alert(request, now)
    return request


def record(pairs: Sequence[tuple[Message, timedelta | None]]) -> None:
    """Ends the reading of pages: creates the alerts of the people who waited, and queues busy hosts again."""
    handler.record(pairs)
    create_alerts([message.number("source_id") for message, delay in pairs if delay is None])


def create_alerts(source_ids: Sequence[int]) -> None:
    """Creates the alerts of people who wait for these pages, if their wines are known now."""
    waiting = PageRequest.objects.filter(source__in=source_ids, source__wine__isnull=False, alert=None, error="")
    for request in waiting.select_related("source__wine", "source__merchant").order_by("pk"):
        _create_alert(request, timezone.now())


def _create_alert(request: PageRequest, now: datetime) -> None:
    source = request.source
    assert source.wine is not None  # both callers have checked it
    try:
        request.alert = services.create_alert(
            user=get_user_model()(pk=request.user_id),
            wine=source.wine,
            alert_request=_alert_request(request, source.wine),
            now=now,
        )
    except services.DuplicateAlertError as error:
        request.alert = error.alert
    except services.AlertRefusedError as error:
        request.error = str(error)
    request.save(update_fields=["alert", "error"])


def _alert_request(request: PageRequest, wine: Wine) -> AlertRequest:
    """Chooses the alert: the target if there is one, else a new low, or “back in stock” for a sold-out bottle."""
    if request.target is not None:
        return AlertRequest(target=request.target, currency=request.currency)
    merchant = request.source.merchant
    offers = cheapest_offers([wine.pk])
    if best_offer(offers, wine_id=wine.pk, merchant_id=merchant.pk if merchant else None):
        return AlertRequest(kind=Alert.Kind.LOW, currency=request.currency)
    return AlertRequest(kind=Alert.Kind.BACK, merchant=merchant, currency=request.currency)


def stop_unwatched_pages(*, now: datetime) -> int:
    """Stops reading the pages of wines without alerts. Returns how many."""
    watched = Alert.live.filter(wine=OuterRef("wine"))
    waiting = PageRequest.objects.filter(source=OuterRef("pk"), created_at__gt=now - settings.ALERT_UNDO)
    followed = PriceSource.objects.filter(kind=PriceSource.Kind.PAGE, followed_at__isnull=False, stopped_at=None)
    unwatched = list(followed.filter(~Exists(watched), ~Exists(waiting))[:PAGES_AT_ONCE])
    for source in unwatched:
        sources.stop(source=source, now=now)
    return len(unwatched)
