"""Queues the checks of the sources that are due, follows up webhooks, and deletes old previews and downloads."""

from __future__ import annotations

from datetime import datetime, timedelta

from django.conf import settings
from django.db.models import Exists, F, OuterRef, Q, QuerySet

from jobs.downtime.running_time import read_downtimes
from jobs.lib import database
from jobs.outbox import publish
from jobs.scheduler.job import Run
from pricing.following.shops.alerted import alerted_listings, may_be_searched
from pricing.following.shops.downloader import delete_old_downloads
from pricing.following.sources import open_waits
from pricing.following.sources.services import check_command, discard
from pricing.following.webhooks import unused_webhooks
from pricing.models import PriceSource, RatesFile
from pricing.models.sources import IS_CHECKED

# Comparing a shop's wines with all searches is costly, so each shop waits this long for it, and a run takes few shops.
SEARCH_DELAY = timedelta(minutes=30)
SEARCHED_SHOPS_PER_RUN = 20
CLAIM_DUE = f"""
UPDATE pricing_pricesource SET due_at = now() + %(give_up_after)s, early_at = NULL WHERE id IN (
    SELECT id FROM pricing_pricesource
    WHERE {IS_CHECKED} AND due_at <= now()
    ORDER BY due_at LIMIT %(limit)s FOR UPDATE SKIP LOCKED)
RETURNING id, kind
"""  # noqa: S608  (constants)


def queue_due_sources(run: Run) -> None:
    """Publishes a command for each source that is due, and deletes old previews. A scheduled job."""
    with run.fenced():
        now = database.now()
        has_alert = Exists(alerted_listings().filter(merchant=OuterRef("merchant")))
        _may_be_read_early(now).filter(has_alert).update(due_at=F("early_at"))
    _advance_searched_shops(run, now)
    with run.fenced():
        parameters = {"give_up_after": settings.SOURCE_QUEUE_TIMEOUT, "limit": settings.SOURCES_PER_RUN}
        due = list(PriceSource.objects.raw(CLAIM_DUE, parameters))
        publish([check_command(source) for source in due])
    open_waits.follow_up(run, now)
    for source_id in unused_webhooks.select_shops_to_read().values_list("pk", flat=True):
        with run.fenced():
            unused_webhooks.ask_for_list(source_id, now=now)
    is_expired = Q(followed_at=None, created_at__lt=read_downtimes().before(now, settings.SOURCE_PREVIEW_RETENTION))
    for expired in [*PriceSource.shops.filter(is_expired), *RatesFile.objects.filter(is_expired)]:
        with run.fenced():
            discard(source=expired)
    with run.fenced():
        delete_old_downloads(now)
    run.progress(len(due))


def _may_be_read_early(now: datetime) -> QuerySet[PriceSource]:
    return PriceSource.objects.filter(stopped_at=None, early_at__lte=now, due_at__gt=now)


def _advance_searched_shops(run: Run, now: datetime) -> None:
    """Makes the shops due that only searches watch, behind all that are due already."""
    waiting = _may_be_read_early(now).filter(paused_at=None, merchant__isnull=False, early_at__lte=now - SEARCH_DELAY)
    for pk, merchant_id in waiting.order_by("early_at").values_list("pk", "merchant")[:SEARCHED_SHOPS_PER_RUN]:
        is_searched = may_be_searched(merchant_id)
        with run.fenced():
            if is_searched:
                waiting.filter(pk=pk).update(due_at=now)
            else:
                waiting.filter(pk=pk).update(early_at=now)
