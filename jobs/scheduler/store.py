"""Runs the SQL of the schedule: planning slots, claiming runs, renewing locks and recording results.

Guarantee: a slot has one row (unique), and a job has one run at a time (its lock). Every statement of a run carries its
fencing token, so a run that has lost its lock changes nothing. All times are the database's. No other module uses SQL
on jobs_job, jobs_run and jobs_lock.

A run's chunk holds its lock row FOR KEY SHARE until it commits. The row can be renewed meanwhile, but not taken over:
that needs FOR UPDATE, which skips locked rows.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from datetime import datetime, timedelta
from typing import Any, Protocol

from django.db import transaction

from jobs.lib.database import execute, fetch_tuples, fetch_value
from jobs.messages import dumps
from jobs.queue.settle import storable
from jobs.scheduler.rules import PlannedSlot, SlotOutcome


class DeclaredJob(Protocol):
    """What the tables need to know of a `Job`."""

    @property
    def name(self) -> str: ...
    @property
    def cron(self) -> str: ...
    @property
    def lock_ttl(self) -> timedelta: ...


# --- Jobs -------------------------------------------------------------------------------------------------------

INSERT_JOBS = """
WITH declared AS (SELECT * FROM jsonb_to_recordset(%s::jsonb) AS d (name text, cron text)),
inserted AS (
    INSERT INTO jobs_job (name, cron, first_seen_at, noted_until)
    SELECT name, cron, clock.now, clock.now FROM declared, (SELECT clock_timestamp() AS now) clock
    ON CONFLICT DO NOTHING RETURNING name
)
INSERT INTO jobs_lock (job, owner) SELECT name, '' FROM inserted ON CONFLICT DO NOTHING
"""
# A changed schedule starts now: slots that it would have had in the past were not missed. Planned slots stay.
SYNC_JOBS = """
UPDATE jobs_job j
SET cron = d.cron, retired_at = NULL,
    noted_until = CASE WHEN j.cron <> d.cron OR j.retired_at IS NOT NULL
                       THEN greatest(j.noted_until, clock_timestamp()) ELSE j.noted_until END
FROM jsonb_to_recordset(%s::jsonb) AS d (name text, cron text)
WHERE j.name = d.name AND (j.cron <> d.cron OR j.retired_at IS NOT NULL)
"""
RETIRE_JOBS = "UPDATE jobs_job SET retired_at = clock_timestamp() WHERE retired_at IS NULL AND name <> ALL (%s)"


def _declared(jobs: Iterable[DeclaredJob]) -> str:
    return dumps([{"name": job.name, "cron": job.cron} for job in jobs])


def insert_missing_jobs(jobs: Iterable[DeclaredJob]) -> None:
    execute(INSERT_JOBS, [_declared(jobs)])


def sync_jobs(jobs: Collection[DeclaredJob]) -> None:
    """Inserts new jobs, updates changed schedules, and retires the jobs that the code no longer declares."""
    with transaction.atomic():
        insert_missing_jobs(jobs)
        execute(SYNC_JOBS, [_declared(jobs)])
        execute(RETIRE_JOBS, [[job.name for job in jobs]])


def set_paused(job: str, *, paused: bool) -> bool:
    """Pauses or resumes a job. Returns whether that changed anything."""
    return bool(
        execute(
            "UPDATE jobs_job SET paused_at = CASE WHEN %(paused)s THEN clock_timestamp() END"
            " WHERE name = %(job)s AND (paused_at IS NULL) = %(paused)s",
            {"job": job, "paused": paused},
        )
    )


def job_histories() -> list[tuple[str, datetime, datetime | None, datetime | None, datetime | None]]:
    """Returns each job's name, first_seen_at, paused_at, last completion, and the start of its current run."""
    return fetch_tuples(
        "SELECT j.name, j.first_seen_at, j.paused_at, ran.ended_at, running.started_at FROM jobs_job j"
        " LEFT JOIN LATERAL (SELECT ended_at FROM jobs_run r WHERE r.job = j.name AND r.outcome = 'ran'"
        "   ORDER BY ended_at DESC LIMIT 1) ran ON true"
        " LEFT JOIN jobs_run running ON running.job = j.name AND running.outcome = 'running'"
        " WHERE j.retired_at IS NULL ORDER BY j.name"
    )


# --- Planning slots ---------------------------------------------------------------------------------------------


def planned_until(jobs: Iterable[str]) -> dict[str, tuple[str, datetime]]:
    """Returns each job's cron expression and the time up to which its slots are planned."""
    rows = fetch_tuples(
        "SELECT name, cron, noted_until FROM jobs_job WHERE name = ANY(%s) AND retired_at IS NULL", [list(jobs)]
    )
    return {name: (expression, until) for name, expression, until in rows}


