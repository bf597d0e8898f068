"""Imports the project's tasks and indexes its URLs when a worker starts.

So its forks share their memory, and keep running the code of that moment when the files change.
"""

import sys
from collections.abc import Collection
from contextlib import suppress
from importlib import import_module

from django.conf import settings
from django.urls import reverse

from jobs.lib.logs import Logger
from jobs.lib.task_discovery import task_modules
from jobs.messages import is_task
from jobs.subscriptions import load_routes

log = Logger(__name__)


def import_task_modules(subscriptions: Collection[str] = ()) -> None:
    """Imports the modules that define tasks, if one of these subscriptions, by default of all, runs tasks."""
    routes = [route for name, route in load_routes().items() if name in subscriptions or not subscriptions]
    if not any(is_task(type_) for route in routes for type_ in route.message_types):
        return
    for module in task_modules():
        try:
            import_module(module)
        except (Exception, SystemExit) as error:  # its own tasks meet this error again, and the others run
            log.warning("tasks.not_imported", module=module, reason=f"{type(error).__name__}: {error}")


def index_urls() -> None:
    """Makes Django index the project's URLs, if they are imported already.

    The first `reverse()` of a process does that, which would otherwise count against a handler's time limit.
    """
    if getattr(settings, "ROOT_URLCONF", None) in sys.modules:
        with suppress(Exception):  # no view has this name, and a handler meets any other error again
            reverse("")
