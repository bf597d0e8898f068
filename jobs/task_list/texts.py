"""Writes the arguments, results and errors of tasks for people. The project's hook for dead letters masks secrets."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from jobs.hooks import load_dead_letter_hooks
from jobs.lib.masking import mask_positional
from jobs.messages import replace_unstorable
from jobs.tasks.call_keys import key_of
from jobs.tasks.options import options_of


def format_arguments(body: Mapping[str, Any]) -> str:
    """Returns the arguments in a task's message as in a call: `"a.csv", limit=10`."""
    masked = _mask_arguments(body)
    try:
        args, kwargs = json.loads(masked)
    except ValueError:
        return masked
    positional = [_as_json(value) for value in args]
    named = [f"{name}={_as_json(value)}" for name, value in kwargs.items()]
    return ", ".join(positional + named)


def format_key(body: Mapping[str, Any]) -> str:
    """Returns the key by which a call runs one at a time: `account=7`. Returns "" if this code cannot tell it.

    Only its hash is stored. So it is worked out again, from the masked arguments.
    """
    try:
        from jobs.tasks.messages import import_task  # noqa: PLC0415 (it needs django-tasks, which is optional)

        task = import_task(body["task"])
        option = options_of(task).one_at_a_time
        if isinstance(option, bool):
            return format_arguments(body) if option else ""
        args, kwargs = json.loads(_mask_arguments(body))
        key = _as_json(json.loads(json.dumps(key_of(option, task, args, kwargs), default=str)))
    except Exception:  # the project's code may have changed, and its function may need what is masked
        return ""
    return _mask(f"{option}={key}" if isinstance(option, str) else key)


def format_return_value(json_text: str) -> str:
    return _mask(_as_json(json.loads(json_text), indent=2))


def format_traceback(error: Mapping[str, str]) -> str:
    return _mask(error["traceback"])


def name_error(error: Mapping[str, str]) -> str:
    """Returns the name of an error's class."""
    return error["exception_class_path"].rpartition(".")[2]


def _mask_arguments(body: Mapping[str, Any]) -> str:
    # The hook finds secrets by the names of their fields, so it gets JSON.
    return _mask(_as_json([mask_positional(body).get("args", []), body.get("kwargs", {})]))


def _as_json(value: Any, indent: int | None = None) -> str:
    # The event history has read the numbers as Decimals. A return value can have half a surrogate pair.
    return str(replace_unstorable(json.dumps(value, ensure_ascii=False, indent=indent, default=float)))


def _mask(text: str) -> str:
    return load_dead_letter_hooks().mask(text)
