"""Lets a project's code wait inside the call that connects, when the default database refuses the connection.

A task may have sent an email before its first query, so it must not start again. Any other database raises its error at
once: the queue works without it, and a task that waited would keep its slot and its locks.

Django has no hook for a failed connection, so the queue's processes wrap `BaseDatabaseWrapper.connect`, which all
backends share. jobs/checks/libraries.py checks that it exists.
"""

from __future__ import annotations

import os
import random
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, NamedTuple

from django.db import DEFAULT_DB_ALIAS, connections
from django.db.backends.base.base import BaseDatabaseWrapper

from jobs.conf import settings
from jobs.lib.database.errors import describe_error, is_out_of_connections
from jobs.lib.logs import Logger

log = Logger(__name__)
SHORTEST_PAUSE, LONGEST_PAUSE = 0.1, 2.0  # seconds between two tries
_current_wait: ContextVar[ConnectionWait | None] = ContextVar("connection_wait", default=None)


class RefusedConnection(NamedTuple):
    reason: str
    is_shortage: bool  # the database runs, but has no free connection
    is_first: bool  # of this call of the project's code
    seconds: float  # that this try and the pause after it add to the wait


class ConnectionWait:
    """The waiting of one call of a project's code. `on_refusal` is called before each pause, and may raise."""

    def __init__(self, on_refusal: Callable[[RefusedConnection], None]) -> None:
        self.seconds = 0.0  # so far, with the current pause
        self._on_refusal = on_refusal
        self._counted_until = 0.0
        self._pid = os.getpid()
        self._has_ended = False
        self._lock = threading.Lock()  # async code shares its context with other threads

    def call(self, function: Callable[..., Any], *arguments: object) -> Any:
        token = _current_wait.set(self)
        try:
            return function(*arguments)
        finally:
            _current_wait.reset(token)
            with self._lock:
                self._has_ended = True

    def pause(self, database: BaseDatabaseWrapper, error: Exception, *, tried_at: float) -> bool:
        """Waits until the next try. Returns False if there is none, and the code gets the error."""
        if os.getpid() != self._pid or self.seconds >= _patience(database, error):
            return False
        longest = min(SHORTEST_PAUSE + self.seconds, LONGEST_PAUSE)
        pause = random.uniform(longest / 2, longest)  # noqa: S311
        with self._lock:
            if self._has_ended:
                return False
            until = max(time.monotonic() + pause, self._counted_until)
            refusal = RefusedConnection(
                describe_error(error),
                is_shortage=is_out_of_connections(error),
                is_first=not self.seconds,
                seconds=until - max(tried_at, self._counted_until),
            )
            self._counted_until = until
            self.seconds += refusal.seconds
            self._on_refusal(refusal)
        if refusal.is_first:
            log.warning("connection.waiting", reason=refusal.reason)
        time.sleep(pause)
        return True


def _patience(database: BaseDatabaseWrapper, error: Exception) -> float:
    """Returns the seconds after which a call stops waiting.

    Tasks that are connected to another database of the same server may have filled it, and be waiting for each other.
    They give up sooner, and at different times, so that the first one makes room for the others.
    """
    held = [_server_of(other) for other in connections.all(initialized_only=True) if other.connection is not None]
    if is_out_of_connections(error) and _server_of(database) in held:
        return random.uniform(0.5, 1.0) * settings.OUTAGE_LONGEST_WAIT.total_seconds()  # noqa: S311
    return settings.OUTAGE_RETRY_PERIOD.total_seconds()


def _server_of(database: BaseDatabaseWrapper) -> tuple[str, str]:
    given, options = database.settings_dict, database.settings_dict["OPTIONS"]
    return given["HOST"] or options.get("host", ""), str(given["PORT"] or options.get("port", ""))


def current_wait() -> ConnectionWait | None:
    """Returns the waiting of the call that is running, or None if a refused connection raises its error at once."""
    return _current_wait.get()


def running_time() -> float:
    """Returns the time of a monotonic clock that leaves out this call's waits for a connection."""
    wait = _current_wait.get()
    return time.monotonic() - (wait.seconds if wait else 0.0)


@contextmanager
def no_connection_wait() -> Iterator[None]:
    """Lets a refused connection raise its error at once, for code that can do without the database."""
    token = _current_wait.set(None)
    try:
        yield
    finally:
        _current_wait.reset(token)


@contextmanager
def retrying_refused_connections() -> Iterator[None]:
    """Lets ConnectionWait take effect in this process. Other code gets its errors as before."""
    connect = BaseDatabaseWrapper.connect

    def connect_or_wait(database: Any) -> None:
        while True:
            tried_at = time.monotonic()
            try:
                with no_connection_wait():  # `serve` calls other commands, so `connect` may be wrapped already
                    return connect(database)
            except database.Database.OperationalError as error:
                is_refused = database.connection is None  # otherwise it broke while Django was setting it up
                wait = _current_wait.get() if database.alias == DEFAULT_DB_ALIAS else None
                if not (is_refused and wait and wait.pause(database, error, tried_at=tried_at)):
                    raise

    BaseDatabaseWrapper.connect = connect_or_wait  # type: ignore[method-assign,assignment]
    try:
        yield
    finally:
        BaseDatabaseWrapper.connect = connect  # type: ignore[method-assign]
