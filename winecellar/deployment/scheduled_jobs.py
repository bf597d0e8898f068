"""Runs the nightly backup, notes erasures beside it, and measures the disks."""

from __future__ import annotations

import time
from pathlib import Path

from django.conf import settings

from jobs.errors import TransientError
from jobs.lib import database
from jobs.models import JobRun
from jobs.scheduler.job import Run
from pricing.models import Wine
from winecellar.accounts.models import User
from winecellar.deployment.backups import erasure_file
from winecellar.deployment.backups.programs import BackupError
from winecellar.deployment.backups.restoring import BACKUP_JOB
from winecellar.deployment.backups.saving import save_backup
from winecellar.deployment.disk.alarms import record_samples
from winecellar.deployment.models import Erasure

PROGRESS_SECONDS = 10


def back_up(run: Run) -> None:
    oldest = database.now() - settings.ERASURE_RETENTION
    with run.fenced():
        Erasure.objects.filter(erased_at__lt=oldest).delete()
    erasure_file.delete_old(before=oldest)
    # An empty site may be waiting for a restore, which must not find a backup of it as the newest.
    if not settings.NIGHTLY_BACKUP or not (User.objects.only("pk").exists() or Wine.objects.exists()):
        return
    saved_at = time.monotonic()

    def report(size: int) -> None:
        nonlocal saved_at
        run.go_on()
        if time.monotonic() - saved_at >= PROGRESS_SECONDS:
            saved_at = time.monotonic()
            run.progress(size)

    deleted: list[str] = []

    def note_deletion(path: Path, reason: str) -> None:
        deleted.append(f"{path.name} ({reason})")

    try:
        path = save_backup(adopt=_list_own_backups(), on_progress=report, on_delete=note_deletion)
    except BackupError as error:
        raise TransientError(f"{error} See docs/runbooks/backups.md.") from None
    run.progress(path.stat().st_size, file=str(path), deleted=", ".join(deleted) or "nothing")


def _list_own_backups() -> list[str]:
    """Returns the names of the files that this job has written, also under an earlier release or on another machine."""
    files = JobRun.objects.filter(job=BACKUP_JOB, counts__has_key="file").values_list("counts__file", flat=True)
    return [Path(file).name for file in files]


def save_erasures(run: Run) -> None:
    """Notes the erasures beside the backups, since a web server may be unable to write there."""
    oldest = database.now() - settings.ERASURE_RETENTION
    erasure_file.add_missing(Erasure.objects.filter(erased_at__gte=oldest).order_by("erased_at"))


def measure_disks(run: Run) -> None:
    with run.fenced():
        record_samples(database.now())