@dataclass(frozen=True)
class SlotPlanning:
    """A job that is locked for planning. `running`: the slot that the job runs now."""

    cron: str
    planned_until: datetime
    is_paused: bool
    running: datetime | None


def lock_for_planning(job: str) -> SlotPlanning | None:
    """Locks the job until the transaction ends. None if another scheduler plans it, or if it is unknown or retired."""
    rows = fetch_tuples(
        "SELECT cron, noted_until, paused_at IS NOT NULL,"
        " (SELECT scheduled_for FROM jobs_run r WHERE r.job = j.name AND r.outcome = 'running')"
        " FROM jobs_job j WHERE name = %s AND retired_at IS NULL FOR NO KEY UPDATE SKIP LOCKED",
        [job],
    )
    return SlotPlanning(*rows[0]) if rows else None


SAVE_PLANNED_SLOTS = """
INSERT INTO jobs_run (job, scheduled_for, outcome, origin, reason, ended_at, counts, earlier, error_class, asked_by,
                      owner, attempt)
SELECT %(job)s, p.slot, p.outcome, p.origin, p.reason, CASE WHEN p.outcome <> 'waiting' THEN clock_timestamp() END,
       '{}', '[]', '', '', '', 0
FROM jsonb_to_recordset(%(planned)s::jsonb) AS p (slot timestamptz, outcome text, origin text, reason text)
ON CONFLICT (job, scheduled_for) DO NOTHING
"""
# A waiting slot that never started was missed. One that did ends with the result of its last attempt.
SUPERSEDE = """
UPDATE jobs_run
SET ended_at = clock_timestamp(),
    outcome = CASE WHEN attempt = 0 THEN 'missed' ELSE earlier -> -1 ->> 'outcome' END,
    started_at = CASE WHEN attempt > 0 THEN (earlier -> -1 ->> 'started_at')::timestamptz END,
    error_class = CASE WHEN attempt = 0 THEN '' ELSE earlier -> -1 ->> 'error_class' END,
    reason = CASE WHEN attempt = 0 THEN %(reason)s ELSE (earlier -> -1 ->> 'reason') || '; ' || %(reason)s END
WHERE job = %(job)s AND outcome = 'waiting' AND origin <> 'by_hand' AND scheduled_for < %(before)s
"""


def save_planned_slots(job: str, planned: Sequence[PlannedSlot], *, until: datetime) -> None:
    """Saves the slots, and that all slots up to `until` are planned. Call it under the lock of `lock_for_planning`."""
    execute(SAVE_PLANNED_SLOTS, {"job": job, "planned": dumps([asdict(slot) for slot in planned])})
    execute("UPDATE jobs_job SET noted_until = greatest(noted_until, %s) WHERE name = %s", [until, job])


def supersede_waiting(job: str, *, before: datetime) -> None:
    """Ends the slots that still wait and are older than this one, except those that a person requested."""
    execute(SUPERSEDE, {"job": job, "before": before, "reason": f"{before:%Y-%m-%d %H:%M} UTC replaced it"})


# --- Claiming runs ----------------------------------------------------------------------------------------------


@dataclass(frozen=True)
class ClaimedRun:
    """A run whose job we have locked under this fencing token."""

    run_id: int
    job: str
    scheduled_for: datetime
    attempt: int
    token: int


def due_jobs(jobs: Iterable[str]) -> list[str]:
    """Returns the jobs that have a due run and a free lock."""
    rows = fetch_tuples(
        "SELECT l.job FROM jobs_lock l WHERE l.job = ANY(%s) AND l.token IS NULL AND EXISTS"
        " (SELECT FROM jobs_run r WHERE r.job = l.job AND r.outcome = 'waiting' AND r.due_at <= clock_timestamp())"
        " ORDER BY l.job",
        [list(jobs)],
    )
    return [job for (job,) in rows]


def seconds_until_next_run(jobs: Iterable[str]) -> float | None:
    seconds: float | None = fetch_value(
        "SELECT extract(epoch FROM min(due_at) - clock_timestamp())::float8 FROM jobs_run"
        " WHERE outcome = 'waiting' AND job = ANY(%s) AND due_at > clock_timestamp()",
        [list(jobs)],
    )
    return seconds


