"""Settings of workers for test_children.py. Each backend is one set of options."""

import os
import socket
from datetime import timedelta

from jobs.worker.external.children import pace
from tests.helpers.jobs.process_settings import *  # noqa: F403
from tests.helpers.jobs.process_settings import TASKS

if os.environ["DJANGO_SETTINGS_MODULE"] == __name__:
    socket.setdefaulttimeout(0.5)  # as some projects do; the worker's own sockets must wait for longer
    pace.PREFETCH_SECONDS = float(os.environ.get("TEST_PREFETCH", pace.PREFETCH_SECONDS))
    pace.QUICK_SECONDS = pace.PLANNED_SECONDS  # so that the quick tasks are quick on a busy machine too
    if "TEST_RESERVE" in os.environ:  # as if the database were far away, and no task quick
        pace.QUICK_SECONDS = 0.0
        pace.Pace.count_reserve = lambda self, now: int(os.environ["TEST_RESERVE"])  # type: ignore[method-assign]
WORKER_GRACE = timedelta(hours=1)
OPTIONS = {
    "default": {"MAX_ATTEMPTS": 1},
    "hasty": {"MAX_ATTEMPTS": 1, "TIME_LIMIT": timedelta(seconds=2)},
    "single": {"MAX_ATTEMPTS": 2, "PROCESSES": 1},
    "threads": {"MAX_ATTEMPTS": 2, "THREADS": 3},
    "hasty-threads": {"MAX_ATTEMPTS": 1, "THREADS": 2, "TIME_LIMIT": timedelta(seconds=2)},
}
TASKS = TASKS | {
    alias: {"BACKEND": "jobs.tasks.backend.QueueBackend", "OPTIONS": options} for alias, options in OPTIONS.items()
}
