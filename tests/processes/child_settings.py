"""Settings of workers for test_children.py. Each backend is one set of options."""

from datetime import timedelta

from tests.jobs.process_settings import *  # noqa: F403

WORKER_GRACE = timedelta(hours=1)
OPTIONS = {
    "default": {"MAX_ATTEMPTS": 1},
    "hasty": {"MAX_ATTEMPTS": 1, "TIME_LIMIT": timedelta(seconds=2)},
    "single": {"MAX_ATTEMPTS": 2, "PROCESSES": 1},
    "threads": {"MAX_ATTEMPTS": 2, "THREADS": 3},
    "hasty-threads": {"MAX_ATTEMPTS": 1, "THREADS": 2, "TIME_LIMIT": timedelta(seconds=2)},
}
TASKS = {
    alias: {"BACKEND": "jobs.tasks.backend.QueueBackend", "OPTIONS": options} for alias, options in OPTIONS.items()
}
