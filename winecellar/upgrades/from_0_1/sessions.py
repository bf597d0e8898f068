"""Hashes the keys of sessions that are stored as the browser has them. The cookies stay valid."""

from jobs.lib.database import fetch_value
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run

SESSIONS_PER_CHUNK = 5_000


def hash_keys(run: Run) -> None:
    Chunks(run).repeat(_hash_chunk, of="session keys hashed")


def _hash_chunk() -> int:
    # The function runs with the owner's rights, since workers may not read sessions.
    return int(fetch_value("SELECT accounts_hash_sessions(%s)", [SESSIONS_PER_CHUNK]))
