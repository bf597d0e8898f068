"""Writes backups, for the job `backup` and `manage.py backup`, and the safety copy of `restore`.

Guarantee: a file gets its name only when it is complete, and writing it never fills the disk.
"""

from __future__ import annotations

import fcntl
import os
import shlex
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from datetime import UTC, datetime
from pathlib import Path

from django.conf import settings
from django.db import Error, connection
from django.db.backends.base.base import BaseDatabaseWrapper

from jobs.lib.database import describe_error
from jobs.lib.database.pooler import shares_sessions
from jobs.lib.database.schemas import SCHEMA
from winecellar import embedded_postgres
from winecellar.deployment.backups import folder
from winecellar.deployment.backups.programs import BackupError, environment_for, find_pg_dump
from winecellar.deployment.database_setup import find_overlooked_site
from winecellar.deployment.disk.space import format_bytes, measure_folder
from winecellar.deployment.inventory import take_inventory

# Called a few times a second with the bytes so far. It may raise to stop the work.
OnProgress = Callable[[int], None]
POLL_SECONDS = 0.1
# A backup is abandoned when less than the smaller of these is free, since Postgres may need the same disk.
RESERVE_SHARE, RESERVE_BYTES = 0.05, 1_000_000_000
# Imports of catalogues create and drop these all the time, and start again without them.
STAGING_TABLES = "pricing_stage_*"
PHOTOS_TABLE = "cellars_labelphoto"  # we promise to delete its rows within an hour
SERVER_AND_RIGHTS = """
SELECT current_setting('server_version_num')::int / 10000, current_setting('server_encoding'), current_user,
       (SELECT bool_and(has_table_privilege(id, 'SELECT')) FROM unnest(%s::oid[]) id)
"""


def save_backup(
    *, keep: int | None = None, adopt: Sequence[str] = (), on_progress: OnProgress, on_delete: folder.OnDelete
) -> Path:
    """Writes a new backup, and deletes the surplus of its series (see folder.py). Roles and rights are not in it.

    With `keep`, it is one of so many kept backups; otherwise it rotates. `adopt`: names of files that rotate too.
    """
    with closing(connect_for_backup()) as database, _locked_folder(on_progress) as lock:
        command = plan_dump(database)
        if adopt:
            folder.mark_as_rotating(adopt)
        last_size = sum(folder.list_sizes(folder.find_backups())[-1:])
        folder.thin_out(room_for=last_size, on_delete=on_delete)
        path = _dump(database, command, folder.BACKUP_NAME, lock, on_progress)
        now = datetime.now(UTC)
        if keep is None:
            folder.mark_as_rotating([path.name])
            folder.delete_surplus(folder.find_rotating(), keep=settings.BACKUPS_KEPT, now=now, on_delete=on_delete)
        else:
            folder.delete_surplus(folder.find_kept(), keep=keep, now=now, on_delete=on_delete)
        folder.delete_old_safety_copies(now=now, on_delete=on_delete)
        folder.thin_out(on_delete=on_delete)
    return path


def save_safety_copy(*, without_rows_of: Sequence[str], on_progress: OnProgress) -> Path:
    """Saves the database of DATABASE_URL under a name that is not a backup's. Deletes nothing."""
    with closing(connection.copy()) as database, _locked_folder(on_progress) as lock:
        command = plan_dump(database)
        command += [f"--exclude-table-data={table}" for table in without_rows_of]
        return _dump(database, command, folder.SAFETY_COPY_NAME, lock, on_progress)


def connect_for_backup() -> BaseDatabaseWrapper:
    """Returns a new connection with a role that may read everything, which the scheduler's own role may not."""
    database = connection.copy()
    if settings.BACKUP_DATABASE:
        database.settings_dict.update(settings.BACKUP_DATABASE)
    elif not os.environ.get("DATABASE_URL"):
        database.settings_dict["USER"] = embedded_postgres.SUPERUSER
    return database


def plan_dump(database: BaseDatabaseWrapper) -> list[str]:
    """Returns pg_dump with the options that choose what is ours. Raises BackupError if it cannot or must not run."""
    try:
        refuse_pooler(database)
        inventory = take_inventory(_find_site_schema(), database)
        with database.cursor() as cursor:
            cursor.execute(SERVER_AND_RIGHTS, [[table.oid for table in inventory.tables]])
            major, encoding, role, can_read = cursor.fetchone()
    except Error as error:
        raise BackupError(f"Cannot connect to the database for a backup: {describe_error(error)}.") from None
    if not inventory.has_site:
        raise BackupError(str(find_overlooked_site() or "The database has no site to back up. Check its URL."))
    if not can_read:
        raise BackupError(
            f"The database role {role} cannot read all tables. Set BACKUP_DATABASE_URL to the URL of the role that owns"
            " them. If you back up in another way, set NIGHTLY_BACKUP=false."
        )
    return [
        str(find_pg_dump(major)),
        f"--encoding={encoding if encoding == 'SQL_ASCII' else 'UTF8'}",  # SQL_ASCII may have bytes that are no text
        f"--schema={inventory.schema}",  # --table would leave out our functions
        *(f"--exclude-table={each.identifier}" for each in inventory.others if each.is_relation),
        f"--exclude-table={inventory.schema}.{STAGING_TABLES}",
        f"--exclude-table-data={inventory.schema}.{PHOTOS_TABLE}",
    ]


