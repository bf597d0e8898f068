"""Subscribes to the European Central Bank's daily exchange rates, which are then checked like a followed shop."""

from __future__ import annotations

from datetime import datetime

from django.conf import settings
from django.db import transaction
from django.db.models import QuerySet

from pricing.following.sources import services
from pricing.models import PriceSource


def subscriptions() -> QuerySet[PriceSource]:
    """Returns the files of rates that are checked, also those from `manage.py follow_shop`."""
    return PriceSource.objects.filter(kind=PriceSource.Kind.RATES, followed_at__isnull=False, stopped_at=None)


def subscribe(*, now: datetime) -> PriceSource:
    """Follows the file at EXCHANGE_RATES_URL, and queues its first download."""
    url = settings.EXCHANGE_RATES_URL
    with transaction.atomic():
        known = {"kind": PriceSource.Kind.RATES, "url": url}
        source, _ = PriceSource.objects.update_or_create(address=url, defaults=known)
        services.follow(source=source, now=now)
    return source


def unsubscribe(*, now: datetime) -> list[PriceSource]:
    """Stops all downloads of rates, and returns their sources. The loaded rates stay."""
    sources = list(subscriptions())
    for source in sources:
        services.stop(source=source, now=now)
    return sources
