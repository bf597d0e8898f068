"""Enqueues many calls of a task at once. It does not import the Tasks API, which is optional on Django 5.2."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from jobs.lib.any_task import AnyTask

Arguments = tuple[Sequence[Any], Mapping[str, Any]]


def enqueue_many(task: AnyTask, calls: Iterable[Arguments]) -> list[Any]:
    """Enqueues the task once for each pair of `args` and `kwargs`, and returns the results in that order.

    Our backend enqueues all calls or none. A backend without `enqueue_many`, as in tests, gets them one by one.
    """
    if not isinstance(task, AnyTask):
        raise TypeError(f"enqueue_many needs a task as its first argument, not a {type(task).__name__}.")
    backend = task.get_backend()
    if hasattr(backend, "enqueue_many"):
        return list(backend.enqueue_many(task, _checked(calls)))
    return [task.enqueue(*args, **kwargs) for args, kwargs in _checked(calls)]


def _checked(calls: Iterable[Any]) -> Iterator[Arguments]:
    for number, call in enumerate(calls, 1):
        match call:
            case [[*args], Mapping() as kwargs] if all(isinstance(name, str) for name in kwargs):
                yield args, kwargs
            case _:
                raise TypeError(f'Call {number} is not a pair of args and kwargs, such as ([7], {{"urgent": True}}).')
