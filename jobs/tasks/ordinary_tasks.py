"""Handles ordinary tasks. The worker writes their results, and a child runs their code and receivers.

Guarantee: a project's receivers get `task_finished` after the result is committed, in the context of the attempt.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from datetime import timedelta
from functools import partial
from typing import NamedTuple

from jobs.errors import ChildDiedError
from jobs.lib.logs import Logger
from jobs.messages import Message
from jobs.queue.leases import RecordStatement
from jobs.tasks import attempts, backport, one_at_a_time, store
from jobs.tasks.api import task_finished, task_started
from jobs.tasks.bookkeeping import StartedTask, class_path, note_failure, note_starts
from jobs.tasks.results import build_result
from jobs.tasks.store import TaskSuccess
from jobs.worker.external.children.handler import InChildren

log = Logger(__name__)


class Performed(NamedTuple):
    success: TaskSuccess
    is_announced: bool


def make_handler(*, processes: int, threads: int, time_limit: timedelta) -> InChildren:
    return InChildren(
        note_starts,
        partial(perform, time_limit=time_limit),
        record_statement=record_statement,
        around_record=one_at_a_time.passing_keys_on,
        at_once=processes * threads,
        time_limit=time_limit,
        threads=threads,
        runs_alone=was_in_a_crash,
        undo_prepare=lambda messages: store.undo_start([message.event_id for message in messages]),
        find_cancelled=lambda messages: store.find_cancelled([message.event_id for message in messages]),
        log_failure=attempts.log_failure,
        conclude=announce,
        needs_conclusion=lambda performed: not performed.is_announced,
    )


def was_in_a_crash(started: StartedTask) -> bool:
    errors = json.loads(started.row.errors)
    return any(error["exception_class_path"] == class_path(ChildDiedError) for error in errors)


def perform(started: StartedTask, *, time_limit: timedelta) -> Performed:
    """Calls an ordinary task, in a child process."""
    with attempts.sentry_span(started.message):
        try:
            result = build_result(attempts.load_call(started.message), started.row)
            attempts.send(task_started, result)
            succeeded = attempts.run(result, started.message.own_time_limit or time_limit)
        except BaseException as error:
            attempts.log_failure(started.message, error)
            attempts.wait_for_sentry()
            raise
    # Waiting for the commit would cost a quick task most of its speed, and nobody could tell the difference.
    is_unobserved = not backport.is_received_by_the_project(task_finished)
    if is_unobserved:
        succeeded.announce()
    return Performed(succeeded.success, is_announced=is_unobserved)


def record_statement(results: Sequence[Performed | None]) -> RecordStatement:
    return store.succeed_with_ack([performed.success for performed in results if performed])


def record_failure(message: Message, error: BaseException, is_final: bool) -> None:
    if isinstance(error, one_at_a_time.KeyInUseError):
        one_at_a_time.wait_for_key(message)
    else:
        note_failure(message, error, is_final=is_final)
        one_at_a_time.pass_keys_on([message])


def announce(message: Message, error: BaseException | None) -> None:
    """Sends `task_finished` with the stored result. Runs in a child."""
    try:
        row = store.read(message.event_id)
        result = row and build_result(attempts.load_call(message), row)
    except Exception as problem:
        log.warning("task.not_announced", event_id=message.event_id, error_class=type(problem).__name__)
        return
    if result and error is not None:
        attempts.announce_failure(result, error)
    elif result:
        attempts.send(task_finished, result)
