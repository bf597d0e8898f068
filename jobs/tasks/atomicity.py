"""Lets a task ask to commit with its acknowledgement, and to be ordered by a key.

It is a decorator of its own, because the `@task` of Django 6.0 passes no options to a backend.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, TypeVar, overload

Function = TypeVar("Function", bound=Callable[..., Any])
OrderedBy = str | Callable[..., object] | None


@dataclass(frozen=True)
class Atomicity:
    ordered_by: OrderedBy


@overload
def atomic(function: Function, /) -> Function: ...
@overload
def atomic(*, ordered_by: OrderedBy = None) -> Callable[[Function], Function]: ...
def atomic(function: Any = None, /, *, ordered_by: OrderedBy = None) -> Any:
    """Runs a task in the transaction that acknowledges it, so that its writes happen once. Put it below `@task`.

    The function may be called again after a rollback, so it must do nothing outside the default database.
    `ordered_by`: the name of a parameter, or a function of the task's arguments. The atomic tasks of a queue that have
    the same value there run one after the other, in the order in which they were enqueued.
    """

    def mark(function: Any) -> Any:
        if not inspect.isfunction(function):
            raise TypeError("Write @atomic or @atomic(ordered_by=…) below @task, directly above the function.")
        if isinstance(ordered_by, str) and ordered_by not in inspect.signature(function).parameters:
            raise TypeError(f"{function.__name__} has no parameter {ordered_by!r} to be ordered by.")
        vars(function)["task_atomicity"] = Atomicity(ordered_by)
        return function

    return mark if function is None else mark(function)


def atomicity_of(function: Callable[..., Any]) -> Atomicity | None:
    return getattr(function, "task_atomicity", None)
