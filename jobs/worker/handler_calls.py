"""Calls a project's handlers, and turns their mistakes into errors that name them.

Guarantee: a call returns only if the handler has run, and in a transaction only if that can still be committed.
"""

from __future__ import annotations

import inspect
from asyncio import CancelledError
from collections.abc import Callable, Iterable, Mapping, Sequence, Set
from functools import partial
from typing import Any

import psycopg
from django.db import DEFAULT_DB_ALIAS, Error, OperationalError, connection, connections, transaction
from django.dispatch import Signal
from psycopg.pq import TransactionStatus

from jobs.errors import BrokenTransactionError, HandlerResultError
from jobs.lib.database import StaleSessionError, connection_is_lost, describe_error, wrap_commit_callbacks
from jobs.lib.logs import Logger
from jobs.messages import Message
from jobs.subscriptions import Prepare
from jobs.worker.retries import CRASHES, reason_of
from jobs.worker.watchdog import Activity

log = Logger(__name__)
HANDLER_ERRORS: tuple[type[BaseException], ...] = (Exception, CancelledError, BaseExceptionGroup, *CRASHES)
handler_failed = Signal()  # with `error` and `event_id`; jobs.testing raises what it receives


def only_returns_its_work(function: object) -> bool:
    """Returns whether calling this would give a coroutine or a generator, as far as its definition shows."""
    kinds = (inspect.iscoroutinefunction, inspect.isasyncgenfunction, inspect.isgeneratorfunction)
    return callable(function) and any(kind(each) for kind in kinds for each in (function, type(function).__call__))


def call(function: Callable[..., Any], *arguments: object) -> Any:
    """Returns a handler's result. Raises HandlerResultError if that is work which nobody has run."""
    result = function(*arguments)
    if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
        if inspect.iscoroutine(result):
            result.close()  # or Python would warn about it too
        raise HandlerResultError(
            f"{_name(function)} returned a {type(result).__name__}, which the queue does not run. Use a plain function."
        )
    return result


def call_prepare(prepare: Prepare, messages: Sequence[Message]) -> list[Any]:
    """Returns one task for each message, or raises."""
    _refresh_other_databases()
    result = call(prepare, list(messages))
    if not isinstance(result, Iterable) or isinstance(result, Mapping | Set | str):
        raise HandlerResultError(f"{_name(prepare)} must return a list of tasks, not {type(result).__name__}.")
    tasks = list(result)
    if len(tasks) != len(messages):
        raise HandlerResultError(
            f"{_name(prepare)} must return one task or None for each message, but returned {len(tasks)} for"
            f" {len(messages)}."
        )
    return tasks


def call_in_transaction(function: Callable[[Any], object], argument: object, activity: Activity) -> None:
    """Calls a handler in the open transaction. Its `on_commit` callbacks will all run, whichever of them fail."""
    _refresh_other_databases()
    errors: list[Error] = []

    def note_errors(execute: Callable[..., Any], *statement: Any) -> Any:
        try:
            return execute(*statement)
        except Error as error:
            errors.append(error)
            raise

    with connection.execute_wrapper(note_errors):
        call(function, argument)
    if transaction.get_rollback() or connection.connection.pgconn.transaction_status != TransactionStatus.INTRANS:
        cause = errors[-1] if errors else None
        caught = (
            f"caught {type(cause).__name__} ({describe_error(cause)})" if cause else "ended or rolled back its work"
        )
        raise BrokenTransactionError(
            f"{_name(function)} {caught}, which broke the transaction. Put what may fail into transaction.atomic()."
        ) from cause
    wrap_commit_callbacks(lambda callback: partial(_run_callback, callback, activity, activity.event_id or ""))


def _run_callback(callback: Callable[[], object], activity: Activity, event_id: str) -> None:
    try:
        with activity.in_handler(event_id):
            call(callback)
    except HANDLER_ERRORS as error:
        log.exception("on_commit.failed", callback=_name(callback), reason=reason_of(error))
        handler_failed.send(None, error=error, event_id=event_id)


def _refresh_other_databases() -> None:
    """Does for the other aliases what Django does between requests. The consumer looks after the default one."""
    for database in connections.all(initialized_only=True):
        if database.alias != DEFAULT_DB_ALIAS and not database.in_atomic_block:
            database.close_if_unusable_or_obsolete()


def _name(function: object) -> str:
    return str(getattr(function, "__qualname__", type(function).__name__))


def current_session() -> psycopg.Connection[Any]:
    """Returns this thread's connection to the queue's database, for `raise_if_disconnected`."""
    connection.ensure_connection()
    session: psycopg.Connection[Any] = connection.connection
    return session


def is_disconnected(session: psycopg.Connection[Any], error: BaseException) -> bool:
    """Returns whether we need a new connection. The error alone does not say, as it may be another database's."""
    return session.closed or isinstance(error, StaleSessionError)


def raise_if_disconnected(session: psycopg.Connection[Any], error: BaseException) -> None:
    """Raises a database error, after which the consumer reconnects, if this session is of no more use."""
    if is_disconnected(session, error):
        raise error if connection_is_lost(error) else OperationalError(f"connection lost: {reason_of(error)}")
