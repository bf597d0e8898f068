"""Deletes old catalogue files and their reports."""

from __future__ import annotations

from datetime import datetime

from django.conf import settings
from django.db.models import Q

from jobs.lib import database
from jobs.scheduled_jobs import delete_in_chunks
from jobs.scheduler.job import Run
from pricing.catalogues import staging
from pricing.listings import scheduled_jobs as listings_jobs
from pricing.models import CatalogueFile, CataloguePiece

Status = CatalogueFile.Status
PIECES_PER_CHUNK = 100
FILES_PER_CHUNK = 20


def purge(run: Run) -> None:
    """Deletes the bytes of old files, later their reports; incomplete uploads; old unmatched listings. A scheduled job.

    Files that are not imported yet keep their bytes, however old they are.
    """
    now = database.now()
    pieces = delete_in_chunks(run, lambda: _delete_pieces(now), of="pieces removed")
    reports = delete_in_chunks(run, lambda: _delete_files(now), of="files removed", before=pieces)
    done = pieces + reports
    listings = delete_in_chunks(
        run, lambda: listings_jobs.delete_old_unmatched(now), of="listings removed", before=done
    )
    with run.fenced():
        staging.drop_unused()
    counts = {"pieces removed": pieces, "files removed": reports, "listings removed": listings}
    run.progress(done + listings, **counts)


def _delete_pieces(now: datetime) -> int:
    old = CataloguePiece.objects.filter(
        file__status__in=CatalogueFile.FINISHED, file__received_at__lt=now - settings.CATALOGUE_RETENTION
    )
    chunk = list(old.order_by("file", "number").values_list("pk", flat=True)[:PIECES_PER_CHUNK])
    CataloguePiece.objects.filter(pk__in=chunk).delete()
    return len(chunk)


def _delete_files(now: datetime) -> int:
    expired = Q(status__in=CatalogueFile.FINISHED, received_at__lt=now - settings.CATALOGUE_REPORT_RETENTION)
    incomplete = Q(status=Status.RECEIVING, received_at__lt=now - settings.CATALOGUE_ABANDONED_AFTER)
    preview = Q(status=Status.UPLOADED, queued=False, settings__has_key="source")
    not_followed = preview & Q(received_at__lt=now - settings.CATALOGUE_RETENTION)
    old = CatalogueFile.objects.filter(expired | incomplete | not_followed).order_by("received_at")
    chunk = list(old.values_list("pk", flat=True)[:FILES_PER_CHUNK])
    CatalogueFile.objects.filter(pk__in=chunk).delete()
    return len(chunk)
