"""The snapshot of a healthy site."""

from datetime import UTC, datetime, timedelta

from jobs.incidents.rules import JobFacts
from jobs.models import JobRun

NOW = datetime(2026, 3, 15, 5, 0, tzinfo=UTC)
S, M, H, D = timedelta(seconds=1), timedelta(minutes=1), timedelta(hours=1), timedelta(days=1)


def ended_run(age: timedelta, took: timedelta, outcome: str = "ran", reason: str = "") -> JobRun:
    started_at = NOW - age
    return JobRun(
        scheduled_for=started_at, outcome=outcome, started_at=started_at, ended_at=started_at + took, reason=reason
    )


WELL = JobFacts(
    name="nightly",
    heartbeat=26 * H,
    time_limit=H,
    first_seen_at=NOW - 90 * D,
    planned_until=NOW - 3 * H,
    paused_at=None,
    ran_at=NOW - 3 * H,
    running=None,
    lock_expires_at=None,
    last=ended_run(3 * H, 4 * M),
    usual=4 * M,
    samples=20,
    unnoticed=None,
)
