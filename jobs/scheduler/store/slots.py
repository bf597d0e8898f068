"""Plans the slots of jobs."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass
from datetime import datetime

from jobs.lib.database import execute, fetch_tuples
from jobs.messages import dumps
from jobs.scheduler.rules import PlannedSlot


def planned_until(jobs: Iterable[str]) -> dict[str, tuple[str, str, datetime]]:
    """Returns each job's cron expression and zone, and the time up to which its slots are planned."""
    rows = fetch_tuples(
        "SELECT name, cron, zone, noted_until FROM jobs_job WHERE name = ANY(%s) AND retired_at IS NULL", [list(jobs)]
    )
    return {name: (expression, zone, until) for name, expression, zone, until in rows}


@dataclass(frozen=True)
class SlotPlanning:
    """A job that is locked for planning. `running`: the slot that the job runs now."""

    cron: str
    zone: str
    planned_until: datetime
    is_paused: bool
    running: datetime | None


def lock_for_planning(job: str) -> SlotPlanning | None:
    """Locks the job until the transaction ends.

    Returns None if another scheduler plans it, or if it is unknown or retired.
    """
    rows = fetch_tuples(
        "SELECT cron, zone, noted_until, paused_at IS NOT NULL,"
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
