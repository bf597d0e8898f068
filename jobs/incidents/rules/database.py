"""Checks the database server, and describes its outages."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from typing import TYPE_CHECKING

from jobs.downtime import DATABASE_UNAVAILABLE
from jobs.incidents.alarms import DATABASE, FULL_DISK_TITLE, Condition, condition
from jobs.lib.time_format import span

if TYPE_CHECKING:
    from django.conf import LazySettings

    from jobs.metrics.postgres import Server


def check_database(server: Server, settings: LazySettings) -> Iterator[Condition]:
    horizon = None if server.horizon and server.horizon.name in settings.BACKUP_APPLICATIONS else server.horizon
    if horizon and horizon.held is not None and horizon.held > settings.HORIZON_HELD_AFTER:
        summary = f"VACUUM has not been able to remove dead rows for {span(horizon.held)}. Blocked by {horizon}"
        yield condition("horizon-held", DATABASE, summary)
    for table in server.tables:
        if table.dead > max(settings.MAX_DEAD_TUPLES, table.live):
            summary = f"The table has {table.dead:,} dead and {table.live:,} live rows. VACUUM does not keep up."
            yield condition("dead-rows", table.name, summary, depends_on=frozenset({DATABASE}))
    if server.notify_queue > settings.MAX_NOTIFY_QUEUE_SHARE:
        summary = (
            f"The notification queue is {server.notify_queue:.0%} full, because a listening session does not read it."
        )
        yield condition("notify-queue-filling", DATABASE, summary)
    if server.connections > settings.MAX_CONNECTIONS_SHARE * server.max_connections:
        summary = f"{server.connections} of {server.max_connections} connections are in use."
        yield condition("connections-short", DATABASE, summary)


OUTAGES = {
    "25006": "The database is read-only",
    "53100": FULL_DISK_TITLE,
    "53300": "The database has no free connections",
}


def describe_outage(code: str | None, error: str, *, since: datetime) -> Condition:
    """Describes why nothing can be written. `code`: the SQLSTATE, if the server answered."""
    summary = (
        "Pages and feeds answer 503, and workers wait. Everything that was acknowledged is kept. Last error:"
        f" {' '.join(error.split())}"
    )
    if code == "53100":
        summary = f"Free some space or enlarge the disk. Never delete files in Postgres's own folder. {summary}"
    title = OUTAGES.get(code or "", "The database is unavailable")
    return condition(DATABASE_UNAVAILABLE, DATABASE, summary, title=title, since=since)
