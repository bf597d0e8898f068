"""Reads from the arguments of a call the key by which a task is ordered or unique."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Mapping, Sequence
from functools import cache
from typing import Any

_signature = cache(inspect.signature)


def named_arguments(task: Any, args: Sequence[Any], kwargs: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the value of each parameter, however it was passed. Raises TypeError if the function would."""
    bound = _signature(task.func).bind(*[None] * task.takes_context, *args, **kwargs)
    bound.apply_defaults()
    return bound.arguments


def key_of(by: str | Callable[..., object], task: Any, args: Sequence[Any], kwargs: Mapping[str, Any]) -> object:
    """Returns the value of the parameter with this name, or what this function makes of the arguments."""
    return named_arguments(task, args, kwargs)[by] if isinstance(by, str) else by(*args, **kwargs)
