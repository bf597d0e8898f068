"""Runs the effects of one consumer in threads, and looks after the database connections that they open.

Guarantee: there are no more threads than effects have run at once, and no effect gets a connection that broke before
it began. An idle thread ends, so CONN_MAX_AGE keeps a connection only while effects follow each other.
"""

from __future__ import annotations

import select
import threading
import time
from collections.abc import Callable
from concurrent.futures import Executor, Future
from contextlib import suppress
from functools import partial
from queue import Empty, SimpleQueue
from typing import Any

import psycopg
from django.db import Error
from django.db.backends.signals import connection_created
from django.dispatch import receiver
from psycopg.pq import ExecStatus, TransactionStatus

from jobs.lib import contexts
from jobs.lib.database import close_connection

IDLE_SECONDS = 2.0
# For so long after a connection has answered, a look at its socket replaces the round trip before each effect. Only a
# silent failover escapes that look, and a worker claims nothing for far longer after one.
TRUST_SECONDS = 2.0
Work = tuple[Future[Any], Callable[[], Any]]


class _ThisThread(threading.local):
    def __init__(self) -> None:
        self.databases: set[Any] = set()  # asking Django for them would cost as much as the rest of a quick effect
        self.answered_at: dict[Any, float] = {}


_this_thread = _ThisThread()


@receiver(connection_created)
def _note_connection(connection: Any, **_: Any) -> None:
    _this_thread.databases.add(connection)


class EffectThreads(Executor):
    """Starts each effect at once, in an idle thread or a new one."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._work: SimpleQueue[Work | None] = SimpleQueue()  # None ends a thread
        self._lock = threading.Lock()
        self._idle = 0  # threads that wait, and for which no work is on its way
        self._is_closed = False

    def submit(self, function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
        if self._is_closed:
            raise RuntimeError("the consumer starts no more effects")
        if not self._take_idle():
            threading.Thread(target=self._serve, name=self._name, daemon=True).start()
        future: Future[Any] = Future()
        self._work.put((future, partial(function, *args, **kwargs)))
        return future

    def shutdown(self, wait: bool = False, *, cancel_futures: bool = False) -> None:
        """Ends the idle threads, and waits for none."""
        self._is_closed = True
        while self._take_idle():
            self._work.put(None)

    def _serve(self) -> None:
        contexts.keep_cache_clients()
        while work := self._next_work():
            future, function = work
            try:
                finish = partial(future.set_result, with_usable_connections(function))
            except BaseException as error:
                finish = partial(future.set_exception, error)
            with self._lock:
                self._idle += 1  # before the consumer learns that it may start another effect
            finish()
        close_connection()

    def _next_work(self) -> Work | None:
        while True:
            with suppress(Empty):
                return self._work.get(timeout=IDLE_SECONDS)
            if self._take_idle():
                return None

    def _take_idle(self) -> bool:
        with self._lock:
            has_idle = self._idle > 0
            self._idle -= has_idle
            return has_idle


def with_usable_connections(function: Callable[[], Any]) -> Any:
    """Calls a function as Django calls a view, always with a health check of the connections that were kept."""
    if not all(_is_usable(database) for database in _open_connections()):
        close_connection()
    try:
        return function()
    finally:
        for database in _open_connections():
            with suppress(Error, psycopg.Error):  # the effect has happened all the same
                _end_unfinished_work(database)
            with suppress(Error):
                database.close_if_unusable_or_obsolete()


def _end_unfinished_work(database: Any) -> None:
    """Stops a statement that an effect has abandoned, and frees the locks of a transaction that it has left open."""
    session = database.connection
    if not isinstance(session, psycopg.Connection) or session.pgconn.transaction_status == TransactionStatus.IDLE:
        return
    if session.pgconn.transaction_status == TransactionStatus.ACTIVE:  # as after an error from a signal's handler
        session.cancel_safe()
    session.pgconn.exec_(b"ROLLBACK")  # first waits for the end of the statement
    database.close()


def is_in_atomic_block() -> bool:
    """Returns whether an effect has left an `atomic` block open. Django cannot repair such a connection."""
    return any(database.in_atomic_block for database in _this_thread.databases)


def _is_usable(database: Any) -> bool:
    """Returns whether a connection answers, and has no transaction that an earlier effect has left open."""
    if not isinstance(database.connection, psycopg.Connection):
        return bool(database.is_usable())
    session = database.connection.pgconn
    try:
        if session.transaction_status != TransactionStatus.IDLE:
            return False
        has_just_answered = time.monotonic() < _this_thread.answered_at.get(database, 0.0) + TRUST_SECONDS
        if has_just_answered and _is_silent(session.socket):
            return True
        answer = session.exec_(b"")  # the same round trip as Django's check, without the cost of a cursor
    except psycopg.Error:
        return False
    _this_thread.answered_at[database] = time.monotonic()
    return answer.status == ExecStatus.EMPTY_QUERY


def _is_silent(socket: int) -> bool:
    """Returns whether nothing has arrived. A server that ends a session says so, or closes the socket."""
    if not hasattr(select, "poll"):  # Windows
        return False
    poller = select.poll()
    poller.register(socket, select.POLLIN)
    return not poller.poll(0)


def _open_connections() -> list[Any]:
    return [database for database in _this_thread.databases if database.connection is not None]
