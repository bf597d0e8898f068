"""Replaces the database's content with a backup, or tries that in a temporary database.

Guarantee: the content is replaced in one transaction, so after an error or a crash in it nothing has changed.
"""

from __future__ import annotations

import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import IO

from django.core.management import CommandError, call_command
from django.db import Error, connection
from django.db.models import F
from psycopg import sql

from jobs.lib.database import connection_is_lost, describe_error, execute, fetch_tuples, fetch_value
from jobs.models import JobLock, JobRun
from winecellar.deployment.backups.archive import Archive
from winecellar.deployment.backups.programs import BackupError, environment_for
from winecellar.deployment.backups.rights import SiteRights, apply_rights
from winecellar.deployment.backups.saving import OnProgress
from winecellar.deployment.disk.space import format_bytes, measure_database_disk

BACKUP_JOB = "backup"
CLOSING_SECONDS = 3
CHUNK_BYTES = 1 << 20
# Postgres hides the type of other roles' sessions. Its own workers, such as autovacuum, have no user.
OTHER_SESSIONS = """
SELECT usename, count(*) FROM pg_stat_activity
WHERE datname = current_database() AND pid <> pg_backend_pid() AND usename IS NOT NULL
  AND coalesce(backend_type, 'client backend') = 'client backend'
GROUP BY 1 ORDER BY 1
"""
TABLES = "SELECT oid::regclass::text FROM pg_class WHERE relnamespace = to_regnamespace('public') AND relkind = 'r'"
# The schema stays, with its rights and extensions: the owner role may not drop it.
DROP_EVERYTHING = """
SET LOCAL client_min_messages = warning;
SET LOCAL statement_timeout = 0;
SET LOCAL lock_timeout = '10s';
DO $$ DECLARE kind text; name text; BEGIN
  FOR kind, name IN
    SELECT o.kind, o.name FROM (
      SELECT tableoid, oid, CASE relkind WHEN 'v' THEN 'VIEW' WHEN 'm' THEN 'MATERIALIZED VIEW' WHEN 'S' THEN 'SEQUENCE'
        ELSE 'TABLE' END, oid::regclass::text, CASE relkind WHEN 'S' THEN 2 ELSE 1 END
      FROM pg_class WHERE relnamespace = to_regnamespace('public') AND relkind IN ('r', 'p', 'v', 'm', 'S')
      UNION ALL
      SELECT tableoid, oid, 'ROUTINE', oid::regprocedure::text, 3
      FROM pg_proc WHERE pronamespace = to_regnamespace('public')
      UNION ALL
      SELECT tableoid, oid, 'TYPE', oid::regtype::text, 4
      FROM pg_type WHERE typnamespace = to_regnamespace('public') AND typtype IN ('d', 'e')
    ) o (class, id, kind, name, step)
    WHERE NOT EXISTS (SELECT FROM pg_depend WHERE classid = o.class AND objid = o.id AND deptype = 'e')
    ORDER BY step
  LOOP
    EXECUTE format('DROP %s IF EXISTS %s CASCADE', kind, name);
  END LOOP;
END $$;
"""
# pg_restore 17 and later begin with this setting, which older servers refuse.
TRANSACTION_TIMEOUT = b"\nSET transaction_timeout = 0;\n"
PSQL_STOPPED_AT_ERROR = 3  # its exit code with ON_ERROR_STOP


class InterruptedRestoreError(CommandError):
    """psql or its connection ended, so the transaction may have been committed."""


def refuse_running_site() -> None:
    """Waits a moment, since the session of a closed connection ends a little later."""
    deadline = time.monotonic() + CLOSING_SECONDS
    while sessions := fetch_tuples(OTHER_SESSIONS):
        if time.monotonic() > deadline:
            listed = ", ".join(f"{count} of {role}" for role, count in sessions)
            raise BackupError(f"Stop the site first. The database has other connections: {listed}.")
        time.sleep(0.1)


def has_tables() -> bool:
    return bool(fetch_tuples(TABLES))


def find_damaged_tables() -> list[str]:
    """Reads every row, and returns the tables where that fails."""
    damaged = []
    for (table,) in fetch_tuples(TABLES):
        try:
            fetch_value(f"SELECT sum(length(whole_row::text)) FROM {table} whole_row")  # noqa: S608  # quoted
        except Error as error:
            if connection_is_lost(error):
                raise
            damaged.append(table)
    return damaged


