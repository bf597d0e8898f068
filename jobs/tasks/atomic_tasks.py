"""Is the handler of atomic tasks, which run in the worker and in the transaction of their batch.

Guarantee: results and signals show only attempts that count. A batch is repeated if one of its tasks fails, so the
signals are sent after the commit, each in the context of its attempt.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from contextlib import suppress
from contextvars import Context
from functools import partial

import structlog
from django.db import transaction

from jobs.lib import tracing
from jobs.messages import Message
from jobs.tasks import attempts, store
from jobs.tasks.api import TaskResultStatus, task_started
from jobs.tasks.attempts import Succeeded
from jobs.tasks.bookkeeping import note_failure, note_starts
from jobs.tasks.results import build_result
from jobs.tasks.store import TaskRow

CONTEXT = "_jobs_context"  # the attribute with which an error takes its task's context through the rollback


def apply(messages: Sequence[Message]) -> None:
    done: list[tuple[Context, Succeeded]] = []
    blank = tracing.context_with_current_span()
    blank.run(structlog.contextvars.bind_contextvars, **structlog.contextvars.get_contextvars())
    for started, message in zip(note_starts(messages), messages, strict=True):  # `messages` stops a slow batch
        if started is None:
            continue
        context = blank.copy()
        try:
            result = build_result(attempts.load_call(message), started.row)
            done.append((context, context.run(attempts.run, result)))
        except BaseException as error:
            if len(messages) == 1:  # otherwise the batch is repeated in halves
                context.run(attempts.log_failure, message, error)
                vars(error)[CONTEXT] = context
            raise
        if transaction.get_rollback():
            return  # the consumer reports what broke the transaction
    store.succeed([succeeded.success for _, succeeded in done])
    transaction.on_commit(partial(_announce_all, done))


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