# A statement of its own, so that the snapshot of the next one shows what the previous owner did with the run.
LOCK_IF_FREE = "SELECT 1 FROM jobs_lock WHERE job = %s AND token IS NULL FOR UPDATE SKIP LOCKED"
CLAIM = """
WITH chosen AS MATERIALIZED (
    SELECT id FROM jobs_run WHERE job = %(job)s AND {condition} LIMIT 1 FOR UPDATE
),
locked AS (
    UPDATE jobs_lock
    SET token = nextval('jobs_lock_token'), owner = %(owner)s, run_id = chosen.id, taken_at = clock_timestamp(),
        expires_at = clock_timestamp() + %(ttl)s * interval '1 second'
    FROM chosen WHERE job = %(job)s RETURNING token, owner
)
UPDATE jobs_run r
SET outcome = 'running', token = locked.token, owner = locked.owner, attempt = attempt + 1,
    started_at = clock_timestamp(), ended_at = NULL, reason = '', error_class = '',
    done = NULL, total = NULL, counts = '{{}}'
FROM chosen, locked WHERE r.id = chosen.id
RETURNING r.id, r.job, r.scheduled_for, r.attempt, r.token
"""
CLAIM_DUE = CLAIM.format(condition="outcome = 'waiting' AND due_at <= clock_timestamp() ORDER BY scheduled_for")
CLAIM_SLOT = CLAIM.format(condition="outcome = 'waiting' AND scheduled_for = %(slot)s")


def claim_due_run(job: DeclaredJob, *, owner: str) -> ClaimedRun | None:
    """Locks the job and starts its earliest due run. None if there is none or the lock is not free."""
    with transaction.atomic():
        return _claim(CLAIM_DUE, job, owner) if fetch_tuples(LOCK_IF_FREE, [job.name]) else None


def claim_requested_run(job: DeclaredJob, slot: datetime, *, owner: str, by: str) -> ClaimedRun | None:
    """Locks the job and runs this slot, even if it has run before. None if the lock is not free."""
    with transaction.atomic():
        if not fetch_tuples(LOCK_IF_FREE, [job.name]):
            return None
        request_runs(job.name, [slot], by=by)
        return _claim(CLAIM_SLOT, job, owner, slot=slot)


def _claim(sql: str, job: DeclaredJob, owner: str, **parameters: Any) -> ClaimedRun | None:
    rows = fetch_tuples(sql, {"job": job.name, "owner": owner, "ttl": job.lock_ttl.total_seconds(), **parameters})
    return ClaimedRun(*rows[0]) if rows else None


# Inserts missing slots and restarts ended ones. Those that wait or run are left alone.
REQUEST_RUNS = """
INSERT INTO jobs_run AS r (job, scheduled_for, outcome, origin, asked_by, reason, counts, earlier, error_class, owner,
                           attempt)
SELECT %(job)s, slot, 'waiting', 'by_hand', %(by)s, '', '{}', '[]', '', '', 0
FROM unnest(%(slots)s::timestamptz[]) AS slot
ON CONFLICT (job, scheduled_for) DO UPDATE
SET outcome = 'waiting', origin = 'by_hand', asked_by = excluded.asked_by, due_at = clock_timestamp(), attempt = 0,
    reason = '', error_class = '', started_at = NULL, ended_at = NULL, owner = '',
    earlier = CASE WHEN r.started_at IS NULL THEN r.earlier ELSE r.earlier || jsonb_build_object(
        'attempt', r.attempt, 'started_at', r.started_at, 'ended_at', r.ended_at, 'outcome', r.outcome,
        'error_class', r.error_class, 'reason', r.reason) END
WHERE r.ended_at IS NOT NULL
"""


def request_runs(job: str, slots: Sequence[datetime], *, by: str) -> int:
    """Makes these slots run, again if they have run before. Returns how many were not waiting or running already."""
    return execute(REQUEST_RUNS, {"job": job, "slots": list(slots), "by": by})


def running_slot(job: str) -> tuple[str, datetime] | None:
    """Returns the owner and the slot of the job's current run."""
    rows = fetch_tuples(
        "SELECT l.owner, r.scheduled_for FROM jobs_lock l JOIN jobs_run r ON r.id = l.run_id WHERE l.job = %s", [job]
    )
    return rows[0] if rows else None


# --- While a run works ------------------------------------------------------------------------------------------

# The time limits apply to the rest of the transaction: the server ends a chunk that hangs, and frees the row.
HOLD_LOCK = """
SELECT set_config('statement_timeout', %(limit)s, true),
       set_config('idle_in_transaction_session_timeout', %(idle)s, true)
FROM jobs_lock WHERE job = %(job)s AND token = %(token)s FOR KEY SHARE
"""


def owns_run(claimed: ClaimedRun) -> bool:
    return bool(fetch_tuples("SELECT 1 FROM jobs_run WHERE id = %s AND token = %s", [claimed.run_id, claimed.token]))


