"""Notes attempts and errors in the results of tasks. It runs in the worker, and imports no task."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import NamedTuple

from django.db import transaction
from django.utils import timezone

from jobs.errors import NotAttemptedError, PostponedError
from jobs.messages import Message, replace_unstorable
from jobs.processes.registry import process_name
from jobs.tasks import one_at_a_time, store, uniqueness
from jobs.tasks.api import TaskResultStatus
from jobs.tasks.store import TaskRow
from jobs.worker.error_copies import traceback_of
from jobs.worker.failures import WorkerCrashError

MAX_TRACEBACK = 20_000  # characters, from its end
CRASH = {
    "exception_class_path": "jobs.worker.failures.WorkerCrashError",
    "traceback": "The worker stopped responding.\n",
}


class StartedTask(NamedTuple):
    message: Message
    row: TaskRow


def note_starts(messages: Sequence[Message]) -> list[StartedTask | None]:
    """Notes an attempt in the result of each message. Returns None for a task that was cancelled.

    Raises PostponedError if a unique task may not start yet, or if a key is in use.
    """
    unique = uniqueness.only_unique(messages)
    with_key = one_at_a_time.only_with_key(messages)
    if not unique and not with_key:
        return _note_starts(messages)
    with transaction.atomic():
        one_at_a_time.take_keys(with_key)
        if unique:
            uniqueness.lock_to_start(unique)
        return _note_starts(messages)


def _note_starts(messages: Sequence[Message]) -> list[StartedTask | None]:
    now, worker = timezone.now(), process_name()
    rows = store.start([message.event_id for message in messages], worker=worker, crash=CRASH, now=now)
    missing = [message.event_id for message in messages if message.event_id not in rows]
    cancelled = store.find_cancelled(missing) if missing else set()
    # A replayed message may have outlived its result.
    now_text = now.isoformat()
    purged = TaskRow("", TaskResultStatus.RUNNING, now_text, now_text, now_text, worker_ids=json.dumps([worker]))
    rows |= {event_id: purged._replace(event_id=event_id) for event_id in missing if event_id not in cancelled}
    return [StartedTask(message, rows[message.event_id]) if message.event_id in rows else None for message in messages]


def note_failure(message: Message, error: BaseException, *, is_final: bool) -> TaskRow | None:
    """Adds an error to the result of a message, and returns the row unless it was purged or has had no attempt."""
    if isinstance(error, PostponedError):
        uniqueness.release_key(message)
        return None
    if isinstance(error, NotAttemptedError):
        store.undo_start([message.event_id])
        return None
    failure = CRASH if isinstance(error, WorkerCrashError) else _describe_failure(error)
    return store.fail(message.event_id, failure, is_final=is_final, worker=process_name(), now=timezone.now())


def _describe_failure(error: BaseException) -> dict[str, str]:
    """Returns the fields of a TaskError."""
    return {
        "exception_class_path": class_path(type(error)),
        "traceback": replace_unstorable(traceback_of(error)[-MAX_TRACEBACK:]),
    }


def class_path(error_class: type[BaseException]) -> str:
    return f"{error_class.__module__}.{error_class.__qualname__}"
