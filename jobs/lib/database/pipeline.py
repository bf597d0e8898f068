"""Runs the statements that every request or message needs: prepared, and several in one round trip.

Use `run` for each. Put several of them into `pipelined` to save round trips, and into `by_index` if their plans have to
stay good while the tables grow. `fetch_by_index` does the same faster.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from typing import Any

import psycopg
import structlog
from django.conf import settings
from django.db import (
    DEFAULT_DB_ALIAS,
    DatabaseError,
    OperationalError,
    connections,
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

from jobs.lib.database.errors import (
    sqlstate,
)

log = structlog.get_logger(__name__)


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
