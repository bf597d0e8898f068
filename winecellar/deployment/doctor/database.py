"""Checks the database server, the schema and the rights of the roles."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from typing import Any

from django.apps import apps
from django.conf import settings
from django.db import connection
from psycopg.pq import ExecStatus

from jobs.lib.database import fetch_tuples, fetch_value
from winecellar.deployment.database_roles import PROCESSES, TABLES, Role, declared_rights, role_name
from winecellar.deployment.doctor.finding import Finding, fail, note, ok, warn
from winecellar.deployment.pending_migrations import compare_migrations

OLDEST_MAJOR = 15
CONNECTIONS_WARN = 0.8  # of max_connections in use, after which a deployment may find none

QUEUE = "jobs_delivery"
# Without the staging tables of catalogue files, which are filled once, read once and dropped.
VACUUM_OFF = """
SELECT relname FROM pg_class
WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p') AND NOT starts_with(relname, 'pricing_stage_')
  AND reloptions::text ~ 'autovacuum_enabled=(off|false|0)' ORDER BY 1
"""
VACUUMED_OFTEN = """
SELECT coalesce(reloptions::text ~ 'autovacuum_vacuum_scale_factor', false) FROM pg_class
WHERE relname = %s
"""


def shorten(names: Sequence[str], limit: int = 3) -> str:
    """Lists the first names and counts the others."""
    others = f" and {len(names) - limit} others" if len(names) > limit else ""
    return ", ".join(names[:limit]) + others


def get_setting(name: str) -> str:
    return str(fetch_value("SELECT current_setting(%s)", [name]))


def check_version() -> Iterator[Finding]:
    major = int(get_setting("server_version_num")) // 10_000
    if major < OLDEST_MAJOR:
        message = f"Postgres {major} is not supported."
        yield fail("database-version", message, f"Upgrade to {OLDEST_MAJOR} or later (docs/upgrade.md).")
    else:
        yield ok("database-version", f"Postgres {major}")


def is_standby() -> bool:
    return bool(fetch_value("SELECT pg_is_in_recovery()"))


def check_standby() -> Iterator[Finding]:
    """Accepts a standby here. `site.check_proxy` checks whether the site itself tries to write to one."""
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
    elif not get_setting("synchronous_standby_names"):
        yield ok("durability", "committed data is on disk")
    elif not fetch_value("SELECT pg_has_role('pg_read_all_stats', 'USAGE')"):
        remedy = "To allow it, run GRANT pg_read_all_stats to this role, or run this as a superuser."
        yield note("durability", "Not checked: this database role cannot see whether the standby is connected.", remedy)
    elif not fetch_tuples("SELECT FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')"):
        message = "synchronous_standby_names is set, but no such standby is connected. Every commit waits."
        yield fail(
            "durability", message, "Start the standby again, or remove its name from the setting (docs/replicas.md)."
        )
    else:
        yield ok("durability", "committed data is on disk, here and on a standby")


def check_connections() -> Iterator[Finding]:
    limit = int(get_setting("max_connections"))
    # Every role may read these numbers, but not what others' sessions do.
    taken = fetch_value("SELECT sum(numbackends)::int FROM pg_stat_database")
    if taken >= CONNECTIONS_WARN * limit:
        message = f"{taken} of {limit} connections are in use. Pages and workers fail when none are left."
        yield warn(
            "connections", message, "Reduce WEB_THREADS, use a pooler, or raise max_connections (docs/sizing.md)."
        )
    else:
        yield ok("connections", f"{taken} of {limit} in use")


def check_pooler() -> Iterator[Finding]:
    """Finds a pooler in transaction mode: two of our connections share a session of the server."""
    other = connection.copy()
    try:
        with connection.cursor() as ours, other.cursor() as others:
            pids = []
            for cursor in (ours, others, ours, others):
                cursor.execute("SELECT pg_backend_pid()")
                pids.append(cursor.fetchone()[0])
            if pids[0] == pids[2] and pids[1] == pids[3] and pids[0] != pids[1]:
                yield ok("pooler", "no pooler in transaction mode")
                return
        if settings.WORKER_LISTEN:
            message = "Notifications do not pass this pooler, so workers look for messages every second."
            yield note("pooler", message, "Set WORKER_LISTEN=false, which saves a connection for each worker.")
        if settings.PREPARED_STATEMENTS and not _keeps_prepared_statements(connection, other):
            message = "This pooler keeps no prepared statements, so one of the first requests to each process fails."
            yield note("pooler", message, "Set PREPARED_STATEMENTS=false, or max_prepared_statements in PgBouncer.")
    finally:
        other.close()


def _keeps_prepared_statements(*connections: Any) -> bool:
    """Returns whether each connection may give a statement the same name, though they share a session."""
    name = b"winecellar_doctor"
    results = [each.connection.pgconn.prepare(name, b"SELECT 1") for each in connections]
    for each in connections:
        each.connection.pgconn.exec_(b"DEALLOCATE " + name)
    return all(result.status == ExecStatus.COMMAND_OK for result in results)


AUTOVACUUM_ON = "Run ALTER SYSTEM SET autovacuum = on; ALTER SYSTEM SET track_counts = on; SELECT pg_reload_conf();"


def check_autovacuum() -> Iterator[Finding]:
    if get_setting("autovacuum") == "off" or get_setting("track_counts") == "off":
        yield fail("autovacuum", "autovacuum is off, so the queue becomes slower and slower.", AUTOVACUUM_ON)
        return
    off = fetch_tuples(VACUUM_OFF)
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


# --- Schema -----------------------------------------------------------------------------------------------------------

# The triggers that no model declares: their table, and whether they must fire ALWAYS, also during replication.
TRIGGERS = {
    "jobs_audit_row": ("jobs_audit", True),
    "jobs_audit_whole": ("jobs_audit", True),
    "jobs_tally_inserted": ("jobs_deadletter", False),
    "jobs_tally_updated": ("jobs_deadletter", False),
    "jobs_tally_deleted": ("jobs_deadletter", False),
}


# Visible are those of the schemas in the role's search_path, if it may use them.
TABLES_SCHEMA = """
SELECT nspname, pg_table_is_visible(c.oid) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE relname = 'django_migrations' ORDER BY 2 DESC LIMIT 1
"""
# information_schema.columns has only the columns that the role may use.
COLUMNS = """
SELECT relname, attname FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND attnum > 0 AND NOT attisdropped AND pg_table_is_visible(c.oid)
"""


def check_migrations() -> Iterator[Finding]:
    for schema, is_visible in fetch_tuples(TABLES_SCHEMA):
        if not is_visible:
            user = fetch_value("SELECT current_user")
            message = f"The tables are in the schema {schema}, which the database role {user} does not use."
            remedy = f"GRANT USAGE ON SCHEMA {schema} TO {user}; ALTER ROLE {user} SET search_path = {schema};"
            yield fail("migrations", message, f"Do not migrate. Run {remedy}")
            return
    found = compare_migrations()
    if found.missing:
        yield fail(
            "migrations",
            f"{len(found.missing)} required migrations are missing: {shorten(found.missing)}.",
            "Run manage.py migrate.",
        )
    if found.newer:
        message = f"This host runs an old release. The database has newer migrations: {shorten(found.newer)}."
        remedy = "Deploy the newer code here too (docs/upgrade.md)."
        yield warn("migrations", message, remedy)
    if not found.missing and not found.newer:
        yield ok("migrations", "all applied")


def check_columns() -> Iterator[Finding]:
    """Compares the names of all columns with the models, but not their types."""
    columns: dict[str, set[str]] = {}
    for table, column in fetch_tuples(COLUMNS):
        columns.setdefault(table, set()).add(column)
    has_problem = False
    for model in apps.get_models(include_auto_created=True):
        if getattr(model, "TABLELESS", False):
            continue
        table = model._meta.db_table
        expected = {field.column for field in model._meta.local_concrete_fields if field.column}
        if table not in columns:
            has_problem = True
            yield fail(
                "schema",
                f"The table {table} was removed, so queries that use it fail.",
                "Restore this table from a backup (docs/backup.md).",
            )
            continue
        for column in sorted(expected - columns[table]):
            has_problem = True
            remedy = (
                f"Add it again with ALTER TABLE {table} ADD COLUMN. Its type is in the output of manage.py sqlmigrate."
            )
            yield fail("schema", f"{table} has no column {column}, so queries that use it fail.", remedy)
        for column in sorted(columns[table] - expected) if model._meta.managed else ():
            has_problem = True
            remedy = "Run manage.py migrate. If newer code is being deployed, do nothing."
            yield warn("schema", f"This code does not know the column {column} of {table}.", remedy)
    if not has_problem:
        yield ok("schema", "all tables and columns exist")


def check_indexes_and_constraints() -> Iterator[Finding]:
    existing = {name for (name,) in fetch_tuples("SELECT relname FROM pg_class WHERE relkind IN ('i', 'I')")}
    existing |= {name for (name,) in fetch_tuples("SELECT conname FROM pg_constraint")}
    missing = sorted(
        f"{each.name} on {model._meta.db_table}"
        for model in apps.get_models()
        if model._meta.managed
        for each in (*model._meta.indexes, *model._meta.constraints)
        if each.name not in existing
    )
    for name in missing:
        remedy = "Create it with the SQL of manage.py sqlmigrate. Create indexes CONCURRENTLY."
        yield fail("indexes", f"Missing: {name}. Queries become slow, or wrong data is accepted.", remedy)
    invalid = fetch_tuples(
        "SELECT c.relname FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid WHERE NOT i.indisvalid ORDER BY 1"
    )
    for (name,) in invalid:
        yield fail(
            "indexes",
            f"The index {name} is invalid, because its creation was interrupted. Queries do not use it.",
            f"Run REINDEX INDEX CONCURRENTLY {name};",
        )
    unchecked = fetch_tuples(
        "SELECT conrelid::regclass::text, conname FROM pg_constraint WHERE NOT convalidated ORDER BY 1, 2"
    )
    for table, name in unchecked:
        remedy = f"Run ALTER TABLE {table} VALIDATE CONSTRAINT {name};"
        yield warn("indexes", f"The constraint {name} on {table} has not been checked for existing rows.", remedy)
    if not missing and not invalid and not unchecked:
        yield ok("indexes", "all exist and are valid")


def check_triggers() -> Iterator[Finding]:
    found = {
        (name, table): enabled
        for name, table, enabled in fetch_tuples(
            "SELECT tgname, tgrelid::regclass::text, tgenabled FROM pg_trigger WHERE NOT tgisinternal"
        )
    }
    has_problem = False
    for name, (table, always) in TRIGGERS.items():
        enabled = found.get((name, table))
        if enabled not in (("A",) if always else ("A", "O")):
            has_problem = True
            effect = "The audit log can be changed." if always else "Dead letter counts will be wrong."
            message = f"The trigger {name} on {table} is disabled."
            remedy = f"Run ALTER TABLE {table} ENABLE {'ALWAYS ' if always else ''}TRIGGER {name};"
            if enabled is None:
                message = f"The trigger {name} on {table} is missing."
                remedy = "Create it again with the SQL of manage.py sqlmigrate jobs 0008."
            yield fail("triggers", f"{message} {effect}", remedy)
    if not has_problem:
        yield ok("triggers", "all exist and are enabled")


# --- Roles ------------------------------------------------------------------------------------------------------------

MAKE_ROLES = (
    "Run manage.py make_roles as a superuser, and use the right role in the DATABASE_URL of each process"
    " (docs/security.md)."
)
COLUMN_RIGHTS = re.compile(r"\w+ \([^)]*\)")
RIGHTS = ("SELECT", "INSERT", "UPDATE", "DELETE", "TRUNCATE")


def check_own_role() -> Iterator[Finding]:
    ((user, superuser, owns),) = fetch_tuples(
        "SELECT current_user, (SELECT rolsuper FROM pg_roles WHERE rolname = current_user), EXISTS"
        " (SELECT FROM pg_class WHERE oid = to_regclass('jobs_audit') AND pg_has_role(relowner, 'USAGE'))"
    )
    if not settings.PRODUCTION:
        yield ok("role", f"{user}, which is fine in development")
    elif superuser or owns:
        problem = (
            f"The database role {user} is a superuser." if superuser else f"The database role {user} owns the tables."
        )
        message = f"{problem} An intruder in a process that uses it could change the audit log."
        yield note("role", message, MAKE_ROLES)
    elif user in {role_name(settings.DATABASE_ROLES, role) for role in Role}:
        yield ok("role", f"{user}, with limited rights")
    else:
        yield from _check_rights(user)


def _check_rights(user: str) -> Iterator[Finding]:
    """Checks a role that make_roles did not create: it needs what web servers and workers have together."""
    needed = {table: rights for (table,) in fetch_tuples(TABLES) if (rights := _needed_rights(table))}
    has = {table: _rights(user, table) for table in needed}
    if not any("INSERT" in rights for rights in has.values()):
        message = f"The database role {user} can only read. A process that uses it fails."
        yield note(
            "role", message, "Use another role in the DATABASE_URL of web servers and workers (docs/security.md)."
        )
        return
    if lacking := [table for table in needed if not needed[table] <= has[table]]:
        message = f"The database role {user} cannot read or change {shorten(lacking)}, so some queries fail."
        remedy = f"GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO {user};"
        yield fail("role", message, f"Run {remedy} Repeat it after each upgrade, or use manage.py make_roles once.")
        return
    if not fetch_value("SELECT has_function_privilege('jobs_make_months(integer)', 'EXECUTE')"):
        message = f"The database role {user} reads and writes all tables. Workers also need some functions."
        yield note("role", message, MAKE_ROLES)
    else:
        yield ok("role", f"{user}, which owns nothing")


def _needed_rights(table: str) -> set[str]:
    """Returns what web servers and workers need together."""
    return _plain_rights(", ".join(declared_rights(table, role) for role in PROCESSES))


def check_grants() -> Iterator[Finding]:
    """Checks the roles' rights. Roles are server-wide, so they only apply if the owner role owns these tables."""
    prefix = settings.DATABASE_ROLES
    owner = fetch_tuples("SELECT pg_get_userbyid(relowner) FROM pg_class WHERE oid = to_regclass('jobs_audit')")
    if owner != [(role_name(prefix, Role.OWNER),)]:
        yield ok("roles", "no separate roles per process (optional, docs/security.md)")
        return
    differences = list(_differences(prefix))
    for table, role, excess, missing in differences:
        sentences = []
        if excess:
            sentences.append(
                f"{role} has too many rights ({', '.join(excess)}) on {table}. An intruder could use them."
            )
        if missing:
            sentences.append(f"{role} is missing rights ({', '.join(missing)}) on {table}. Its processes fail.")
        yield fail("roles", " ".join(sentences), "Run manage.py make_roles as a superuser.")
    if not differences:
        yield ok("roles", "the rights on all tables are correct")


def _differences(prefix: str) -> Iterator[tuple[str, str, list[str], list[str]]]:
    """Yields each table and role whose rights differ, with the excess rights and the missing ones."""
    for (table,) in fetch_tuples(TABLES):
        for role in (*PROCESSES, Role.READ):
            wanted = _plain_rights(declared_rights(table, role))
            has = _rights(role_name(prefix, role), table)
            if has != wanted:
                yield table, role_name(prefix, role), sorted(has - wanted), sorted(wanted - has)


def _plain_rights(declared: str) -> set[str]:
    """Returns the rights on whole rows, without those on single columns."""
    return {right.strip() for right in COLUMN_RIGHTS.sub("", declared).split(",") if right.strip()}


def _rights(role: str, table: str) -> set[str]:
    found = fetch_tuples(
        "SELECT r FROM unnest(%s::text[]) r WHERE has_table_privilege(%s, %s::regclass, r)", [list(RIGHTS), role, table]
    )
    return {right for (right,) in found}
