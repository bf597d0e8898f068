"""Notices that the database is unavailable, logs the outage once, and computes the pauses until it is back."""

from __future__ import annotations

import os
import random
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any

import psycopg
from django.db import Error, connection, connections

from jobs.conf import settings
from jobs.lib.database.errors import (
    BUSY_CODES,
    SETUP_CODES,
    connection_is_lost,
    database_is_unavailable,
    describe_error,
    disk_is_full,
    is_out_of_connections,
    is_unavailable,
    sqlstate,
)
from jobs.lib.database.statements import fetch_value
from jobs.lib.logs import Logger

log = Logger(__name__)


class Outage:
    """Logs why this process cannot use the database, once, and when it can again, once.

    Its threads report errors and successes. The outage ends when each that met an error has succeeded.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._failing: set[str] = set()
        self._began_at = self._ended_at = float("-inf")
        self._needs_new_connection = False
        self._logged_codes: set[str | None] = set()  # of this outage
        self.disk_full_at = float("-inf")  # by time.monotonic(): the last error that said so
        self.out_of_connections_at = float("-inf")  # likewise

    def failed(self, thread: str, error: BaseException, *, worked_at: float = float("inf")) -> None:
        """Records a thread's database error.

        `worked_at`: when the thread last used the database. Its connection may have broken in the outage before.
        """
        if disk_is_full(error):
            self.disk_full_at = time.monotonic()
        if is_out_of_connections(error):
            self.out_of_connections_at = time.monotonic()
        if sqlstate(error) in BUSY_CODES:
            log.warning("database.busy", reason=describe_error(error), sqlstate=sqlstate(error))
            return
        # A server that answers again but is read-only or full is a new cause, also during an outage.
        is_refusal = database_is_unavailable(error) and not connection_is_lost(error)
        with self._lock:
            if not self._failing:
                if worked_at < self._ended_at:
                    return
                self._began_at = time.monotonic()
                self._needs_new_connection = sqlstate(error) == "53300" or connection_is_lost(error)
                is_bug = isinstance(error, Error) and not is_unavailable(error) and sqlstate(error) not in SETUP_CODES
                log.error(
                    "database.unavailable",
                    reason=describe_error(error),
                    sqlstate=sqlstate(error),
                    exc_info=error if is_bug else None,
                )
                self._logged_codes = {sqlstate(error)}
            elif is_refusal and sqlstate(error) not in self._logged_codes:
                self._logged_codes.add(sqlstate(error))
                log.error("database.unavailable", reason=describe_error(error), sqlstate=sqlstate(error))
            self._failing.add(thread)

    def succeeded(self, thread: str) -> None:
        if thread not in self._failing:
            return
        with self._lock:
            self._failing.discard(thread)
            if not self._failing:
                self._ended_at = time.monotonic()
                log.warning("database.available", after_seconds=round(self._ended_at - self._began_at, 1))

    def check(self, thread: str, is_migrated: Callable[[], bool]) -> None:
        """Ends the outage after a request, if the database accepts changes, and connections if those were the cause.

        Makes no query unless the thread has met an outage.
        """
        if thread not in self._failing or connection.connection is None:
            return
        if self._needs_new_connection and getattr(connection, "opened_at", 0.0) < self._began_at:
            return
        with suppress(Error):
            if is_migrated() and fetch_value("SELECT current_setting('transaction_read_only')") == "off":
                self.succeeded(thread)

    def forget(self) -> None:
        """Resets the state after a fork, since the parent's threads can no longer report success."""
        self.__init__()  # type: ignore[misc]


outage = Outage()
if hasattr(os, "register_at_fork"):  # not on Windows
    os.register_at_fork(after_in_child=outage.forget)


def set_session_timeouts(connection: Any, **_: Any) -> None:
    """Sets the server's TCP timeouts for a new network session.

    They are not sent as options of the connection, because poolers refuse those.
    """
    database, timeouts = connection.connection, settings.DATABASE_SESSION
    if not timeouts or connection.vendor != "postgresql" or database.info.host.startswith(("/", "@")):
        return
    calls = ", ".join("set_config(%s, %s, false)" for _ in timeouts)
    with connection.wrap_database_errors:
        database.execute(f"SELECT {calls}", [str(part) for pair in timeouts.items() for part in pair])


class Recovery:
    """Computes the pauses of one loop after its errors.

    After a database error the first pause is short and each further one twice as long, with jitter, so that processes
    do not all reconnect at once. After any other error, which is a bug of ours, it is always the same.
    """

    SHORTEST, LONGEST, AFTER_BUG = 0.1, 5.0, 1.0  # seconds

    def __init__(self, loop: str) -> None:
        self._loop = loop
        self._thread = f"{loop} {id(self)}"
        self._next = self.SHORTEST
        self._worked_at = float("inf")

    def succeeded(self) -> None:
        self._next = self.SHORTEST
        self._worked_at = time.monotonic()
        outage.succeeded(self._thread)

    def failed(self, error: Exception) -> float:
        """Logs the error, closes this thread's connection, and returns the seconds to wait."""
        close_connection()
        if not isinstance(error, Error | psycopg.Error):
            log.error(f"{self._loop}.failed", exc_info=error)
            return self.AFTER_BUG
        log.debug(f"{self._loop}.database_error", error=type(error).__name__, sqlstate=sqlstate(error))
        outage.failed(self._thread, error, worked_at=self._worked_at)
        self._worked_at = float("inf")
        pause = random.uniform(self._next / 2, self._next)  # noqa: S311
        self._next = min(2 * self._next, self.LONGEST)
        return pause


def close_connection() -> None:
    """Closes this thread's connections to all databases, also those that are broken."""
    for database in connections.all(initialized_only=True):
        try:
            database.close()
        except Error:
            database.connection = None
