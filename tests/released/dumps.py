"""Restores the databases of the releases, and lets them live at the time of their dumps.

By the real calendar, their snoozes would end and their prices would lapse, and jobs would have years to catch up on.
"""

import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from functools import cache

import psycopg
import pytest
from django.db import connection
from django.utils import timezone

from tests.helpers import database_clock, databases
from tests.helpers.feeds.server import database_url
from tests.released import HERE
from winecellar.embedded_postgres import Cluster

SECRET_KEY = "released-sample-site-fedcba9876543210fedcba9876543210"  # opens the channels in the dumps


def restore(release: str, url: str) -> None:
    """Restores it with the newest pg_restore there is, past the settings that an older server does not know."""
    script = _read_script(release).replace("SET transaction_timeout = 0;\n", "")
    command = [Cluster(major=18).bin / "psql", "--quiet", "--output=/dev/null", "--set=ON_ERROR_STOP=1", url]
    subprocess.run(command, check=True, input=f"SET synchronous_commit = off;\n{script}", text=True)


@contextmanager
def at_its_time(url: str) -> Iterator[dict[str, str]]:
    """Lets the clocks of a restored database, and Django's, run on from its last message. Open sessions keep theirs.

    Yields the variables that give another process the same clock.
    """
    with psycopg.connect(url, autocommit=True) as session:
        [(last_message_at,)] = session.execute("SELECT max(published_at) FROM jobs_message")
        database_clock.install(session)
        database_clock.move(session, last_message_at)
        [(ahead,)] = session.execute("SELECT current_setting('test.clock_ahead')::interval")
        for setting in ("search_path", "test.clock_ahead"):
            session.execute(f'ALTER DATABASE "{session.info.dbname}" SET {setting} FROM CURRENT')
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(timezone, "now", lambda: datetime.now(UTC) + ahead)
        yield move_clock_by(ahead)


def move_clock_by(ahead: timedelta) -> dict[str, str]:
    """Returns the variables that move Django's clock in another process."""
    return {"PYTHONPATH": str(HERE / "moved_clock"), "CLOCK_AHEAD_SECONDS": str(ahead.total_seconds())}


@contextmanager
def connect_to(release: str) -> Iterator[None]:
    """Leads the default connection to a copy of the release's database, at its time and not migrated yet."""
    tests = connection.settings_dict["NAME"]
    name = f"released_{tests}"
    with connection.cursor() as cursor:
        cursor.execute(f'DROP DATABASE IF EXISTS "{name}" WITH (FORCE)')
        cursor.execute(f'CREATE DATABASE "{name}"')
    url = database_url().replace(f"/{tests}", f"/{name}", 1)
    restore(release, url)
    try:
        with databases.connected_to(name), at_its_time(url):
            yield
    finally:
        with connection.cursor() as cursor:
            cursor.execute(f'DROP DATABASE "{name}" WITH (FORCE)')


@cache
def list_migrations(release: str) -> set[tuple[str, str]]:
    """Returns the app and name of each migration that the release has applied."""
    rows = _read_script(release, "--data-only", "--table=django_migrations")
    return set(re.findall(r"(?m)^\d+\t(\w+)\t(\w+)\t", rows))


def _read_script(release: str, *options: str) -> str:
    dump = HERE / release / "database.dump"
    command = [Cluster(major=18).bin / "pg_restore", "--no-owner", "--no-privileges", *options, "--file=-", dump]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout
