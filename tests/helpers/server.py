"""Names the tests' Postgres server, and asks whether they can use it. Needs no Django."""

from __future__ import annotations

import os
from urllib.parse import urlsplit

import psycopg

from winecellar import embedded_postgres

REMEDY = "Correct DATABASE_URL, or unset it to use the embedded Postgres."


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
        if urlsplit(url()).scheme not in ("postgres", "postgresql"):  # libpq's error would quote the password
            return "The tests need a URL that begins with postgres://."
        with psycopg.connect(url(), connect_timeout=10) as session:
            role = session.info.user
            is_superuser = session.execute("SHOW is_superuser").fetchone() == ("on",)
    except (psycopg.Error, ValueError) as error:
        reason = str(error).splitlines()[0]
        return f"The tests cannot open the database “postgres”: {reason}."
    if not is_superuser:
        return f"The tests need a Postgres superuser, and “{role}” is not one."
    return None
