"""Stores catalogue files, leases them to workers, and deletes old ones.

The bytes are in Postgres in pieces, so that any host can read them. An import sees a file only after all its bytes are
committed; an interrupted upload leaves nothing. No transaction is open while we wait for a sender.
"""

from __future__ import annotations

import hashlib
import io
from collections.abc import Iterable, Iterator
from datetime import datetime
from typing import BinaryIO
from uuid import uuid4

import structlog
from django.conf import settings
from django.db import transaction
from django.db.models import F, Q
from django.db.models.functions import Now

from jobs.errors import LeaseLostError
from jobs.lib import database
from jobs.lib.database import run
from jobs.messages import NewMessage
from jobs.outbox import publish
from jobs.scheduled_jobs import delete_in_chunks
from jobs.scheduler.job import Run
from pricing import labels
from pricing.catalogues import staging
from pricing.events import REFRESH_CATALOGUE
from pricing.listings import scheduled_jobs as listings_jobs
from pricing.models import CatalogueFile, CataloguePiece, CatalogueSettings, Merchant, PriceSource

log = structlog.get_logger(__name__)
Status = CatalogueFile.Status
# Sends the bytes as a parameter. Django's own INSERT writes them into its text, at twice the length.
INSERT_PIECE = "INSERT INTO pricing_cataloguepiece (file_id, number, data) VALUES (%(file)s, %(number)s, %(data)s)"
PIECES_PER_CHUNK = 100
FILES_PER_CHUNK = 20


class FileTooLargeError(Exception):
    """The file has more than CATALOGUE_MAX_BYTES. The message names the limit."""

    def __init__(self) -> None:
        super().__init__(f"The file has more than {settings.CATALOGUE_MAX_BYTES:,} bytes. Compress it with gzip.")


def receive(
    *,
    merchant: Merchant,
    name: str,
    data: Iterable[bytes],
    as_of: datetime,
    send: bool,
    by: str,
    now: datetime,
    charset: str = "",
) -> CatalogueFile:
    """Stores a file, each piece in its own transaction. With `send`, a worker will import it.

    `as_of` is the time of its prices, `by` the user or program for the log, `charset` the encoding that was declared
    with it. Raises FileTooLargeError, and any error of `data`.
    """
    file = CatalogueFile.objects.create(
        merchant=merchant, name=name[-200:], as_of=as_of, received_at=now, charset=charset[:40]
    )
    digest, size = hashlib.sha256(), 0
    try:
        for number, piece in enumerate(_split(data)):
            size += len(piece)
            if size > settings.CATALOGUE_MAX_BYTES:
                raise FileTooLargeError  # noqa: TRY301  (the handler deletes the file)
            digest.update(piece)
            run(INSERT_PIECE, {"file": file.pk, "number": number, "data": piece})
    except Exception:
        file.delete()
        raise
    CatalogueSettings.objects.get_or_create(merchant=merchant)
    file.sha256, file.bytes, file.status, file.queued = digest.hexdigest(), size, Status.UPLOADED, send
    with transaction.atomic():
        file.save(update_fields=["sha256", "bytes", "status", "queued"])
        if send:
            publish([import_command(file)])
    log.info("catalogue.received", file=file.pk, merchant_id=merchant.pk, bytes=size, by=by)
    return file


def import_again(file: CatalogueFile, *, as_of: datetime, now: datetime) -> CatalogueFile | None:
    """Queues a finished file's content for another import, as the merchant's prices at `as_of`.

    Returns the new file, or None if the content has been deleted. The old one keeps its report.
    """
    with transaction.atomic():
        same = {name: getattr(file, name) for name in ("merchant", "name", "sha256", "bytes", "charset", "settings")}
        again = CatalogueFile.objects.create(**same, as_of=as_of, received_at=now, status=Status.UPLOADED, queued=True)
        if not CataloguePiece.objects.filter(file=file).update(file=again):
            transaction.set_rollback(True)
            return None
        publish([import_command(again)])
    return again


def import_command(file: CatalogueFile) -> NewMessage:
    """Returns the message that starts or continues the import of a file."""
    attributes = {"catalogue_file": str(file.pk)}
    return NewMessage(REFRESH_CATALOGUE, file.merchant_id, {"file_id": file.pk}, attributes=attributes)


def open_file(file: CatalogueFile) -> BinaryIO:
    """Opens a stored file. One piece at a time is in memory."""
    return io.BufferedReader(_PieceReader(file.pk), buffer_size=settings.CATALOGUE_PIECE_BYTES)


def _split(data: Iterable[bytes]) -> Iterator[bytes]:
    """Splits the bytes into pieces of CATALOGUE_PIECE_BYTES."""
    buffer = bytearray()
    for block in data:
        buffer += block
        while len(buffer) >= settings.CATALOGUE_PIECE_BYTES:
            yield bytes(buffer[: settings.CATALOGUE_PIECE_BYTES])
            del buffer[: settings.CATALOGUE_PIECE_BYTES]
    if buffer:
        yield bytes(buffer)


class _PieceReader(io.RawIOBase):
    def __init__(self, file_id: int) -> None:
        self._file_id = file_id
        self._number = 0
        self._piece = memoryview(b"")

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: memoryview) -> int:  # type: ignore[override]
        if not self._piece:
            found = CataloguePiece.objects.filter(file_id=self._file_id, number=self._number)
            data = found.values_list("data", flat=True).first()
            if data is None:
                return 0
            self._piece = memoryview(data)
            self._number += 1
        count = min(len(buffer), len(self._piece))
        buffer[:count] = self._piece[:count]
        self._piece = self._piece[count:]
        return count


# --- Leases -----------------------------------------------------------------------------------------------------

# One file per merchant is imported at a time; queued files keep their order. A token in the file's row identifies the
# worker. One that lost its lease gets an error inside the transaction that would have written. A newer file replaces an
# interrupted one after its lease has expired.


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

    After CATALOGUE_ORDER_TIMEOUT the order no longer counts, since the other's command may be a dead letter.
    """
    if not file.queued or file.status != Status.UPLOADED or now - file.received_at > settings.CATALOGUE_ORDER_TIMEOUT:
        return None
    queued = CatalogueFile.objects.filter(merchant=file.merchant_id, status=Status.UPLOADED, queued=True)
    return queued.filter(pk__lt=file.pk).order_by("pk").values_list("pk", flat=True).first()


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


def renew(file: CatalogueFile) -> None:
    """Locks the file's row and renews its lease, in the caller's transaction. Raises LeaseLostError."""
    leased = CatalogueFile.objects.filter(pk=file.pk, lease_token=file.lease_token)
    if not leased.update(leased_until=Now() + settings.CATALOGUE_LEASE):
        raise LeaseLostError(f"the lease of file {file.pk} was lost")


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
    if (source_id := (file.settings or {}).get("source")) is not None:
        source = PriceSource.objects.filter(pk=source_id)
        if status == Status.DONE and not (file.shrunken or file.broken):
            source.update(succeeded_at=now, failures=0, error="")
        else:
            source.update(failures=F("failures") + 1, error=file.error or labels.LIST_SHRUNKEN)
    staging.drop(file.stage)


# --- Deleting old files -----------------------------------------------------------------------------------------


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
