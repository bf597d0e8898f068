"""Notes which task a run has enqueued, and finds the runs that wait for theirs."""

from __future__ import annotations

from collections.abc import Iterable

from jobs.lib.database import execute, fetch_tuples, fetch_value
from jobs.scheduler.store.claims import ClaimedRun

RUNS_WITH_TASKS = """
SELECT r.task_id, r.id, r.job, r.scheduled_for, r.attempt, l.token
FROM jobs_lock l JOIN jobs_run r ON r.id = l.run_id WHERE l.job = ANY(%s) AND r.task_id <> ''
"""


def task_of(claimed: ClaimedRun) -> str:
    """Returns the id of the task that this slot has enqueued, or "" if it has none."""
    return str(fetch_value("SELECT task_id FROM jobs_run WHERE id = %s", [claimed.run_id]))


def save_task(claimed: ClaimedRun, task_id: str) -> None:
    execute("UPDATE jobs_run SET task_id = %s WHERE id = %s AND token = %s", [task_id, claimed.run_id, claimed.token])


def runs_with_tasks(jobs: Iterable[str]) -> list[tuple[ClaimedRun, str]]:
    """Returns the current runs of these jobs that have enqueued a task, each with the id of that task."""
    return [(ClaimedRun(*run), task_id) for task_id, *run in fetch_tuples(RUNS_WITH_TASKS, [list(jobs)])]
