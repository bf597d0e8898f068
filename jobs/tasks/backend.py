"""Enqueues tasks and finds their results. The setting TASKS names `jobs.tasks.backend.QueueBackend`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.db import transaction
from django.utils import timezone

from jobs.messages import UNSTORABLE, NewMessage
from jobs.tasks import backport, store, uniqueness
from jobs.tasks.api import (
    DEFAULT_TASK_QUEUE_NAME,
    BaseTaskBackend,
    InvalidTask,
    Task,
    TaskResult,
    TaskResultStatus,
    task_enqueued,
)
from jobs.tasks.messages import TaskCall, read_call, write_call
from jobs.tasks.options import TaskOptions, find_mistake
from jobs.tasks.results import build_result
from jobs.tasks.store import TaskRow

OPTION_TYPES = {
    "PROCESSES": int,
    "THREADS": int,
    "TIME_LIMIT": timedelta,
    "MAX_ATTEMPTS": int,
    "RETRY_BACKOFF": timedelta,
}


@dataclass(frozen=True, kw_only=True)
class QueueTask(TaskOptions, Task):  # type: ignore[type-arg]
    """What `@task` makes of a function for this backend, so that it accepts our options."""


class QueueBackend(BaseTaskBackend):
    task_class = QueueTask
    supports_defer = True
    supports_async_task = True
    supports_get_result = True
    supports_priority = True

    def __init__(self, alias: str, params: dict[str, Any]) -> None:
        super().__init__(alias, params)
        backport.forward_signals()
        for name, value in self.options.items():
            where = f"TASKS[{alias!r}]['OPTIONS']"
            if name not in OPTION_TYPES:
                raise ImproperlyConfigured(f"{where} has no option {name!r}. Options: {', '.join(OPTION_TYPES)}.")
            kind = OPTION_TYPES[name]
            if not isinstance(value, kind) or not value > kind():
                raise ImproperlyConfigured(f"{where}[{name!r}] must be a positive {kind.__name__}.")

    def validate_task(self, task: Task[..., Any]) -> None:
        try:
            super().validate_task(task)
        except InvalidTask as error:
            raise backport.invalid_task(*error.args) from None
        if mistake := find_mistake(task):
            raise backport.invalid_task(f"{task.module_path}: {mistake}")

    def enqueue(self, task: Task[..., Any], args: Sequence[Any], kwargs: Mapping[str, Any]) -> TaskResult[Any]:
        """Enqueues a task in the open transaction, or at once if there is none.

        If the task is unique and one with its key waits, it returns the result of that one instead.
        """
        self.validate_task(task)
        call = TaskCall(task if task.backend == self.alias else task.using(backend=self.alias), [*args], {**kwargs})
        message = write_call(call, task.queue_name if self.queues else DEFAULT_TASK_QUEUE_NAME)
        if key := message.attributes.get(uniqueness.UNIQUE_KEY):
            with transaction.atomic():
                if waiting := uniqueness.join_or_take(key, message.event_id):
                    return self.get_result(waiting)
                result = _write(call, message)
        else:
            result = _write(call, message)
        task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> TaskResult[Any]:
        """Returns a result as it is now. Raises ImportError if its task no longer exists."""
        found = None if UNSTORABLE.search(str(result_id)) else store.find(str(result_id))
        if found is None:
            raise backport.result_does_not_exist(result_id)
        body, row = found
        return build_result(read_call(body), row)


def _write(call: TaskCall, message: NewMessage) -> TaskResult[Any]:
    task, now = call.task, timezone.now()
    delay = max(task.run_after.timestamp() - now.timestamp(), 0.0) if task.run_after else 0.0
    write = partial(store.enqueue, message, delay=timedelta(seconds=delay), now=now)
    if not write():
        _create_subscriptions()
        if not write():
            raise ImproperlyConfigured(
                f"No subscription takes the tasks of the queue {task.queue_name!r}. Run manage.py migrate."
            )
    return build_result(call, TaskRow(message.event_id, TaskResultStatus.READY, now.isoformat()))


def _create_subscriptions() -> None:
    """Does what the end of `migrate` does, for a task that comes earlier: from a migration, or for a new queue."""
    # `@task` loads this module, which may happen before Django can load models.
    from jobs.queue.declared import ensure_subscriptions  # noqa: PLC0415

    ensure_subscriptions()
