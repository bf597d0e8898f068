"""Queues early readings of a followed shop's whole list, for the doubts that no request for single products settles.

All doubts that arise before a reading begins share that reading. Call the functions that write in a transaction, after
all other locks: they lock the shop's row.
"""

from __future__ import annotations

from datetime import datetime, timedelta

from django.conf import settings
from django.db.models import F, Q, QuerySet
from django.db.models.functions import Coalesce, Now

from jobs.messages import NewMessage
from jobs.outbox import publish
from pricing.models import Merchant, PriceSource

Kind = PriceSource.Kind
ASKED_FOR_PRODUCTS = (Kind.WOOCOMMERCE, Kind.SITEMAP)
# After a reading, the next one waits this long for each page of the list, so that a busy shop is not read all day.
PAUSE_PER_PAGE = timedelta(seconds=10)
PRODUCTS_PER_PAGE = 100
PAUSE_AFTER_FAILURE = timedelta(minutes=15)


def is_woocommerce_followed(merchant: Merchant) -> bool:
    """Returns whether the merchant's prices come only from its WooCommerce list, or from pages that contradict that."""
    has_own_prices = Q(kind=Kind.WOOCOMMERCE) | Q(kind=Kind.SITEMAP, is_contradicted=True)
    return PriceSource.shops.followed().filter(has_own_prices, merchant=merchant).exists()


def select_shops_to_ask() -> QuerySet[PriceSource]:
    """Selects the shops that a webhook makes us ask. One that has failed for days only has its usual checks."""
    has_true_list = Q(kind__in=(Kind.WOOCOMMERCE, Kind.SHOPIFY), is_contradicted=False)
    shops = PriceSource.shops.checked().filter(has_true_list | Q(kind=Kind.SITEMAP))
    last_read = Coalesce("succeeded_at", "followed_at")
    return shops.alias(last_read=last_read).filter(last_read__gt=Now() - settings.SOURCE_ALARM_AFTER)


def select_shops_with_list() -> QuerySet[PriceSource]:
    return select_shops_to_ask().exclude(kind=Kind.SITEMAP)


def can_ask_for_products(merchant: Merchant) -> bool:
    return select_shops_to_ask().filter(merchant=merchant, kind__in=ASKED_FOR_PRODUCTS).exists()


def select_silent_shops() -> QuerySet[PriceSource]:
    """Selects the shops that have failed to answer for their products, or that we do not ask at present."""
    answering = select_shops_to_ask().filter(unanswered_since=None)
    return PriceSource.shops.followed().filter(kind__in=ASKED_FOR_PRODUCTS).exclude(pk__in=answering.values("pk"))


def ask_for_list(merchant: Merchant, *, now: datetime) -> None:
    """Queues a reading of the merchant's list, unless one is owed already."""
    shops = select_shops_with_list().filter(merchant=merchant)
    source = shops.select_for_update(no_key=True).only("kind", "asked_at").first()
    if source is None:
        return
    PriceSource.objects.filter(pk=source.pk).update(asked_at=max(now, source.asked_at or now))
    if source.asked_at is None:
        _queue_reading(source, now)


def forget_failed_reading(merchant: Merchant, *, now: datetime) -> None:
    """Lets `ask_for_list` queue another reading, if the last one has failed some time ago."""
    failed = PriceSource.shops.filter(merchant=merchant, failures__gt=0, checked_at__lt=now - PAUSE_AFTER_FAILURE)
    failed.filter(resumes_at=None).update(asked_at=None)


def is_list_owed(source: PriceSource) -> bool:
    """Returns whether we have asked for the shop's list, and have not read it since."""
    return PriceSource.objects.filter(pk=source.pk, asked_at__isnull=False).exists()


def has_asked_since_last_check(source: PriceSource) -> bool:
    """Returns whether a further doubt would share its reading with an earlier one."""
    return PriceSource.objects.filter(pk=source.pk, asked_at__gt=F("checked_at")).exists()


def note_reading(source: PriceSource, *, read_at: datetime, now: datetime) -> None:
    """Notes that a list was read. Queues another reading if a doubt has arisen since."""
    PriceSource.objects.filter(pk=source.pk, asked_at__lte=read_at).update(asked_at=None)
    if is_list_owed(source):
        _queue_reading(source, now)


def count_pages(source: PriceSource) -> int:
    """Returns how many full pages the shop's last complete list had."""
    products = PriceSource.objects.values_list("merchant__catalogue_settings__rows", flat=True).get(pk=source.pk)
    return (products or 0) // PRODUCTS_PER_PAGE


def _queue_reading(source: PriceSource, now: datetime) -> None:
    checked_at = PriceSource.objects.values_list("checked_at", flat=True).get(pk=source.pk)
    due_at = (checked_at or now) + count_pages(source) * PAUSE_PER_PAGE
    command = NewMessage(source.CHECK_COMMAND, str(source.pk), {"source_id": source.pk})
    publish([command], delay=max(due_at - now, timedelta(0)))
