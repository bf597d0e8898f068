"""Settings of worker processes that run tasks."""

from tests.helpers.jobs.process_settings import *  # noqa: F403
from tests.helpers.jobs.process_settings import TASKS

TASKS = TASKS | {"default": {"BACKEND": "jobs.tasks.backend.QueueBackend"}}
