"""Checks the database server."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime

from django.conf import settings

from jobs.lib.database import fetch_tuples, fetch_value
from winecellar.deployment.database_setup import find_collation_problem, find_encoding_problem
from winecellar.deployment.doctor.finding import Finding, fail, note, ok, warn
from winecellar.deployment.inventory import take_inventory

OLDEST_MAJOR = 15

QUEUE = "jobs_delivery"
# Without the staging tables of catalogue files, which are filled once, read once and dropped.
VACUUM_OFF = """
SELECT relname FROM pg_class
WHERE oid = ANY(%s::oid[]) AND relkind IN ('r', 'p') AND NOT starts_with(relname, 'pricing_stage_')
  AND reloptions::text ~ 'autovacuum_enabled=(off|false|0)' ORDER BY 1
"""
VACUUMED_OFTEN = """
SELECT coalesce(reloptions::text ~ 'autovacuum_vacuum_scale_factor', false) FROM pg_class
WHERE oid = to_regclass(%s)
"""


def get_setting(name: str) -> str:
    return str(fetch_value("SELECT current_setting(%s)", [name]))


def check_version() -> Iterator[Finding]:
    major, minor = divmod(int(get_setting("server_version_num")), 10_000)
    if major < OLDEST_MAJOR:
        message = f"Postgres {major}.{minor} is not supported."
        remedy = f"Upgrade to {OLDEST_MAJOR} or later (docs/hosting/upgrade-postgres.md)."
        yield fail("database-version", message, remedy)
    else:
        yield ok("database-version", f"Postgres {major}.{minor}")


def check_encoding() -> Iterator[Finding]:
    if problem := find_encoding_problem():
        yield fail("encoding", problem.message, problem.remedy)
    else:
        yield ok("encoding", "UTF8")


def check_collation() -> Iterator[Finding]:
    if problem := find_collation_problem():
        yield fail("collation", problem.message, problem.remedy)
    else:
        yield ok("collation", "Postgres reports no change in how text is sorted")


def is_standby() -> bool:
    return bool(fetch_value("SELECT pg_is_in_recovery()"))


def check_standby() -> Iterator[Finding]:
    """Accepts a standby here. `proxy.check_proxy` checks whether the site itself tries to write to one."""
    if is_standby():
        message = "DATABASE_URL names a standby server. A process with this setting cannot save anything."
        yield note("standby", message, "Point DATABASE_URL at the primary for all processes.")


def check_clock() -> Iterator[Finding]:
    before = datetime.now(UTC)
    database_time = fetch_value("SELECT clock_timestamp()")
    after = datetime.now(UTC)
    apart = max(before - database_time, database_time - after)  # without the duration of the query
    if apart > settings.DOCTOR_CLOCK_DIFFERENCE:
        message = (
            f"The clocks of this host and the database differ by {apart.total_seconds():.1f} s, so times are wrong."
        )
        yield fail("clock", message, "Run a time service, such as chrony or systemd-timesyncd, on both.")
    else:
        yield ok("clock", f"within {settings.DOCTOR_CLOCK_DIFFERENCE.total_seconds():.0f} s of the database's clock")


def check_durability() -> Iterator[Finding]:
    off = [name for name in ("fsync", "full_page_writes", "synchronous_commit") if get_setting(name) == "off"]
    if is_standby():
        yield note(
            "durability", "Not checked: this is a standby server.", "Run this with the DATABASE_URL of the primary."
        )
    elif off:
        message = " ".join(f"{name} is off." for name in off) + " Accepted prices can be lost."
        statements = " ".join(f"ALTER SYSTEM SET {name} = on;" for name in off)
        remedy = f"Run {statements} SELECT pg_reload_conf();"
        yield fail("durability", f"{message} Check the settings of the role and the database too.", remedy)
    elif not get_setting("synchronous_standby_names") or get_setting("synchronous_commit") == "local":
        yield ok("durability", "commits wait for the disk")
    elif not _sees_other_sessions():
        remedy = "To allow it, run GRANT pg_read_all_stats to this role, or run this as a superuser."
        yield note("durability", "Not checked: this database role cannot see whether the standby is connected.", remedy)
    elif not fetch_tuples("SELECT FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')"):
        message = "synchronous_standby_names is set, but no such standby is connected. Every commit waits."
        yield fail(
            "durability",
            message,
            "Start the standby again, or remove its name from the setting (docs/hosting/failover.md).",
        )
    else:
        yield ok("durability", "commits wait for the disk and for a standby")


def check_statistics() -> Iterator[Finding]:
    if _sees_other_sessions():
        yield ok("statistics", "this database role sees the sessions of other roles")
        return
    role = fetch_value("SELECT quote_ident(current_user)")
    message = (
        f"The database role {role} cannot see what other roles do. With it, `status` and the alarm horizon-held miss"
        " their long transactions, such as a forgotten console that blocks the queue."
    )
    yield note("statistics", message, f"As a superuser, run GRANT pg_read_all_stats TO {role};")


def _sees_other_sessions() -> bool:
    return bool(fetch_value("SELECT pg_has_role('pg_read_all_stats', 'USAGE')"))


AUTOVACUUM_ON = "Run ALTER SYSTEM SET autovacuum = on; ALTER SYSTEM SET track_counts = on; SELECT pg_reload_conf();"


def check_autovacuum() -> Iterator[Finding]:
    if get_setting("autovacuum") == "off" or get_setting("track_counts") == "off":
        yield fail("autovacuum", "autovacuum is off, so the queue becomes slower and slower.", AUTOVACUUM_ON)
        return
    off = fetch_tuples(VACUUM_OFF, [take_inventory().oids])
    for (table,) in off:
        remedy = f"Run ALTER TABLE {table} RESET (autovacuum_enabled);"
        yield fail("autovacuum", f"autovacuum is off for {table}, which becomes slower and slower.", remedy)
    tuned = fetch_value(VACUUMED_OFTEN, [QUEUE])
    if not tuned:
        remedy = (
            f"Run ALTER TABLE {QUEUE} SET (autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 1000);"
        )
        yield warn("autovacuum", f"{QUEUE} is vacuumed too rarely for a queue, which becomes slower.", remedy)
    if not off and tuned:
        yield ok("autovacuum", "on, with frequent runs for the queue")
