"""Names the files in BACKUP_FOLDER, and deletes those that are too many or do not fit the disk.

The folder has two series with the same names. *Rotating* backups, those of the nightly job and of a plain `backup`, are
listed in a file. All others are *kept*: those of `backup --keep`, of earlier releases, and copies from elsewhere.

Guarantee: only `backup --keep` deletes a kept backup. Change the folder only while you hold its lock (saving.py).
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path

import structlog
from django.conf import settings

from winecellar.deployment.disk.space import measure_folder

log = structlog.get_logger(__name__)

BACKUP_NAME = "winecellar-%Y-%m-%d-%H%M%S.dump"
SAFETY_COPY_NAME = "before-restore-%Y-%m-%d-%H%M%S.dump"
ROTATING_LIST = ".rotating"  # one name per line
RECENT = timedelta(days=2)  # of older days, the last backup is the one to keep
AT_LEAST = 2  # backups, however full the disk is
NEGLIGIBLE_SHARE = 0.01  # of the disk: deleting backups that take less would not help
OnDelete = Callable[[Path, str], None]  # gets the file and the reason


def find_backups(name: str = BACKUP_NAME) -> dict[Path, datetime]:
    """Returns the files with such a name and their times, the newest last."""
    found = {}
    for path in sorted(settings.BACKUP_FOLDER.glob("*.dump")):
        with suppress(ValueError):
            found[path] = datetime.strptime(path.name, name).replace(tzinfo=UTC)
    return found


def find_rotating() -> dict[Path, datetime]:
    names = _read_rotating_names()
    return {path: saved_at for path, saved_at in find_backups().items() if path.name in names}


def find_kept() -> dict[Path, datetime]:
    names = _read_rotating_names()
    return {path: saved_at for path, saved_at in find_backups().items() if path.name not in names}


def mark_as_rotating(names: Iterable[str]) -> None:
    """Adds backups to the list, and drops those that no longer exist."""
    existing = {path.name for path in find_backups()}
    rotating = _read_rotating_names().union(names) & existing
    unfinished = settings.BACKUP_FOLDER / f"{ROTATING_LIST}.unfinished"
    unfinished.write_text("".join(f"{name}\n" for name in sorted(rotating)))
    unfinished.replace(settings.BACKUP_FOLDER / ROTATING_LIST)


def _read_rotating_names() -> set[str]:
    try:
        return set((settings.BACKUP_FOLDER / ROTATING_LIST).read_text(errors="replace").split())
    except FileNotFoundError:
        return set()


def list_sizes(backups: Iterable[Path]) -> list[int]:
    """Returns the bytes of each file."""
    sizes = []
    for path in backups:
        with suppress(FileNotFoundError):  # deleted meanwhile
            sizes.append(path.stat().st_size)
    return sizes


def delete_surplus(series: dict[Path, datetime], *, keep: int, now: datetime, on_delete: OnDelete) -> None:
    """Deletes backups of one series until `keep` are left."""
    paths, times = list(series), list(series.values())
    while len(paths) > keep:
        index = choose_surplus(times, now)
        del times[index]
        _delete(paths.pop(index), f"more than {keep}", on_delete)


def delete_old_safety_copies(*, now: datetime, on_delete: OnDelete) -> None:
    for path, saved_at in find_backups(SAFETY_COPY_NAME).items():
        if now - saved_at > settings.SAFETY_COPY_RETENTION:
            _delete(path, "too old", on_delete)


def thin_out(*, room_for: int = 0, on_delete: OnDelete) -> None:
    """Deletes rotating backups until BACKUP_FREE_SHARE of the disk stays free after `room_for` more bytes."""
    while len(backups := find_rotating()) > AT_LEAST:
        space = measure_folder(settings.BACKUP_FOLDER)
        is_short = space.free - room_for < settings.BACKUP_FREE_SHARE * space.total
        if not is_short or sum(list_sizes(backups)) < NEGLIGIBLE_SHARE * space.total:
            return
        index = choose_least_missed(list(backups.values()))
        _delete(list(backups)[index], "little disk space", on_delete)


def choose_surplus(times: Sequence[datetime], now: datetime) -> int:
    """Returns the index of a backup that has a later one on the same day, or else of the oldest."""
    repeated = (n for n in range(len(times) - 1) if times[n].date() == times[n + 1].date() and now - times[n] > RECENT)
    return next(repeated, 0)


def choose_least_missed(times: Sequence[datetime]) -> int:
    """Returns the index of the backup that leaves the smallest gap for its age.

    The two newest go last, and the oldest before them, since damage may be noticed late.
    """
    between = range(1, len(times) - 2)
    return min(between, key=lambda n: (times[n + 1] - times[n - 1]) / (times[-1] - times[n - 1]), default=0)


def _delete(path: Path, reason: str, on_delete: OnDelete) -> None:
    path.unlink(missing_ok=True)
    log.info("backup.deleted", file=path.name, reason=reason)
    on_delete(path, reason)
