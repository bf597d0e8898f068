"""Retries, runs and cancels the tasks of a filter for an operator. Callers check permissions.

Each service works in batches, and yields the number of tasks that each has changed. A caller can stop after any batch,
and call the service again with the same filter for the rest.

Guarantee: a batch and its audit entry are one transaction. A retry is the redrive of the task's dead letter, which is
decided once. So two clicks, or a retry here and a redrive there, run the task once.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial

from django.db import OperationalError, transaction

from jobs.conf import settings
from jobs.dead_letters import services as dead_letter_services
from jobs.dead_letters.filters import Selection
from jobs.dead_letters.store import write_audit
from jobs.lib import database
from jobs.lib.logs import Logger
from jobs.models.dead_letters import DeadLetterDecision
from jobs.queue import Partition, delays, withdrawal
from jobs.task_list import backlog, selectors
from jobs.task_list.filters import NameAndQueue, TaskFilter
from jobs.task_list.store import ListedStatus, ListedTask
from jobs.tasks import cancelling
from jobs.tasks.store import mark_due

log = Logger(__name__)
# Workers lock the same rows in another order. A batch gives way long before Postgres would look for a deadlock.
GIVE_WAY = "SET LOCAL lock_timeout = '200ms'"


@dataclass(frozen=True)
class TaskRequest:
    """Which tasks, who asks and why. `told`: who has agreed to retry tasks that are older than the ledger."""

    tasks: TaskFilter
    by: str
    note: str
    told: str = ""


def retry(request: TaskRequest) -> Iterator[int]:
    """Redrives the dead letters of failed tasks. Raises ActionRefusedError."""
    seen_at = database.now()
    for batch in backlog.find_dead_letters(request.tasks, backlog.FAILED):
        result = dead_letter_services.redrive(
            selection=Selection(ids=tuple(batch.row_ids), seen_at=seen_at),
            kind=DeadLetterDecision.REDRIVE,
            by=request.by,
            note=request.note,
            now=database.now(),
            told=request.told,
            rate_per_second=settings.REDRIVE_MAX_RATE,  # a redrive also waits for the tasks that it has sent
            stop_share=1,  # all were asked for, so the failure of some must not stop the others
        )
        yield len(result.ids)


def run_now(request: TaskRequest) -> Iterator[int]:
    """Ends the wait of tasks for their `run_after` or for their next attempt."""
    for partition, batch in backlog.find_deliveries(request.tasks, backlog.DELAYED):
        yield _commit("run-now", request, partial(_make_due, partition, batch.row_ids), partition)


def _make_due(partition: Partition, delivery_ids: Sequence[int]) -> list[str]:
    event_ids = delays.end_delays(partition, delivery_ids)
    mark_due(event_ids, now=database.now())
    return event_ids


def cancel(request: TaskRequest) -> Iterator[int]:
    """Cancels the tasks that have not finished. Redrives come first, since they add deliveries."""
    for batch in backlog.find_dead_letters(request.tasks, backlog.BEING_REDRIVEN):
        yield _commit("cancel", request, partial(cancelling.cancel_queued_redrives, batch.event_ids))
    spare_running = request.tasks.status in (ListedStatus.SCHEDULED, ListedStatus.WAITING)  # one may begin meanwhile
    for partition, batch in backlog.find_deliveries(request.tasks, backlog.QUEUED):
        change = partial(cancelling.cancel_deliveries, partition, batch.row_ids, spare_running=spare_running)
        yield _commit("cancel", request, change, partition)


def _commit(
    action: str, request: TaskRequest, change: Callable[[], list[str]], partition: Partition | None = None
) -> int:
    """Commits a change with its audit entry, and returns the number of tasks.

    It begins again if it had to give way to another transaction.
    """
    while True:
        try:
            with transaction.atomic():
                if partition:
                    withdrawal.lock_partition(partition)
                database.execute(GIVE_WAY)
                event_ids = change()
                _audit(action, request, event_ids)
        except OperationalError as error:
            if not database.is_locked(error):
                raise
        else:
            log.info("tasks.changed", action=action, tasks=len(event_ids))
            return len(event_ids)


def _audit(action: str, request: TaskRequest, event_ids: list[str]) -> None:
    if event_ids:
        selection, details = request.tasks.description, {"task_ids": event_ids}
        write_audit(by=request.by, action=action, selection=selection, ids=[], note=request.note, details=details)


@dataclass(frozen=True)
class TaskAction:
    """An action, its permission and its service.

    title     asks for it; `done` reports it
    statuses  those of the tasks that it can apply to
    sources   where the service finds those tasks; `select` finds them among listed ones
    """

    name: str
    label: str
    title: str
    description: str
    permission: str
    statuses: tuple[str, ...]
    sources: tuple[backlog.TaskSource, ...]
    select: Callable[[Sequence[ListedTask]], list[ListedTask]]
    run: Callable[[TaskRequest], Iterator[int]]
    done: str
    not_applicable: str

    def count(self, tasks: TaskFilter) -> Counter[NameAndQueue]:
        """Counts the tasks of a filter that it applies to."""
        return backlog.count_tasks(tasks, *self.sources)


RETRY = TaskAction(
    name="retry",
    label="Retry",
    title="Retry {tasks}",
    description="Each task runs again with the same arguments, and gets all its attempts again. A quarantined task"
    " runs only if you select it yourself.",
    permission="jobs.redrive_deadletter",
    statuses=(ListedStatus.FAILED,),
    sources=(backlog.FAILED,),
    select=selectors.select_retryable,
    run=retry,
    done="{tasks} will run again.",
    not_applicable="Nothing was retried. Select tasks that have failed and were not discarded.",
)
RUN_NOW = TaskAction(
    name="run-now",
    label="Run now",
    title="Run {tasks} now",
    description="Each task stops waiting for its time or for its next attempt, and runs as soon as a worker is free.",
    permission="jobs.redrive_deadletter",
    statuses=(ListedStatus.SCHEDULED, ListedStatus.WAITING),
    sources=(backlog.DELAYED,),
    select=selectors.select_delayed,
    run=run_now,
    done="{tasks} will run now.",
    not_applicable="Nothing was changed. Select tasks that are scheduled or wait for their next attempt.",
)
CANCEL = TaskAction(
    name="cancel",
    label="Cancel",
    title="Cancel {tasks}",
    description="A task that is waiting will never run. One that is running is stopped, and what it has done so far"
    " stays. You cannot retry a cancelled task.",
    permission="jobs.discard_deadletter",
    statuses=selectors.UNFINISHED,
    sources=(backlog.BEING_REDRIVEN, backlog.QUEUED),
    select=selectors.select_unfinished,
    run=cancel,
    done="{tasks} cancelled.",
    not_applicable="Nothing was cancelled. Select tasks that are scheduled, waiting or running.",
)
TASK_ACTIONS = {action.name: action for action in (RETRY, RUN_NOW, CANCEL)}
