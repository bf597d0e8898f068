"""Declares two subscriptions for each queue name in the setting TASKS: for ordinary tasks, and for atomic ones."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta
from functools import partial

from jobs.subscriptions import Apply, External, Route
from jobs.tasks import handlers
from jobs.tasks.api import DEFAULT_TASK_QUEUE_NAME, task_backends
from jobs.tasks.backend import QueueBackend
from jobs.tasks.messages import message_type, subscription_name

THREADS = 8
TIME_LIMIT = timedelta(hours=1)
ATOMIC_BATCH = 100  # tasks in a transaction. Each keeps its locks until the last has run


def task_routes() -> Iterator[Route]:
    for backend in task_backends.all():
        if isinstance(backend, QueueBackend):
            external = External(
                handlers.prepare,
                handlers.perform,
                handlers.record,
                at_once=backend.options.get("THREADS", THREADS),
                time_limit=backend.options.get("TIME_LIMIT", TIME_LIMIT),
            )
            for queue in sorted(backend.queues or [DEFAULT_TASK_QUEUE_NAME]):  # without a list, all names share one
                yield _route(backend, queue, external)
                yield _route(backend, queue, handlers.apply_atomic)


def message_types_by_queue() -> dict[str, list[str]]:
    """Returns the types of the ordinary and the atomic tasks of each queue name, in all backends that have it."""
    types: dict[str, list[str]] = {}
    for backend in task_backends.all():
        if isinstance(backend, QueueBackend):
            for queue in sorted(backend.queues or [DEFAULT_TASK_QUEUE_NAME]):
                for is_atomic in (False, True):
                    name = subscription_name(backend.alias, queue, is_atomic=is_atomic)
                    types.setdefault(queue, []).append(message_type(name))
    return types


def _route(backend: QueueBackend, queue: str, handler: Apply | External) -> Route:
    is_atomic = not isinstance(handler, External)
    name = subscription_name(backend.alias, queue, is_atomic=is_atomic)
    return Route(
        name,
        (message_type(name),),
        handler,
        ordered=is_atomic,
        partitions=16 if is_atomic else 1,  # with one, tasks start in the order in which they were enqueued
        batch=ATOMIC_BATCH,
        long_running=not is_atomic,
        check=handlers.check,
        max_receives=backend.options.get("MAX_ATTEMPTS"),
        retry_backoff=backend.options.get("RETRY_BACKOFF"),
        after_failure=partial(handlers.record_failure, is_atomic=is_atomic),
    )
