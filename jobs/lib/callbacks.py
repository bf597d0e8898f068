"""Lets an app call one that it must not import, in a way that mypy and editors can follow.

The lower app declares a function with `@Callback`. The higher app connects its own in `AppConfig.ready()`, where mypy
compares the two signatures. Unlike a signal, a callback has one receiver and returns its result.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Generic, ParamSpec, TypeVar

Arguments = ParamSpec("Arguments")
Returned = TypeVar("Returned")


class Callback(Generic[Arguments, Returned]):
    """Calls the connected function, or the declared one while none is connected."""

    def __init__(self, declared: Callable[Arguments, Returned]) -> None:
        self._function = declared

    def connect(self, function: Callable[Arguments, Returned]) -> None:
        self._function = function

    def __call__(self, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Returned:
        return self._function(*args, **kwargs)
