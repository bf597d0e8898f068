"""Reads what the health checks need to know about all scheduled jobs, in one statement."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from datetime import datetime

from jobs.conf import settings
from jobs.downtime.running_time import read_downtimes
from jobs.incidents.rules import Downtimes, JobFacts, RunFacts
from jobs.lib.database import fetch_all
from jobs.scheduler import cron
from jobs.scheduler.job import Job

RUNS_FOR_USUAL_DURATION = 20
RECENT_SLOTS = 50  # the last run is searched among these, as only successes have an index by their end

READ_JOBS = f"""
SELECT j.name, j.cron, j.zone, j.first_seen_at, j.paused_at, j.noted_until, l.expires_at, running.task_id,
       running.scheduled_for AS running_slot, running.started_at AS running_since, running.done AS running_done,
       last.scheduled_for, last.started_at, last.ended_at, last.outcome, last.origin, last.reason, last.done,
       (SELECT max(ended_at) FROM jobs_run
        WHERE job = j.name AND outcome = 'ran' AND ended_at >= j.first_seen_at) AS ran_at,
       earlier.usual, earlier.usual_done, earlier.samples
FROM jobs_job j JOIN jobs_lock l ON l.job = j.name
LEFT JOIN jobs_run running ON running.job = j.name AND running.outcome = 'running'
LEFT JOIN LATERAL (
    SELECT * FROM (
        (SELECT id, scheduled_for, started_at, ended_at, outcome, origin, reason, done FROM jobs_run
         WHERE job = j.name AND outcome IN ('ran', 'failed', 'crashed')
         ORDER BY scheduled_for DESC LIMIT {RECENT_SLOTS})
        UNION ALL
        (SELECT id, scheduled_for, started_at, ended_at, outcome, origin, reason, done FROM jobs_run
         WHERE job = j.name AND outcome = 'ran' ORDER BY ended_at DESC LIMIT 1)
    ) ended ORDER BY ended_at DESC LIMIT 1
) last ON true
CROSS JOIN LATERAL (
    SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY took) AS usual, count(*) AS samples,
           percentile_disc(0.5) WITHIN GROUP (ORDER BY done) AS usual_done
    FROM (SELECT ended_at - started_at AS took, coalesce(done, 0) AS done FROM jobs_run
          WHERE job = j.name AND outcome = 'ran' AND id <> last.id
          ORDER BY ended_at DESC LIMIT {RUNS_FOR_USUAL_DURATION}) completed
) earlier
WHERE j.retired_at IS NULL
"""  # noqa: S608


def read_job_facts(jobs: Iterable[Job], now: datetime) -> Iterator[JobFacts]:
    """Yields the state of each job that the database knows."""
    rows = {row.name: row for row in fetch_all(READ_JOBS)}
    downtimes = read_downtimes()
    expected_until = now - 2 * settings.SCHEDULE_LATE_AFTER
    for job in jobs:
        if (row := rows.get(job.name)) is None:
            continue
        last = RunFacts(row.scheduled_for, row.started_at, row.ended_at, row.outcome, row.origin, row.reason, row.done)
        running = RunFacts(row.running_slot, row.running_since, done=row.running_done)
        yield JobFacts(
            name=job.name,
            heartbeat=job.heartbeat,
            time_limit=job.time_limit,
            first_seen_at=row.first_seen_at,
            planned_until=row.noted_until,
            paused_at=row.paused_at,
            ran_at=row.ran_at,
            running=running if row.running_slot else None,
            lock_expires_at=row.expires_at if row.running_slot and not row.task_id else None,
            last=last if row.outcome else None,
            usual=row.usual,
            usual_done=row.usual_done or 0,
            samples=row.samples,
            unnoticed=cron.latest_slot_since(row.cron, row.noted_until, expected_until, row.zone),
            task_id=row.task_id or "",
            excused_until=_excused_until(job, row.ran_at or row.first_seen_at, downtimes),
            downtimes=downtimes,
        )


def _excused_until(job: Job, ran_at: datetime, downtimes: Downtimes) -> datetime | None:
    """Returns when a job that was in time until the last outage has had its first chance to complete after it."""
    back_at = downtimes.back_at
    if back_at is None or ran_at >= back_at or downtimes.running_time(ran_at, back_at) > job.heartbeat:
        return None
    return (back_at if job.catch_up.most else cron.next_slot(job.cron, back_at, job.zone_name)) + job.time_limit
