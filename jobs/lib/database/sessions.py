"""Sets up each new session with Postgres."""

import time
from typing import Any
from weakref import WeakSet

from django.db import DEFAULT_DB_ALIAS

from jobs.lib.database.pipeline import allow_preparing
from jobs.lib.database.recovery import set_session_timeouts
from jobs.lib.database.standby import watch_for_cancelled_waits

_known_sessions: WeakSet[object] = WeakSet()


def set_up_session(connection: Any, **_: Any) -> None:
    """Receives `connection_created`, which Django sends again whenever it takes a session from its pool."""
    session = connection.connection
    if connection.vendor != "postgresql":
        return
    connection.opened_at = time.monotonic()  # for Outage
    if session not in _known_sessions:
        set_session_timeouts(connection)
        allow_preparing(connection)
        if connection.alias == DEFAULT_DB_ALIAS:
            watch_for_cancelled_waits(session)
        _known_sessions.add(session)
