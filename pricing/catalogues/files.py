"""Stores catalogue files, and opens them for reading.

The bytes are in Postgres in pieces, so that any host can read them. An import sees a file only after all its bytes are
committed; an interrupted upload leaves nothing. No transaction is open while we wait for a sender.
"""

from __future__ import annotations

import hashlib
import io
from collections.abc import Iterable, Iterator
from datetime import datetime
from typing import BinaryIO

import structlog
from django.conf import settings
from django.db import transaction
from django.db.models import Q, QuerySet
from django.db.models.functions import Now

from jobs.failed_work import FailedWork, Work, find_failure
from jobs.lib.database import execute, run
from jobs.messages import NewMessage
from jobs.outbox import publish
from pricing.events import REFRESH_CATALOGUE
from pricing.models import CatalogueFile, CataloguePiece, CatalogueSettings, Merchant

log = structlog.get_logger(__name__)
Status = CatalogueFile.Status
# Sends the bytes as a parameter. Django's own INSERT writes them into its text, at twice the length.
INSERT_PIECE = "INSERT INTO pricing_cataloguepiece (file_id, number, data) VALUES (%(file)s, %(number)s, %(data)s)"
COPY_PIECES = """
INSERT INTO pricing_cataloguepiece (file_id, number, data)
SELECT %(copy)s, number, data FROM pricing_cataloguepiece WHERE file_id = %(file)s
"""
COPIED_FIELDS = ("merchant", "name", "sha256", "bytes", "charset", "settings", "link_id")
IS_SENT = Q(settings__isnull=True) | ~Q(settings__has_key="source") | Q(link_id__isnull=False)  # as `is_sent`
IS_DRAFT = Q(status=Status.UPLOADED, queued=False, preview__isnull=False)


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
    link_id: int | None = None,
) -> CatalogueFile:
    """Stores a file, each piece in its own transaction. With `send`, a worker will import it.

    `as_of` is the time of its prices, `by` the user or program for the log, `charset` the encoding that was declared
    with it. Raises FileTooLargeError, and any error of `data`.
    """
    file = CatalogueFile.objects.create(
        merchant=merchant, name=name[-200:], as_of=as_of, received_at=now, charset=charset[:40], link_id=link_id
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


def select_sent() -> QuerySet[CatalogueFile]:
    """Returns the merchants' own files, however they came, without those that nobody has published."""
    files = CatalogueFile.objects.filter(IS_SENT)
    return files.exclude(status=Status.RECEIVING).exclude(status=Status.UPLOADED, queued=False)


def import_again(file: CatalogueFile, *, as_of: datetime, now: datetime) -> CatalogueFile | None:
    """Queues a file's content for another import, as the merchant's prices at `as_of`.

    Returns the new file, or None if the content has been deleted. The old one keeps its report.
    """
    is_in_use = file.is_sent and file.status not in CatalogueFile.FINISHED
    with transaction.atomic():
        again = copy(file, as_of=as_of, now=now, keeps_content=is_in_use, is_copy=file.is_sent)
        if again:
            queue_import(again)
    return again


def copy(
    file: CatalogueFile, *, as_of: datetime, now: datetime, keeps_content: bool, is_copy: bool
) -> CatalogueFile | None:
    """Returns a new file with the same content and settings, or None if the content has been deleted.

    `is_copy`: the merchant has not sent it again.
    """
    with transaction.atomic():
        same = {name: getattr(file, name) for name in COPIED_FIELDS}
        new = CatalogueFile.objects.create(
            **same, as_of=as_of, received_at=now, status=Status.UPLOADED, is_copy=is_copy
        )
        if keeps_content:
            pieces = execute(COPY_PIECES, {"copy": new.pk, "file": file.pk})
        else:
            pieces = CataloguePiece.objects.filter(file=file).update(file=new)
        if not pieces:
            transaction.set_rollback(True)
            return None
    return new


def date_by_content(file: CatalogueFile) -> None:
    """Dates an imported copy or a link's file by the merchant's last sign of life, from which its silence counts."""
    originals = select_sent().filter(merchant=file.merchant_id, sha256=file.sha256, is_copy=False, pk__lt=file.pk)
    if file.is_copy and (original := originals.order_by("-pk").first()):
        file.received_at = original.received_at
    elif file.link_id:
        file.received_at = file.as_of
    else:
        return
    file.save(update_fields=["received_at"])


def queue_import(file: CatalogueFile) -> None:
    file.queued = True
    with transaction.atomic():
        CatalogueFile.objects.filter(pk=file.pk).update(queued=True)
        publish([import_command(file)])


def import_command(file: CatalogueFile) -> NewMessage:
    """Returns the message that starts or continues the import of a file."""
    attributes = {"catalogue_file": str(file.pk)}
    return NewMessage(REFRESH_CATALOGUE, file.merchant_id, {"file_id": file.pk}, attributes=attributes)


def find_import_failure(file: CatalogueFile) -> FailedWork | None:
    """Returns why the import of a file will not go on, or None."""
    if not file.is_importing:
        return None
    unfinished = CatalogueFile.objects.filter(pk=file.pk).exclude(status__in=CatalogueFile.FINISHED)
    is_leased = Q(leased_until__gt=Now()) & ~Q(lease_token="")  # `manage.py import_catalogue` needs no message
    return find_failure(Work.of_command(import_command(file)), waiting=unfinished.exclude(is_leased))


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
