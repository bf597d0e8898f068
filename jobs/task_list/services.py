"""Retries and cancels tasks for an operator. Callers check permissions.

Guarantee: a retry is the redrive of the task's dead letter, which is decided once. So two clicks, or a retry here and a
redrive there, run the task once. A cancellation and its audit entry are one transaction.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime

from django.db import transaction

from jobs.dead_letters import services as dead_letter_services
from jobs.dead_letters.filters import Selection
from jobs.dead_letters.store import write_audit
from jobs.models.dead_letters import DeadLetterDecision
from jobs.task_list.selectors import find_dead_letters, select_retryable, select_unfinished
from jobs.task_list.store import ListedTask
from jobs.tasks import cancelling
from jobs.tasks.cancelling import CancelOutcome


def retry(*, tasks: Sequence[ListedTask], by: str, note: str, now: datetime, told: str = "") -> int:
    """Redrives the dead letters of failed tasks, and returns their number. Raises ActionRefusedError."""
    dead_letters = find_dead_letters(select_retryable(tasks))
    if not dead_letters:
        return 0
    result = dead_letter_services.redrive(
        selection=Selection(ids=tuple(letter.pk for letter in dead_letters.values())),
        kind=DeadLetterDecision.REDRIVE,
        by=by,
        note=note,
        now=now,
        told=told,
        stop_share=1,  # each of these was chosen, so the failure of one must not stop the others
    )
    return len(result.ids)


def cancel(*, tasks: Sequence[ListedTask], by: str, note: str, **_: object) -> int:
    """Cancels those of the tasks that have not finished, and returns their number."""
    cancelled = 0
    for task in tasks:
        # One at a time: a worker's batch may hold one of these tasks and wait for another.
        with transaction.atomic():
            outcome = cancelling.cancel(task.event_id)
            if outcome in (CancelOutcome.CANCELLED, CancelOutcome.STOPPING):
                details = {"task_id": task.event_id, "outcome": outcome.value}
                write_audit(by=by, action="cancel", selection=f"task {task.name}", ids=[], note=note, details=details)
                cancelled += 1
    return cancelled


@dataclass(frozen=True)
class TaskAction:
    """An action, its permission and its service. `select` returns those of some tasks that it applies to."""

    name: str
    label: str
    description: str
    permission: str
    select: Callable[[Sequence[ListedTask]], list[ListedTask]]
    run: Callable[..., int]
    done: str
    not_applicable: str


RETRY = TaskAction(
    "retry",
    "Retry",
    "Each task runs again with the same arguments, and gets all its attempts again.",
    permission="jobs.redrive_deadletter",
    select=select_retryable,
    run=retry,
    done="{tasks} will run again.",
    not_applicable="Nothing was retried. Select tasks that have failed and were not discarded.",
)
CANCEL = TaskAction(
    "cancel",
    "Cancel",
    "A task that is waiting will never run. One that is running is stopped, and what it has done so far stays."
    " You cannot retry a cancelled task.",
    permission="jobs.discard_deadletter",
    select=select_unfinished,
    run=cancel,
    done="{tasks} cancelled.",
    not_applicable="Nothing was cancelled. Select tasks that are scheduled, waiting or running.",
)
TASK_ACTIONS = {action.name: action for action in (RETRY, CANCEL)}
