"""Keeps an uploaded file with its report until its owner confirms or discards it."""

from __future__ import annotations

from datetime import datetime

from django.conf import settings
from django.db import transaction
from django.utils import timezone

from jobs.downtime.running_time import read_downtimes
from jobs.lib.garbage_collection import gc_disabled
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run
from winecellar.cellars.importing.plan import DETECT_ALL, ImportOptions, make_plan
from winecellar.cellars.importing.preview.report import make_report
from winecellar.cellars.importing.selectors import select_imports
from winecellar.cellars.models import Cellar, Import, ImportStep

PURGE_CHUNK = 50  # files of up to CELLAR_MAX_FILE_BYTES, deleted in one transaction


def preview_file(
    *, cellar: Cellar, file_name: str, content: bytes, options: ImportOptions = DETECT_ALL, now: datetime
) -> Import:
    """Stores a file and its report until the user decides. Replaces their last preview.

    Raises UnreadableCellarFileError.
    """
    import_ = Import(cellar=cellar, file_name=file_name[:200], content=content, created_at=now, **options.as_columns())
    with gc_disabled():
        plan = make_plan(import_)
        import_.links = [[*bottle, match.wine_id, match.by.value] for bottle, match in plan.wines.matches.items()]
        import_.guesses = [[*bottle, wine_id] for bottle, wine_id in plan.wines.guesses.items()]
        import_.report = make_report(plan, plan.changes.differences, plan.entry_differences)
    with transaction.atomic():
        # Of two uploads at the same time, the later one stays.
        import_.cellar = Cellar.objects.select_for_update(no_key=True).get(pk=cellar.preview_cellar_id)
        select_imports(cellar).filter(state=Import.State.PREVIEW).delete()
        import_.save()
    return import_


def discard_preview(*, cellar: Cellar, import_id: int) -> bool:
    """Deletes a preview and its file. Returns False if it was imported or deleted before."""
    with transaction.atomic():
        # The lock waits for a confirmation that is under way.
        preview = select_imports(cellar).select_for_update().filter(pk=import_id, state=Import.State.PREVIEW)
        found = preview.only("pk").first()
        if found is None:
            return False
        found.delete()
    return True


def purge_previews(run: Run) -> None:
    """Deletes old previews that were never confirmed, and old steps. The scheduled job `import-previews`."""
    before = read_downtimes().before(timezone.now(), settings.CELLAR_PREVIEW_RETENTION)
    expired = Import.objects.filter(state=Import.State.PREVIEW, created_at__lt=before)
    Chunks(run).delete(expired, of="previews removed", at_once=PURGE_CHUNK)
    Chunks(run).delete(ImportStep.objects.filter(created_at__lt=before), of="steps removed", at_once=PURGE_CHUNK)
