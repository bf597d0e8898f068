"""Handles the command `refresh_catalogue`: imports a file in turns.

One turn takes some seconds and publishes the command for the next. It commits its progress chunk by chunk, so a
repeated or lost turn costs nothing. It runs outside the consumer's transaction (see winecellar/routes.py), since a
handler inside one must finish before its lease expires.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import timedelta

from django.conf import settings
from django.db import connection
from django.utils import timezone

from jobs.messages import Message
from jobs.outbox import publish
from pricing.catalogues import files, leases
from pricing.catalogues.importing.importer import run
from pricing.models import CatalogueFile


def prepare(messages: Sequence[Message]) -> list[int | None]:
    """Returns the IDs of the files, with None for one that is finished or deleted."""
    file_ids = [message.number("file_id") for message in messages]
    pending = CatalogueFile.objects.filter(pk__in=file_ids).exclude(status__in=CatalogueFile.FINISHED)
    known = set(pending.values_list("pk", flat=True))
    return [file_id if file_id in known else None for file_id in file_ids]


def check(message: Message) -> None:
    """Raises PermanentError for a command without a file ID."""
    message.number("file_id")


def perform(file_id: int) -> timedelta | None:
    """Runs one turn, on this thread's own database connection. Returns the delay of the next one, if there is one."""
    try:
        is_unfinished = run(file_id=file_id, now=timezone.now(), seconds=settings.CATALOGUE_TURN.total_seconds())
        return timedelta(0) if is_unfinished else None
    except leases.ImportRunningError:
        return settings.CATALOGUE_BUSY_DELAY
    finally:
        connection.close()


def record(pairs: Sequence[tuple[Message, timedelta | None]]) -> None:
    """Publishes the next turn of unfinished files."""
    for message, delay in pairs:
        if delay is not None:
            publish([files.import_command(CatalogueFile.objects.get(pk=message.body["file_id"]))], delay=delay)
