"""Defines the options that a task can declare, and checks them.

`@task` passes them to our backend's class of tasks. `@task_options` is for where that fails: on Django 6.0, and with
another backend in development or tests.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from jobs.conf import settings
from jobs.messages import OWN_MAX_ATTEMPTS, OWN_RETRY_BACKOFF, OWN_TIME_LIMIT
from jobs.subscriptions import MOST_ATTEMPTS
from jobs.tasks.atomicity import Function, atomicity_of
from jobs.tasks.call_keys import KeyOption

LONGEST = timedelta(days=365)


@dataclass(frozen=True, kw_only=True)
class TaskOptions:
    """None leaves a limit to the backend's OPTIONS."""

    max_attempts: int | None = None
    retry_backoff: timedelta | None = None
    time_limit: timedelta | None = None
    unique: KeyOption = False
    one_at_a_time: KeyOption = False


NO_OPTIONS = TaskOptions()


def task_options(
    *,
    max_attempts: int | None = None,
    retry_backoff: timedelta | None = None,
    time_limit: timedelta | None = None,
    unique: KeyOption = False,
    one_at_a_time: KeyOption = False,
) -> Callable[[Function], Function]:
    """Declares a task's options so that any backend accepts it. Put it below `@task`. Other backends ignore them."""
    options = TaskOptions(
        max_attempts=max_attempts,
        retry_backoff=retry_backoff,
        time_limit=time_limit,
        unique=unique,
        one_at_a_time=one_at_a_time,
    )

    def mark(function: Function) -> Function:
        if not inspect.isfunction(function):
            raise TypeError("Write @task_options(…) below @task.")
        vars(function)["task_options"] = options
        return function

    return mark


def options_of(task: Any) -> TaskOptions:
    in_task = task if isinstance(task, TaskOptions) else NO_OPTIONS
    return getattr(task.func, "task_options", in_task)


def find_mistake(task: Any) -> str | None:
    """Returns what is wrong with the options of a task, or None."""
    options = options_of(task)
    has_options_in_task = any(getattr(task, name, default) != default for name, default in vars(NO_OPTIONS).items())
    if has_options_in_task and hasattr(task.func, "task_options"):
        return "Give the options either to @task or to @task_options."
    attempts = options.max_attempts
    if attempts is not None and not (type(attempts) is int and 1 <= attempts <= MOST_ATTEMPTS):
        return f"max_attempts must be a whole number from 1 to {MOST_ATTEMPTS:,}."
    for name, duration in {"retry_backoff": options.retry_backoff, "time_limit": options.time_limit}.items():
        if duration is not None and not (isinstance(duration, timedelta) and timedelta(0) < duration <= LONGEST):
            return f"{name} must be a positive timedelta of at most a year."
    if options.time_limit and atomicity_of(task.func) and options.time_limit > settings.HANDLER_TIME_LIMIT:
        seconds = settings.HANDLER_TIME_LIMIT.total_seconds()
        return f"The time_limit of an atomic task can be at most HANDLER_TIME_LIMIT, {seconds:g} s."
    if options.one_at_a_time and atomicity_of(task.func):
        return "one_at_a_time is for ordinary tasks. For an atomic task, use @atomic(ordered_by=…)."
    for name, by in {"unique": options.unique, "one_at_a_time": options.one_at_a_time}.items():
        if not (isinstance(by, bool) or callable(by) or by in list(inspect.signature(task.func).parameters)):
            return f"{name} must be True, the name of a parameter, or a function of the arguments."
    return None


def as_attributes(options: TaskOptions) -> dict[str, str]:
    """Returns the limits as attributes of a message, so that a worker knows them without importing the task."""
    limits = {
        OWN_MAX_ATTEMPTS: options.max_attempts,
        OWN_RETRY_BACKOFF: options.retry_backoff and options.retry_backoff.total_seconds(),
        OWN_TIME_LIMIT: options.time_limit and options.time_limit.total_seconds(),
    }
    return {name: str(value) for name, value in limits.items() if value is not None}
