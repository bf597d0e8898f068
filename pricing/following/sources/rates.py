"""Subscribes to the European Central Bank's daily exchange rates, and loads them whenever their file is checked."""

from __future__ import annotations

import gzip
from datetime import datetime, timedelta

import structlog
from django.conf import settings
from django.db import transaction
from django.db.models import QuerySet
from django.utils import timezone

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.currencies import rate_loading
from pricing.currencies.old_rates import ListCurrencies, list_old_rates
from pricing.fetching.client import FetchError
from pricing.fetching.hosts import HostBusyError
from pricing.following.shops.price_lists import NoPriceListError, PriceList
from pricing.following.sources import services, waiting
from pricing.following.sources.product_feeds import read_feed
from pricing.models import PriceSource, RatesFile
from pricing.money import ecb_files
from pricing.money.ecb_files import RatesError
from pricing.offers import release_held_prices
from pricing.tables.compression import GZIP

log = structlog.get_logger(__name__)


def subscriptions() -> QuerySet[RatesFile]:
    """Returns the files of rates that are checked, also those from `manage.py follow_shop`."""
    return RatesFile.objects.followed()


def subscribe(*, now: datetime) -> PriceSource:
    """Follows the file at EXCHANGE_RATES_URL, and queues its first download."""
    url = settings.EXCHANGE_RATES_URL
    with transaction.atomic():
        known = {"kind": PriceSource.Kind.RATES, "url": url}
        source, _ = PriceSource.objects.update_or_create(address=url, defaults=known)
        services.follow(source=source, now=now)
    return source


def subscribe_if_needed(run: Run, *, alert_currencies: ListCurrencies) -> None:
    """Subscribes if the site converts by an old built-in rate, and no operator has decided. A scheduled job."""
    with run.fenced():
        now = database.now()
        if RatesFile.objects.filter(followed_at__isnull=False).exists():
            return
        if any(rate.is_reference for rate in list_old_rates(now, alert_currencies=alert_currencies)):
            subscribe(now=now)


def decline(*, now: datetime) -> PriceSource:
    """Saves that the operator wants no downloads, in the same way as an ended subscription."""
    url = settings.EXCHANGE_RATES_URL
    ended = {"kind": PriceSource.Kind.RATES, "url": url, "followed_at": now, "stopped_at": now}
    source, _ = PriceSource.objects.update_or_create(address=url, defaults=ended)
    return source


def unsubscribe(*, now: datetime) -> list[RatesFile]:
    """Stops all downloads of rates, and returns their sources. The loaded rates stay."""
    sources = list(subscriptions())
    for source in sources:
        services.stop(source=source, now=now)
    return sources


def check_rates(source_id: int) -> timedelta | None:
    """Loads a file of rates, or saves why that was not possible. Returns the delay if its host is busy, else None."""
    source = RatesFile.objects.filter(pk=source_id, paused_at=None, stopped_at=None).first()
    if source is None:
        return None
    try:
        load_rates(source, read_feed(source, source.url, is_stored=False), now=timezone.now())
    except HostBusyError as busy:
        return waiting.postpone(source, busy)
    except FetchError as error:
        services.save_failure(source, str(error), error)
    except (NoPriceListError, RatesError) as error:
        services.save_failure(source, str(error))
    return None


def load_rates(source: PriceSource, download: PriceList, *, now: datetime) -> None:
    """Saves the rates of a download, and that its source is a file of rates. Raises RatesError."""
    if download.data is not None:
        content = gzip.decompress(download.data) if download.data.startswith(GZIP) else download.data
        rate_loading.save_rates(ecb_files.read_ecb_file(content, today=now.date()), source="ECB")
    release_held_prices.release_convertible(now=now)
    PriceSource.objects.filter(pk=source.pk).update(
        kind=PriceSource.Kind.RATES,
        url=download.url,
        checked_at=now,
        succeeded_at=now,
        due_at=services.next_check_at(source, now),
        resumes_at=None,
        refusals=0,
        failures=0,
        error="",
        forbidden_since=None,
    )
    log.info("source.checked", source=source.pk, kind=PriceSource.Kind.RATES)
