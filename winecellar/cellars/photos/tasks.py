"""Reads the label in a photo, finds its wines, and replaces the file with small pictures.

A file that cannot be read is no failure of the task. The reason is stored for the user's page.
"""

from __future__ import annotations

from datetime import timedelta
from typing import Any

from jobs.failed_work import find_failure, list_queued
from jobs.tasks import task_options
from jobs.tasks.api import task
from jobs.tasks.work import work_of_task
from security.capped_process import WAIT_FACTOR
from winecellar.cellars.models import LabelPhoto
from winecellar.cellars.photos import labels, reader
from winecellar.cellars.photos.candidates import find_matches
from winecellar.cellars.photos.reading import PhotoReading
from winecellar.cellars.photos.stored_matches import write_match
from winecellar.cellars.user_cellars import select_cellar

TIME_LIMIT = timedelta(seconds=reader.CPU_SECONDS * WAIT_FACTOR + 60)  # the reader's process is ended first


@task(backend="labels")
@task_options(time_limit=TIME_LIMIT)
def read_label(photo_id: int) -> None:
    """Does nothing if the photo was read or deleted meanwhile."""
    waiting = LabelPhoto.objects.filter(pk=photo_id, state=LabelPhoto.State.WAITING)
    photo = waiting.first()
    if photo is None or photo.file is None:
        return
    try:
        reading = _read(bytes(photo.file))
    except reader.UnusablePhotoError as error:
        waiting.update(state=LabelPhoto.State.UNUSABLE, file=None, error=str(error))
    else:
        waiting.update(state=LabelPhoto.State.READ, file=None, **_describe(reading, photo.user_id))


def list_queued_photos() -> list[int]:
    """Returns the IDs of the photos that a worker is reading or will read."""
    return [call["args"][0] for call in list_queued(work_of_task(read_label))]


def has_reading_failed(photo: LabelPhoto) -> bool:
    waiting = LabelPhoto.objects.filter(pk=photo.pk, state=LabelPhoto.State.WAITING)
    return find_failure(work_of_task(read_label, photo.pk), waiting=waiting) is not None


def _read(file: bytes) -> PhotoReading:
    if not reader.IS_INSTALLED:
        raise reader.UnusablePhotoError(labels.NOT_INSTALLED)
    return reader.read_photo(file)


def _describe(reading: PhotoReading, user_id: int) -> dict[str, Any]:
    """Finds the wines, and returns the fields of a photo that was read."""
    cellar_id = select_cellar(user_id).values_list("pk", flat=True).first()
    matches = find_matches(reading.lines, reading.barcode, cellar_id=cellar_id)
    return {
        "small": reading.small,
        "large": reading.large,
        "lines": reading.lines,
        "barcode": reading.barcode,
        "matches": [write_match(candidate) for candidate in matches.candidates],
        "is_sure": matches.is_sure,
        "is_by_barcode": matches.is_by_barcode,
    }