def load(archive: Archive, rights: SiteRights, on_progress: OnProgress) -> None:
    """Replaces everything in the schema with the content of the archive, owned by the same role as before.

    After a BackupError, nothing has changed.
    """
    as_owner = sql.SQL("SET LOCAL ROLE {};\n").format(sql.Identifier(rights.owner)).as_string()
    if fetch_value("SELECT to_regnamespace('public')") is None:
        as_owner += "CREATE SCHEMA public;\n"
    connection.close()
    options = ["--no-psqlrc", "--no-password", "--quiet", "--set=ON_ERROR_STOP=1", "--output=/dev/null"]
    command = [f"{archive.programs}/psql", *options]
    with tempfile.TemporaryFile("w+", errors="replace") as errors:
        environment = environment_for(connection)
        # Without the COMMIT, the end of the input rolls back. A broken pipe means that psql has failed.
        with (
            suppress(BrokenPipeError),
            subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stderr=errors) as psql,  # noqa: S603
        ):
            assert psql.stdin
            psql.stdin.write(f"BEGIN;{DROP_EVERYTHING}{as_owner}".encode())
            with archive.read_sql() as script:
                _copy(script, psql.stdin, on_progress)
            psql.stdin.write(b"COMMIT;\n")
        code = psql.wait()
        errors.seek(0)
        if code == PSQL_STOPPED_AT_ERROR:
            raise BackupError(f"The database refused the backup: {errors.read().strip()}")
        if code:
            reason = errors.read().strip() or f"psql ended with status {code}."
            raise InterruptedRestoreError(f"{reason}\nThe restore was interrupted. Run the command again.")


def _copy(script: IO[bytes], psql: IO[bytes], on_progress: OnProgress) -> None:
    done = psql.write(script.read(CHUNK_BYTES).replace(TRANSACTION_TIMEOUT, b"\n", 1))
    while chunk := script.read(CHUNK_BYTES):
        done += psql.write(chunk)
        on_progress(done)


def prepare_for_use(rights: SiteRights) -> None:
    """Migrates the loaded data to this release, and restores the rights and the planner's statistics."""
    try:
        execute(sql.SQL("SET ROLE {}").format(sql.Identifier(rights.owner)))  # so that it owns the new tables too
        call_command("migrate", verbosity=0, interactive=False)
        execute("RESET ROLE")
        apply_rights(rights)
        _finish_backup_run()
        execute(f"ANALYZE {', '.join(table for (table,) in fetch_tuples(TABLES))}")
    except (Error, CommandError) as error:
        raise BackupError(f"The data cannot be updated to this release: {describe_error(error)}") from error


def _finish_backup_run() -> None:
    """Ends the run that wrote this backup. The scheduler would report it as crashed."""
    running = JobRun.objects.filter(job=BACKUP_JOB, outcome=JobRun.Outcome.RUNNING)
    JobLock.objects.filter(job=BACKUP_JOB).update(token=None, owner="", taken_at=None, expires_at=None, run=None)
    running.update(outcome=JobRun.Outcome.RAN, token=None, ended_at=F("started_at"))


@contextmanager
def temporary_database() -> Iterator[None]:
    """Points this process at a new, empty database on the same server, and drops it afterwards."""
    ((site, role, may_create, size),) = fetch_tuples(
        "SELECT current_database(), quote_ident(rolname), rolcreatedb OR rolsuper, pg_database_size(current_database())"
        " FROM pg_roles WHERE rolname = current_user"
    )
    if not may_create:
        raise BackupError(
            f"The check needs a temporary database, which the role {role} may not create. Run this in psql as a"
            f" superuser: ALTER ROLE {role} CREATEDB;"
        )
    name = f"{site[:30]}_temporary_backup_check"
    identifier = sql.Identifier(name)
    execute(sql.SQL("DROP DATABASE IF EXISTS {}").format(identifier))  # left by a crash
    space = measure_database_disk()
    if space and space.free < 1.5 * size:  # with its indexes' sort files and the write-ahead log
        raise BackupError(
            f"The check needs {format_bytes(1.5 * size)} on the database's disk, and {format_bytes(space.free)} are"
            " free. Free some space, or check a copy of the file on another machine."
        )
    execute(sql.SQL("CREATE DATABASE {} TEMPLATE template0").format(identifier))
    try:
        execute(sql.SQL("REVOKE ALL ON DATABASE {} FROM PUBLIC").format(identifier))
        _switch_to(name)
        yield
    finally:
        _switch_to(site)
        execute(sql.SQL("DROP DATABASE {}").format(identifier))


def _switch_to(database: str) -> None:
    connection.close()
    connection.settings_dict["NAME"] = database
