"""An attempt that has ended has ended in Postgres too. test_pgbouncer.py tries that behind a pooler."""

import signal
from collections.abc import Iterator
from typing import Any

import psutil
import psycopg
import pytest

from jobs.errors import ChildDiedError, TimeLimitError
from jobs.lib.database import execute, fetch_tuples
from jobs.tasks import cancel
from tests.helpers import rights
from tests.helpers.processes import child_tasks as tasks
from tests.helpers.processes.running import Processes, database_url
from tests.helpers.processes.task_workers import BLOCKED, Start, finished, outcome, start
from tests.helpers.time_limits import WAIT_TIMEOUT
from tests.helpers.waiting import wait_until
from winecellar import embedded_postgres

__all__ = ["start"]
pytestmark = [pytest.mark.processes, pytest.mark.slow]


@pytest.fixture
def locked_row(start: Start) -> Iterator[None]:
    """Locks the row that the tasks change. Afterwards it must be unchanged, and free."""
    execute("INSERT INTO test_effect (seq) VALUES (0)")
    with psycopg.connect(database_url()) as holder:
        holder.execute("SELECT FROM test_effect FOR UPDATE")
        yield
    assert fetch_tuples("SELECT seq FROM test_effect FOR UPDATE NOWAIT") == [(0,)]


def blocked() -> list[tuple[Any, ...]]:
    return fetch_tuples(BLOCKED)


def wait_for_statement() -> str:
    """Returns the name of its session."""
    return str(wait_until(blocked, what="the task waits for the row")[0][0])


@pytest.mark.usefixtures("locked_row")
def test_a_statement_has_ended_when_the_time_limit_of_its_task_is_recorded(start: Start) -> None:
    start("hasty", PGAPPNAME="shop")
    psql = str(embedded_postgres.default().bin / "psql")
    workers_url = rights.url_for(["run_worker"], database_url())  # a worker cannot end a superuser's session
    results = [
        tasks.add_point.using(backend="hasty").enqueue(),
        tasks.add_point_in_a_program.using(backend="hasty").enqueue(psql, workers_url),
    ]
    assert wait_for_statement().startswith("shop task-")
    assert [outcome(result) for result in results] == [("FAILED", 1, [TimeLimitError])] * 2
    assert not blocked()


@pytest.mark.expensive
@pytest.mark.usefixtures("locked_row")
def test_a_statement_ends_with_a_crash_a_cancellation_and_an_error_that_abandons_it(
    start: Start, processes: Processes
) -> None:
    worker = start()
    result = tasks.add_point.enqueue()
    wait_for_statement()
    (child,) = [each for each in psutil.Process(worker.pid).children(recursive=True) if each.name() == "task"]
    child.kill()
    assert outcome(result) == ("FAILED", 1, [ChildDiedError])
    assert not blocked()

    assert outcome(tasks.add_point.enqueue("alarm")) == ("FAILED", 1, [TimeoutError])
    assert not blocked()

    result = tasks.add_point.enqueue()
    wait_for_statement()
    cancel(result.id)
    wait_until(lambda: not blocked(), what="the statement ends")


@pytest.mark.expensive
@pytest.mark.usefixtures("locked_row")
def test_a_statement_has_ended_when_a_stopping_worker_has_given_its_task_back(
    start: Start, processes: Processes
) -> None:
    worker = start()
    tasks.add_point.enqueue()
    wait_for_statement()
    worker.send_signal(signal.SIGINT)
    wait_until(lambda: "worker.stopping" in processes.log(worker), what="the grace begins")
    worker.send_signal(signal.SIGINT)
    assert worker.wait(timeout=WAIT_TIMEOUT) == 0
    assert not blocked()


@pytest.mark.usefixtures("locked_row")
def test_the_server_ends_a_statement_whose_worker_was_killed_too(start: Start) -> None:
    worker = start("default", "--unsupervised")
    tasks.add_point.enqueue()
    wait_for_statement()
    worker.kill()
    wait_until(lambda: not blocked(), what="the statement ends")


def test_the_locks_of_a_transaction_that_a_task_leaves_open_are_free_when_it_has_finished(start: Start) -> None:
    execute("INSERT INTO test_effect (seq) VALUES (0)")
    start()
    finished(tasks.lock_and_forget.enqueue())
    assert fetch_tuples("SELECT seq FROM test_effect FOR UPDATE NOWAIT") == [(0,)]
