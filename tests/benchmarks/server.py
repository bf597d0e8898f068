"""Starts the PostgreSQL server for all measurements: the embedded one with default settings, in its own folder.

No system benefits from tuning: the settings are initdb's (fsync, full_page_writes and synchronous_commit on, 128 MB of
shared buffers, jit on), not those of winecellar's embedded server.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import psycopg

from winecellar.embedded_postgres import SUPERUSER, Cluster

SHOWN = ("fsync", "synchronous_commit", "full_page_writes", "shared_buffers", "max_wal_size", "autovacuum", "jit")


class StockCluster(Cluster):
    def _write_settings(self) -> None:
        """Keeps the settings of initdb."""


# The smoke tests may run at the same time as a benchmark, so they have their own server.
CLUSTER = StockCluster(name=f"bench/{os.environ.get('WINECELLAR_PG_NAME', 'postgres')}")

# The template of new databases.
TEMPLATE = "template1"


def url(database: str) -> str:
    """Returns an address that libpq, asyncpg and node understand."""
    return f"postgresql://{SUPERUSER}@/{database}?host={CLUSTER.socket_dir}"


def connect(database: str = "postgres", **options: Any) -> psycopg.Connection:
    return psycopg.connect(url(database), autocommit=True, **options)


def execute(sql: str, database: str = "postgres") -> list[tuple[Any, ...]]:
    with connect(database) as session:
        cursor = session.execute(sql)
        return cursor.fetchall() if cursor.description else []


def drop(database: str) -> None:
    execute(f'DROP DATABASE IF EXISTS "{database}" WITH (FORCE)')


def create(database: str, template: str = "") -> None:
    """Creates an empty database or a copy of another. Replaces a database of this name."""
    drop(database)
    execute(f'CREATE DATABASE "{database}" TEMPLATE "{template or TEMPLATE}" STRATEGY FILE_COPY')


@contextmanager
def running() -> Iterator[None]:
    started = CLUSTER.start()
    try:
        yield
    finally:
        if started:
            CLUSTER.stop()


def described() -> str:
    (version,) = execute("SHOW server_version")[0]
    shown = ", ".join(f"{name} {execute(f'SHOW {name}')[0][0]}" for name in SHOWN)
    return f"PostgreSQL {version}, stock settings ({shown}), Unix socket"
