"""Names the calls of a task, so that a page can ask `jobs/failed_work.py` what became of them."""

from __future__ import annotations

from typing import Any

from jobs.failed_work import Work
from jobs.tasks.api import Task
from jobs.tasks.messages import message_type, subscription_name


def work_of_task(task: Task[..., Any], *args: Any) -> Work:
    """Returns the calls of a task with these arguments, or all its calls. The task must not be `@atomic`."""
    subscription = subscription_name(task.backend, task.queue_name, is_atomic=False)
    return Work([message_type(subscription)], body={"task": task.module_path, "args": list(args)})
