"""Adds subscriptions to the product's own, for the messages that clients publish directly.

The first one writes a row for each effect. Some of its messages are poison: they harm the worker, or their handler
makes a mistake, in ways that no handler of the product does. The last ones are those of the steady workers (steady.py).

`NAP_LOG` (CHAOS_NAPS in the environment) records each sleeping message before anything is committed, so that the test
sees which worker runs it and when another one starts it again.
"""

from __future__ import annotations

import ctypes
import json
import os
import resource
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from datetime import timedelta
from pathlib import Path
from typing import Any

from django.db import DataError, connection, transaction

from jobs.errors import PermanentError, TransientError
from jobs.messages import Message, dumps
from jobs.routes import built_in_routes
from jobs.subscriptions import External, Route
from tests.chaos.steady import STEADY_WORKERS
from winecellar.routes import ROUTES as PRODUCT

COUNTED, POISONED, NAPPED = "chaos.counted", "chaos.poisoned", "chaos.napped"
PERFORM, MISHANDLE, SLOWED = "chaos_perform", "chaos_mishandle", "chaos.slowed"
TASKS = "tasks-default"  # the subscription of tasks.py
RECORD_LOCK = 20_261_225  # any number, for an advisory lock
MEMORY_LIMIT, MEMORY_ASKED = 2 * 1024**3, 8 * 1024**3
RECORD = """
INSERT INTO chaos_effect (event_id, key, seq, message_id, receive_count)
SELECT event_id, key, seq, message_id, receive_count FROM jsonb_to_recordset(%s::jsonb) AS e (
    event_id text, key text, seq bigint, message_id bigint, receive_count int)
"""
REDRIVEN = "SELECT EXISTS (SELECT FROM jobs_deadletter WHERE event_id = %s AND redrive_id IS NOT NULL)"


def apply(messages: Sequence[Message]) -> Any:
    """Writes one row for each message. Poison takes effect first."""
    for message in messages:
        if message.type == POISONED:
            if message.body["fault"] == "coroutine":
                return _never_runs()
            if message.body["fault"] == "caught error":
                return _caught_error()
            FAULTS[str(message.body["fault"])](message)
        elif message.type == NAPPED:
            _nap(message)
    rows = [
        {
            "event_id": message.event_id,
            "key": message.key,
            "seq": message.body.get("seq"),
            "message_id": message.message_id,
            "receive_count": message.receive_count,
        }
        for message in messages
    ]
    with connection.cursor() as cursor:
        cursor.execute(RECORD, [dumps(rows)])
    return None


async def _never_runs() -> None: ...


def _caught_error() -> None:
    with suppress(DataError), connection.cursor() as cursor:
        cursor.execute("SELECT 1 / 0")


def _permanent(message: Message) -> None:
    raise PermanentError("chaos: this can never succeed")


def _transient(message: Message) -> None:
    raise TransientError("chaos: not now")


def _unknown(message: Message) -> None:
    raise ValueError("chaos: nobody foresaw this")


def _mendable(message: Message) -> None:
    """Fails until an operator has redriven the message, like a bug that a release fixes."""
    with connection.cursor() as cursor:
        cursor.execute(REDRIVEN, [message.event_id])
        (redriven,) = cursor.fetchone()
    if not redriven:
        raise PermanentError("chaos: broken until somebody mends it")


def _exit(message: Message) -> None:
    os._exit(1)


def _sys_exit(message: Message) -> None:
    sys.exit(1)


def _segfault(message: Message) -> None:
    ctypes.string_at(0)


def _loop(message: Message) -> None:
    while True:
        pass


def _recursion(message: Message) -> None:
    _recursion(message)


def _memory(message: Message) -> None:
    before = resource.getrlimit(resource.RLIMIT_AS)
    resource.setrlimit(resource.RLIMIT_AS, (MEMORY_LIMIT, before[1]))
    try:
        bytearray(MEMORY_ASKED)
    finally:
        resource.setrlimit(resource.RLIMIT_AS, before)


def _nap(message: Message) -> None:
    line = {"event_id": message.event_id, "pid": os.getpid(), "at": time.time(), "receive": message.receive_count}
    with Path(os.environ["CHAOS_NAPS"]).open("a") as naps:
        naps.write(json.dumps(line) + "\n")
    if message.receive_count == 1:
        time.sleep(float(message.body["seconds"]))


FAULTS: dict[str, Callable[[Message], None]] = {
    "permanent": _permanent,
    "transient": _transient,
    "unknown": _unknown,
    "mendable": _mendable,
    "recursion": _recursion,
    "memory": _memory,
    "sys.exit": _sys_exit,
    "exit": _exit,
    "segfault": _segfault,
    "loop": _loop,
}


def prepare(messages: Sequence[Message]) -> list[Message]:
    return [message for message in messages if message.body.get("fault") != "no task"]


def perform(message: Message) -> bool:
    if message.type == MISHANDLE:
        if message.body["fault"] == "failing hook":
            raise TransientError("chaos: not now", retry_after=None)  # type: ignore[arg-type]
        return True
    _note_call("began", message)
    time.sleep(float(message.body["seconds"]))
    _note_call("finished", message)
    return True


def _note_call(what: str, message: Message) -> None:
    with Path(os.environ["CHAOS_NAPS"]).with_name("calls.jsonl").open("a") as calls:
        calls.write(json.dumps([what, message.event_id, os.getpid(), message.receive_count]) + "\n")


_stumbled: set[str] = set()


def record(pairs: Sequence[tuple[Message, bool]]) -> Any:
    """For a clumsy message it fails twice, and then registers a callback that fails."""
    with connection.cursor() as cursor:
        cursor.execute("SELECT pg_advisory_xact_lock_shared(%s)", [RECORD_LOCK])
    for message, _ in pairs:
        if message.type == MISHANDLE:
            return _never_runs()
        if message.body["clumsy"]:
            if untried := {f"{message.event_id} {number}" for number in (1, 2)} - _stumbled:
                _stumbled.add(untried.pop())
                return _caught_error()
            transaction.on_commit(lambda message=message: _unknown(message))
    return apply([message for message, _ in pairs])


def slow(messages: Sequence[Message]) -> None:
    """Sleeps only at the first receive, since each fault of the server costs an open batch one."""
    time.sleep(sum(float(message.body["seconds"]) for message in messages if message.receive_count == 1))


def prompt_type(worker: int) -> str:
    return f"chaos.prompted_{worker}"


def steady_subscriptions(worker: int) -> list[str]:
    return ["chaos-outside", "chaos-slow", f"chaos-prompt-{worker}", TASKS]


OUTSIDE = External(prepare, perform, record, at_once=16, time_limit=timedelta(minutes=5), on_failure=_unknown)
COMMON = [
    *PRODUCT,
    *(route for route in built_in_routes() if route.name != TASKS),
    Route("chaos-strict", (COUNTED, POISONED), apply, ordered=True, partitions=16, batch=100),
    Route("chaos-naps", (NAPPED,), apply, ordered=False, partitions=1, batch=1),
]
ROUTES = [
    *COMMON,
    Route("chaos-outside", (PERFORM, MISHANDLE), OUTSIDE, ordered=False, partitions=2),
    Route("chaos-slow", (SLOWED,), slow, ordered=False, partitions=8, batch=1),
    *(
        Route(f"chaos-prompt-{number}", (prompt_type(number),), lambda messages: None, ordered=False, partitions=1)
        for number in range(STEADY_WORKERS)
    ),
]
