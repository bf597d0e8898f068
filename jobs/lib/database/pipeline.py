"""Runs the statements that every request or message needs: prepared, and several in one round trip.

Use `run` for each. Put several of them into `pipelined` to save round trips, and into `by_index` if their plans have to
stay good while the tables grow.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import lru_cache
from typing import Any, Self
from weakref import WeakSet

import psycopg
from django.db import DEFAULT_DB_ALIAS, DatabaseError, OperationalError, connections
from django.db.backends.utils import CursorDebugWrapper, CursorWrapper
from psycopg.pq import ExecStatus, PipelineStatus, TransactionStatus

from jobs.conf import settings
from jobs.lib.database.errors import StaleSessionError, sqlstate
from jobs.lib.database.vendor import require_postgres
from jobs.lib.logs import Logger

log = Logger(__name__)
_examined_sessions: WeakSet[object] = WeakSet()


def run(sql: str, params: Sequence[Any] | Mapping[str, Any], *, keep_plan: bool = True) -> CursorWrapper:
    """Runs a statement that the server prepares and plans once per connection, from its fifth use on.

    Planning our statements takes longer than running them. A connection remembers a hundred, so use this only on a hot
    path. A plan that was made while a table was small is kept until the next ANALYZE. Use `by_index` against that, or
    `keep_plan=False` to have the statement planned each time. Parameters are sent separately, so one whose type does
    not follow from its place needs a cast.
    """
    return _run(psycopg.Cursor if keep_plan and may_prepare() else None, sql, params)


def run_prepared(sql: str, params: Mapping[str, Any]) -> CursorWrapper:
    """Does what `run` does, from the first use on. It is for the queue's claims, which are long and slow to plan."""
    return _run(_PreparingCursor if may_prepare() else None, sql, params)


class _PreparingCursor(psycopg.RawCursor[Any]):
    """Numbers the placeholders once. psycopg would search a long statement for them at each use."""

    def execute(self, query: Any, params: Any = None, **_: Any) -> Self:
        numbered, names = _number_placeholders(query)
        return super().execute(numbered, [params[name] for name in names], prepare=True)


@lru_cache(maxsize=32)
def _number_placeholders(sql: str) -> tuple[bytes, list[str]]:
    names = list(dict.fromkeys(re.findall(r"%\((\w+)\)s", sql)))
    return (sql % {name: f"${number}" for number, name in enumerate(names, 1)}).encode(), names


def _run(cursor_class: type[psycopg.Cursor[Any]] | None, sql: str, params: Any) -> CursorWrapper:
    """Runs a statement with this class of cursor, or else with Django's, which puts the parameters into the text."""
    database = _connect()
    if cursor_class:
        wrapper = CursorDebugWrapper if database.queries_logged else CursorWrapper
        cursor = wrapper(cursor_class(database.connection), database)
    else:
        cursor = database.cursor()
    try:
        cursor.execute(sql, params)
    except Exception as error:
        _check_connection(error)
        raise
    return cursor


def _connect() -> Any:
    """Returns Django's default connection, checked and open."""
    require_postgres()
    database: Any = connections[DEFAULT_DB_ALIAS]  # `connection` would look it up for each attribute
    database.close_if_health_check_failed()
    database.ensure_connection()
    if may_prepare() and database.connection not in _examined_sessions:
        _allow_preparing(database)
        _examined_sessions.add(database.connection)
    return database


@contextmanager
def pipelined() -> Iterator[None]:
    """Sends statements without waiting for their results. A fetch waits for its own result, the end for all of them.

    An error may be raised by a fetch or at the end. The number of changed rows is not known before the end, so Django's
    `save`, `update` and `get_or_create` do not work in here. Leave the block before the transaction commits. Without an
    open transaction, the block is one.
    """
    database = _connect()
    session = database.connection
    try:
        with database.wrap_database_errors:
            if session.pgconn.pipeline_status == PipelineStatus.OFF:
                with session.pipeline():
                    yield
                _become_idle(session)
            else:  # psycopg's own nesting waits forever if a large statement is still in libpq's buffer
                yield
                session.execute("SELECT 1").fetchone()
    except Exception as error:
        _check_connection(error)
        raise


