"""Code that imports the package django-tasks works on every version of Django, also on those with django.tasks."""

import pickle
import sys
from collections.abc import Iterator
from importlib import import_module
from types import ModuleType
from typing import Any

import pytest
from django_tasks import TaskResultStatus, default_task_backend, exceptions, task

from jobs.tasks import api
from jobs.testing import run_pending
from tests.helpers.jobs.tasks.examples import write


def undecorated() -> None: ...


@pytest.fixture
def package_signals() -> Iterator[ModuleType]:
    """The package's signals. On Django 6 they are forgotten afterwards, or they would log the tasks of other tests."""
    module = import_module("django_tasks.signals")
    yield module
    if module.task_enqueued is not api.task_enqueued:
        del sys.modules[module.__name__]


def test_a_missing_result_raises_the_error_of_both_packages() -> None:
    with pytest.raises(exceptions.TaskResultDoesNotExist) as raised:
        default_task_backend.get_result("evt_missing")
    assert isinstance(raised.value, api.TaskResultDoesNotExist)
    assert isinstance(pickle.loads(pickle.dumps(raised.value)), api.TaskResultDoesNotExist)


def test_an_invalid_task_raises_the_error_of_both_packages() -> None:
    with pytest.raises(exceptions.InvalidTaskError, match="priority") as refused:
        task(priority=101)(undecorated)
    with pytest.raises(exceptions.InvalidTaskError, match="not decorated") as not_found:
        task(undecorated).enqueue()
    assert isinstance(refused.value, api.InvalidTask)
    assert isinstance(not_found.value, api.InvalidTask)


def test_the_signals_of_the_package_are_sent_once(
    package_signals: ModuleType, signals: list[tuple[str, str, int]]
) -> None:
    statuses = []

    def note(task_result: Any, **_: Any) -> None:
        statuses.append(task_result.status)

    for signal in (package_signals.task_enqueued, package_signals.task_started, package_signals.task_finished):
        signal.connect(note)  # weakly, so until the test ends
    write.enqueue("a")
    run_pending()
    assert statuses == [TaskResultStatus.READY, TaskResultStatus.RUNNING, TaskResultStatus.SUCCESSFUL]
    assert [status for _, status, _ in signals] == statuses
