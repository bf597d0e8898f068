"""Turns the call of a task into a message, and back. The message's event id is the id of the result."""

from __future__ import annotations

import json
from datetime import datetime
from functools import cache
from importlib import import_module
from typing import Any, NamedTuple

from django.utils.module_loading import import_string

from jobs.messages import PRIORITY, NewMessage, dumps, is_deeper_than, new_event_id, parse_body, replace_unstorable
from jobs.tasks import one_at_a_time
from jobs.tasks.api import Task, normalize_json
from jobs.tasks.atomicity import atomicity_of
from jobs.tasks.backport import invalid_task
from jobs.tasks.call_keys import find_secret_positions, key_of, shared_key
from jobs.tasks.options import as_attributes, options_of
from jobs.tasks.uniqueness import UNIQUE_KEY
from jobs.worker.external.children.child import outside_limits

MAX_ARGUMENT_DEPTH = 50  # far from Python's recursion limit, wherever a worker or a page reads them
MAX_ARGUMENT_MEGABYTES = 10  # of all arguments together. A worker holds a batch of calls in memory


class TaskCall(NamedTuple):
    task: Task[..., Any]
    args: list[Any]
    kwargs: dict[str, Any]


def subscription_name(backend: str, queue: str, *, is_atomic: bool) -> str:
    """Returns `tasks-QUEUE` or `atomic-tasks-QUEUE`. A backend's alias other than `default` comes before QUEUE."""
    return f"{'atomic-' if is_atomic else ''}tasks-{'' if backend == 'default' else f'{backend}-'}{queue}"


def message_type(subscription: str) -> str:
    return f"run-{subscription}"


def write_call(call: TaskCall, queue: str) -> NewMessage:
    """Returns the message for the subscriptions of `queue`. Raises if a worker could not make the call from it."""
    task = call.task
    try:
        import_task(task.module_path)
    except ImportError as error:
        raise invalid_task(f"A worker could not find this task: {error}") from error
    args, kwargs = _storable_arguments(call)
    body: dict[str, Any] = {
        "task": task.module_path,
        "args": args,
        "kwargs": kwargs,
        "backend": task.backend,
        "queue": task.queue_name,
    }
    if task.run_after:
        body["run_after"] = task.run_after.isoformat()
    if task.priority:
        body["priority"] = int(task.priority)
    if secret_positions := find_secret_positions(task, len(args)):  # pages import no task to learn their names
        body["hidden_args"] = secret_positions
    options = options_of(task)
    attributes = {PRIORITY: str(int(task.priority)), **as_attributes(options)}
    if unique_key := shared_key(options.unique, task, args, kwargs):
        attributes[UNIQUE_KEY] = unique_key
    subscription = subscription_name(task.backend, queue, is_atomic=atomicity_of(task.func) is not None)
    event_id, key = new_event_id(), _message_key(task, args, kwargs)
    return NewMessage(message_type(subscription), event_id if key is None else key, body, event_id, attributes)


def _storable_arguments(call: TaskCall) -> tuple[list[Any], dict[str, Any]]:
    """Returns the arguments as JSON values. Raises ValueError if they are beyond our limits or those of Postgres."""
    if any(is_deeper_than(value, MAX_ARGUMENT_DEPTH) for value in (*call.args, *call.kwargs.values())):
        raise ValueError(f"An argument of a task can be nested at most {MAX_ARGUMENT_DEPTH} levels deep.")
    args, kwargs = normalize_json(call.args), normalize_json(call.kwargs)
    if replace_unstorable([args, kwargs]) != [args, kwargs]:
        raise ValueError("Postgres cannot store NUL or half a surrogate pair in the arguments of a task.")
    if len(dumps([args, kwargs]).encode()) > MAX_ARGUMENT_MEGABYTES * 1_000_000:
        raise ValueError(
            f"The arguments of a task can have at most {MAX_ARGUMENT_MEGABYTES} MB as JSON. Store the data, and pass"
            " its ID."
        )
    return args, kwargs


def _message_key(task: Task[..., Any], args: list[Any], kwargs: dict[str, Any]) -> str | None:
    """Returns the key by which a call is ordered, or runs one at a time."""
    atomicity = atomicity_of(task.func)
    if atomicity and atomicity.ordered_by:
        ordered_by = key_of(atomicity.ordered_by, task, args, kwargs)
        return None if ordered_by is None else str(ordered_by)
    key = shared_key(options_of(task).one_at_a_time, task, args, kwargs)
    return None if key is None else one_at_a_time.PREFIX + key


def read_call(body_text: str) -> TaskCall:
    """Returns the call in a message's body. Raises ImportError if this code lacks the task."""
    body = parse_body(body_text, json.loads)  # with floats, where `Message.body` has Decimals
    task = import_task(body["task"])
    run_after = datetime.fromisoformat(body["run_after"]) if "run_after" in body else None
    used = {
        "backend": body["backend"],
        "queue_name": body["queue"],
        "run_after": run_after,
        "priority": body.get("priority", 0),
    }
    if any(getattr(task, name) != value for name, value in used.items()):
        task = task.using(**used)
    return TaskCall(task, body["args"], body["kwargs"])


@cache
def _import_module(name: str) -> None:
    with outside_limits():
        import_module(name)


def import_task(path: str) -> Task[..., Any]:
    _import_module(path.rpartition(".")[0] or path)
    task = import_string(path)
    if not isinstance(task, Task):
        raise ImportError(f"{path} is not decorated with @task")  # noqa: TRY004  (as if the name were missing)
    return task
