"""Leases catalogue files to workers, and ends their imports.

One file per merchant is imported at a time; queued files keep their order. A token in the file's row identifies the
worker. One that lost its lease gets an error inside the transaction that would have written. A newer file replaces an
interrupted one after its lease has expired.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from uuid import uuid4

import structlog
from django.conf import settings
from django.db import transaction
from django.db.models import F
from django.db.models.functions import Now

from jobs.errors import LeaseLostError
from pricing import labels
from pricing.catalogues import files
from pricing.catalogues.rows import staging
from pricing.catalogues.rows.problems import Problems
from pricing.file_coverage import Coverage
from pricing.import_settings import Origin
from pricing.models import CatalogueFile, CatalogueSettings, ListedBefore, PriceSource

log = structlog.get_logger(__name__)
Status = CatalogueFile.Status


class ImportRunningError(Exception):
    """This file, or another one of the merchant, is being imported or comes first. The message says which."""


def claim(*, file_id: int, now: datetime) -> CatalogueFile | None:
    """Leases a file to the caller. Returns None if it is finished. Raises ImportRunningError."""
    with transaction.atomic():
        merchant_id = CatalogueFile.objects.values_list("merchant_id", flat=True).get(pk=file_id)
        # Serializes claims of one merchant's files.
        CatalogueSettings.objects.select_for_update().get(merchant=merchant_id)
        file = CatalogueFile.objects.select_for_update(of=("self",)).get(pk=file_id)
        if file.status in CatalogueFile.FINISHED:
            return None
        if first := _first_queued(file, now):
            raise ImportRunningError(f"File {first} of {merchant_id} is waiting and has to be imported first.")
        for other in CatalogueFile.objects.filter(merchant=merchant_id, status__in=CatalogueFile.RUNNING):
            is_leased = CatalogueFile.objects.filter(pk=other.pk, leased_until__gt=Now()).exists()
            if is_leased and (other.pk != file.pk or other.lease_token):
                raise ImportRunningError(f"File {other.pk} of {merchant_id} is being imported.")
            if other.pk != file.pk:
                _refuse(other, labels.IMPORT_REPLACED.format(file=file.pk), now)
        _start_lease(file)
    return file


def _first_queued(file: CatalogueFile, now: datetime) -> int | None:
    """Returns the first file of the merchant that is queued before this one, if both wait for a worker.

    After CATALOGUE_ORDER_TIMEOUT the order no longer counts, since the other's command may wait long for a retry.
    """
    if not file.queued or file.status != Status.UPLOADED or now - file.received_at > settings.CATALOGUE_ORDER_TIMEOUT:
        return None
    queued = CatalogueFile.objects.filter(merchant=file.merchant_id, status=Status.UPLOADED, queued=True)
    for earlier in queued.filter(pk__lt=file.pk).order_by("pk"):
        if not files.find_import_failure(earlier):
            return earlier.pk
    return None


def refuse(file: CatalogueFile, reason: str, *, now: datetime) -> None:
    """Ends the import of a file and saves the reason."""
    with transaction.atomic():
        renew(file)
        _refuse(file, reason, now)


def _start_lease(file: CatalogueFile) -> None:
    file.lease_token = uuid4().hex
    if file.status != Status.APPLYING or staging.count_rows(file.stage) != file.rows:
        # The staging table is missing, incomplete, or was emptied by a crash of the server: stage the file again.
        staging.drop(file.stage)
        file.stage = staging.table_name(file)
        file.status = Status.READING
    file.leased_until = Now() + settings.CATALOGUE_LEASE
    file.save(update_fields=["lease_token", "leased_until", "stage", "status"])


class KeepAlive:
    """Call it as often as you like during a long step: it renews the lease in time. Raises LeaseLostError."""

    def __init__(self, file: CatalogueFile) -> None:
        self._file = file
        self._renewed_at = time.monotonic()

    def __call__(self) -> None:
        if time.monotonic() - self._renewed_at >= settings.CATALOGUE_LEASE.total_seconds() / 4:
            with transaction.atomic():
                renew(self._file)
            self._renewed_at = time.monotonic()


def renew(file: CatalogueFile) -> None:
    """Locks the file's row and renews its lease, in the caller's transaction. Raises LeaseLostError."""
    leased = CatalogueFile.objects.filter(pk=file.pk, lease_token=file.lease_token)
    if not leased.update(leased_until=Now() + settings.CATALOGUE_LEASE):
        raise LeaseLostError(f"the lease of file {file.pk} was lost")


@contextmanager
def fenced(file: CatalogueFile) -> Iterator[None]:
    """Opens a transaction in which this worker still has the lease. Raises LeaseLostError."""
    with transaction.atomic():
        renew(file)
        yield


def release(file: CatalogueFile) -> None:
    """Lets any worker continue with the file now. Other files still wait until the lease would have expired."""
    CatalogueFile.objects.filter(pk=file.pk, lease_token=file.lease_token).update(lease_token="")


def _refuse(file: CatalogueFile, reason: str, now: datetime) -> None:
    file.error = reason
    finish(file, Status.REFUSED, now=now)
    log.info("catalogue.refused", file=file.pk, reason=reason)


def finish(file: CatalogueFile, status: str, *, now: datetime) -> None:
    """Saves the result of an import, also with the followed shop that the file came from. Call it in a transaction."""
    file.status, file.finished_at = status, now
    file.save(update_fields=["status", "error", "finished_at"])
    source_id = file.read_with.source
    is_interrupted = file.read_with.origin is Origin.INTERRUPTED_DOWNLOAD  # its check is still going on, or has failed
    if source_id is not None and not (is_interrupted or file.is_copy):
        source = PriceSource.objects.filter(pk=source_id)
        if status == Status.DONE:  # the shop answers again
            source.exclude(unanswered_since=None).update(unanswered_since=None)
        if failure := describe_failure(file):
            source.update(failures=F("failures") + 1, error=failure)
        else:
            source.update(succeeded_at=now, failures=0, error="")
    ListedBefore.objects.filter(file=file).delete()
    staging.drop(file.stage)


def describe_failure(file: CatalogueFile) -> str:
    """Returns why a finished file makes a failed check, or "" if it does not."""
    if file.error:
        return file.error
    if file.rejected == file.rows:
        return labels.LIST_UNREADABLE.format(reason=Problems(file.problems).as_list()[0]["reason"])
    return labels.LIST_SHRUNKEN if file.coverage == Coverage.UNSURE and not file.is_sent else ""
