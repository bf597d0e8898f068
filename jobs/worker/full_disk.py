"""Recognises the failures that a database's full disk has caused. They use no attempt, like any other outage."""

from __future__ import annotations

import math
import time
from contextlib import suppress

from jobs.errors import AwayError, BrokenTransactionError, PermanentError
from jobs.hooks import database_disk_is_full
from jobs.lib.database import connection_is_lost, database_is_unavailable, sqlstate
from jobs.lib.database.errors import DISK_FULL

REMEMBERED_SECONDS = 30.0  # longer than the pause between two tries to reconnect


class FullDiskError(AwayError):
    """The base of an error's copy, if a full disk has caused the original in a child process."""


def has_caused(error: BaseException) -> bool:
    """Returns whether Postgres has refused a write for lack of space, or has stopped while its disk is full."""
    if isinstance(error, FullDiskError):
        return True
    if isinstance(error, PermanentError):  # the handler has seen the cause, and wants no retry
        return False
    if isinstance(error, BrokenTransactionError) and error.__cause__:  # the handler has caught the error
        error = error.__cause__
    with suppress(Exception):  # an error's attributes and the project's hook can do anything
        return sqlstate(error) == DISK_FULL or (connection_is_lost(error) and database_disk_is_full())
    return False


class FullDiskOutage:
    """Knows whether this process is in an outage that a full disk has caused, or has just left one.

    Postgres stops if its log has no room. The batches that were open then cannot clear their markers.
    """

    def __init__(self) -> None:
        self._failed_at = -math.inf

    def note(self, error: BaseException) -> None:
        """Notes an error of a consumer. The outage lasts until the database is back, also when the disk has room."""
        if has_caused(error) or (self.is_recent() and database_is_unavailable(error)):
            self._failed_at = time.monotonic()

    def is_recent(self) -> bool:
        return time.monotonic() - self._failed_at < REMEMBERED_SECONDS
