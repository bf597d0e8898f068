"""Checks whether a streaming replica answers, and whether it is recent enough to read from.

The lag is not taken from the replica, which does not know that it is cut off. Instead we note the primary's log
position and the time: a replica that has replayed the position is no older than that.
"""

from __future__ import annotations

import selectors
import threading
import time
from collections import deque
from enum import Enum
from typing import Any

import structlog
from django.conf import settings
from django.db import Error, OperationalError, connections
from psycopg.pq import ExecStatus

from jobs.lib.database import fetch_value, sqlstate

log = structlog.get_logger(__name__)

# NULL for a server that was promoted, and is no longer a replica.
REPLAYED = b"SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() - '0/0' END"
# The insert position includes commits that are not flushed yet, as with synchronous_commit = off.
WRITTEN = "SELECT pg_current_wal_insert_lsn() - '0/0'"
UNKNOWN_LAG = "not checked recently"  # the first request after a quiet time notes a position for the next
RECOVERY_CONFLICT = "40001"  # the query needed rows that the primary has removed; the next one may succeed


def primary_position() -> int:
    """Returns the primary's current log position, which includes all finished commits: 1 query."""
    return int(fetch_value(WRITTEN))


class NoAnswerInTimeError(OperationalError):
    """The replica accepts connections, but does not answer."""


class LagStatus(Enum):
    FRESH = "fresh"  # has everything that was committed `limit` seconds ago
    STALE = "stale"  # lacks some of it
    UNKNOWN = "unknown"


class ReplicaLagEstimate:
    """Estimates the lag from positions of the primary's log. All times are seconds of the same monotonic clock."""

    def __init__(self) -> None:
        self._marks: deque[tuple[int, float]] = deque()
        self._as_of: float | None = None

    def mark(self, position: int, at: float) -> None:
        """Notes the primary's log position at a time."""
        self._marks.append((position, at))

    def check(self, *, replayed: int, now: float, limit: float) -> LagStatus:
        is_stale = False
        while self._marks:
            position, at = self._marks[0]
            if position <= replayed:
                self._as_of = at
            elif now - at > limit:
                is_stale = True
            else:
                break
            self._marks.popleft()
        if self._as_of is not None and now - self._as_of <= limit:
            return LagStatus.FRESH
        return LagStatus.STALE if is_stale else LagStatus.UNKNOWN


class Replica:
    """A replica's state, shared by the threads of a process. Each thread has a connection of its own."""

    def __init__(self, alias: str, clock: Any = time.monotonic) -> None:
        self.alias = alias
        self._clock = clock
        self._lock = threading.Lock()
        self._lag = ReplicaLagEstimate()
        self._marked_at = -float("inf")
        self._retry_at = -float("inf")
        self.unused_because = UNKNOWN_LAG  # "" for a replica in use
        self._was_reported = False

    def has_replayed(self, position: int) -> bool:
        """Returns whether the replica has this log position, and everything committed REPLICA_MAX_LAG ago.

        Asks it once and within time limits. After a failure it returns False for a while without asking.
        """
        if not self._should_query():
            return False
        self._mark_position()
        try:
            replayed = self._query_position()
        except Error as error:
            self.report_failure(error)
            return False
        if replayed is None:
            self._pause("promoted")
            return False
        return self._is_recent(replayed) and replayed >= position

    def report_failure(self, error: Error) -> None:
        """Closes the connection after a failed query, and pauses the replica for all threads."""
        connections[self.alias].close()
        if sqlstate(error) != RECOVERY_CONFLICT:
            self._pause(type(error).__name__)

    def _should_query(self) -> bool:
        """Returns whether to query the replica. After a failure only one thread retries; the others skip it."""
        with self._lock:
            now = self._clock()
            if now < self._retry_at:
                return False
            if self.unused_because:
                self._retry_at = now + settings.REPLICA_RETRY_AFTER.total_seconds()
            return True

    def _mark_position(self) -> None:
        with self._lock:
            now = self._clock()
            if now - self._marked_at < settings.REPLICA_MARK_INTERVAL.total_seconds():
                return
            self._marked_at = now
        position = primary_position()
        with self._lock:
            self._lag.mark(position, now)

    def _query_position(self) -> int | None:
        """Tries a second connection if the first one is dead, as after a restart of the replica."""
        if connections[self.alias].connection is not None:
            try:
                return self._query_once()
            except NoAnswerInTimeError:
                raise
            except OperationalError:
                connections[self.alias].close()
        return self._query_once()

    def _query_once(self) -> int | None:
        connections[self.alias].ensure_connection()
        with connections[self.alias].wrap_database_errors:
            return _query_within(connections[self.alias].connection, settings.REPLICA_ANSWER_TIME.total_seconds())

    def _is_recent(self, replayed: int) -> bool:
        with self._lock:
            limit = settings.REPLICA_MAX_LAG.total_seconds()
            lag = self._lag.check(replayed=replayed, now=self._clock(), limit=limit)
            self._retry_at = -float("inf")
            if lag is LagStatus.STALE:
                self._set_unused("lags")
            elif lag is LagStatus.FRESH:
                self.unused_because = ""
                if self._was_reported:
                    self._was_reported = False
                    log.info("replica.available", replica=self.alias)
            else:
                self.unused_because = self.unused_because or UNKNOWN_LAG
        return lag is LagStatus.FRESH

    def _pause(self, reason: str) -> None:
        with self._lock:
            self._retry_at = self._clock() + settings.REPLICA_RETRY_AFTER.total_seconds()
            self._set_unused(reason)

    def _set_unused(self, reason: str) -> None:
        if not (self._was_reported and self.unused_because == reason):
            self._was_reported = True
            log.warning("replica.unavailable", replica=self.alias, why=reason)
        self.unused_because = reason


def _query_within(raw_connection: Any, seconds: float) -> int | None:
    """Returns the replayed position. Raises OperationalError, Django's or psycopg's.

    The time limit is ours, since a frozen server keeps its connections open.
    """
    server, deadline = raw_connection.pgconn, time.monotonic() + seconds
    server.send_query(REPLAYED)
    with selectors.DefaultSelector() as selector:
        selector.register(server.socket, selectors.EVENT_READ)
        while server.flush() or server.is_busy():
            remaining = deadline - time.monotonic()
            if remaining <= 0:
                raise NoAnswerInTimeError("no answer in time")
            selector.select(remaining)
            server.consume_input()
    position = None
    while result := server.get_result():
        if result.status != ExecStatus.TUPLES_OK:
            raise OperationalError("no answer")
        text = result.get_value(0, 0)
        position = None if text is None else int(text)
    return position
