"""Classifies database errors by their SQLSTATE."""

from __future__ import annotations

from django.db import Error, InterfaceError, OperationalError

# SQLSTATE classes of temporary errors: connection, resources, operator intervention, system.
UNAVAILABLE_CLASSES = ("08", "53", "57", "58")
UNAVAILABLE_CODES = {
    "25006",  # read_only_sql_transaction: a standby, or set to read-only
    "55P03",  # lock_not_available: lock_timeout
    "40001",  # serialization_failure
    "40P01",  # deadlock_detected
}
DISK_FULL = "53100"
LOST_CLASSES = ("08", "57P")
TIME_LIMIT_CODES = {"55P03", "57014"}  # lock_not_available, query_canceled
# Other statements work meanwhile: serialization_failure and deadlock_detected are the other two.
BUSY_CODES = TIME_LIMIT_CODES | {"40001", "40P01"}
MISSING_CODES = {"42P01", "42703", "42883"}  # undefined table, column and function
SETUP_CODES = MISSING_CODES | {"42501"}  # insufficient_privilege
# The limit of a role or database, of the server, of its unreserved connections, and of PgBouncer.
NO_FREE_CONNECTION = ("too many connections", "too many clients", "connection slots", "no more connections")


class StaleSessionError(OperationalError):
    """The connection is open, but its prepared statements are of no use. A new connection solves it."""


def sqlstate(error: BaseException) -> str | None:
    """Returns the server's code behind a Django or psycopg error, or None if the server never answered."""
    for candidate in (error, error.__cause__):
        code = getattr(candidate, "sqlstate", None)
        if isinstance(code, str):
            return code
    return None


def is_unavailable(error: Error) -> bool:
    """Returns whether the same statement may succeed later: the database is down, full, read-only or busy."""
    code = sqlstate(error)
    if code is None:
        return isinstance(error, OperationalError | InterfaceError)
    return code.startswith(UNAVAILABLE_CLASSES) or code in UNAVAILABLE_CODES


def database_is_unavailable(error: BaseException) -> bool:
    """Returns whether an exception of any kind is a temporary database error."""
    return isinstance(error, Error) and is_unavailable(error)


def disk_is_full(error: BaseException) -> bool:
    """Returns whether the server has no space. A failed connection has no SQLSTATE, so there the text decides."""
    return sqlstate(error) == DISK_FULL or (connection_is_lost(error) and "No space left on device" in str(error))


def is_locked(error: BaseException) -> bool:
    """Returns whether a statement gave up waiting for a lock."""
    return sqlstate(error) == "55P03"


def is_read_only(error: BaseException) -> bool:
    """Returns whether the server refused to write. After a failover, only a new connection reaches the new primary."""
    return sqlstate(error) == "25006"


def ran_out_of_time(error: BaseException) -> bool:
    """Returns whether a statement waited for a lock, or ran, for longer than it may."""
    return sqlstate(error) in TIME_LIMIT_CODES


def connection_is_lost(error: BaseException) -> bool:
    """Returns whether the next statement needs a new connection."""
    if not isinstance(error, OperationalError | InterfaceError):
        return False
    code = sqlstate(error)
    return code is None or code.startswith(LOST_CLASSES)


def is_out_of_connections(error: BaseException) -> bool:
    """Returns whether a limit of connections is the reason. A failed connection has only its text to show that."""
    return any(words in str(error).lower() for words in NO_FREE_CONNECTION)


def tables_are_missing(error: BaseException) -> bool:
    """Returns whether a table, column or function does not exist, as before `migrate`."""
    return sqlstate(error) in MISSING_CODES


def describe_error(error: BaseException) -> str:
    """Returns the server's reason in one line, and the remedy for missing tables."""
    reason = (str(error).strip().splitlines() or [type(error).__name__])[0].removeprefix("connection failed: ")
    return f"{reason}. Run manage.py migrate." if tables_are_missing(error) else reason
