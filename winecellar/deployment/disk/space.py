"""Measures the free space of a folder's disk, and of the database's."""

from __future__ import annotations

import os
import shutil
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from django.conf import settings
from django.db import Error

from jobs.lib.database import fetch_tuples, fetch_value
from winecellar import embedded_postgres
from winecellar.config.published_key import is_local

DEBIAN_DATA = Path("/var/lib/postgresql")
FULL_BELOW = 32 * 2**20  # two segments of the write-ahead log. Postgres stops when it cannot create one
# Few roles may measure the write-ahead log, so it counts with its usual limit.
DATABASE_BYTES = """
SELECT (sum(pg_database_size(oid)) + pg_size_bytes(current_setting('max_wal_size')))::bigint FROM pg_database
WHERE has_database_privilege(oid, 'CONNECT')
"""


@dataclass(frozen=True)
class Space:
    """A disk's bytes, without those reserved for root. `device` is None for a disk of another host."""

    used: int
    free: int
    device: int | None = None

    @property
    def total(self) -> int:
        return self.used + self.free


def format_bytes(size: float) -> str:
    return f"{size / 1e9:,.1f} GB" if size >= 1e9 else f"{size / 1e6:.0f} MB"


def measure_folder(folder: Path) -> Space:
    """Measures the disk that has this folder, or will have it once it is created."""
    existing = next(filter(os.path.exists, (folder, *folder.absolute().parents)))
    usage = shutil.disk_usage(existing)
    return Space(usage.used, usage.free, existing.stat().st_dev)


def find_database_folder() -> Path | None:
    """Returns a folder on the database's disk, or None if this host cannot see that disk."""
    if settings.DATABASE_DISK is not None:
        return settings.DATABASE_DISK if isinstance(settings.DATABASE_DISK, Path) else None
    if not os.environ.get("DATABASE_URL"):
        return embedded_postgres.default().data
    database = settings.DATABASES["default"]
    host = str(database["OPTIONS"].get("host") or database.get("HOST") or "/")
    if not host.startswith("/") and not is_local(host):
        return None
    candidates = [DEBIAN_DATA]
    with suppress(Error):
        candidates[:0] = _ask_for_data_folder()
    return next(filter(os.path.exists, candidates), None)


@cache
def _ask_for_data_folder() -> list[Path]:
    """Returns nothing unless the role may read the setting."""
    return [Path(folder) for (folder,) in fetch_tuples("SELECT setting FROM pg_settings WHERE name = 'data_directory'")]


def measure_database_disk() -> Space | None:
    """Returns None if the disk is on another host and DATABASE_DISK does not give its size."""
    if folder := find_database_folder():
        return measure_folder(folder)
    size = settings.DATABASE_DISK
    if not isinstance(size, int):
        return None
    used = min(fetch_value(DATABASE_BYTES), size)
    return Space(used, size - used)


def database_disk_is_full() -> bool:
    """Works without the database, which may have stopped for this reason. False for a disk of another host."""
    folder = find_database_folder()
    return folder is not None and measure_folder(folder).free < FULL_BELOW
