"""A second database session for tests: what another process would do meanwhile."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any, TypeVar

from django.db import connection, transaction

from tests.helpers.time_limits import WAIT_TIMEOUT

Answer = TypeVar("Answer")


class Elsewhere:
    """Another process, as far as the database can tell: a thread with a connection of its own."""

    def __init__(self) -> None:
        self._thread = ThreadPoolExecutor(1)

    def start(self, act: Callable[[], Answer]) -> Future[Answer]:
        return self._thread.submit(act)

    def run(self, act: Callable[[], Answer]) -> Answer:
        return self.start(act).result(WAIT_TIMEOUT)

    def close(self) -> None:
        self._thread.submit(_close_connection).result(WAIT_TIMEOUT)
        self._thread.shutdown()


def _close_connection() -> None:
    connection.close()  # of the thread that runs this


@contextmanager
def elsewhere() -> Iterator[Elsewhere]:
    other = Elsewhere()
    try:
        yield other
    finally:
        other.close()


def waits_for_a_lock() -> bool:
    """Returns whether any session of this database does."""
    with connection.cursor() as cursor:
        cursor.execute("SELECT pg_stat_clear_snapshot()")
        cursor.execute("SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'")
        return cursor.rowcount > 0


class Open:
    """A transaction in another session that stays open after `act`, until it is told how to end."""

    def __init__(self, other: Elsewhere, act: Callable[[], Any]) -> None:
        self._other = other
        self._block = transaction.atomic()
        other.run(lambda: self._begin(act))

    def _begin(self, act: Callable[[], Any]) -> None:
        self._block.__enter__()
        act()

    def end(self, *, commit: bool = True) -> None:
        self._other.run(lambda: self._end(commit=commit))

    def _end(self, *, commit: bool) -> None:
        if not commit:
            transaction.set_rollback(True)
        self._block.__exit__(None, None, None)
