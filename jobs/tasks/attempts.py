"""Calls the function of a task and sends its signals, for ordinary and atomic tasks alike."""

from __future__ import annotations

import asyncio
import json
from contextlib import AbstractContextManager, nullcontext
from datetime import timedelta
from functools import partial
from inspect import iscoroutinefunction
from typing import Any, NamedTuple

from django.dispatch import Signal
from django.utils import timezone
from django.utils.module_loading import import_string

from jobs.conf import settings
from jobs.lib import sentry
from jobs.lib.database.waiting import running_time
from jobs.messages import Message
from jobs.tasks import event_loop
from jobs.tasks.api import TaskContext, TaskResult, normalize_json, task_backends, task_finished
from jobs.tasks.handlers import ReturnValueError, UnknownTaskError
from jobs.tasks.messages import TaskCall, read_call
from jobs.tasks.results import mark_successful
from jobs.tasks.store import TaskSuccess
from jobs.worker.external.children.child import ask_for_more_time
from jobs.worker.external.children.slot import past_time_limit
from jobs.worker.failures import report_error

CLEAN_UP_SECONDS = 5.0  # for an async task that is cancelled at its time limit
REPORT_SECONDS = 2.0  # for Sentry to take an error
DJANGO_LOGGERS = ("django.tasks", "django_tasks")  # they log the last error of a task once more


class Succeeded(NamedTuple):
    result: TaskResult[Any]  # still running, until it is announced
    return_value: Any
    success: TaskSuccess

    def announce(self) -> None:
        mark_successful(self.result, self.return_value, self.success.finished_at)
        send(task_finished, self.result)


def load_call(message: Message) -> TaskCall:
    """Returns the call that a message asks for. This imports the task's module."""
    try:
        return read_call(message.body_text)
    except ImportError as error:
        raise UnknownTaskError(str(error), retry_after=settings.UNKNOWN_HANDLER_DELAY.total_seconds()) from error


def run(result: TaskResult[Any], time_limit: timedelta | None = None) -> Succeeded:
    """Calls a task. An async one is cancelled at `time_limit`."""
    task = result.task
    args = [TaskContext(task_result=result), *result.args] if task.takes_context else result.args
    if not iscoroutinefunction(task.func):
        returned = task.call(*args, **result.kwargs)
    elif time_limit:
        ask_for_more_time(CLEAN_UP_SECONDS)
        returned = event_loop.run(partial(_await_within, time_limit, result, args))
    else:
        returned = event_loop.run(partial(task.acall, *args, **result.kwargs))
    try:
        value = normalize_json(returned)
        return Succeeded(result, value, TaskSuccess(result.id, timezone.now().isoformat(), json.dumps(value)))
    except (TypeError, ValueError) as error:
        raise ReturnValueError(f"{task.module_path} has run, but did not return JSON. {error}") from error


async def _await_within(time_limit: timedelta, result: TaskResult[Any], args: list[Any]) -> Any:
    loop, timeout = asyncio.get_running_loop(), asyncio.timeout(None)
    deadline = running_time() + time_limit.total_seconds()
    timer: asyncio.TimerHandle

    def expire_if_late() -> None:
        nonlocal timer
        if (left := deadline - running_time()) > 0:  # it has waited for a connection
            timer = loop.call_later(left, expire_if_late)
        else:
            timeout.reschedule(loop.time())

    timer = loop.call_later(time_limit.total_seconds(), expire_if_late)
    try:
        async with timeout:
            return await result.task.acall(*args, **result.kwargs)
    except TimeoutError as error:
        if timeout.expired():
            # The cancellation shows where the task was. Before Python 3.11.3, it is not the `__cause__`.
            raise past_time_limit(time_limit) from error.__context__
        raise
    finally:
        timer.cancel()


def sentry_span(message: Message) -> AbstractContextManager[object]:
    """Wraps an attempt. Without Sentry, it does not even parse the message."""
    return sentry.task_span(message.task) if sentry.client() else nullcontext()


def wait_for_sentry() -> None:
    """Lets a child send its reports before the next task, which may crash it."""
    if client := sentry.client():
        ask_for_more_time(REPORT_SECONDS)
        client.flush(REPORT_SECONDS)


def log_failure(message: Message, error: BaseException) -> None:
    """Reports an error with its task. In the task's context, error trackers add what the task has told them."""
    report_error("task.failed", message, error)


def announce_failure(result: TaskResult[Any], error: BaseException) -> None:
    try:
        raise error  # noqa: TRY301  (receivers read it from sys.exc_info())
    except BaseException:
        with sentry.ignoring_loggers(*DJANGO_LOGGERS):
            send(task_finished, result)


def send(signal: Signal, result: TaskResult[Any]) -> None:
    """Sends a signal. Django logs the error of a receiver, which changes nothing about the task."""
    # In each fresh context, `get_backend` would create a backend.
    backend_class = import_string(task_backends.settings[result.backend]["BACKEND"])
    signal.send_robust(backend_class, task_result=result)
