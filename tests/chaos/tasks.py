"""Defines the task of the steady workers. Some kinds of it crash, hang, keep the GIL or leak."""

from __future__ import annotations

import ctypes
import json
import os
import signal
import time
from pathlib import Path
from typing import Any

from django.conf import settings
from django.db import Error, connection

from jobs.tasks import task_options
from tests.chaos.steady import LIMITED, TASK_ERRORS
from tests.helpers.jobs.tasks.examples import task

LEAK_MEGABYTES = 30
_leaked: list[bytes] = []


@task(takes_context=True)
@task_options(one_at_a_time="key")
def behave(context: Any, kind: str, key: str | None = None) -> None:
    """A kind that fails does so only in its first attempt, so that a short run need not wait for five."""
    lease = settings.VISIBILITY_TIMEOUT.total_seconds()
    _note("began", context, kind)
    if kind in TASK_ERRORS and context.attempt > 1:
        pass
    elif kind == "out of memory":
        os.kill(os.getpid(), signal.SIGKILL)
    elif kind == "segfault":
        ctypes.string_at(0)
    elif kind == "hang":
        ctypes.PyDLL(None).sleep(100_000)
    elif kind == "keep the GIL":
        ctypes.PyDLL(None).sleep(round(1.5 * lease))
    elif kind == "leak":
        _leaked.append(b"x" * LEAK_MEGABYTES * 2**20)
    elif kind == "slow":
        time.sleep(0.3 * lease)
    elif kind == "brief":
        time.sleep(0.05)
    elif kind == "connect":
        _hold_connection()
    _note("finished", context, kind)


def _hold_connection() -> None:
    """Connects to the default database with the limited role, so that the workers' own connections are spared."""
    limited = connection.copy()
    limited.settings_dict["USER"] = LIMITED
    try:
        limited.cursor().execute("SELECT pg_sleep(0.1)")
    except Error:
        if limited.connection is None:  # other faults break open connections, which rightly costs an attempt
            raise
    finally:
        limited.close()


def _note(what: str, context: Any, kind: str) -> None:
    result = context.task_result
    worker = int(result.worker_ids[-1].rpartition(":")[2])
    with Path(os.environ["CHAOS_NAPS"]).with_name("tasks.jsonl").open("a") as calls:
        calls.write(json.dumps([what, result.id, kind, worker, context.attempt, result.kwargs.get("key")]) + "\n")
