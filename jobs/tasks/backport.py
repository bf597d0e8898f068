"""Serves code that imports the package django-tasks on Django 6, as Wagtail does.

Its `@task` asks the backend for the class, so its tasks are Django's. But it has errors and signals of its own.
"""

import sys
from typing import Any

from django.dispatch import Signal

from jobs.lib.database.django_internals import modules_of_receivers
from jobs.tasks import api

SIGNALS = {api.task_enqueued: "task_enqueued", api.task_started: "task_started", api.task_finished: "task_finished"}


def invalid_task(*args: object) -> Exception:
    """Returns an InvalidTask of both packages."""
    return _of_both_packages(api.InvalidTask, "InvalidTaskError")(*args)


def result_does_not_exist(result_id: str) -> Exception:
    """Returns a TaskResultDoesNotExist of both packages."""
    return _of_both_packages(api.TaskResultDoesNotExist, "TaskResultDoesNotExist")(result_id)


def _of_both_packages(error: type[Exception], name_in_package: str) -> type[Exception]:
    # Code that catches the package's errors has imported them. It may also use Django's name for one.
    exceptions = sys.modules.get("django_tasks.exceptions")
    name = name_in_package if hasattr(exceptions, name_in_package) else error.__name__
    twin: type[Exception] = getattr(exceptions, name, error)
    if twin is error:
        return error
    # Nobody could import this class, so it is stored and pickled as `error`.
    members = {"__module__": error.__module__, "__reduce__": lambda self: (error, self.args)}
    return type(error.__name__, (error, twin), members)


def forward_signals() -> None:
    for signal in SIGNALS:
        signal.connect(_forward)


def _forward(signal: Signal, sender: type, task_result: Any, **_: Any) -> None:
    if (twin := _twin_of(signal)) is not signal:
        twin.send_robust(sender, task_result=task_result)


def is_received_by_the_project(signal: Signal) -> bool:
    """Returns whether a signal of either package has other receivers than those that log or forward it."""
    modules = [module for variant in {signal, _twin_of(signal)} for module in modules_of_receivers(variant)]
    return not all(module.startswith(("django.tasks.", "django_tasks.", __name__)) for module in modules)


def _twin_of(signal: Signal) -> Signal:
    # Importing the package's signals here would connect its receivers, which log each task a second time.
    return getattr(sys.modules.get("django_tasks.signals"), SIGNALS[signal], signal)