def hold_lock(claimed: ClaimedRun, *, limit: timedelta, idle: timedelta) -> bool:
    """Keeps the lock from being taken over until the transaction ends. Returns whether it was still ours."""
    limits = {"limit": _milliseconds(limit), "idle": _milliseconds(idle)}
    return bool(fetch_tuples(HOLD_LOCK, {"job": claimed.job, "token": claimed.token, **limits}))


def _milliseconds(time: timedelta) -> str:
    return f"{max(int(time.total_seconds() * 1000), 1)}ms"


def renew_lock(claimed: ClaimedRun, *, ttl: timedelta) -> bool:
    """Extends the lock. Returns whether it was still ours."""
    return bool(
        execute(
            "UPDATE jobs_lock SET expires_at = clock_timestamp() + %s * interval '1 second'"
            " WHERE job = %s AND token = %s",
            [ttl.total_seconds(), claimed.job, claimed.token],
        )
    )


def save_progress(claimed: ClaimedRun, *, done: int, total: int | None, counts: Mapping[str, Any]) -> bool:
    """Saves the progress. Returns whether the run was still ours."""
    return bool(
        execute(
            "UPDATE jobs_run SET done = %s, total = %s, counts = %s::jsonb WHERE id = %s AND token = %s",
            [done, total, dumps(counts), claimed.run_id, claimed.token],
        )
    )


# --- Recording results ------------------------------------------------------------------------------------------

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
    changes="outcome = %(outcome)s, ended_at = clock_timestamp(), error_class = %(error_class)s, reason = %(reason)s"
)
REQUEUE = END_RUN.format(
    changes="outcome = 'waiting', started_at = NULL, attempt = attempt - %(uncounted)s,"
    " due_at = clock_timestamp() + %(delay)s * interval '1 second',"
    " earlier = CASE WHEN %(uncounted)s > 0 THEN earlier ELSE earlier || jsonb_build_object('attempt', attempt,"
    " 'started_at', started_at, 'ended_at', clock_timestamp(), 'outcome', %(outcome)s::text,"
    " 'error_class', %(error_class)s::text, 'reason', %(reason)s::text) END"
)


def finish(claimed: ClaimedRun, outcome: SlotOutcome, *, error_class: str = "", reason: str = "") -> bool:
    """Saves the final result of the slot and frees the lock. Returns whether it was still ours."""
    return _end_run(FINISH, claimed, outcome=outcome, error_class=error_class, reason=reason)


def requeue(
    claimed: ClaimedRun,
    outcome: SlotOutcome,
    *,
    error_class: str = "",
    reason: str = "",
    delay: float = 0,
    counts_as_attempt: bool = True,
) -> bool:
    """Makes the slot wait for another attempt in `delay` seconds and frees the lock. Returns whether it was still ours.

    An attempt that counts is kept in `earlier`. One that was stopped does not count.
    """
    uncounted = 0 if counts_as_attempt else 1
    return _end_run(
        REQUEUE, claimed, outcome=outcome, error_class=error_class, reason=reason, delay=delay, uncounted=uncounted
    )


def _end_run(sql: str, claimed: ClaimedRun, **values: Any) -> bool:
    return bool(execute(sql, {"job": claimed.job, "token": claimed.token, "run": claimed.run_id, **storable(values)}))


def lock_expired_runs(jobs: Iterable[str]) -> list[ClaimedRun]:
    """Returns runs whose lock has expired and locks them until the transaction ends: `finish` or `requeue` them."""
    rows = fetch_tuples(
        "SELECT r.id, r.job, r.scheduled_for, r.attempt, l.token FROM jobs_lock l JOIN jobs_run r ON r.id = l.run_id"
        " WHERE l.job = ANY(%s) AND l.expires_at <= clock_timestamp() FOR UPDATE OF l SKIP LOCKED",
        [list(jobs)],
    )
    return [ClaimedRun(*row) for row in rows]


def purge_runs(older_than: datetime, *, batch: int) -> int:
    """Deletes up to `batch` runs that ended before this time, except each job's last success. Returns their number."""
    return execute(
        "DELETE FROM jobs_run WHERE id = ANY(ARRAY(SELECT id FROM jobs_run r WHERE ended_at < %s AND NOT (r.id ="
        " (SELECT id FROM jobs_run l WHERE l.job = r.job AND l.outcome = 'ran' ORDER BY ended_at DESC LIMIT 1)"
        " AND outcome = 'ran') ORDER BY id LIMIT %s))",
        [older_than, batch],
    )
