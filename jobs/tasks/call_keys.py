"""Reads from the arguments of a call its keys, such as the one by which it is unique, and which ones are secret."""

from __future__ import annotations

import hashlib
import inspect
import json
from collections.abc import Callable, Mapping, Sequence
from functools import cache
from typing import Any

from jobs.lib.masking import is_secret_name

# All arguments, the one with this name, or what a function makes of them. False is no key.
KeyOption = bool | str | Callable[..., object]
_signature = cache(inspect.signature)


def named_arguments(task: Any, args: Sequence[Any], kwargs: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the value of each parameter, however it was passed. Raises TypeError if the function would."""
    bound = _signature(task.func).bind(*[None] * task.takes_context, *args, **kwargs)
    bound.apply_defaults()
    return bound.arguments


def key_of(by: str | Callable[..., object], task: Any, args: Sequence[Any], kwargs: Mapping[str, Any]) -> object:
    """Returns the value of the parameter with this name, or what this function makes of the arguments."""
    return named_arguments(task, args, kwargs)[by] if isinstance(by, str) else by(*args, **kwargs)


def shared_key(by: KeyOption, task: Any, args: Sequence[Any], kwargs: Mapping[str, Any]) -> str | None:
    """Returns a hash that the calls of this task and queue with the same key share, or None if the call has no key."""
    if by is False:
        return None
    value = named_arguments(task, args, kwargs) if by is True else key_of(by, task, args, kwargs)
    if value is None:
        return None
    as_stored = json.loads(json.dumps(value, default=str))  # where all keys are texts, and so can be sorted
    text = json.dumps([task.backend, task.queue_name, task.module_path, as_stored], sort_keys=True)
    return hashlib.sha256(text.encode()).hexdigest()


def find_secret_positions(task: Any, count: int) -> list[int]:
    """Returns which of so many positional arguments go to a parameter that is named like a secret."""
    names = _positional_names(task.func)[task.takes_context :]
    return [position for position, name in enumerate(names[:count]) if is_secret_name(name)]


@cache
def _positional_names(function: Callable[..., object]) -> list[str]:
    parameters = _signature(function).parameters.values()
    return [each.name for each in parameters if each.kind in (each.POSITIONAL_ONLY, each.POSITIONAL_OR_KEYWORD)]
