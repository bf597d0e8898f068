"""Points this process at the database that gets a backup: the site's own, past any pooler, or a temporary one."""

from __future__ import annotations

import time
import zlib
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from typing import Any

from django.conf import settings
from django.db import Error, connection
from django.db.backends.base.base import BaseDatabaseWrapper
from django.db.backends.signals import connection_created
from psycopg import sql

from jobs.lib.database import execute, fetch_tuples, fetch_value
from jobs.lib.database.pooler import shares_sessions
from jobs.lib.database.schemas import find_schema
from jobs.queue import SERVER
from winecellar.deployment import database_setup
from winecellar.deployment.backups.programs import BackupError
from winecellar.deployment.backups.saving import refuse_pooler
from winecellar.deployment.disk.space import format_bytes, measure_database_disk

CLOSING_SECONDS = 3
POOLED_IDLE_SECONDS = 3  # workers behind a pooler poll every second
# Postgres hides the type and state of other roles' sessions. Its own workers, such as autovacuum, have no user. A role
# that cannot use the queue is another program's.
SITE_SESSIONS = """
SELECT usename, count(*) FROM pg_stat_activity
WHERE datname = current_database() AND pid <> pg_backend_pid() AND usename IS NOT NULL
  AND coalesce(backend_type, 'client backend') = 'client backend'
  AND coalesce(has_table_privilege(usesysid, to_regclass('jobs_delivery'), 'SELECT, INSERT'), usename = current_user)
  AND (%(pooled)s AND state = 'idle' AND state_change < now() - make_interval(secs => %(idle)s)) IS NOT TRUE
GROUP BY 1 ORDER BY 1
"""
PUBLIC_IS_DROPPED = r"""
SELECT current_schema() IS NULL AND to_regnamespace('public') IS NULL AND current_setting('search_path') ~ '\mpublic$'
"""
CREATE_EXTENSIONS = """
SELECT format('CREATE SCHEMA IF NOT EXISTS %1$s; CREATE EXTENSION %I SCHEMA %1$s', extnamespace::regnamespace, extname)
FROM pg_extension WHERE extname <> 'plpgsql' ORDER BY oid
"""
# The locale of another encoding may not go with UTF8.
LOCALE = """
SELECT CASE pg_encoding_to_char(encoding)
  WHEN 'UTF8' THEN format('LC_COLLATE %L LC_CTYPE %L', datcollate, datctype) ELSE 'LC_COLLATE "C" LC_CTYPE "C"' END
FROM pg_database WHERE datname = current_database()
"""


@dataclass(frozen=True)
class RestoreTarget:
    schema: str  # quoted where SQL needs that
    has_pooler: bool


def refuse_unfit_database() -> None:
    problem = database_setup.find_encoding_problem() or database_setup.find_overlooked_site()
    if not problem and not fetch_value(PUBLIC_IS_DROPPED):  # the restore creates that again
        problem = database_setup.find_search_path_problem()
    if problem:
        raise BackupError(str(problem))


@contextmanager
def site_database() -> Iterator[RestoreTarget]:
    """Uses BACKUP_DATABASE_URL if DATABASE_URL is a pooler's, and stays in the site's schema under any role."""
    target = RestoreTarget(find_schema() or "public", has_pooler=shares_sessions())
    with ExitStack() as stack:
        if target.has_pooler:
            server = fetch_value(f"SELECT {SERVER}")
            stack.enter_context(_connected_with(settings.BACKUP_DATABASE))
            refuse_pooler(connection)
            if fetch_value(f"SELECT {SERVER}") != server:
                raise BackupError("BACKUP_DATABASE_URL and DATABASE_URL lead to different databases. Correct either.")
        stack.enter_context(_in_schema(target.schema))
        yield target


def refuse_running_site(target: RestoreTarget) -> None:
    """Waits a moment, since the session of a closed connection ends a little later. A pooler's merely stays idle."""
    deadline = time.monotonic() + CLOSING_SECONDS + (POOLED_IDLE_SECONDS if target.has_pooler else 0)
    while sessions := fetch_tuples(SITE_SESSIONS, {"pooled": target.has_pooler, "idle": POOLED_IDLE_SECONDS}):
        if time.monotonic() > deadline:
            listed = ", ".join(f"{count} of {role}" for role, count in sessions)
            raise BackupError(
                f"Stop the site first. The database has other connections that can use its tables: {listed}. If they"
                " belong to another program or to a pooler, close them there (RECONNECT in PgBouncer)."
            )
        time.sleep(0.1)


@contextmanager
def temporary_database(schema: str) -> Iterator[None]:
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
    suffix = "" if schema == "public" else f"_{zlib.crc32(schema.encode()):x}"
    name = f"{site[:30]}_temporary_backup_check{suffix}"
    identifier = sql.Identifier(name).as_string()
    execute(f"DROP DATABASE IF EXISTS {identifier}")  # left by a crash
    space = measure_database_disk()
    if space and space.free < 1.5 * size:  # with its indexes' sort files and the write-ahead log
        raise BackupError(
            f"The check needs {format_bytes(1.5 * size)} on the database's disk, and {format_bytes(space.free)} are"
            " free. Free some space, or check a copy of the file on another machine."
        )
    execute(f"CREATE DATABASE {identifier} TEMPLATE template0 ENCODING UTF8 {fetch_value(LOCALE)}")
    try:
        execute(f"REVOKE ALL ON DATABASE {identifier} FROM PUBLIC")
        extensions = fetch_tuples(CREATE_EXTENSIONS)  # an operator's own index may need one
        with _connected_with({"NAME": name}):
            for (statements,) in extensions:
                with suppress(Error):  # some need a superuser; the restore names those that it misses
                    execute(statements)
            yield
    finally:
        execute(f"DROP DATABASE {identifier}")


@contextmanager
def _connected_with(changes: dict[str, Any]) -> Iterator[None]:
    before = dict(connection.settings_dict)
    connection.close()
    connection.settings_dict.update(changes)
    try:
        yield
    finally:
        connection.close()
        connection.settings_dict.update(before)


@contextmanager
def _in_schema(schema: str) -> Iterator[None]:
    """Sets the search path of this session and of later ones."""

    def set_path(connection: BaseDatabaseWrapper, **_: Any) -> None:
        with connection.cursor() as cursor:
            cursor.execute(f"SET search_path = {schema}")

    set_path(connection)
    connection_created.connect(set_path)
    try:
        yield
    finally:
        connection_created.disconnect(set_path)
