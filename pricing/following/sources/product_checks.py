"""Asks a followed WooCommerce shop for the products that its webhooks have changed, and records its answer.

The answer speaks only of these products, and is never a complete list. If the shop does not give it, we read its whole
list: see checks.py. No transaction is open during a download. A repeated check does no harm.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import timedelta

import structlog
from django.db import transaction
from django.utils import timezone

from pricing.fetching.client import DisallowedError, FetchError
from pricing.fetching.hosts import HostBusyError
from pricing.following.shops.price_lists import NoPriceListError
from pricing.following.shops.woocommerce import single_products
from pricing.following.shops.woocommerce.price_list import WOOCOMMERCE_PAGE
from pricing.following.sources.product_answers import record_answer
from pricing.listings import early_readings, held_prices, list_waits, product_requests
from pricing.models import ListWait, Merchant, PriceSource
from pricing.tables.limits import UnreadableFileError

log = structlog.get_logger(__name__)
FIRST_RETRY_DELAY = timedelta(seconds=15)
RETRY_FOR = timedelta(minutes=2)  # after a webhook. Then the whole list takes over, whose failures operators see


def check_products(source_id: int) -> None:
    """Asks for as many waiting products as fit into one request, and queues a check of the others."""
    source = PriceSource.shops.select_related("merchant").defer("cached_pages").filter(pk=source_id).first()
    if source is None or source.merchant is None:
        return
    merchant = source.merchant
    if not early_readings.has_list(merchant):
        product_requests.stop_asking(merchant)
        return

    waits = list_waits.list_asked(merchant, limit=WOOCOMMERCE_PAGE)
    downloader = single_products.SingleProductDownloader(source)
    try:
        answer = single_products.read(source, downloader, [wait.system_id for wait in waits])
    except (FetchError, HostBusyError, NoPriceListError, UnreadableFileError) as error:
        log.info("source.products_failed", source=source.pk, reason=str(error))
        _handle_failure(source, merchant, waits, error, requests=downloader.requests)
        return

    with transaction.atomic():
        now = timezone.now()
        record_answer(merchant, answer, now=now)
        product_requests.count_requests(merchant, downloader.requests, now=now)
        product_requests.continue_asking(merchant, now=now)
    log.info("source.products_checked", source=source.pk, products=len(waits), requests=downloader.requests)


@transaction.atomic
def _handle_failure(
    source: PriceSource, merchant: Merchant, waits: Sequence[ListWait], error: Exception, *, requests: int
) -> None:
    """Tries again after a passing failure, and otherwise asks for the whole list."""
    now = timezone.now()
    is_short_pause = isinstance(error, HostBusyError) and error.wait <= RETRY_FOR
    if not is_short_pause:
        held_prices.lapse_outdated(merchant, now=now)
    product_requests.count_requests(merchant, requests, now=now)
    waited = now - min((wait.asked_at for wait in waits if wait.asked_at), default=now)
    delay = _find_retry_delay(error, waited)
    if delay is not None and max(delay, waited) <= RETRY_FOR:
        product_requests.continue_asking(merchant, now=now, delay=delay)
        return

    # A shop that refuses is read whole after each webhook, so its pages count towards the pace, once for each reading.
    if delay is None and not early_readings.has_asked_since_last_check(source):
        product_requests.count_requests(merchant, early_readings.count_pages(source) + 1, now=now)
    early_readings.ask_for_list(merchant, now=now)
    product_requests.stop_asking(merchant)


def _find_retry_delay(error: Exception, waited: timedelta) -> timedelta | None:
    """Returns a delay that doubles with each failure, or None if the shop refuses or ignores the request."""
    if isinstance(error, HostBusyError):
        return error.wait
    if not isinstance(error, FetchError) or isinstance(error, DisallowedError):
        return None
    if error.is_missing or error.is_denied:
        return None
    return max(timedelta(seconds=error.retry_after), FIRST_RETRY_DELAY, waited)
