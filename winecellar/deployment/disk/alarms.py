"""Records samples of the disks, and raises alarms from the latest ones."""

from __future__ import annotations

import socket
from collections.abc import Iterator
from datetime import datetime, timedelta

from django.conf import settings

from jobs.incidents.alarms import PAGE, WARN, Alarm, Condition, HealthCheck
from jobs.lib.plurals import count_of
from winecellar.deployment.backups.folder import find_backups, list_sizes
from winecellar.deployment.disk import forecast
from winecellar.deployment.disk.space import database_disk_is_full, format_bytes, measure_database_disk, measure_folder
from winecellar.deployment.models import DiskSample

DATABASE = "the database"
HISTORY = timedelta(days=8)
OUTDATED_AFTER = timedelta(hours=3)  # several schedulers take turns, and each sees only its own backup folder
FILLING, ALMOST_FULL, FULL = "disk-filling", "disk-almost-full", "disk-full"
ALARMS = {
    # It waits as long as `database-away`, which reports the full disk instead if the database has stopped.
    FULL: Alarm("The disk of {subject} is full", PAGE, "disk#the-disk-is-full", opens_after="DATABASE_OUTAGE_AFTER"),
    ALMOST_FULL: Alarm("The disk of {subject} is almost full", PAGE, "disk", symptom_of=(FULL,)),
    FILLING: Alarm("The disk of {subject} is filling up", WARN, "disk", symptom_of=(FULL, ALMOST_FULL)),
}


def take_samples(now: datetime) -> list[DiskSample]:
    """Measures the disks that this host can see. Saves nothing."""
    database = measure_database_disk()
    disks = {DATABASE: database} if database else {}
    backups = measure_folder(settings.BACKUP_FOLDER)
    if settings.NIGHTLY_BACKUP and (database is None or database.device != backups.device):
        disks[f"the backups on {socket.gethostname()}"] = backups
    samples = []
    for name, space in disks.items():
        sizes = list_sizes(find_backups()) if space.device == backups.device else []
        sample = DiskSample(disk=name, at=now, total=space.total, free=space.free, used=space.used - sum(sizes))
        sample.next_backup = sum(sizes[-1:])
        earlier = DiskSample.objects.filter(disk=name, at__range=(now - HISTORY, now)).order_by("at")
        sample.daily_growth = forecast.daily_growth([*earlier.values_list("at", "used"), (now, sample.used)])
        samples.append(sample)
    return samples


def record_samples(now: datetime) -> None:
    DiskSample.objects.bulk_create(take_samples(now))
    DiskSample.objects.filter(at__lt=now - HISTORY).delete()


def choose_alarms(sample: DiskSample) -> list[str]:
    """Returns the alarms that a sample calls for, the most urgent first."""
    days, share = _days_left(sample), sample.free / max(sample.total, 1)
    limits = {ALMOST_FULL: settings.DISK_URGENT_BELOW, FILLING: settings.DISK_WARNING_BELOW}
    return [alarm for alarm, (min_days, min_share) in limits.items() if days < min_days or share < min_share]


def describe(sample: DiskSample) -> str:
    text = f"{format_bytes(sample.free)} of {format_bytes(sample.total)} are free."
    if not sample.daily_growth:
        return text
    days = _days_left(sample)
    left = "less than a day" if days < 1 else "over a year" if days > 365 else count_of(int(days), "day")
    return f"{text} At {format_bytes(sample.daily_growth)} a day, the space lasts for {left}."


def _days_left(sample: DiskSample) -> float:
    return forecast.days_left(free=sample.free - sample.next_backup, growth=sample.daily_growth)


def check_disks(now: datetime) -> Iterator[Condition]:
    if database_disk_is_full():
        yield _condition(FULL, DATABASE, "The database cannot store more, so feeds and pages answer 503.")
    recent = DiskSample.objects.filter(at__gt=now - OUTDATED_AFTER)
    for sample in recent.order_by("disk", "-at").distinct("disk"):
        for alarm in choose_alarms(sample):
            yield _condition(alarm, sample.disk, describe(sample))


def _condition(alarm: str, disk: str, summary: str) -> Condition:
    return Condition(alarm, disk, ALARMS[alarm].severity, summary, title=ALARMS[alarm].title.format(subject=disk))


HEALTH_CHECK = HealthCheck(ALARMS, check_disks)
