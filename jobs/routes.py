"""Declares the subscriptions that the app brings to every project. `subscriptions.declared_routes` adds them."""

from importlib.util import find_spec

from django.utils.module_loading import import_string

from jobs.conf import settings
from jobs.dead_letters import redrive
from jobs.subscriptions import External, Route


def built_in_routes() -> list[Route]:
    return [
        # Sends dead letters back to their subscriptions at a limited rate.
        Route(
            "dead-letter-redrive",
            (redrive.RUN_REDRIVE,),
            External(redrive.prepare, redrive.perform, redrive.record, at_once=4),
            partitions=1,
            batch=4,
            check=redrive.check,
        ),
        *_task_routes(),
    ]


def task_queues() -> dict[str, list[str]]:
    """Returns the message types of each queue name in the setting TASKS."""
    return dict(import_string("jobs.tasks.routes.message_types_by_queue")()) if _uses_tasks() else {}


def _task_routes() -> list[Route]:
    return list(import_string("jobs.tasks.routes.task_routes")()) if _uses_tasks() else []


def _uses_tasks() -> bool:
    has_api = find_spec("django.tasks") or find_spec("django_tasks")  # without one, jobs.tasks cannot be imported
    return bool(getattr(settings, "TASKS", None) and has_api)
