"""Records which processes run, by their heartbeats. No other module writes to jobs_process."""

from __future__ import annotations

import os
import socket
from collections.abc import Mapping
from datetime import datetime
from typing import Any

from jobs.lib.database import execute, fetch_value, run
from jobs.messages import dumps

REGISTER_PROCESS = """
INSERT INTO jobs_process (kind, owner, started_at, beat_at, facts, number)
VALUES (%s, %s, clock_timestamp(), clock_timestamp(), %s, nextval('jobs_process_number'))
ON CONFLICT (kind, owner) DO UPDATE SET
    started_at = excluded.started_at, beat_at = excluded.beat_at, facts = excluded.facts, number = excluded.number
RETURNING number
"""
RECORD_HEARTBEAT = """
INSERT INTO jobs_process (kind, owner, started_at, beat_at, facts, number)
VALUES (%s, %s, clock_timestamp(), clock_timestamp(), %s, %s)
ON CONFLICT (kind, owner) DO UPDATE SET beat_at = excluded.beat_at, facts = excluded.facts, number = excluded.number
RETURNING extract(epoch FROM beat_at)::float8
"""


def register_process(kind: str, owner: str, facts: Mapping[str, Any] | None = None) -> int:
    """Registers a process and returns its unique number, which is reused only after millions of processes."""
    return int(fetch_value(REGISTER_PROCESS, [kind, owner, dumps(facts or {})]))


def record_heartbeat(kind: str, owner: str, facts: Mapping[str, Any] | None = None, number: int | None = None) -> float:
    """Saves a heartbeat and returns the database's time in seconds since 1970."""
    [(beat_at,)] = run(RECORD_HEARTBEAT, [kind, owner, dumps(facts or {}), number]).fetchall()
    return float(beat_at)


def unregister_process(kind: str, owner: str) -> None:
    """Removes a process that shuts down cleanly, so that no alarm opens."""
    execute("DELETE FROM jobs_process WHERE kind = %s AND owner = %s", [kind, owner])


def purge_processes(older_than: datetime) -> int:
    return execute("DELETE FROM jobs_process WHERE beat_at < %s", [older_than])


def process_name() -> str:
    """Returns a name that is unique over all hosts."""
    return f"{socket.gethostname()}:{os.getpid()}"
