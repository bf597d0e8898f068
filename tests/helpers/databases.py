"""Creates databases with all tables. It copies them from one that is migrated once, since migrating is slow.

`create` copies it on the tests' server, `restore` to another server.
"""

from __future__ import annotations

import hashlib
import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from functools import cache
from pathlib import Path

import psycopg
from django.apps import apps
from django.db import connection
from django.db.migrations.loader import MigrationLoader

from jobs.lib import squashed_migrations
from tests import ROOT
from tests.helpers import loaded
from tests.helpers.server import url
from winecellar import embedded_postgres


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


@contextmanager
def connected_to(name: str) -> Iterator[None]:
    """Leads Django's default connection to another database of the tests' server."""
    own = connection.settings_dict["NAME"]
    _switch_to(name)
    try:
        yield
    finally:
        _switch_to(own)


def _switch_to(name: str) -> None:
    connection.close()
    connection.settings_dict["NAME"] = name
    # Django remembers the IDs of content types, which differ between databases.
    apps.get_model("contenttypes", "ContentType").objects.clear_cache()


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
    month = datetime.now(UTC).strftime("%Y_%m")  # `migrate` adds the partitions of the next months
    name = f"migrated_{digest()}_{month}"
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
    """Returns a value that changes with every migration, route and scheduled job."""
    modules = {type(each).__module__ for each in MigrationLoader(None).disk_migrations.values()}
    modules.add(squashed_migrations.__name__)
    files = [Path(str(sys.modules[module].__file__)).read_bytes() for module in sorted(modules)]
    # In a process of its own, like `migrate`: a test may have replaced the routes or jobs of this one.
    declared = subprocess.check_output([sys.executable, "-m", "tests.helpers.declarations"], cwd=ROOT)
    return hashlib.sha256(b"".join([*files, declared])).hexdigest()[:12]
