"""Runs SQL on Django's connection, and classifies database errors by SQLSTATE.

Use `run` for statements that every request or message needs. Put several of them into `pipelined` to save round trips,
and into `by_index` if their plans have to stay good while the tables grow. `fetch_by_index` does the same faster. For
everything else use Django's ORM, `execute` or the other `fetch_` functions.
"""

from __future__ import annotations

import os
import random
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from datetime import datetime, timedelta
from functools import partial
from typing import Any

import psycopg
import structlog
from django.conf import settings
from django.db import (
    DEFAULT_DB_ALIAS,
    DatabaseError,
    Error,
    InterfaceError,
    OperationalError,
    connection,
    connections,
    transaction,
)
from django.db.backends.postgresql.base import ServerBindingCursor
from django.db.backends.utils import CursorWrapper
from psycopg._preparing import Prepare
from psycopg._queries import PostgresQuery
from psycopg.abc import PQGen
from psycopg.adapt import Transformer
from psycopg.errors import error_from_result
from psycopg.generators import fetch_many, send
from psycopg.pq import ConnStatus, ExecStatus, TransactionStatus
from psycopg.pq.abc import PGconn, PGresult
from psycopg.rows import namedtuple_row
from psycopg.sql import Composed

log = structlog.get_logger(__name__)

# --- Errors -------------------------------------------------------------------------------------------------------

# SQLSTATE classes of temporary errors: connection, resources, operator intervention, system.
UNAVAILABLE_CLASSES = ("08", "53", "57", "58")
UNAVAILABLE_CODES = {
    "25006",  # read_only_sql_transaction: a standby, or set to read-only
    "55P03",  # lock_not_available: lock_timeout
    "40001",  # serialization_failure
    "40P01",  # deadlock_detected
}
LOST_CLASSES = ("08", "57P")
TIME_LIMIT_CODES = {"55P03", "57014"}  # lock_not_available, query_canceled
# Other statements work meanwhile: serialization_failure and deadlock_detected are the other two.
BUSY_CODES = TIME_LIMIT_CODES | {"40001", "40P01"}
MISSING_CODES = {"42P01", "42703", "42883"}  # undefined table, column and function
SETUP_CODES = MISSING_CODES | {"42501"}  # insufficient_privilege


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


def is_locked(error: BaseException) -> bool:
    """Returns whether a statement gave up waiting for a lock."""
    return sqlstate(error) == "55P03"


def ran_out_of_time(error: BaseException) -> bool:
    """Returns whether a statement waited for a lock, or ran, for longer than it may."""
    return sqlstate(error) in TIME_LIMIT_CODES


def connection_is_lost(error: BaseException) -> bool:
    """Returns whether the next statement needs a new connection."""
    if not isinstance(error, OperationalError | InterfaceError):
        return False
    code = sqlstate(error)
    return code is None or code.startswith(LOST_CLASSES)


def tables_are_missing(error: BaseException) -> bool:
    """Returns whether a table, column or function does not exist, as before `migrate`."""
    return sqlstate(error) in MISSING_CODES


def describe_error(error: BaseException) -> str:
    """Returns the server's reason in one line, and the remedy for missing tables."""
    reason = (str(error).strip().splitlines() or [type(error).__name__])[0].removeprefix("connection failed: ")
    return f"{reason}. Run manage.py migrate." if tables_are_missing(error) else reason


class Outage:
    """Logs why this process cannot use the database, once, and when it can again, once.

    Its threads report errors and successes. The outage ends when each that met an error has succeeded.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._failing: set[str] = set()
        self._began_at = self._ended_at = float("-inf")
        self._needs_new_connection = False

    def failed(self, thread: str, error: BaseException, *, worked_at: float = float("inf")) -> None:
        """Records a thread's database error.

        `worked_at`: when the thread last used the database. Its connection may have broken in the outage before.
        """
        if sqlstate(error) in BUSY_CODES:
            log.warning("database.busy", reason=describe_error(error), sqlstate=sqlstate(error))
            return
        with self._lock:
            if not self._failing:
                if worked_at < self._ended_at:
                    return
                self._began_at = time.monotonic()
                self._needs_new_connection = sqlstate(error) == "53300" or connection_is_lost(error)
                is_bug = isinstance(error, Error) and not is_unavailable(error) and sqlstate(error) not in SETUP_CODES
                log.error(
                    "database.unavailable",
                    reason=describe_error(error),
                    sqlstate=sqlstate(error),
                    exc_info=error if is_bug else None,
                )
            self._failing.add(thread)

    def succeeded(self, thread: str) -> None:
        if thread not in self._failing:
            return
        with self._lock:
            self._failing.discard(thread)
            if not self._failing:
                self._ended_at = time.monotonic()
                log.warning("database.available", after_seconds=round(self._ended_at - self._began_at, 1))

    def check(self, thread: str, is_migrated: Callable[[], bool]) -> None:
        """Ends the outage after a request, if the database accepts changes, and connections if those were the cause.

        Makes no query unless the thread has met an outage.
        """
        if thread not in self._failing or connection.connection is None:
            return
        if self._needs_new_connection and getattr(connection, "opened_at", 0.0) < self._began_at:
            return
        with suppress(Error):
            if is_migrated() and fetch_value("SELECT current_setting('transaction_read_only')") == "off":
                self.succeeded(thread)

    def forget(self) -> None:
        """Resets the state after a fork, since the parent's threads can no longer report success."""
        self.__init__()  # type: ignore[misc]


