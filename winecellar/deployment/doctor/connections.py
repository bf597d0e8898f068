"""Checks that the database has enough connections for the site, and the settings for a pooler."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing

from django.conf import settings
from django.db import Error, connection
from psycopg.pq import ExecStatus

from jobs.lib import database
from jobs.lib.database.pooler import shares_sessions
from jobs.metrics.postgres import count_connections
from jobs.models import Process
from winecellar.deployment.backups.programs import BackupError
from winecellar.deployment.backups.saving import connect_for_backup, refuse_pooler
from winecellar.deployment.connection_budget import count_needs, read_limits
from winecellar.deployment.doctor.database import get_setting
from winecellar.deployment.doctor.finding import Finding, note, ok, warn

CONNECTIONS_WARN = 0.8  # of max_connections in use, after which a deployment may find none


def check_connections() -> Iterator[Finding]:
    limit = int(get_setting("max_connections"))
    taken = count_connections()
    if taken >= CONNECTIONS_WARN * limit:
        message = f"{taken} of {limit} connections are in use. Pages and workers fail when none are left."
        yield warn(
            "connections",
            message,
            "Reduce WEB_THREADS, use a pooler, or raise max_connections (docs/hosting/connections.md).",
        )
    else:
        yield ok("connections", f"{taken} of {limit} in use")


def check_connection_budget() -> Iterator[Finding]:
    """Counts this host's web server, and the other programs on all hosts."""
    needs = count_needs()
    for kind in Process.Kind:
        needs[str(kind.label)] *= max(_count_running(kind), 1)
    if shares_sessions():
        message = f"Not compared with the limits of Postgres: a pooler shares up to {sum(needs.values())} connections."
        yield note("connection-limit", message, "Let the pooler accept that many (max_client_conn in PgBouncer).")
        return
    for limit in read_limits():
        needed = sum(needs[program] for program in limit.programs)
        parts = ", ".join(f"{program} {needs[program]}" for program in limit.programs)
        if needed <= limit.connections:
            yield ok("connection-limit", f"up to {needed} ({parts}) of {limit.connections} by {limit.name}")
        else:
            yield warn(
                "connection-limit",
                f"These settings need up to {needed} connections ({parts}), but {limit.name} leaves the site"
                f" {limit.connections}. Under load, pages and alerts can be slow or fail.",
                f"Raise that limit by {needed - limit.connections}, reduce WEB_CONCURRENCY or WEB_THREADS, or use a"
                " pooler (docs/hosting/connections.md).",
            )


def _count_running(kind: Process.Kind) -> int:
    """Leaves out processes that have been silent since another started: a crash or a restore has left their rows."""
    recent = Process.objects.filter(kind=kind, beat_at__gt=database.now() - settings.PROCESS_SILENT_AFTER)
    newest = recent.order_by("started_at").last()
    return recent.filter(beat_at__gte=newest.started_at).count() if newest else 0


def check_pooler() -> Iterator[Finding]:
    if not shares_sessions():
        yield ok("pooler", "no pooler in transaction mode")
        return
    if settings.WORKER_LISTEN:
        message = "Notifications do not pass this pooler, so workers look for messages every second."
        yield note("pooler", message, "Set WORKER_LISTEN=false, which saves a connection for each worker.")
    if settings.PREPARED_STATEMENTS and not _keeps_prepared_statements():
        message = "This pooler keeps no prepared statements, so one of the first requests to each process fails."
        yield note("pooler", message, "Set PREPARED_STATEMENTS=false, or max_prepared_statements in PgBouncer.")


def check_backup_connection() -> Iterator[Finding]:
    if not settings.NIGHTLY_BACKUP:
        return
    try:
        with closing(connect_for_backup()) as backup_connection:
            refuse_pooler(backup_connection)
    except BackupError as error:
        yield warn("pooler", "A scheduler with these settings cannot save backups.", str(error))
    except Error as error:
        message = f"Cannot connect to the database for a backup: {database.describe_error(error)}."
        yield warn("backup", message, "Check BACKUP_DATABASE_URL.")


def _keeps_prepared_statements() -> bool:
    """Returns whether two connections may give a statement the same name, though they share a session."""
    name = b"winecellar_doctor"
    other = connection.copy()
    try:
        other.ensure_connection()
        results = [each.connection.pgconn.prepare(name, b"SELECT 1") for each in (connection, other)]
        for each in (connection, other):
            each.connection.pgconn.exec_(b"DEALLOCATE " + name)
    finally:
        other.close()
    return all(result.status == ExecStatus.COMMAND_OK for result in results)
