"""Recognises a task in the handler of a job. It does not import the Tasks API, which is optional on Django 5.2."""

from __future__ import annotations

import inspect
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import Any

from jobs.lib.any_task import AnyTask

SLOT_PARAMETER = "scheduled_for"


@dataclass(frozen=True)
class ScheduledTask:
    task: AnyTask
    args: Sequence[Any]
    kwargs: Mapping[str, Any]

    def enqueue(self, slot: datetime) -> Any:
        """Enqueues the task for a slot and returns its result."""
        return self.task.enqueue(*self.args, **self._keywords(slot.isoformat()))

    def check_arguments(self) -> None:
        """Raises TypeError if the task's function cannot be called with the arguments."""
        context = [None] if self.task.takes_context else []
        inspect.signature(self.task.func).bind(*context, *self.args, **self._keywords(""))

    def _keywords(self, slot: str) -> Mapping[str, Any]:
        if SLOT_PARAMETER in inspect.signature(self.task.func).parameters:
            return {**self.kwargs, SLOT_PARAMETER: slot}
        return self.kwargs


def find_task(handler: object) -> ScheduledTask | None:
    """Returns the task of a handler that is `task`, `task.enqueue` or `partial(task.enqueue, …)`."""
    args: Sequence[Any] = ()
    kwargs: Mapping[str, Any] = {}
    if isinstance(handler, partial):
        args, kwargs = handler.args, handler.keywords
        handler = handler.func
    if inspect.ismethod(handler) and handler.__name__ == "enqueue":
        handler = handler.__self__
    return ScheduledTask(handler, args, kwargs) if isinstance(handler, AnyTask) else None
