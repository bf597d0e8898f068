"""Queues the checks of the sources that are due, and deletes old previews and downloads."""

from __future__ import annotations

from django.conf import settings
from django.db.models import Exists, F, OuterRef, Q

from jobs.lib import database
from jobs.outbox import publish
from jobs.scheduler.job import Run
from pricing.following.shops.alerted import alerted_listings
from pricing.following.shops.downloader import delete_old_downloads
from pricing.following.sources.services import check_command, discard
from pricing.models import PriceSource, RatesFile

CLAIM_DUE = """
UPDATE pricing_pricesource SET due_at = now() + %(give_up_after)s, early_at = NULL WHERE id IN (
    SELECT id FROM pricing_pricesource
    WHERE followed_at IS NOT NULL AND stopped_at IS NULL AND paused_at IS NULL AND due_at <= now()
    ORDER BY due_at LIMIT %(limit)s FOR UPDATE SKIP LOCKED)
RETURNING id, kind
"""


def queue_due_sources(run: Run) -> None:
    """Publishes a command for each source that is due, and deletes old previews. A scheduled job."""
    with run.fenced():
        now = database.now()
        has_alert = Exists(alerted_listings().filter(merchant=OuterRef("merchant")))
        PriceSource.objects.filter(has_alert, stopped_at=None, early_at__lte=now, due_at__gt=now).update(
            due_at=F("early_at")
        )
        parameters = {"give_up_after": settings.SOURCE_QUEUE_TIMEOUT, "limit": settings.SOURCES_PER_RUN}
        due = list(PriceSource.objects.raw(CLAIM_DUE, parameters))
        publish([check_command(source) for source in due])
    is_expired = Q(followed_at=None, created_at__lt=now - settings.SOURCE_PREVIEW_RETENTION)
    for expired in [*PriceSource.shops.filter(is_expired), *RatesFile.objects.filter(is_expired)]:
        with run.fenced():
            discard(source=expired)
    with run.fenced():
        delete_old_downloads(now)
    run.progress(len(due))