def refuse_pooler(database: BaseDatabaseWrapper) -> None:
    """Raises BackupError if the connection goes through a pooler in transaction mode.

    pg_dump and its scripts empty the search path of their session, which a pooler would then hand to others.
    """
    if shares_sessions(database):
        raise BackupError(
            "Backup and restore cannot run through a pooler in transaction mode, since they would break its other"
            " connections. Set BACKUP_DATABASE_URL to the URL of the database server itself."
        )


def _find_site_schema() -> str:
    """Asks with DATABASE_URL, since the role for backups may have another search path."""
    with closing(connection.copy()) as site, site.cursor() as cursor:
        cursor.execute(f"SELECT {SCHEMA}")
        return cursor.fetchone()[0] or ""


def check_folder() -> None:
    """Raises BackupError if this user cannot write to BACKUP_FOLDER, or cannot create it. Leaves nothing behind."""
    wanted = settings.BACKUP_FOLDER.absolute()
    nearest = next(path for path in (wanted, *wanted.parents) if os.path.lexists(path))
    try:
        tempfile.TemporaryFile(dir=nearest).close()
    except OSError as error:
        raise _explain_unwritable(error) from None


def _explain_unwritable(error: OSError) -> BackupError:
    message = f"Cannot write to {settings.BACKUP_FOLDER}: {error.strerror}."
    if not isinstance(error, PermissionError):
        return BackupError(f"{message} Choose another BACKUP_FOLDER.")
    command = f"install -d -m 700 -o {os.geteuid()} {shlex.quote(str(settings.BACKUP_FOLDER))}"
    return BackupError(
        f"{message} Choose another BACKUP_FOLDER, or run this as root (on the host, for a mounted folder): {command}"
    )


@contextmanager
def _locked_folder(on_progress: OnProgress) -> Iterator[int]:
    """Waits for other backups, which write to the same unfinished file. Yields the lock's file descriptor."""
    try:
        settings.BACKUP_FOLDER.mkdir(parents=True, exist_ok=True, mode=0o700)
        lock = os.open(settings.BACKUP_FOLDER, os.O_RDONLY)
        try:
            while not _try_lock(lock):
                on_progress(0)
                time.sleep(POLL_SECONDS)
            _unfinished().unlink(missing_ok=True)  # left by a crash
            yield lock
        finally:
            os.close(lock)
    except OSError as error:
        raise _explain_unwritable(error) from None


def _try_lock(lock: int) -> bool:
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def _unfinished() -> Path:
    return Path(settings.BACKUP_FOLDER, ".unfinished.dump")


def _dump(database: BaseDatabaseWrapper, pg_dump: Sequence[str], name: str, lock: int, on_progress: OnProgress) -> Path:
    unfinished = _unfinished()
    # The time of the start, since pg_dump saves the data as it is then. A backup of the same second must stay.
    while (path := unfinished.with_name(f"{datetime.now(UTC):{name}}")).exists():
        time.sleep(POLL_SECONDS)
    options = ["--format=custom", "--no-owner", "--no-acl", "--no-password"]
    _check_room()
    unfinished.touch(mode=0o600)  # it contains people's data
    try:
        with tempfile.TemporaryFile("w+", errors="replace") as errors:
            command = [*pg_dump, *options, f"--file={unfinished}"]
            # pg_dump holds the lock too, in case it outlives this process.
            process = subprocess.Popen(command, env=environment_for(database), stderr=errors, pass_fds=[lock])  # noqa: S603
            if _watch(process, on_progress):
                _check_room()
                errors.seek(0)
                raise BackupError(f"pg_dump failed: {errors.read().strip()}")
        unfinished.rename(path)
        os.fsync(lock)  # the new name, before older backups are deleted
    finally:
        unfinished.unlink(missing_ok=True)
    return path


def _watch(process: subprocess.Popen[bytes], on_progress: OnProgress) -> int:
    """Returns pg_dump's exit code. Ends it if the disk gets too full, or if `on_progress` raises."""
    try:
        while True:
            with suppress(subprocess.TimeoutExpired):
                return process.wait(POLL_SECONDS)
            _check_room()
            on_progress(_unfinished().stat().st_size)
    finally:
        process.kill()
        process.wait()


def _check_room() -> None:
    space = measure_folder(settings.BACKUP_FOLDER)
    if space.free < min(RESERVE_SHARE * space.total, RESERVE_BYTES):
        raise BackupError(
            f"The disk of {settings.BACKUP_FOLDER} is too full for a backup: only {format_bytes(space.free)} would be"
            " left. Free some space, or choose another BACKUP_FOLDER."
        )
