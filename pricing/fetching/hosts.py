"""Gives each request its turn at a host: one at a time over all workers, with a pause before the next.

The table has a row for each host. A turn is taken with one statement and ends with another, and no transaction is open
during the request. If a worker dies, its turn ends by itself after settings.FETCH_TURN_LIMIT.
"""

from __future__ import annotations

import random
import time
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any
from urllib.parse import SplitResult

from django.conf import settings

from jobs.lib import safe_http
from jobs.lib.database import execute, fetch_tuples

# We have the turn if the row's `free_at` is the end of our turn. If another request is running or the host is paused,
# we reserve the next free start time, so that waiting requests retry one by one. An interval of 0 reserves nothing.
TAKE = """
INSERT INTO pricing_fetchhost AS h (host, free_at, next_start_at, failures)
VALUES (%(host)s, now() + %(limit)s, now() + %(interval)s, 0)
ON CONFLICT (host) DO UPDATE SET
    free_at = CASE WHEN h.free_at <= now() THEN excluded.free_at ELSE h.free_at END,
    next_start_at = CASE WHEN h.free_at <= now() THEN greatest(h.next_start_at, excluded.next_start_at)
                         ELSE greatest(h.next_start_at, now()) + %(interval)s END
RETURNING free_at, free_at = now() + %(limit)s, failures, next_start_at - %(interval)s - now(), free_at - now()
"""
END = """
UPDATE pricing_fetchhost
SET free_at = now() + %(pause)s, next_start_at = greatest(next_start_at, now() + %(pause)s), failures = %(failures)s
WHERE host = %(host)s AND free_at = %(free_at)s
"""
PAUSE_AND_REQUEST = 1.5  # the gap between the start times of waiting requests, in pauses
SHORTEST_WAIT = 0.05  # seconds between polls of a busy host
NO_INTERVAL = timedelta(0)


class HostBusyError(Exception):
    """The host has a pause, or too many requests wait for it. Try again after `wait`."""

    def __init__(self, host: str, wait: timedelta) -> None:
        super().__init__(f"{host} is busy")
        self.wait = wait


@dataclass(frozen=True, slots=True)
class HostTurn:
    """`free_at` has random microseconds and so identifies the turn. `failures`: the host's last ones in a row."""

    host: str
    free_at: datetime
    failures: int

    def end(self, *, failed: bool = False, retry_after: float = 0.0) -> None:
        """Lets the next request begin after a pause, which doubles with each failure. Only the first call counts."""
        failures = self.failures + 1 if failed else 0
        pause = max(pause_after(failures), timedelta(seconds=retry_after))
        execute(END, {"host": self.host, "free_at": self.free_at, "pause": pause, "failures": failures})


def take_turn(url: SplitResult, *, goes_first: bool = False) -> HostTurn:
    """Returns our turn at the URL's host. Waits up to FETCH_PATIENCE for it. Raises HostBusyError.

    With `goes_first`, waits up to FETCH_FIRST_PATIENCE and takes the next free turn, before those who wait in line.
    """
    patience = settings.FETCH_FIRST_PATIENCE if goes_first else settings.FETCH_PATIENCE
    host, ends_at = host_key(url), time.monotonic() + patience.total_seconds()
    parameters: dict[str, Any] = {
        "host": host,
        "limit": settings.FETCH_TURN_LIMIT + timedelta(microseconds=random.randrange(1_000_000)),  # noqa: S311
        "interval": NO_INTERVAL if goes_first else settings.FETCH_PAUSE * PAUSE_AND_REQUEST,
    }
    while True:
        ((free_at, is_ours, failures, wait, busy_for),) = fetch_tuples(TAKE, parameters)
        if is_ours:
            return HostTurn(host, free_at, failures)
        if goes_first:
            wait = busy_for
        if time.monotonic() + wait.total_seconds() > ends_at:
            raise HostBusyError(host, wait)
        time.sleep(SHORTEST_WAIT if goes_first else max(wait.total_seconds(), SHORTEST_WAIT))


def host_key(url: SplitResult) -> str:
    """Returns the host's name, with its port if that is not the usual one. HTTP and HTTPS are the same host."""
    port = safe_http.port_of(url)
    return f"{url.hostname}" if port == safe_http.default_port(url.scheme) else f"{url.hostname}:{port}"


def pause_after(failures: int) -> timedelta:
    """Returns the pause after so many failures in a row: FETCH_PAUSE, and twice as much each time."""
    longest = settings.FETCH_LONGEST_PAUSE
    return longest if failures > 30 else min(settings.FETCH_PAUSE * 2**failures, longest)
