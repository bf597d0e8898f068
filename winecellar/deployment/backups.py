"""Saves the database to files and restores them, with the programs of Postgres: `manage.py backup` and `restore`."""

from __future__ import annotations

import fcntl
import os
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from pathlib import Path

from django.conf import settings
from django.db import connection
from psycopg.pq import Conninfo

from jobs.lib.database import fetch_value
from winecellar import embedded_postgres

FILE_NAME = "winecellar-%Y-%m-%d-%H%M%S.dump"
OTHER_SESSIONS = """
SELECT count(*) FROM pg_stat_activity
WHERE datname = current_database() AND pid <> pg_backend_pid() AND backend_type = 'client backend'
"""


class BackupError(Exception):
    """Nothing was saved or restored; the message says why."""


def find_backups() -> dict[Path, datetime]:
    """Returns the files of `save_backup` with their times, the newest last. Leaves out files with other names."""
    found = {}
    for path in sorted(settings.BACKUP_FOLDER.glob("*.dump")):
        with suppress(ValueError):
            found[path] = datetime.strptime(path.name, FILE_NAME).replace(tzinfo=UTC)
    return found


def save_backup(*, keep: int) -> Path:
    """Writes a new file and deletes all but the newest `keep`. Roles and rights are not in it."""
    folder: Path = settings.BACKUP_FOLDER
    try:
        folder.mkdir(parents=True, exist_ok=True, mode=0o700)
        with _locked(folder):
            unfinished = folder / ".unfinished.dump"
            unfinished.touch(mode=0o600)  # it contains people's data
            path = folder / f"{datetime.now(UTC):{FILE_NAME}}"  # pg_dump saves the data as it is at its start
            _run("pg_dump", "--format=custom", "--no-owner", "--no-acl", f"--file={unfinished}")
            unfinished.rename(path)
            for outdated in list(find_backups())[:-keep]:
                outdated.unlink()
    except OSError as error:
        raise BackupError(f"Cannot write to {folder}: {error.strerror}. Choose another BACKUP_FOLDER.") from None
    return path


@contextmanager
def _locked(folder: Path) -> Iterator[None]:
    """Waits for other backups, which write to the same unfinished file."""
    lock = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield
    finally:
        os.close(lock)


def restore_backup(path: Path) -> None:
    """Replaces everything in the database in one transaction, so that after an error nothing has changed."""
    try:
        path.open("rb").close()
    except OSError as error:
        raise BackupError(f"Cannot read {path.absolute()}: {error.strerror}.") from None
    sessions = fetch_value(OTHER_SESSIONS)
    if sessions:
        raise BackupError(f"Stop the site first: {sessions} of its connections to the database are open.")
    connection.close()
    command = [find_program("psql"), "--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1", "--output=/dev/null"]
    environment = _environment() | {"PGOPTIONS": "-c client_min_messages=warning"}
    with subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stderr=subprocess.PIPE) as psql:  # noqa: S603
        assert psql.stdin and psql.stderr
        problem = ""
        try:
            psql.stdin.write(b"BEGIN; DROP SCHEMA public CASCADE; CREATE SCHEMA public;\n")
            psql.stdin.flush()
            _run("pg_restore", "--no-owner", "--no-acl", "--file=-", str(path), output=psql.stdin.fileno())
            psql.stdin.write(b"COMMIT;\n")
        except (BackupError, BrokenPipeError) as error:  # without the COMMIT, the end of the input rolls back
            problem = str(error)
        with suppress(BrokenPipeError):
            psql.stdin.close()
        errors = psql.stderr.read().decode(errors="replace").strip()
    if psql.returncode or problem:
        raise BackupError(f"Nothing was restored. {errors or problem}")


def find_program(name: str) -> str:
    """Returns the path of one of Postgres's programs: of the embedded server, or of the operating system's packages."""
    if not os.environ.get("DATABASE_URL"):
        return str(embedded_postgres.default().bin / name)
    if path := shutil.which(name):
        return path
    raise BackupError(f"{name} is not installed. On Debian, run apt-get install postgresql-client")


def _run(name: str, *arguments: str, output: int | None = None) -> None:
    command = [find_program(name), *arguments]
    done = subprocess.run(command, env=_environment(), stdout=output, stderr=subprocess.PIPE, check=False)  # noqa: S603
    if done.returncode:
        raise BackupError(f"{name} failed: {done.stderr.decode(errors='replace').strip()}")


def _environment() -> dict[str, str]:
    """Names the database for libpq. A password among the arguments would be visible to other users."""
    parameters = connection.get_connection_params()
    names = {option.keyword.decode(): option.envvar.decode() for option in Conninfo.get_defaults() if option.envvar}
    own = {names[key]: str(value) for key, value in parameters.items() if key in names and key != "options"}
    return {**os.environ, **own}
