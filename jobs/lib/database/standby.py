"""Makes sure that a synchronous standby has what we confirm to a sender.

A commit waits for the standby. If that wait is cancelled or its session ends, the commit stays and others can read it,
but only on this server. After a failover it is gone.
"""

from __future__ import annotations

from typing import Any

from django.db import DEFAULT_DB_ALIAS, OperationalError, connections
from psycopg.errors import Diagnostic

from jobs.lib.database.statements import execute

# Only a commit that has written to the log waits, and then also for everything before it. This writes to no table.
WRITE_TO_LOG = """
SELECT pg_logical_emit_message(true, 'wait_for_standby', '') WHERE current_setting('synchronous_standby_names') <> ''
"""


def wait_for_standby() -> None:
    """Waits until the synchronous standby, if there is one, has all commits so far. Call it outside a transaction."""
    execute(WRITE_TO_LOG)


def check_no_wait_was_cancelled() -> None:
    """Raises OperationalError if a commit of this thread has stopped waiting since the last call. Makes no query."""
    database: Any = connections[DEFAULT_DB_ALIAS]
    if getattr(database, "wait_was_cancelled", False):
        database.wait_was_cancelled = False
        raise OperationalError("a commit's wait for the synchronous standby was cancelled")


def watch_for_cancelled_waits(session: Any) -> None:
    """Notes the warning of a commit whose wait was cancelled, since it reports success."""

    def note(notice: Diagnostic) -> None:
        if notice.source_function == "SyncRepWaitForLSN":  # it has no code of its own, and its text is translated
            database: Any = connections[DEFAULT_DB_ALIAS]  # a pooled session serves one thread after the other
            database.wait_was_cancelled = True

    session.add_notice_handler(note)
