"""Keeps each host's robots.txt for a day (RFC 9309)."""

from __future__ import annotations

from jobs.lib.database import execute, fetch_tuples

FIND_ROBOTS = "SELECT robots FROM pricing_fetchhost WHERE host = %s AND robots_at > now() - interval '1 day'"
SAVE_ROBOTS = """
INSERT INTO pricing_fetchhost (host, free_at, next_start_at, failures, robots, robots_at)
VALUES (%(host)s, now(), now(), 0, %(robots)s, now())
ON CONFLICT (host) DO UPDATE SET robots = excluded.robots, robots_at = excluded.robots_at
"""


def find_robots(host: str) -> str | None:
    """Returns the host's cached robots.txt, or None if it has to be downloaded."""
    rows = fetch_tuples(FIND_ROBOTS, [host])
    return rows[0][0] if rows else None


def save_robots(host: str, text: str) -> None:
    execute(SAVE_ROBOTS, {"host": host, "robots": text})
