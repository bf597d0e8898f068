"""Ends what a process that was killed has left running in Postgres.

The server notices a closed connection only when it next answers. Until then a statement keeps its locks, and may still
commit. So a process that can be killed puts a tag into the `application_name` of its sessions, and whoever has killed
it ends the sessions with that tag. Unlike a process id, the name also reaches the server through PgBouncer.
"""

from __future__ import annotations

import os
import secrets
import time
from contextlib import nullcontext, suppress
from typing import Any

import psycopg
from django.db import DEFAULT_DB_ALIAS, connections
from django.db.backends.signals import connection_created

from jobs.lib.database.errors import describe_error
from jobs.lib.database.sessions import connect_directly
from jobs.lib.logs import Logger

log = Logger(__name__)

OWN_NAME_BYTES = 24  # of the project's own name for its sessions. The server keeps 63, and a pooler may add to them
PATIENCE_SECONDS = 10.0
CONNECT_SECONDS = 3
POLL_SECONDS = 0.01
RECONNECT_SECONDS = 0.2
# Behind a pooler, an idle session has only kept the name of its last client, and is about to serve another.
TERMINATE = """
SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity
WHERE strpos(application_name, %(tag)s) > 0 AND (state <> 'idle' OR pg_backend_pid() = %(own_pid)s)
"""
WATCH_CLIENT = "SELECT set_config('client_connection_check_interval', '1s', false) WHERE pg_backend_pid() = %s"


def new_tag(kind: str) -> str:
    return f"{kind}-{secrets.token_hex(6)}"


def tag_sessions(tag: str) -> None:
    """Tags the sessions that this process opens from now on, also without Django, and those of its programs."""
    from_environment = os.environ.get("PGAPPNAME", "")
    os.environ["PGAPPNAME"] = _with_tag(from_environment, tag)
    for alias in _postgres_aliases():
        options = connections.settings[alias]["OPTIONS"]
        options["application_name"] = _with_tag(options.get("application_name") or from_environment, tag)
    let_server_watch_us()


def _with_tag(name: str, tag: str) -> str:
    return f"{name.encode('ascii', 'replace')[:OWN_NAME_BYTES].decode()} {tag}".strip()


def let_server_watch_us() -> None:
    """Lets the server end our statements a second after our death, in case that nobody is left to end them."""
    connection_created.connect(_watch_client)


def _watch_client(connection: Any, **_: Any) -> None:
    """Makes the server check that a session's client lives. Leaves a pooler's session alone, since others share it."""
    if connection.vendor != "postgresql":
        return
    session = connection.connection
    # Postgres 13 lacks the setting, and a server on Windows refuses it.
    unsupported = suppress(psycopg.errors.UndefinedObject, psycopg.DataError)
    committing = nullcontext() if session.autocommit else session.transaction()
    with connection.wrap_database_errors, unsupported, committing:
        session.execute(WATCH_CLIENT, [session.info.backend_pid])


def end_sessions(tag: str) -> None:
    """Ends the sessions of a dead process in all databases and waits until they are gone, or logs why it could not."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    for alias in _postgres_aliases():
        while problem := _end_sessions_in(alias, tag, deadline):
            # Another database may be down for long, and hold up tasks that never use it.
            if alias != DEFAULT_DB_ALIAS or time.monotonic() > deadline:
                log.warning("sessions.not_ended", database=alias, application_name=tag, reason=problem)
                break
            time.sleep(RECONNECT_SECONDS)


def _end_sessions_in(alias: str, tag: str, deadline: float) -> str | None:
    """Ends the tagged sessions in one database. Returns what has gone wrong, if anything."""
    try:
        with connect_directly(alias, connect_timeout=CONNECT_SECONDS, prepare_threshold=None) as session:
            parameters = {"tag": tag, "own_pid": session.info.backend_pid}
            while session.execute(TERMINATE, parameters).fetchone() != (0,):
                if time.monotonic() > deadline:
                    return "the server has not ended them yet"
                time.sleep(POLL_SECONDS)
    except psycopg.Error as error:
        return describe_error(error)
    return None


def _postgres_aliases() -> list[str]:
    return [alias for alias in connections if connections[alias].vendor == "postgresql"]
