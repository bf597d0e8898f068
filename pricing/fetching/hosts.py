"""Leases each host to one request at a time across all workers, with a pause in between and a daily budget.

The table has a row for each host. One statement acquires a lease and another releases it, so no transaction is open
during the request. If a worker dies, its lease expires after settings.FETCH_TURN_LIMIT.
"""

from __future__ import annotations

import random
import time
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any
from urllib.parse import SplitResult

from django.conf import settings

from jobs.lib.database import execute, fetch_all, fetch_tuples
from security import safe_http

# The lease is ours if `free_at` has the value that we wrote. If another request is running or the host is paused,
# we reserve the next free start time, so that waiting requests retry one by one. An interval of 0 reserves nothing.
ACQUIRE = """
INSERT INTO pricing_fetchhost AS h (host, free_at, next_start_at, failures)
VALUES (%(host)s, now() + %(limit)s, now() + %(interval)s, 0)
ON CONFLICT (host) DO UPDATE SET
    free_at = CASE WHEN h.free_at <= now() THEN excluded.free_at ELSE h.free_at END,
    next_start_at = CASE WHEN h.free_at <= now() THEN greatest(h.next_start_at, excluded.next_start_at)
                         ELSE greatest(h.next_start_at, now()) + %(interval)s END
RETURNING free_at, free_at = now() + %(limit)s AS is_ours, failures, is_shopify, refused_at IS NOT NULL AS is_refusing,
    next_start_at - %(interval)s - now() AS next_start_in, free_at - now() AS free_in
"""
RELEASE = """
UPDATE pricing_fetchhost
SET free_at = now() + %(pause)s, next_start_at = greatest(next_start_at, now() + %(pause)s), failures = %(failures)s,
    refused_at = CASE WHEN %(refused)s THEN now() END, urgent_free_at = now() + %(urgent_pause)s
WHERE host = %(host)s AND free_at = %(free_at)s
"""
# Only a pause ends so late, so this takes no lease from a running request.
SHORTEN_PAUSE = """
UPDATE pricing_fetchhost SET free_at = urgent_free_at, next_start_at = urgent_free_at
WHERE host = %(host)s AND urgent_free_at < free_at AND free_at > now() + 2 * %(limit)s
"""
# Counts the request even if it is refused, which changes nothing. Returns the count and the rest of the day (UTC).
SPEND = """
UPDATE pricing_fetchhost
SET requests = CASE WHEN day = (now() AT TIME ZONE 'UTC')::date THEN requests + 1 ELSE 1 END,
    day = (now() AT TIME ZONE 'UTC')::date
WHERE host = %s RETURNING requests, (day + 1)::timestamp - (now() AT TIME ZONE 'UTC')
"""
PAUSE_AND_REQUEST = 1.5  # the gap between the start times of waiting requests, in pauses
POLL_SECONDS = 0.05  # seconds between polls of a busy host
NO_INTERVAL = timedelta(0)
LONGEST_URGENT_PAUSE = timedelta(minutes=5)


class HostBusyError(Exception):
    """The host is paused, has had its requests for today, or too many wait for it. Try again after `wait`."""

    def __init__(self, host: str, wait: timedelta) -> None:
        super().__init__(f"{host} is busy")
        self.wait = wait


@dataclass(frozen=True, slots=True)
class HostLease:
    """A lease, identified by the random microseconds of `free_at`. `failures` counts consecutive failed requests."""

    host: str
    free_at: datetime
    failures: int
    is_shopify: bool

    def release(self, *, failed: bool = False, refused: bool = False, retry_after: float = 0.0) -> timedelta:
        """Lets the next request begin after a pause, which doubles with each failure. Only the first call counts.

        `refused`: the host has asked us to come back later. Returns the pause.
        """
        failures = self.failures + 1 if failed or refused else 0
        asked_for = timedelta(seconds=retry_after)
        pause = max(pause_after(failures), asked_for)
        urgent_pause = max(min(pause, LONGEST_URGENT_PAUSE), asked_for)
        lease = {"host": self.host, "free_at": self.free_at, "failures": failures, "refused": refused}
        execute(RELEASE, {**lease, "pause": pause, "urgent_pause": urgent_pause})
        return pause


def lease_host(url: SplitResult, *, priority: bool = False) -> HostLease:
    """Leases the URL's host. Waits up to FETCH_MAX_WAIT for it. Raises HostBusyError.

    With `priority`, waits up to FETCH_PRIORITY_MAX_WAIT and skips ahead of other waiting requests. It does not wait
    that long for a host that is refusing us, since other shops need the thread.
    """
    max_wait = settings.FETCH_PRIORITY_MAX_WAIT if priority else settings.FETCH_MAX_WAIT
    host, began_at = host_key(url), time.monotonic()
    parameters: dict[str, Any] = {
        "host": host,
        "limit": settings.FETCH_TURN_LIMIT + timedelta(microseconds=random.randrange(1_000_000)),  # noqa: S311
        "interval": NO_INTERVAL if priority else settings.FETCH_PAUSE * PAUSE_AND_REQUEST,
    }
    while True:
        (row,) = fetch_all(ACQUIRE, parameters)
        if row.is_ours:
            return HostLease(host, row.free_at, row.failures, row.is_shopify)
        wait = row.free_in if priority else row.next_start_in
        waited = timedelta(seconds=time.monotonic() - began_at)
        if waited + wait > (settings.FETCH_MAX_WAIT if row.is_refusing else max_wait):
            raise HostBusyError(host, wait)
        time.sleep(POLL_SECONDS if priority else max(wait.total_seconds(), POLL_SECONDS))


def shorten_pause(url: SplitResult) -> None:
    """Cuts the pause after the host's last failure to LONGEST_URGENT_PAUSE, unless it has asked for a longer one."""
    execute(SHORTEN_PAUSE, {"host": host_key(url), "limit": settings.FETCH_TURN_LIMIT})


def spend_budget(host: str) -> None:
    """Counts a request to a leased host. Raises HostBusyError if it has had FETCH_DAILY_BUDGET of them today."""
    ((requests, until_tomorrow),) = fetch_tuples(SPEND, [host])
    if requests > settings.FETCH_DAILY_BUDGET:
        raise HostBusyError(host, until_tomorrow)


def host_key(url: SplitResult) -> str:
    """Returns the host's name, with its port if that is not the usual one. HTTP and HTTPS are the same host."""
    port = safe_http.port_of(url)
    return f"{url.hostname}" if port == safe_http.default_port(url.scheme) else f"{url.hostname}:{port}"


def pause_after(failures: int) -> timedelta:
    """Returns the pause before the next request: FETCH_PAUSE, doubled for each consecutive failure."""
    longest = settings.FETCH_LONGEST_PAUSE
    return longest if failures > 30 else min(settings.FETCH_PAUSE * 2**failures, longest)
