"""Opens sessions with Postgres beside Django's, and sets up each new one of Django."""

import time
from typing import Any
from weakref import WeakSet

import psycopg
from django.db import DEFAULT_DB_ALIAS, connections

from jobs.lib.database.recovery import set_session_timeouts
from jobs.lib.database.standby import watch_for_cancelled_waits

_known_sessions: WeakSet[object] = WeakSet()


def connect_directly(alias: str = DEFAULT_DB_ALIAS, **options: Any) -> psycopg.Connection:
    """Opens a session in autocommit that Django does not know."""
    parameters = connections[alias].get_connection_params()
    parameters.pop("cursor_factory", None)
    parameters.pop("context", None)
    return psycopg.connect(**parameters | options, autocommit=True)


def set_up_session(connection: Any, **_: Any) -> None:
    """Sets up a session at `connection_created`, which Django also sends whenever it takes one from its pool."""
    session = connection.connection
    if connection.vendor != "postgresql":
        return
    connection.opened_at = time.monotonic()  # for Outage
    if session not in _known_sessions:
        set_session_timeouts(connection)
        if connection.alias == DEFAULT_DB_ALIAS:
            watch_for_cancelled_waits(session)
        _known_sessions.add(session)
