"""Ends a process at every statement of a writer. Counts the crash points first, then forks a child for each.

`make test` counts all points of a writer and tries two of them, `make soak` tries all.

A crash point is the moment before or after one SQL statement, one COMMIT or one call to a provider. A run can also lose
the response at this point: the connection breaks, and the process does not know whether the statement was executed. The
parent checks the database after each run, lets the work be repeated, and checks the result. It stops at the first child
that meets no crash point.

Dying after one point is the same as dying before the next. So "before" is tried at the first point only, and "after" at
each. Statements that only read change nothing, so dying there is the same as dying after the previous point. Of the
ORM's consecutive reads only the first is tried; all are counted.
"""

import os
import re
import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import timedelta
from typing import Any
from unittest import mock

from django.db import Error as DatabaseError
from django.db import OperationalError, connection, connections
from django.db.backends.base.base import BaseDatabaseWrapper
from django.test import override_settings

from tests.faults.rows import SavedRows
from tests.helpers.soak import choose

CRASHED, FINISHED, FAILED, LOST = 137, 0, 3, 4
WAYS = ("before", "after", "reply lost")
SAMPLE = 2  # points tried in `make test`


def ways(number: int) -> tuple[str, ...]:
    """Returns how to end a run at this point, without the ways that repeat another point's run."""
    return WAYS if number == 1 else WAYS[1:]


# Matches a plain read of Django's ORM: without a lock, a function or a subquery.
A_READ = re.compile(r'SELECT (?:DISTINCT )?(?:"|1 AS|\(1\) AS|COUNT\()(?!.*\bFOR (?:NO KEY )?UPDATE\b)', re.DOTALL)


class Points:
    """Counts crash points in the child, and ends it or its connection at the chosen one. `met`: it was reached."""

    def __init__(self, number: int, when: str) -> None:
        self.number = number
        self.when = when
        self.seen = 0
        self.met = False
        self.reads: list[bool] = []  # for each point, whether it is a plain read

    def reach(self, when: str) -> None:
        if when == "before":
            self.seen += 1
        if self.seen == self.number and self.when == when:
            os._exit(CRASHED)

    def wrap(self, call: Callable[[], Any], lose: Callable[[], Any] | None = None, sql: object = "") -> Any:
        """Makes `call` a crash point. `lose` breaks the connection, if losing the response can be tried here."""
        self.reads.append(isinstance(sql, str) and bool(A_READ.match(sql)))
        self.reach("before")
        point = self.seen
        result = call()
        self.reach("after")
        if point == self.number and self.when == "reply lost" and not self.met:
            self.met = True
            (lose or _cut_off)()
        return result


def _cut_off() -> None:
    """Closes the socket without the server's response, as a network failure does."""
    connection.connection.pgconn.finish()
    connection.errors_occurred = True
    raise OperationalError("the answer was lost")


@contextmanager
def count_points(points: Points) -> Iterator[None]:
    """Makes every statement and COMMIT of this process's connection a crash point."""
    commit = BaseDatabaseWrapper._commit  # COMMIT does not pass through execute wrappers

    def counted_commit(self: BaseDatabaseWrapper) -> Any:
        return points.wrap(lambda: commit(self))

    def statement(execute: Callable[..., Any], sql: str, params: Any, many: bool, context: Any) -> Any:
        return points.wrap(lambda: execute(sql, params, many, context), sql=sql)

    BaseDatabaseWrapper._commit = counted_commit  # type: ignore[method-assign]
    try:
        with connection.execute_wrapper(statement):
            yield
    finally:
        BaseDatabaseWrapper._commit = commit  # type: ignore[method-assign]


def points_to_try(reads: list[bool]) -> list[int]:
    """Returns the numbers of the points to try: all but a read that follows a read."""
    return [n for n, is_read in enumerate(reads, start=1) if not (is_read and n > 1 and reads[n - 2])]


def run_child(act: Callable[[Points], None], number: int, when: str) -> int:
    """Runs `act` in a forked child that dies at the given point. Returns its exit status."""
    pid = os.fork()
    if pid == 0:
        signal.alarm(60)
        # The child opens its own connections and must not close those of the parent.
        inherited = connections.all(initialized_only=True)
        for each in inherited:
            del connections[each.alias]
        status = FAILED
        try:
            points = Points(number, when)
            with count_points(points):
                try:
                    act(points)
                except DatabaseError:
                    if not points.met:
                        raise
            status = LOST if points.met else FINISHED
        except BaseException:
            import traceback

            traceback.print_exc()
        finally:
            os._exit(status)
    _, status = os.waitpid(pid, 0)
    return os.waitstatus_to_exitcode(status)


def find_points(act: Callable[[Points], None]) -> list[bool]:
    """Runs `act` to its end in a child. Returns for each crash point whether it is a plain read."""
    read_end, write_end = os.pipe()

    def report_reads(points: Points) -> None:
        act(points)
        os.write(write_end, bytes(points.reads))

    status = run_child(report_reads, 0, "")
    os.close(write_end)
    with os.fdopen(read_end, "rb") as kinds:
        assert status == FINISHED, f"the child failed by itself: {status}"
        return [bool(each) for each in kinds.read()]


@contextmanager
def asynchronous_commit() -> Iterator[None]:
    """Turns synchronous_commit off, here and for new connections. It matters only when the power fails."""
    settings = connection.settings_dict
    options = settings["OPTIONS"]
    settings["OPTIONS"] = {**options, "options": "-c synchronous_commit=off"}
    with connection.cursor() as cursor:
        cursor.execute("SET synchronous_commit = off")
    try:
        yield
    finally:
        settings["OPTIONS"] = options
        connection.close()


# No cache may expire and no lease be renewed during a sweep, or a slow machine would add points.
@mock.patch("jobs.worker.external.executor.renewal_seconds", lambda: 3_600.0)
@override_settings(WORKER_POLL_INTERVAL=timedelta(hours=1))
@asynchronous_commit()
def sweep(
    *,
    act: Callable[[Points], None],
    check_after_crash: Callable[[], None],
    recover: Callable[[], object],
    check_end: Callable[[str], None],
    reset: Callable[[], object] = lambda: None,
    prepared: SavedRows | None = None,
) -> int:
    """Ends a run at every crash point (in `make test` at a few) and returns the number of points.

    Raises on the first broken invariant. Each run begins with the rows of `prepared`, or those that exist now. `reset`
    restores anything outside the database.
    """
    prepared = prepared or SavedRows()
    reads = find_points(act)
    count = len(reads)
    assert count, "no statement was seen"
    ends = [(number, when) for number in [*points_to_try(reads), count + 1] for when in ways(number)]
    for number, when in choose(ends, SAMPLE):
        prepared.restore()
        reset()
        status = run_child(act, number, when)
        where = f"{when} point {number}"
        assert status in (CRASHED, LOST, FINISHED), f"the child failed by itself at {where}: {status}"
        assert (status == FINISHED) == (number > count), f"{where} of {count}: {status}"
        check_after_crash()
        recover()
        check_end(where)
    return count
