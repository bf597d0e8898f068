"""Creates databases with all tables. It copies them from one that is migrated once, since migrating is slow.

`create` copies it on the tests' server, `restore` to another server.
"""

from __future__ import annotations

import hashlib
import os
import subprocess
import sys
from functools import cache
from pathlib import Path
from urllib.parse import urlsplit

import psycopg
from django.db.migrations.loader import MigrationLoader

from jobs.lib import squashed_migrations
from tests.helpers import loaded
from winecellar import embedded_postgres

OR_EMBEDDED = "or unset it to use the embedded Postgres."


def url(database: str = "postgres") -> str:
    """Returns the DATABASE_URL of a database on the tests' server."""
    parts = urlsplit(os.environ.get("DATABASE_URL") or embedded_postgres.default().url())
    query = f"?{parts.query}" if parts.query else ""
    return f"{parts.scheme}://{parts.netloc}/{database}{query}"  # urlunsplit drops the slashes of postgres:///name


def find_server_problem() -> str | None:
    """Returns one line that says why the tests cannot use their server, or None if they can.

    CREATEDB is not enough: they also create roles and event triggers, and set session_replication_role.
    """
    try:
        with psycopg.connect(url(), connect_timeout=10) as session:
            role = session.info.user
            is_superuser = session.execute("SHOW is_superuser").fetchone() == ("on",)
    except psycopg.Error as error:
        reason = str(error).splitlines()[0]
        return f"The tests cannot open the database “postgres”: {reason}. Correct DATABASE_URL, {OR_EMBEDDED}"
    if not is_superuser:
        return f"The tests need a Postgres superuser, and “{role}” is not one. Name one in DATABASE_URL, {OR_EMBEDDED}"
    return None


def create(name: str) -> str:
    """Creates a database with all tables and returns its DATABASE_URL. Replaces a database of this name."""
    template = migrated()
    with psycopg.connect(url(), autocommit=True) as session:
        session.execute(f'DROP DATABASE IF EXISTS "{name}" WITH (FORCE)')
        session.execute(f'CREATE DATABASE "{name}" TEMPLATE "{template}"')
    return url(name)


def drop(name: str) -> None:
    with psycopg.connect(url(), autocommit=True) as session:
        session.execute(f'DROP DATABASE IF EXISTS "{name}" WITH (FORCE)')


def restore(cluster: embedded_postgres.Cluster, name: str) -> None:
    """Creates a database with all tables on another server. Replaces a database of this name."""
    with psycopg.connect(cluster.url("postgres"), autocommit=True) as session:
        session.execute(f'DROP DATABASE IF EXISTS "{name}" WITH (FORCE)')
    cluster.ensure_database(name)
    source = f"{name}_{os.getpid()}"
    try:
        copy(create(source), cluster, name)
    finally:
        drop(source)


def copy(source: str, cluster: embedded_postgres.Cluster, name: str) -> None:
    """Copies everything in the database with the URL `source` into an empty one of this cluster."""
    dump = subprocess.Popen([cluster.bin / "pg_dump", "--no-owner", "--no-acl", source], stdout=subprocess.PIPE)
    command = [cluster.bin / "psql", "-q", "-o", os.devnull, "-v", "ON_ERROR_STOP=1", cluster.url(name)]
    subprocess.run(command, stdin=dump.stdout, check=True)
    assert dump.wait() == 0


@cache
def migrated() -> str:
    """Returns the name of the migrated database. It allows no connections, since they would prevent copying it."""
    name = f"migrated_{digest()}"
    with psycopg.connect(url(), autocommit=True) as session:
        session.execute("SELECT pg_advisory_lock(18)")  # until the session ends
        found = [row[0] for row in session.execute(r"SELECT datname FROM pg_database WHERE datname LIKE 'migrated\_%'")]
        if name not in found:
            for outdated in found:
                session.execute(f'DROP DATABASE "{outdated}" WITH (FORCE)')
            session.execute(f'CREATE DATABASE "{name}_unfinished"')
            loaded.run("manage.py", "migrate", "-v", "0", DATABASE_URL=url(f"{name}_unfinished"))
            session.execute(f'ALTER DATABASE "{name}_unfinished" ALLOW_CONNECTIONS false')
            session.execute(f'ALTER DATABASE "{name}_unfinished" RENAME TO "{name}"')
    return name


def digest() -> str:
    """Returns a value that changes with every migration."""
    modules = {type(each).__module__ for each in MigrationLoader(None).disk_migrations.values()}
    modules.add(squashed_migrations.__name__)
    files = [Path(str(sys.modules[module].__file__)).read_bytes() for module in sorted(modules)]
    return hashlib.sha256(b"".join(files)).hexdigest()[:12]
