"""Records how runs end, and deletes old ones."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import datetime
from typing import Any

from jobs.lib.database import execute, fetch_tuples
from jobs.queue.settle import storable
from jobs.scheduler.store.claims import ClaimedRun
from jobs.slots import SlotOutcome

# Frees the lock and saves the result in one statement.
END_RUN = """
WITH freed AS (
    UPDATE jobs_lock SET token = NULL, owner = '', run_id = NULL, taken_at = NULL, expires_at = NULL
    WHERE job = %(job)s AND token = %(token)s RETURNING job
)
UPDATE jobs_run r SET token = NULL, {changes}
FROM freed WHERE r.id = %(run)s AND r.token = %(token)s
"""
FINISH = END_RUN.format(
    changes="outcome = %(outcome)s, error_class = %(error_class)s, reason = %(reason)s,"
    " ended_at = greatest(started_at, coalesce(%(ended_at)s::timestamptz, clock_timestamp()))"
)
REQUEUE = END_RUN.format(
    changes="outcome = 'waiting', started_at = NULL, attempt = attempt - %(uncounted)s,"
    " due_at = clock_timestamp() + %(delay)s * interval '1 second',"
    " earlier = CASE WHEN %(uncounted)s > 0 THEN earlier ELSE earlier || jsonb_build_object('attempt', attempt,"
    " 'started_at', started_at, 'ended_at', clock_timestamp(), 'outcome', %(outcome)s::text,"
    " 'error_class', %(error_class)s::text, 'reason', %(reason)s::text) END"
)


def finish(
    claimed: ClaimedRun,
    outcome: SlotOutcome,
    *,
    error_class: str = "",
    reason: str = "",
    ended_at: datetime | None = None,
) -> bool:
    """Saves the final result of the slot and frees the lock. Returns whether it was still ours."""
    return _end_run(FINISH, claimed, outcome=outcome, error_class=error_class, reason=reason, ended_at=ended_at)


def requeue(
    claimed: ClaimedRun,
    outcome: SlotOutcome,
    *,
    error_class: str = "",
    reason: str = "",
    delay: float = 0,
    uses_attempt: bool = True,
) -> bool:
    """Makes the slot wait for another attempt in `delay` seconds and frees the lock. Returns whether it was still ours.

    An attempt that counts is kept in `earlier`. One that was stopped does not count.
    """
    uncounted = 0 if uses_attempt else 1
    return _end_run(
        REQUEUE, claimed, outcome=outcome, error_class=error_class, reason=reason, delay=delay, uncounted=uncounted
    )


def _end_run(sql: str, claimed: ClaimedRun, **values: Any) -> bool:
    return bool(execute(sql, {"job": claimed.job, "token": claimed.token, "run": claimed.run_id, **storable(values)}))


def lock_expired_runs(jobs: Iterable[str]) -> list[ClaimedRun]:
    """Returns runs whose lock has expired and locks them until the transaction ends: `finish` or `requeue` them.

    A run that waits for its task has no process that could have crashed.
    """
    rows = fetch_tuples(
        "SELECT r.id, r.job, r.scheduled_for, r.attempt, l.token FROM jobs_lock l JOIN jobs_run r ON r.id = l.run_id"
        " WHERE l.job = ANY(%s) AND l.expires_at <= clock_timestamp() AND r.task_id = '' FOR UPDATE OF l SKIP LOCKED",
        [list(jobs)],
    )
    return [ClaimedRun(*row) for row in rows]


# Each outcome is counted by itself, so that successes do not push out the failures, nor missed slots the successes.
PURGE_RUNS = """
DELETE FROM jobs_run WHERE id = ANY(ARRAY(
    SELECT old.id FROM jobs_job j CROSS JOIN LATERAL (
        SELECT id, ended_at, row_number() OVER (PARTITION BY outcome ORDER BY scheduled_for DESC) AS place
        FROM jobs_run WHERE job = j.name AND ended_at IS NOT NULL
    ) old
    WHERE (old.ended_at < %(before)s OR old.place > %(keep)s) AND old.id IS DISTINCT FROM (
        SELECT id FROM jobs_run WHERE job = j.name AND outcome = 'ran' ORDER BY ended_at DESC LIMIT 1)
    LIMIT %(batch)s
)) AND ended_at IS NOT NULL
"""


def purge_runs(older_than: datetime, *, keep: int, batch: int) -> int:
    """Deletes up to `batch` ended runs, and returns their number. Each job's last success stays.

    It deletes those that ended before this time, and all but the newest `keep` of each job and outcome.
    """
    return execute(PURGE_RUNS, {"before": older_than, "keep": keep, "batch": batch})
