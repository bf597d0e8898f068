"""Runs SQL on Django's connection, one statement at a time, where the ORM does not fit."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from datetime import datetime, timedelta
from typing import Any

from django.db import DEFAULT_DB_ALIAS, OperationalError, connection, connections, transaction
from psycopg.rows import namedtuple_row
from psycopg.sql import Composed

from jobs.conf import settings
from jobs.lib.database.errors import ran_out_of_time, sqlstate
from jobs.lib.database.vendor import require_postgres
from jobs.lib.logs import Logger

log = Logger(__name__)


Statement = str | Composed
Parameters = Sequence[Any] | Mapping[str, Any] | None


def execute(sql: Statement, params: Parameters = None) -> int:
    """Runs a statement and returns how many rows it changed."""
    require_postgres()
    with connection.cursor() as cursor:
        cursor.execute(sql, params)
        return int(cursor.rowcount)


def fetch_tuples(sql: Statement, params: Parameters = None, *, using: str = DEFAULT_DB_ALIAS) -> list[tuple[Any, ...]]:
    """Runs a query and returns its rows. `using` is a replica's alias, as `router.db_for_read(model)` returns it."""
    require_postgres()
    with connections[using].cursor() as cursor:
        cursor.execute(sql, params)
        return list(cursor.fetchall())


def fetch_value(sql: Statement, params: Parameters = None) -> Any:
    """Runs a query and returns the first column of its only row."""
    [row] = fetch_tuples(sql, params)
    return row[0]


def now() -> datetime:
    """Returns the time of the database, which counts wherever times are compared with stored ones."""
    time: datetime = fetch_value("SELECT clock_timestamp()")
    return time


def fetch_all(sql: Statement, params: Parameters = None, *, using: str = DEFAULT_DB_ALIAS) -> list[Any]:
    """Runs a query and returns its rows as named tuples, so that callers read columns by name."""
    require_postgres()
    with connections[using].cursor() as cursor:
        cursor.cursor.row_factory = namedtuple_row
        cursor.execute(sql, params)
        return list(cursor.fetchall())


@contextmanager
def joining_whole_tables() -> Iterator[None]:
    """Opens a transaction whose joins read each side once, for statements that compare many rows with many others.

    With stale statistics the planner may expect a single row on one side, and read the other side anew for each.
    """
    with transaction.atomic():
        execute("SET LOCAL enable_nestloop = off; SET LOCAL jit = off")  # a disabled step counts as worth compiling
        yield
        execute("SET LOCAL enable_nestloop TO DEFAULT")


@contextmanager
def time_limited(limit: timedelta) -> Iterator[None]:
    """Opens a transaction in which the server ends a statement that runs, or waits for a lock, for too long.

    Monitoring uses it, so that a locked table or a slow statement stops nothing but its own part.
    """
    with transaction.atomic():
        limits = [f"{each.total_seconds()}s" for each in (limit, settings.MONITORING_LOCK_LIMIT)]
        fetch_tuples("SELECT set_config('statement_timeout', %s, true), set_config('lock_timeout', %s, true)", limits)
        yield


def finishes_in_time(name: str, action: Callable[[], object], *, limit: timedelta) -> bool:
    """Runs an action in a `time_limited` transaction. Returns False, and logs its name, if that ended it."""
    try:
        with time_limited(limit):
            action()
    except OperationalError as error:
        if not ran_out_of_time(error):
            raise
        log.warning("database.time_limit", action=name, sqlstate=sqlstate(error))
        return False
    return True
