"""Is the handler of atomic tasks, which run in the worker and in the transaction of their batch.

Guarantee: results and signals show only attempts that count. A batch is repeated if one of its tasks fails, so the
signals are sent after the commit, each in the context of its attempt.
"""

from __future__ import annotations

import json
import math
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from contextvars import Context
from datetime import timedelta
from functools import partial
from typing import Any

import structlog
from django.db import OperationalError, connection, transaction

from jobs.lib import tracing
from jobs.lib.database import fetch_value
from jobs.messages import Message
from jobs.tasks import attempts, store
from jobs.tasks.api import TaskResult, TaskResultStatus, task_started
from jobs.tasks.attempts import Succeeded
from jobs.tasks.bookkeeping import note_failure, note_starts
from jobs.tasks.results import build_result
from jobs.tasks.store import TaskRow
from jobs.worker.external.children.slot import past_time_limit

CONTEXT = "_jobs_context"  # the attribute with which an error takes its task's context through the rollback
SET_TIMEOUT = "SELECT set_config('statement_timeout', %s, true)"


def apply(messages: Sequence[Message]) -> None:
    done: list[tuple[Context, Succeeded]] = []
    blank = tracing.context_with_current_span()
    blank.run(structlog.contextvars.bind_contextvars, **structlog.contextvars.get_contextvars())
    all_started = note_starts(messages)
    for started, message in zip(all_started, messages, strict=True):  # `messages` stops a slow batch
        if started is None:
            continue
        context = blank.copy()
        try:
            result = build_result(attempts.load_call(message), started.row)
            done.append((context, context.run(_run_in_spans, message, result)))
        except BaseException as error:
            if len(messages) == 1:  # otherwise the batch is repeated in halves
                context.run(attempts.log_failure, message, error)
                vars(error)[CONTEXT] = context
            raise
        if transaction.get_rollback():
            return  # the consumer reports what broke the transaction
    store.succeed([succeeded.success for _, succeeded in done])
    transaction.on_commit(partial(_announce_all, done))


def _run_in_spans(message: Message, result: TaskResult[Any]) -> Succeeded:
    with tracing.process_in_batch(message), attempts.sentry_span(message):
        return _run(result, message.own_time_limit)


def _run(result: TaskResult[Any], limit: timedelta | None) -> Succeeded:
    """Calls a task. Nothing can kill it, so at its own limit it fails in a statement, or when it returns."""
    if limit is None:
        return attempts.run(result)
    deadline = time.monotonic() + limit.total_seconds()

    def raise_if_late() -> None:
        if time.monotonic() >= deadline:
            raise past_time_limit(limit)

    def before_statement(execute: Callable[..., Any], *statement: Any) -> Any:
        raise_if_late()
        return execute(*statement)

    batch_timeout = fetch_value("SHOW statement_timeout")
    fetch_value(SET_TIMEOUT, [f"{math.ceil(limit.total_seconds() * 1000)}ms"])
    try:
        with connection.execute_wrapper(before_statement):
            succeeded = attempts.run(result, limit)
    except OperationalError:
        raise_if_late()
        raise
    raise_if_late()
    if not transaction.get_rollback():
        fetch_value(SET_TIMEOUT, [batch_timeout])
    return succeeded


def record_failure(message: Message, error: BaseException, is_final: bool) -> None:
    context = vars(error).pop(CONTEXT, Context())
    if row := note_failure(message, error, is_final=is_final):
        transaction.on_commit(partial(context.run, _announce_failure, message, row, error))


def _announce_all(done: Sequence[tuple[Context, Succeeded]]) -> None:
    for context, succeeded in done:
        context.run(attempts.send, task_started, succeeded.result)
        context.run(succeeded.announce)


def _announce_failure(message: Message, row: TaskRow, error: BaseException) -> None:
    with suppress(Exception):  # there is no result to send if the task cannot be loaded
        call = attempts.load_call(message)
        earlier = json.dumps(json.loads(row.errors)[:-1])
        running = row._replace(status=TaskResultStatus.RUNNING, finished_at=None, errors=earlier)
        attempts.send(task_started, build_result(call, running))
        if row.status == TaskResultStatus.FAILED:
            attempts.announce_failure(build_result(call, row), error)
