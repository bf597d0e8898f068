"""Finds tasks by a part of their name, and loads what else is known about them."""

from __future__ import annotations

from collections.abc import Sequence

from django.db.models import Q

from jobs.models.dead_letters import AuditEntry, DeadLetter
from jobs.task_list.store import ListedStatus, ListedTask, NameAndQueue

MAX_AUDIT_ENTRIES = 100
UNFINISHED = (ListedStatus.SCHEDULED, ListedStatus.WAITING, ListedStatus.RUNNING)


def select_pairs(pairs: Sequence[NameAndQueue], *, name: str, queue: str) -> list[NameAndQueue]:
    """Returns the pairs with this queue and name. A name that no task has may be any part of one. Empty means all."""
    if name and any(pair.name == name for pair in pairs):
        named = [pair for pair in pairs if pair.name == name]
    else:
        named = [pair for pair in pairs if name.casefold() in pair.name.casefold()]
    return [pair for pair in named if pair.queue == queue or not queue]


def find_dead_letters(tasks: Sequence[ListedTask]) -> dict[str, DeadLetter]:
    """Returns the newest dead letter of each task that has one, by the task's id."""
    dead_letters = DeadLetter.objects.filter(event_id__in=[task.event_id for task in tasks]).order_by("id")
    return {letter.event_id: letter for letter in dead_letters.only("event_id", "decision", "waits_from")}


def select_retryable(tasks: Sequence[ListedTask]) -> list[ListedTask]:
    """Returns the failed tasks whose dead letter needs a decision."""
    dead_letters = find_dead_letters(tasks)
    undecided = {event_id for event_id, letter in dead_letters.items() if letter.waits_from}
    return [task for task in tasks if task.status is ListedStatus.FAILED and task.event_id in undecided]


def select_unfinished(tasks: Sequence[ListedTask]) -> list[ListedTask]:
    return [task for task in tasks if task.status in UNFINISHED]


def load_audit(task: ListedTask) -> list[AuditEntry]:
    """Returns the entries about a task and about its dead letters, newest first."""
    dead_letter_ids = list(DeadLetter.objects.filter(event_id=task.event_id).values_list("pk", flat=True))
    about_task = Q(action="cancel", details__task_id=task.event_id) | Q(dead_letter_ids__overlap=dead_letter_ids)
    return list(AuditEntry.objects.filter(about_task).defer("dead_letter_ids")[:MAX_AUDIT_ENTRIES])