outage = Outage()
os.register_at_fork(after_in_child=outage.forget)


# --- Statements -----------------------------------------------------------------------------------------------------


Statement = str | Composed
Parameters = Sequence[Any] | Mapping[str, Any] | None


def run(sql: str, params: Sequence[Any] | Mapping[str, Any], *, keep_plan: bool = True) -> CursorWrapper:
    """Runs a statement that the server prepares and plans once per connection, from its fifth use on.

    Planning our statements takes longer than running them. A connection remembers a hundred, so use this only on a hot
    path. A plan that was made while a table was small is kept until the next ANALYZE. Use `by_index` against that, or
    `keep_plan=False` to have the statement planned each time. Parameters are sent separately, so one whose type does
    not follow from its place needs a cast.
    """
    database: Any = connections[DEFAULT_DB_ALIAS]  # `connection` would look it up for each attribute
    database.close_if_health_check_failed()
    database.ensure_connection()
    with database.wrap_database_errors:
        prepares = keep_plan and may_prepare()
        raw = ServerBindingCursor(database.connection) if prepares else database.create_cursor()  # type: ignore[call-arg]
        cursor: CursorWrapper = database._prepare_cursor(raw)
    try:
        cursor.execute(sql, params)
    except Exception as error:
        _check_connection(error)
        raise
    return cursor


def execute(sql: Statement, params: Parameters = None) -> int:
    """Runs a statement and returns how many rows it changed."""
    with connection.cursor() as cursor:
        cursor.execute(sql, params)
        return int(cursor.rowcount)


def fetch_tuples(sql: Statement, params: Parameters = None, *, using: str = DEFAULT_DB_ALIAS) -> list[tuple[Any, ...]]:
    """Runs a query and returns its rows. `using` is a replica's alias, as `router.db_for_read(model)` returns it."""
    with connections[using].cursor() as cursor:
        cursor.execute(sql, params)
        return list(cursor.fetchall())


def fetch_value(sql: Statement, params: Parameters = None) -> Any:
    """Runs a query and returns the first column of its only row."""
    [row] = fetch_tuples(sql, params)
    return row[0]


def now() -> datetime:
    """Returns the time of the database, which counts wherever times are compared with stored ones."""
    time: datetime = fetch_value("SELECT clock_timestamp()")
    return time


def fetch_all(sql: Statement, params: Parameters = None) -> list[Any]:
    """Runs a query and returns its rows as named tuples, so that callers read columns by name."""
    with connection.cursor() as cursor:
        cursor.cursor.row_factory = namedtuple_row
        cursor.execute(sql, params)
        return list(cursor.fetchall())


@contextmanager
def pipelined() -> Iterator[None]:
    """Sends statements without waiting for their results. A fetch waits for its own result, the end for all of them.

    An error may be raised by a fetch or at the end. The number of changed rows is not known before the end, so Django's
    `save`, `update` and `get_or_create` do not work in here. Leave the block before the transaction commits. Without an
    open transaction, the block is one.
    """
    database: Any = connections[DEFAULT_DB_ALIAS]
    database.ensure_connection()
    session = database.connection
    session._pipeline = session._pipeline or _Pipeline(session)
    try:
        with database.wrap_database_errors, session.pipeline():
            yield
    except Exception as error:
        _check_connection(error)
        raise


class _Pipeline(psycopg.Pipeline):
    """psycopg's pipeline, except that the last thing it sends is Sync.

    psycopg asks the server afterwards to flush what it has sent already. The session then counts as busy until the next
    statement, so the server would not end a transaction whose handler hangs.
    """

    def _exit_gen(self) -> PQGen[None]:
        try:
            self._enqueue_sync()
            yield from self._communicate_gen()
        finally:
            yield from self._fetch_gen(flush=False)

    def _fetch_gen(self, *, flush: bool) -> PQGen[None]:
        # The rest of a large statement may still be in libpq's buffer. psycopg sends it only with `flush`. Otherwise
        # we would wait for results forever, while the server waits for the statement.
        if not flush and self.pgconn.status == ConnStatus.OK:
            yield from send(self.pgconn)
        yield from super()._fetch_gen(flush=flush)


