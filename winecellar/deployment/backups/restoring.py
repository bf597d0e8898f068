"""Replaces the site's tables with those of a backup.

Guarantee: they are replaced in one transaction, so after an error or a crash in it nothing has changed. Nothing is
dropped with CASCADE, so Postgres itself refuses to take another program's view or foreign key along.
"""

from __future__ import annotations

import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from typing import IO

from django.core.management import CommandError, call_command
from django.db import Error, connection, transaction
from django.db.models import F
from psycopg import sql
from psycopg.errors import DependentObjectsStillExist

from jobs.lib.database import describe_error, execute, fetch_tuples, fetch_value
from jobs.models import JobLock, JobRun
from winecellar.deployment.backups.archive import Archive
from winecellar.deployment.backups.programs import BackupError, environment_for
from winecellar.deployment.backups.publications import list_publications
from winecellar.deployment.backups.rights import SiteRights, apply_rights
from winecellar.deployment.backups.saving import OnProgress
from winecellar.deployment.inventory import Inventory, take_inventory
from winecellar.deployment.wording import shorten

BACKUP_JOB = "backup"
CHUNK_BYTES = 1 << 20
LIMITS = "SET LOCAL client_min_messages = warning; SET LOCAL statement_timeout = 0; SET LOCAL lock_timeout = '10s';"
DROP_ORDER = ("VIEW", "MATERIALIZED VIEW", "TABLE", "SEQUENCE", "ROUTINE", "TYPE")
# Tables need the functions of their triggers and columns, but these functions need a table, so they go first.
ROUTINES_OF_TABLES = """
SELECT objid FROM pg_depend WHERE classid = 'pg_proc'::regclass AND (refclassid = 'pg_class'::regclass
  OR refclassid = 'pg_type'::regclass AND refobjid IN (SELECT reltype FROM pg_class))
"""
OWN_SCHEMA = "an empty schema or database (docs/hosting/database.md#move-to-another-schema)"
PSQL_STOPPED_AT_ERROR = 3  # its exit code with ON_ERROR_STOP


class InterruptedRestoreError(CommandError):
    """psql or its connection ended, so the transaction may have been committed."""


def refuse_harm_to_others(inventory: Inventory) -> None:
    """Raises BackupError if a restore would replace another program's data, or drop what it depends on."""
    if inventory.ours and not inventory.has_site:
        names = shorten([each.name for each in inventory.tables or inventory.ours])
        raise BackupError(
            f"The schema {inventory.schema} has no winecellar site, but the backup would replace {names} there."
            f" Check DATABASE_URL, or restore to {OWN_SCHEMA}."
        )
    if inventory.other_apps and inventory.other_table_names:
        raise BackupError(
            f"The schema {inventory.schema} has Django apps that this site has not installed:"
            f" {shorten(sorted(inventory.other_apps))}. A restore would replace their migrations, permissions and"
            f" sessions too. Restore to {OWN_SCHEMA}."
        )


def refuse_dependent_objects(inventory: Inventory) -> None:
    """Tries to drop our objects, and rolls that back. It locks them, so the site must have stopped."""
    try:
        with transaction.atomic():
            execute(_drop_statements(inventory))
            transaction.set_rollback(True)
    except Error as error:
        if not isinstance(error.__cause__, DependentObjectsStillExist):
            raise BackupError(f"The site's tables cannot be replaced: {describe_error(error)}.") from None
        raise BackupError(
            f"Other objects depend on the site's tables:\n{error.__cause__.diag.message_detail}\n"
            f"Drop them and create them again afterwards, or restore to {OWN_SCHEMA}."
        ) from None


def _drop_statements(inventory: Inventory) -> str:
    """Returns the SQL that drops the site's database objects.

    The schema stays, with its rights and extensions: the owner role may not drop it.
    """
    first = {oid for (oid,) in fetch_tuples(ROUTINES_OF_TABLES)}
    groups = [[each for each in inventory.ours if each.kind == "ROUTINE" and each.oid in first]]
    groups += [[each for each in inventory.ours if each.kind == kind] for kind in DROP_ORDER]
    statements = [
        f"DROP {group[0].kind} IF EXISTS {', '.join(each.identifier for each in group)};" for group in groups if group
    ]
    return "\n".join([LIMITS, *statements])


def load(archive: Archive, schema: str, rights: SiteRights, on_progress: OnProgress) -> None:
    """Replaces what is ours in the schema with the content of the archive, owned by the same role as before.

    After a BackupError, nothing has changed.
    """
    inventory = take_inventory(schema)
    start = f"BEGIN;{_drop_statements(inventory)}\nSET LOCAL ROLE {sql.Identifier(rights.owner).as_string()};\n"
    if fetch_value("SELECT to_regnamespace(%s)", [schema]) is None:
        start += f"CREATE SCHEMA {schema};\n"
    end = _closing_statements()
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
            psql.stdin.write(start.encode())
            with archive.read_script(inventory) as script:
                _copy(script, psql.stdin, on_progress)
            psql.stdin.write(end.encode())
        code = psql.wait()
        errors.seek(0)
        if code == PSQL_STOPPED_AT_ERROR:
            raise BackupError(f"The database refused the backup: {errors.read().strip()}")
        if code:
            reason = errors.read().strip() or f"psql ended with status {code}."
            raise InterruptedRestoreError(f"{reason}\nThe restore was interrupted. Run the command again.")


def _closing_statements() -> str:
    """Returns the SQL that publishes the message log again, and commits. The rows before it are not streamed."""
    statements = [each.statement for each in list_publications() if each.may_alter]
    return "\n".join(["RESET ROLE;", *statements, "COMMIT;\n"])


def _copy(script: Iterator[bytes], psql: IO[bytes], on_progress: OnProgress) -> None:
    done = reported = 0
    for line in script:
        done += psql.write(line)
        if done - reported >= CHUNK_BYTES:
            reported = done
            on_progress(done)


def prepare_for_use(rights: SiteRights) -> None:
    """Migrates the loaded data to this release, and restores the rights and the planner's statistics."""
    try:
        execute(sql.SQL("SET ROLE {}").format(sql.Identifier(rights.owner)))  # so that it owns the new tables too
        call_command("migrate", verbosity=0, interactive=False)
        execute("RESET ROLE")
        apply_rights(rights)
        _finish_backup_run()
        execute(f"ANALYZE {', '.join(table.identifier for table in take_inventory().tables if not table.parent)}")
    except (Error, CommandError) as error:
        raise BackupError(f"The data cannot be updated to this release: {describe_error(error)}") from error


def _finish_backup_run() -> None:
    """Ends the run that wrote this backup. The scheduler would report it as crashed."""
    running = JobRun.objects.filter(job=BACKUP_JOB, outcome=JobRun.Outcome.RUNNING)
    JobLock.objects.filter(job=BACKUP_JOB).update(token=None, owner="", taken_at=None, expires_at=None, run=None)
    running.update(outcome=JobRun.Outcome.RAN, token=None, ended_at=F("started_at"))
