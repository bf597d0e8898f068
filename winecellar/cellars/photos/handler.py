"""Handles the `read_photo` command: reads the label, finds its wines, and replaces the file with small pictures.

A file that cannot be read is no failure of the handler. The reason is stored for the user's page.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta

from django.db import connection

from jobs.messages import Message
from security.capped_process import WAIT_FACTOR
from winecellar.cellars.photos import labels, reader
from winecellar.cellars.photos.candidates import LabelMatches, find_matches
from winecellar.cellars.photos.models import LabelPhoto
from winecellar.cellars.photos.reading import PhotoReading
from winecellar.cellars.selectors.cellars import select_cellar

TIME_LIMIT = timedelta(seconds=reader.CPU_SECONDS * WAIT_FACTOR + 60)  # the child is ended first


@dataclass(frozen=True, slots=True)
class PhotoTask:
    file: bytes
    cellar_id: int | None


@dataclass(frozen=True, slots=True)
class PhotoResult:
    reading: PhotoReading
    matches: LabelMatches


def check(message: Message) -> None:
    """Raises PermanentError for a message that `prepare` would refuse."""
    message.number("photo_id")


def prepare(messages: Sequence[Message]) -> list[PhotoTask | None]:
    """Returns each command's photo, or None if it was read or deleted meanwhile."""
    return [_load(message.number("photo_id")) for message in messages]


def _load(photo_id: int) -> PhotoTask | None:
    photo = LabelPhoto.objects.filter(pk=photo_id).first()
    if photo is None or photo.file is None:
        return None
    cellar_id = select_cellar(photo.user_id).values_list("pk", flat=True).first()
    return PhotoTask(bytes(photo.file), cellar_id)


def perform(task: PhotoTask) -> PhotoResult | str:
    """Returns what the photo shows, or the sentence that says why it is unusable."""
    if not reader.IS_INSTALLED:
        return labels.NOT_INSTALLED
    try:
        reading = reader.read_photo(task.file)
    except reader.UnusablePhotoError as error:
        return str(error)
    try:
        return PhotoResult(reading, find_matches(reading.lines, reading.barcode, cellar_id=task.cellar_id))
    finally:
        connection.close()  # this thread's own


def record(results: Sequence[tuple[Message, PhotoResult | str | None]]) -> None:
    for message, result in results:
        photo = LabelPhoto.objects.filter(pk=message.number("photo_id"), state=LabelPhoto.State.WAITING)
        if isinstance(result, str):
            photo.update(state=LabelPhoto.State.UNUSABLE, file=None, error=result)
        elif result:
            reading, matches = result.reading, result.matches
            photo.update(
                state=LabelPhoto.State.READ,
                file=None,
                small=reading.small,
                large=reading.large,
                lines=reading.lines,
                barcode=reading.barcode,
                matches=[candidate.wine_id or candidate.bottle_id for candidate in matches.candidates],
                is_sure=matches.is_sure,
                is_by_barcode=matches.is_by_barcode,
            )