def _become_idle(session: psycopg.Connection[Any]) -> None:
    """Sends an empty statement, so that the server's limit for idle transactions counts again.

    psycopg ends a pipeline with a request to flush. The session counts as busy from then until the next statement, so
    the server would not end a transaction whose client hangs.
    """
    if session.pgconn.transaction_status == TransactionStatus.INTRANS:
        result = session.pgconn.exec_(b"")
        if result.status != ExecStatus.EMPTY_QUERY:
            raise psycopg.OperationalError(result.get_error_message())


# Hash and merge joins read whole tables, so they are off too. The settings end with the transaction.
_PREFER_INDEXES = (
    "set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),"
    " set_config('enable_hashjoin', 'off', true), set_config('enable_mergejoin', 'off', true),"
    " set_config('plan_cache_mode', 'force_generic_plan', true)"
)
# Before Postgres 18, a plan that still needs a disabled step counts as so expensive that the server compiles it to
# machine code, at each execution. JIT stays off for the rest of the transaction.
INDEX_SETTINGS = f"{_PREFER_INDEXES}, set_config('jit', 'off', true)"
# NULL gives a setting the value that the project has chosen for its server, database or role.
DEFAULT_SETTINGS = _PREFER_INDEXES.replace("'off'", "NULL").replace("'force_generic_plan'", "NULL")
USE_INDEXES, USE_DEFAULTS = f"SELECT {INDEX_SETTINGS}", f"SELECT {DEFAULT_SETTINGS}"
# While a table or a partial index is nearly empty, any index and a sort seem as cheap as the index that has the order.
# That plan would later read a whole backlog.
AVOID_SORTS = "set_config('enable_sort', 'off', true), set_config('enable_incremental_sort', 'off', true)"
ALLOW_SORTS = AVOID_SORTS.replace("'off'", "NULL")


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
    with prefer_indexes():
        yield


def fetch_by_index(sql: str, params: Mapping[str, Any]) -> list[tuple[Any, ...]]:
    """Returns the rows of a statement that is planned with index scans, whether it is prepared or not."""
    with pipelined(), prefer_indexes():
        cursor = run_prepared(sql, params)
    return list(cursor.fetchall())


def fetch_in_index_order(sql: str, params: Mapping[str, Any]) -> list[tuple[Any, ...]]:
    """Does what `fetch_by_index` does, and sorts nothing that an index has in order."""
    with pipelined(), prefer_index_order():
        cursor = run_prepared(sql, params)
    return list(cursor.fetchall())


@contextmanager
def prefer_index_order() -> Iterator[None]:
    """Does what `prefer_indexes` does, and sorts nothing that an index has in order."""
    session = psycopg.Cursor(connections[DEFAULT_DB_ALIAS].connection)
    session.execute(f"{USE_INDEXES}, {AVOID_SORTS}", prepare=may_prepare())
    yield
    session.execute(f"{USE_DEFAULTS}, {ALLOW_SORTS}", prepare=may_prepare())


@contextmanager
def prefer_indexes() -> Iterator[None]:
    """Does what `by_index` does, whether statements are prepared or not."""
    session = psycopg.Cursor(connections[DEFAULT_DB_ALIAS].connection)
    session.execute(USE_INDEXES, prepare=may_prepare())
    yield
    session.execute(USE_DEFAULTS, prepare=may_prepare())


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


def _allow_preparing(connection: Any) -> None:
    """Lets a session prepare our statements, which Django turns off, unless the project has decided that itself.

    The ORM's queries stay unprepared. A pooler may not keep prepared statements; it shows by its made-up process id.
    Asking takes a round trip, which only the sessions that run our statements should pay.
    """
    options, session = connection.settings_dict["OPTIONS"], connection.connection
    if "prepare_threshold" not in options and not options.get("server_side_binding"):
        with connection.wrap_database_errors:
            if session.execute("SELECT pg_backend_pid()").fetchone() == (session.info.backend_pid,):
                session.prepare_threshold = 5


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
        raise StaleSessionError("a prepared statement belongs to another session") from error
    if code == OUTDATED_PLAN:
        raise StaleSessionError("a prepared statement is older than its table") from error