# Hash and merge joins read whole tables, so they are off too. The settings end with the transaction.
_PREFER_INDEXES = (
    "SELECT set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),"
    " set_config('enable_hashjoin', 'off', true), set_config('enable_mergejoin', 'off', true),"
    " set_config('plan_cache_mode', 'force_generic_plan', true)"
)
# Before Postgres 18, a plan that still needs a disabled step counts as so expensive that the server compiles it to
# machine code, at each execution. JIT stays off for the rest of the transaction.
USE_INDEXES = f"{_PREFER_INDEXES}, set_config('jit', 'off', true)"
USE_DEFAULTS = _PREFER_INDEXES.replace("'off'", "'on'").replace("force_generic_plan", "auto")


@contextmanager
def by_index() -> Iterator[None]:
    """Plans the statements inside with index scans, however small the tables are now. Use it inside `pipelined`.

    A plan that was made while a table fitted one page would read the whole table, and would be kept when it has a
    million rows. One case is left: of a table that was analyzed with few rows, the plan may read a whole index until
    autovacuum analyzes it again, within a minute.
    """
    if not may_prepare():  # then each statement is planned for the tables as they are
        yield
        return
    session = psycopg.Cursor(connections[DEFAULT_DB_ALIAS].connection)
    session.execute(USE_INDEXES, prepare=True)
    yield
    session.execute(USE_DEFAULTS, prepare=True)


def fetch_by_index(*statements: tuple[str, Mapping[str, Any]]) -> list[tuple[Any, ...]]:
    """Runs statements in one packet, planned as in `by_index`, and returns the rows of the last one.

    It is for what every message waits for: psycopg needs more time for a statement in `pipelined` than the server does.
    Do not use it in there.
    """
    database: Any = connections[DEFAULT_DB_ALIAS]
    database.close_if_health_check_failed()
    database.ensure_connection()

    def exchange(*_: object) -> list[tuple[Any, ...]]:
        with database.wrap_database_errors:
            return _exchange(database.connection, [(USE_INDEXES, {}), *statements, (USE_DEFAULTS, {})])

    execute: Callable[..., list[tuple[Any, ...]]] = exchange
    for wrapper in reversed(database.execute_wrappers):
        execute = partial(wrapper, execute)
    try:
        return execute(*statements[-1], False, {"connection": database, "cursor": None})
    except Exception as error:
        _check_connection(error)
        raise


def _exchange(
    session: psycopg.Connection[Any], statements: Sequence[tuple[str, Mapping[str, Any]]]
) -> list[tuple[Any, ...]]:
    """Returns the rows of the last statement but one."""
    pgconn, adapter = session.pgconn, Transformer(session)
    queries = [PostgresQuery(adapter) for _ in statements]
    for query, statement in zip(queries, statements, strict=True):
        query.convert(*statement)
    names = [_prepare(session, query) for query in queries]
    needs_begin = not session.autocommit and pgconn.transaction_status == TransactionStatus.IDLE
    pgconn.enter_pipeline_mode()
    try:
        if needs_begin:
            pgconn.send_query_params(b"BEGIN", None)
        for query, name in zip(queries, names, strict=True):
            if name:
                pgconn.send_query_prepared(name, query.params, query.formats)
            else:
                pgconn.send_query_params(query.query, query.params, query.types, query.formats)
        pgconn.pipeline_sync()
        *_, result, _defaults, _sync = session.wait(_fetch_results(pgconn))
    finally:
        if pgconn.status == ConnStatus.OK:
            pgconn.exit_pipeline_mode()
    adapter.set_pgresult(result)
    return adapter.load_rows(0, result.ntuples, tuple)


def _prepare(session: psycopg.Connection[Any], query: PostgresQuery) -> bytes:
    """Returns the name of the prepared statement, or b"" without one.

    psycopg has to know the names, since it drops all prepared statements after a rollback.
    """
    known = session._prepared
    state, name = known.get(query, may_prepare())
    if state is Prepare.SHOULD:
        _raise_first_error([session.pgconn.prepare(name, query.query, query.types)])
    if name:
        known.maybe_add_to_cache(query, state, name)
        known._rotate()
    return name


def _fetch_results(pgconn: PGconn) -> PQGen[list[PGresult]]:
    """Waits for one result of each statement and that of the Sync after them."""
    results: list[PGresult] = []
    yield from send(pgconn)
    try:
        while not results or results[-1].status != ExecStatus.PIPELINE_SYNC:
            found = yield from fetch_many(pgconn)
            if not found:
                raise psycopg.OperationalError("the connection was lost")
            results += found
    finally:
        _raise_first_error(results)  # the root cause of later errors, even if the connection is gone
    return results


