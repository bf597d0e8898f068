"""Copies the declared jobs to their table, pauses them, and reads their history."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from datetime import datetime, timedelta
from typing import Protocol

from django.db import transaction

from jobs.lib.database import execute, fetch_tuples
from jobs.messages import dumps


class DeclaredJob(Protocol):
    """What the tables need to know of a `Job`."""

    @property
    def name(self) -> str: ...
    @property
    def stored_cron(self) -> str: ...
    @property
    def zone_name(self) -> str: ...
    @property
    def lock_ttl(self) -> timedelta: ...


INSERT_JOBS = """
WITH declared AS (SELECT * FROM jsonb_to_recordset(%s::jsonb) AS d (name text, cron text, zone text)),
inserted AS (
    INSERT INTO jobs_job (name, cron, zone, first_seen_at, noted_until)
    SELECT name, cron, zone, clock.now, clock.now FROM declared, (SELECT clock_timestamp() AS now) clock
    ON CONFLICT DO NOTHING RETURNING name
)
INSERT INTO jobs_lock (job, owner) SELECT name, '' FROM inserted ON CONFLICT DO NOTHING
"""
# A changed schedule starts now: slots that it would have had in the past were not missed. Planned slots stay.
SYNC_JOBS = """
UPDATE jobs_job j
SET cron = d.cron, zone = d.zone, noted_until = greatest(j.noted_until, clock_timestamp())
FROM jsonb_to_recordset(%s::jsonb) AS d (name text, cron text, zone text)
WHERE j.name = d.name AND (j.cron, j.zone) <> (d.cron, d.zone)
"""
# A job that returns counts as new: it has missed no slots, and is not overdue.
REVIVE_JOBS = """
UPDATE jobs_job SET retired_at = NULL, first_seen_at = clock.now, noted_until = greatest(noted_until, clock.now)
FROM (SELECT clock_timestamp() AS now) clock
WHERE name = ANY (%s) AND retired_at IS NOT NULL
"""
NEVER_PLANNED = """
SELECT name FROM jobs_job j
WHERE name = ANY (%s) AND NOT EXISTS (SELECT FROM jobs_run WHERE job = j.name AND origin <> 'by_hand')
"""
SET_FIRST_SEEN = """
UPDATE jobs_job SET first_seen_at = %(now)s, noted_until = greatest(noted_until, %(now)s) WHERE name = %(job)s
"""
RETIRE_JOBS = "UPDATE jobs_job SET retired_at = clock_timestamp() WHERE retired_at IS NULL AND name <> ALL (%s)"


def _declared(jobs: Iterable[DeclaredJob]) -> str:
    return dumps([{"name": job.name, "cron": job.stored_cron, "zone": job.zone_name} for job in jobs])


def insert_missing_jobs(jobs: Iterable[DeclaredJob]) -> None:
    execute(INSERT_JOBS, [_declared(jobs)])


def sync_jobs(jobs: Collection[DeclaredJob]) -> None:
    """Inserts or revives the declared jobs, updates changed schedules, and retires all other jobs."""
    with transaction.atomic():
        insert_missing_jobs(jobs)
        revive_jobs(job.name for job in jobs)
        execute(SYNC_JOBS, [_declared(jobs)])
        execute(RETIRE_JOBS, [[job.name for job in jobs]])


def retire_job(job: str) -> None:
    """Stops planning and watching a job. A person can still run it."""
    execute("UPDATE jobs_job SET retired_at = clock_timestamp() WHERE name = %s AND retired_at IS NULL", [job])


def revive_jobs(jobs: Iterable[str]) -> None:
    execute(REVIVE_JOBS, [list(jobs)])


def never_planned(jobs: Iterable[str]) -> list[str]:
    """Returns the jobs of which no scheduler has planned a slot yet."""
    return [name for (name,) in fetch_tuples(NEVER_PLANNED, [list(jobs)])]


def lock_job(job: str) -> None:
    """Waits until no other scheduler plans the job, and keeps them out until the transaction ends."""
    execute("SELECT FROM jobs_job WHERE name = %s FOR NO KEY UPDATE", [job])


def set_first_seen(job: str, now: datetime) -> None:
    """Lets the job's heartbeat count from now. Plan its earlier slots first, or they are left out."""
    execute(SET_FIRST_SEEN, {"job": job, "now": now})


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
        "   AND r.ended_at >= j.first_seen_at ORDER BY ended_at DESC LIMIT 1) ran ON true"
        " LEFT JOIN jobs_run running ON running.job = j.name AND running.outcome = 'running'"
        " WHERE j.retired_at IS NULL ORDER BY j.name"
    )
