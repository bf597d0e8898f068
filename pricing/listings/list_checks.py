"""Queues an early check of a followed WooCommerce shop, when a webhook or an export leaves a doubt.

All doubts that arise before a check begins share that check.
"""

from __future__ import annotations

from datetime import datetime, timedelta

from django.conf import settings
from django.db.models import QuerySet
from django.db.models.functions import Coalesce, Now

from jobs.messages import NewMessage
from jobs.outbox import publish
from pricing.models import Merchant, PriceSource

# After a check, the next one waits this long for each page of the list, so that a busy shop is not read all day.
PAUSE_PER_PAGE = timedelta(seconds=10)
PRODUCTS_PER_PAGE = 100


def has_list(merchant: Merchant) -> bool:
    """Returns whether we follow the merchant's WooCommerce shop, and can expect its list."""
    return _readable_lists(merchant).exists()


def ask_for_check(merchant: Merchant, *, now: datetime) -> None:
    """Queues a check of the merchant's WooCommerce shop, unless one is owed already. Call it in a transaction."""
    source = _readable_lists(merchant).select_for_update(no_key=True).only("kind", "asked_at").first()
    if source is None:
        return
    PriceSource.objects.filter(pk=source.pk).update(asked_at=max(now, source.asked_at or now))
    if source.asked_at is None:
        _queue_check(source, now)


def note_check(source: PriceSource, *, read_at: datetime, now: datetime) -> None:
    """Notes that a list was read. Queues another check if a doubt has arisen since. Call it in a transaction."""
    asked = PriceSource.objects.filter(pk=source.pk, asked_at__isnull=False)
    asked.filter(asked_at__lte=read_at).update(asked_at=None)
    if asked.exists():
        _queue_check(source, now)


def _readable_lists(merchant: Merchant) -> QuerySet[PriceSource]:
    followed = PriceSource.objects.filter(
        merchant=merchant, kind=PriceSource.Kind.WOOCOMMERCE, stopped_at=None, paused_at=None
    )
    last_read = Coalesce("succeeded_at", "followed_at")
    return followed.alias(last_read=last_read).filter(last_read__gt=Now() - settings.SOURCE_ALARM_AFTER)


def _queue_check(source: PriceSource, now: datetime) -> None:
    checked_at, products = PriceSource.objects.values_list("checked_at", "file__rows").get(pk=source.pk)
    pages = (products or 0) // PRODUCTS_PER_PAGE
    due_at = (checked_at or now) + pages * PAUSE_PER_PAGE
    command = NewMessage(source.CHECK_COMMAND, str(source.pk), {"source_id": source.pk})
    publish([command], delay=max(due_at - now, timedelta(0)))
