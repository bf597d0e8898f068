"""Finds out whether the database that a restore replaces is a later state of the backup, and records restores."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from django.contrib.admin.models import LogEntry
from django.db.migrations.recorder import MigrationRecorder
from django.db.models import Max, Min

from jobs.dead_letters.store import write_audit
from jobs.lib.time_format import utc
from jobs.models import AuditEntry, JobRun, LoggedMessage
from winecellar.deployment.backups.ended_access.comparison import Comparison
from winecellar.deployment.backups.restoring import BACKUP_JOB

ACTION = "restore"


@dataclass(frozen=True)
class DatabasePast:
    """What the replaced database knows of the time up to a backup. Comparison explains `set_back_to` and `stale`."""

    set_up_at: datetime | None
    complete_until: datetime
    last_entries: list[datetime | None]
    set_back_to: datetime | None
    stale: set[str]
    has_old_access: bool  # it was restored from an earlier backup, and nothing could be ended again


def read_past(saved_at: datetime) -> DatabasePast:
    restores = AuditEntry.objects.filter(action=ACTION, at__gte=saved_at).values_list("details", flat=True)
    earlier = [each for each in restores if datetime.fromisoformat(each["saved_at"]) < saved_at]
    set_back_to = min((datetime.fromisoformat(each["complete_until"]) for each in earlier), default=None)
    complete_until = set_back_to or saved_at
    return DatabasePast(
        set_up_at=_read_set_up_time(),
        complete_until=complete_until,
        last_entries=_read_last_entries(complete_until),
        set_back_to=set_back_to,
        stale={name for each in restores for name in each["stale"]},
        has_old_access=not all(each["is_compared"] for each in earlier),
    )


def continues_backup(replaced: DatabasePast) -> bool:
    """Returns False for another site, and for a copy that lacks a part of what the restored database has logged."""
    if replaced.set_up_at != _read_set_up_time() or replaced.has_old_access:
        return False
    for own, restored in zip(replaced.last_entries, _read_last_entries(replaced.complete_until), strict=True):
        if restored and (own is None or own < restored):
            return False
    return True


def _read_set_up_time() -> datetime | None:
    first: datetime | None = MigrationRecorder.Migration.objects.aggregate(first=Min("applied"))["first"]
    return first


def _read_last_entries(before: datetime) -> list[datetime | None]:
    """Returns the last time in each of the logs that are kept for over a year."""
    logs = [
        (LoggedMessage.objects.all(), "published_at"),
        (AuditEntry.objects.exclude(action=ACTION), "at"),
        (LogEntry.objects.all(), "action_time"),
        (JobRun.objects.filter(job=BACKUP_JOB), "noted_at"),
    ]
    return [log.filter(**{f"{time}__lt": before}).aggregate(last=Max(time))["last"] for log, time in logs]


def record_restore(saved_at: datetime, *, comparison: Comparison | None) -> None:
    complete_until = comparison.set_back_to if comparison else None
    details = {
        "saved_at": saved_at.isoformat(),
        "complete_until": (complete_until or saved_at).isoformat(),
        "is_compared": comparison is not None,
        "stale": sorted(comparison.stale | comparison.revived) if comparison else [],
    }
    selection = f"the backup of {utc(saved_at)}"
    write_audit(by="command", action=ACTION, selection=selection, ids=[], note="Restored.", details=details)
