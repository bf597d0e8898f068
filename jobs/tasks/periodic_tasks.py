"""Lets a task declare its own schedule, and turns such tasks into scheduled jobs."""

from __future__ import annotations

import inspect
import re
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from importlib import import_module
from typing import Any, TypeVar

from django.core.exceptions import ImproperlyConfigured
from django.utils.functional import LazyObject

from jobs.lib.any_task import AnyTask
from jobs.lib.task_discovery import task_modules

Decorated = TypeVar("Decorated")
MENTION = re.compile(rb"\bperiodic\b")


@dataclass(frozen=True)
class Period:
    """What one `@periodic` says. `options` are those of `Job`."""

    task_path: str
    name: str
    cron: str
    args: Sequence[Any]
    kwargs: Mapping[str, Any]
    options: Mapping[str, Any]


_imported: list[Period] = []  # wherever they are


def periodic(
    cron: str, *, name: str = "", args: Sequence[Any] = (), kwargs: Mapping[str, Any] | None = None, **options: Any
) -> Callable[[Decorated], Decorated]:
    """Enqueues a task on a schedule. Put it above or below `@task`, in tasks.py or below tasks/ of an app.

    `name`: that of the scheduled job, by default `orders-send-report` for `orders.tasks.send_report`.
    `args`, `kwargs`: for the task. `options`: those of `Job`, such as `zone`, `catch_up` and `heartbeat`.
    """
    if not isinstance(cron, str):
        raise TypeError('@periodic needs a schedule, as in @periodic("0 3 * * *").')
    if isinstance(args, str):
        raise TypeError(f"The args of @periodic must be a list, as in args=[{args!r}].")

    def mark(decorated: Any) -> Any:
        function = decorated.func if isinstance(decorated, AnyTask) else decorated
        path = [*function.__module__.split("."), function.__name__]
        if "tasks" not in path[:-1]:
            raise ImproperlyConfigured(
                f"The scheduler would not find {'.'.join(path)}. Move it to tasks.py or below tasks/ of an app."
            )
        period = Period(".".join(path), name or _default_name(path), cron, args, kwargs or {}, options)
        _imported.append(period)
        vars(function)["task_periods"] = [*_periods_of(function), period]
        return decorated

    return mark


def find_periodic_tasks() -> list[tuple[Period, Callable[[], object]]]:
    """Returns each `@periodic` of the project, with the handler for its job."""
    return [
        (period, partial(task.enqueue, *period.args, **period.kwargs))
        for module, file in task_modules().items()
        # Other modules stay unimported: they may be slow to load, or need a library that the project lacks.
        if MENTION.search(file.read_bytes())
        for task in _tasks_defined_in(module)
        for period in _periods_of(task.func)
    ]


def find_unscheduled_periods() -> list[Period]:
    """Returns each `@periodic` that this process has imported, but that `find_periodic_tasks` misses."""
    found = {(period.task_path, period.name) for period, _ in find_periodic_tasks()}
    missed = [period for period in _imported if (period.task_path, period.name) not in found]
    return [period for period in missed if period.task_path.rpartition(".")[0] in sys.modules]


def _tasks_defined_in(module: str) -> list[AnyTask]:
    tasks = []
    for name, value in vars(import_module(module)).items():
        if issubclass(type(value), LazyObject):  # `isinstance` would evaluate it
            continue
        if inspect.isfunction(value) and _periods_of(value):
            raise ImproperlyConfigured(f"{module}.{name} has @periodic, so it needs @task too.")
        if isinstance(value, AnyTask) and (value.func.__module__, value.func.__name__) == (module, name):
            tasks.append(value)
    return tasks


def _periods_of(function: object) -> list[Period]:
    return getattr(function, "task_periods", [])


def _default_name(path: Sequence[str]) -> str:
    words = " ".join(part for part in path if part != "tasks").replace("_", " ")
    return "-".join(words.lower().split())
