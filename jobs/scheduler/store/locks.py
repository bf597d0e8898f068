"""Holds and renews the lock of a run that works, and saves its progress."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import timedelta
from typing import Any

from jobs.lib.database import execute, fetch_tuples
from jobs.messages import dumps
from jobs.scheduler.store.claims import ClaimedRun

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
