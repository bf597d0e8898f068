"""Finds out whether a connection goes through a pooler in transaction mode."""

from contextlib import closing

from django.db import connection
from django.db.backends.base.base import BaseDatabaseWrapper

POOLER_PROBES = 10


def shares_sessions(database: BaseDatabaseWrapper = connection) -> bool:
    """Returns whether a pooler in transaction mode is in between. Sets nothing in the sessions that it gets.

    An idle pooler gives two connections the same session. One that is busy, or takes its sessions in turn, gives one
    connection several.
    """
    ours = {_find_session(database)}
    if ours == {database.connection.info.backend_pid}:  # a pooler announces a made-up process ID
        return False
    others = set()
    with closing(database.copy()) as other:
        for _ in range(POOLER_PROBES):
            others.add(_find_session(other))
            ours.update([_find_session(database), _find_session(database)])
            if len(ours) > 1 or len(others) > 1 or ours == others:
                return True
    return False


def _find_session(database: BaseDatabaseWrapper) -> int:
    with database.cursor() as cursor:
        cursor.execute("SELECT pg_backend_pid()")
        return int(cursor.fetchone()[0])
