"""Queues and paces the checks in which we ask a followed shop for the products that wait.

A shop has one queued check at a time, which all its waiting products share. Each request moves `products_paced_until`
on by the steady pace. While that is at most BURST ahead, the next check begins at once. So a busy shop keeps a part of
its daily budget for its whole list.

Call these functions in a transaction, after all other locks: they lock the shop's row.
"""

from __future__ import annotations

from datetime import datetime, timedelta

from django.conf import settings

from jobs.messages import NewMessage
from jobs.outbox import publish
from pricing.events import CHECK_PRODUCTS
from pricing.models import ListWait, Merchant, PriceSource

BUDGET_SHARE = 0.7  # of FETCH_DAILY_BUDGET, at the steady pace
BURST = timedelta(hours=2)  # as many requests as the steady pace allows in this time need no pause
LOST_AFTER = timedelta(minutes=5)  # a check that is so late may be a dead letter
NO_DELAY = timedelta(0)


def ask(merchant: Merchant, *, now: datetime) -> None:
    """Queues a check of the shop's waiting products, unless one is queued already."""
    shop = _lock_shop(merchant)
    if shop and (shop.products_due_at is None or shop.products_due_at < now - LOST_AFTER):
        _queue_check(shop, now, NO_DELAY)


def count_requests(merchant: Merchant, requests: int, *, now: datetime) -> None:
    """Notes requests that the shop's webhooks have caused, so that later checks keep the pace."""
    shop = _lock_shop(merchant)
    if shop is None:
        return
    pace = timedelta(days=1) / (settings.FETCH_DAILY_BUDGET * BUDGET_SHARE)
    shop.products_paced_until = max(shop.products_paced_until or now, now) + requests * pace
    shop.save(update_fields=["products_paced_until"])


def continue_asking(merchant: Merchant, *, now: datetime, delay: timedelta = NO_DELAY) -> None:
    """Ends a check, and queues the next one if products still wait for a request."""
    shop = _lock_shop(merchant)  # first, so that we see the waits of each webhook that has found this check queued
    if shop and ListWait.objects.filter(merchant=merchant, asked_at__isnull=False).exists():
        _queue_check(shop, now, delay)
    else:
        stop_asking(merchant)


def stop_asking(merchant: Merchant) -> None:
    """Ends a check, and lets the next webhook queue another."""
    PriceSource.shops.filter(merchant=merchant).update(products_due_at=None)


def _lock_shop(merchant: Merchant) -> PriceSource | None:
    shops = PriceSource.shops.filter(merchant=merchant).select_for_update(no_key=True)
    return shops.only("products_due_at", "products_paced_until").first()


def _queue_check(shop: PriceSource, now: datetime, delay: timedelta) -> None:
    pause = (shop.products_paced_until or now) - BURST - now
    delay = max(delay, pause)
    shop.products_due_at = now + delay
    shop.save(update_fields=["products_due_at"])
    publish([NewMessage(CHECK_PRODUCTS, str(shop.pk), {"source_id": shop.pk})], delay=delay)