def _raise_first_error(results: Sequence[PGresult]) -> None:
    for result in results:
        if result.status == ExecStatus.FATAL_ERROR:
            raise error_from_result(result)


class _PreparedStatements:
    """Whether this process uses prepared statements. A pooler may show that it cannot."""

    possible = True


# invalid_sql_statement_name, duplicate_prepared_statement: the pooler has given us another session.
OTHER_SESSION = {"26000", "42P05"}
# feature_not_supported, "cached plan must not change result type": a migration has changed a table.
OUTDATED_PLAN = "0A000"


def may_prepare() -> bool:
    """Returns whether this process uses prepared statements."""
    return bool(settings.PREPARED_STATEMENTS) and _PreparedStatements.possible


def _check_connection(error: Exception) -> None:
    """Raises errors that a new connection solves as OperationalError, so that the caller reconnects and tries again.

    If the session turns out to be shared by a pooler, this process stops using prepared statements.
    """
    code = sqlstate(error)
    if code is None and type(error) is DatabaseError:  # from libpq, for a result that never came
        raise OperationalError(*error.args) from error
    if code in OTHER_SESSION:
        _PreparedStatements.possible = False
        log.warning("statements.not_prepared", reason="a pooler shares this session with others")
        raise OperationalError("a prepared statement belongs to another session") from error
    if code == OUTDATED_PLAN:
        raise OperationalError("a prepared statement is older than its table") from error


# --- Connections ----------------------------------------------------------------------------------------------------


def set_session_timeouts(connection: Any, **_: Any) -> None:
    """Sets the server's TCP timeouts for a new network session. Called by a Django signal.

    They are not sent as options of the connection, because poolers refuse those.
    """
    connection.opened_at = time.monotonic()  # for Outage
    database = connection.connection
    if connection.vendor != "postgresql" or database.info.host.startswith(("/", "@")):
        return
    timeouts = settings.DATABASE_SESSION
    calls = ", ".join("set_config(%s, %s, false)" for _ in timeouts)
    with connection.wrap_database_errors:
        database.execute(f"SELECT {calls}", [str(part) for pair in timeouts.items() for part in pair])


def in_transaction() -> bool:
    """Returns whether a transaction is open, other than the one that Django's TestCase holds around a test."""
    return any(not getattr(block, "_from_testcase", False) for block in connection.atomic_blocks)


@contextmanager
def time_limited(limit: timedelta) -> Iterator[None]:
    """Opens a transaction in which the server ends a statement that runs, or waits for a lock, for too long.

    Monitoring uses it, so that a locked table or a slow statement stops nothing but its own part.
    """
    with transaction.atomic():
        limits = [f"{each.total_seconds()}s" for each in (limit, settings.MONITORING_LOCK_LIMIT)]
        fetch_tuples("SELECT set_config('statement_timeout', %s, true), set_config('lock_timeout', %s, true)", limits)
        yield


def finishes_in_time(name: str, action: Callable[[], object], *, limit: timedelta) -> bool:
    """Runs an action in a `time_limited` transaction. Returns False, and logs its name, if that ended it."""
    try:
        with time_limited(limit):
            action()
    except OperationalError as error:
        if not ran_out_of_time(error):
            raise
        log.warning("database.time_limit", action=name, sqlstate=sqlstate(error))
        return False
    return True


class Recovery:
    """Computes the pauses of one loop after its errors.

    After a database error the first pause is short and each further one twice as long, with jitter, so that processes
    do not all reconnect at once. After any other error, which is a bug of ours, it is always the same.
    """

    SHORTEST, LONGEST, AFTER_BUG = 0.1, 5.0, 1.0  # seconds

    def __init__(self, loop: str) -> None:
        self._loop = loop
        self._thread = f"{loop} {id(self)}"
        self._next = self.SHORTEST
        self._worked_at = float("inf")

    @property
    def is_long_outage(self) -> bool:
        return self._next >= self.LONGEST

    def succeeded(self) -> None:
        self._next = self.SHORTEST
        self._worked_at = time.monotonic()
        outage.succeeded(self._thread)

    def failed(self, error: Exception) -> float:
        """Logs the error, closes this thread's connection, and returns the seconds to wait."""
        close_connection()
        if not isinstance(error, Error | psycopg.Error):
            log.error(f"{self._loop}.failed", exc_info=error)
            return self.AFTER_BUG
        log.debug(f"{self._loop}.database_error", error=type(error).__name__, sqlstate=sqlstate(error))
        outage.failed(self._thread, error, worked_at=self._worked_at)
        self._worked_at = float("inf")
        pause = random.uniform(self._next / 2, self._next)  # noqa: S311
        self._next = min(2 * self._next, self.LONGEST)
        return pause


def close_connection() -> None:
    """Closes this thread's database connection, also one that is broken."""
    try:
        connection.close()
    except Error:
        connection.connection = None
