"""Deletes old catalogue files and their reports."""

from __future__ import annotations

from datetime import datetime
from typing import Any

from django.conf import settings
from django.db.models import Exists, Max, OuterRef, Q, QuerySet

from jobs.downtime.running_time import read_downtimes
from jobs.lib import database
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run
from pricing.catalogues import files
from pricing.catalogues.rows import staging
from pricing.file_coverage import Coverage
from pricing.listings import scheduled_jobs as listings_jobs
from pricing.models import CatalogueFile, CataloguePiece, PriceSource

Status = CatalogueFile.Status
PIECES_PER_CHUNK = 100
FILES_PER_CHUNK = 20


def purge(run: Run) -> None:
    """Deletes the bytes of old files, later their reports; incomplete uploads; old unmatched listings. A scheduled job.

    Files that wait for a worker keep their bytes, however old they are.
    """
    now = database.now()
    chunks = Chunks(run)
    chunks.delete(_old_pieces(now), of="pieces removed", at_once=PIECES_PER_CHUNK)
    chunks.delete(_old_files(now), of="files removed", at_once=FILES_PER_CHUNK)
    chunks.repeat(lambda: listings_jobs.delete_old_unmatched(now), of="listings removed")
    with run.fenced():
        staging.drop_unused()


def _old_pieces(now: datetime) -> QuerySet[CataloguePiece]:
    before = read_downtimes().before(now, settings.CATALOGUE_RETENTION)
    old = CataloguePiece.objects.filter(file__status__in=CatalogueFile.FINISHED, file__received_at__lt=before)
    # A corrected answer reads these again, often months later. There are few, since a person uploads each.
    uploaded = CatalogueFile.objects.filter(status=Status.DONE, preview__isnull=False, is_copy=False)
    uploaded = uploaded.exclude(settings__has_key="source")
    old = old.exclude(Exists(uploaded.filter(merchant=OuterRef("file__merchant"), sha256=OuterRef("file__sha256"))))
    return old.exclude(file__in=_last_lists()).order_by("file", "number")


def _last_lists() -> QuerySet[Any]:
    """Returns the ID of each merchant's last imported list, which a changed answer has to import again."""
    imported = files.select_sent().filter(status=Status.DONE).exclude(coverage=Coverage.LATE)
    return imported.order_by().values("merchant").annotate(last=Max("pk")).values("last")


def _old_files(now: datetime) -> QuerySet[CatalogueFile]:
    expired = Q(status__in=CatalogueFile.FINISHED, received_at__lt=now - settings.CATALOGUE_REPORT_RETENTION)
    incomplete = Q(status=Status.RECEIVING, received_at__lt=now - settings.CATALOGUE_ABANDONED_AFTER)
    preview = Q(status=Status.UPLOADED, queued=False, settings__has_key="source") | files.IS_DRAFT
    unused = preview & Q(received_at__lt=read_downtimes().before(now, settings.CATALOGUE_RETENTION))
    links = PriceSource.objects.followed().filter(file__link_id__isnull=False)
    unused &= ~Q(pk__in=links.values("file"))  # their new lists wait for an answer
    return CatalogueFile.objects.filter(expired | incomplete | unused).order_by("received_at")
