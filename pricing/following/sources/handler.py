"""Handles the commands `check_source` and `read_page`, and queues the sources that are due.

An unreachable shop creates no dead letter: the reason is saved with the source, and the scheduled job queues the next
attempt. An error in our code creates one, since only a release can correct it.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from datetime import timedelta

from django.conf import settings
from django.db import DatabaseError, connection
from django.db.models import Exists, F, OuterRef

from jobs.lib import database
from jobs.lib.database import fetch_tuples
from jobs.messages import Message, NewMessage
from jobs.outbox import publish
from jobs.scheduler.job import Run
from pricing import labels
from pricing.following.pasted.checks import read_page
from pricing.following.shops.alerted import alerted_listings
from pricing.following.sources.checks import check_source
from pricing.following.sources.services import check_command, discard, save_failure
from pricing.models import PriceSource

Kind = PriceSource.Kind
CLAIM_DUE = """
UPDATE pricing_pricesource SET due_at = now() + %(give_up_after)s, early_at = NULL WHERE id IN (
    SELECT id FROM pricing_pricesource
    WHERE followed_at IS NOT NULL AND stopped_at IS NULL AND paused_at IS NULL AND due_at <= now()
    ORDER BY due_at LIMIT %(limit)s FOR UPDATE SKIP LOCKED)
RETURNING id, kind
"""


def check(message: Message) -> None:
    """Raises PermanentError for a command without a source."""
    message.number("source_id")


def prepare(messages: Sequence[Message]) -> list[int | None]:
    """Returns the IDs of the sources, with None for one that is deleted."""
    source_ids = [message.number("source_id") for message in messages]
    known = set(PriceSource.objects.filter(pk__in=source_ids).values_list("pk", flat=True))
    return [source_id if source_id in known else None for source_id in source_ids]


def perform(source_id: int) -> timedelta | None:
    """Checks a source on this thread's own database connection. Returns the delay if it has to be tried again."""
    try:
        is_page = PriceSource.objects.filter(pk=source_id, kind=Kind.PAGE).exists()
        return read_page(source_id) if is_page else check_source(source_id)
    except Exception:
        with suppress(DatabaseError, PriceSource.DoesNotExist):
            save_failure(PriceSource.objects.get(pk=source_id), labels.INTERNAL_ERROR)
        raise
    finally:
        connection.close()


def record(pairs: Sequence[tuple[Message, timedelta | None]]) -> None:
    """Queues the sources again whose hosts were busy."""
    for message, delay in pairs:
        if delay is not None:
            publish([NewMessage(message.type, message.key, message.body)], delay=delay)


def queue_due_sources(run: Run) -> None:
    """Publishes a command for each source that is due, and deletes old previews. A scheduled job."""
    with run.fenced():
        now = database.now()
        has_alert = Exists(alerted_listings().filter(merchant=OuterRef("merchant")))
        PriceSource.objects.filter(has_alert, stopped_at=None, early_at__lte=now, due_at__gt=now).update(
            due_at=F("early_at")
        )
        parameters = {"give_up_after": settings.SOURCE_QUEUE_TIMEOUT, "limit": settings.SOURCES_PER_RUN}
        due = [PriceSource(pk=source_id, kind=kind) for source_id, kind in fetch_tuples(CLAIM_DUE, parameters)]
        publish([check_command(source) for source in due])
    for expired in PriceSource.objects.filter(
        followed_at=None, created_at__lt=database.now() - settings.SOURCE_PREVIEW_RETENTION
    ):
        with run.fenced():
            discard(source=expired)
    run.progress(len(due))
