"""Cancels tasks, for projects and for the admin.

Guarantee: once the transaction has committed, the result stays as it is, and there is no retry and no dead letter.
"""

from __future__ import annotations

from collections.abc import Sequence
from enum import StrEnum

from django.db import transaction
from django.utils import timezone

from jobs.lib.logs import Logger
from jobs.messages import UNSTORABLE
from jobs.queue import Partition, notifications, withdrawal
from jobs.tasks.store import lock_state, mark_cancelled, read_name

log = Logger(__name__)
CANCELLED = {"exception_class_path": "jobs.errors.TaskCancelledError", "traceback": "The task was cancelled.\n"}


class CancelOutcome(StrEnum):
    CANCELLED = "cancelled"  # it was waiting, and does not run
    STOPPING = "stopping"  # it was running, and its worker stops it
    ALREADY_CANCELLED = "already_cancelled"
    ALREADY_FINISHED = "already_finished"
    NOT_FOUND = "not_found"


def cancel(result_id: str) -> CancelOutcome:
    """Cancels the task with this result id, in the open transaction or at once, and returns what has happened.

    The result becomes FAILED, and its last error is a TaskCancelledError. An atomic task that runs cannot be stopped,
    so this waits for the end of its batch.
    """
    if not isinstance(result_id, str):
        raise TypeError(f"Pass the id of a result, not a {type(result_id).__name__}.")
    name = None if UNSTORABLE.search(result_id) else read_name(result_id)
    if name is None:
        return CancelOutcome.NOT_FOUND
    with transaction.atomic():
        outcome = _cancel(result_id)
    log.info("task.cancel", event_id=result_id, task=name, outcome=outcome.value)
    return outcome


def _cancel(result_id: str) -> CancelOutcome:
    # Workers also lock the delivery before the result.
    had_redrive = bool(withdrawal.skip_queued_redrives([result_id]))
    had_delivery = withdrawal.delete_delivery(result_id)
    state = lock_state(result_id)
    if state is None:
        return CancelOutcome.NOT_FOUND
    if state.is_cancelled:
        return CancelOutcome.ALREADY_CANCELLED
    has_failed_for_good = state.status == "FAILED" and not (had_redrive or had_delivery)
    if state.status == "SUCCESSFUL" or has_failed_for_good:
        return CancelOutcome.ALREADY_FINISHED
    withdrawal.settle_sent_redrives([result_id])
    mark_cancelled([result_id], CANCELLED, now=timezone.now())
    if state.status != "RUNNING":
        return CancelOutcome.CANCELLED
    notifications.announce_cancellations([result_id])
    return CancelOutcome.STOPPING


def cancel_deliveries(partition: Partition, delivery_ids: Sequence[int], *, spare_running: bool) -> list[str]:
    """Cancels the tasks of these deliveries, and returns their ids. Lock the partition first."""
    is_claimed = withdrawal.delete_deliveries(partition, delivery_ids, spare_leased=spare_running)
    event_ids = list(is_claimed)
    withdrawal.settle_sent_redrives(event_ids)
    mark_cancelled(event_ids, CANCELLED, now=timezone.now())
    notifications.announce_cancellations([event_id for event_id in event_ids if is_claimed[event_id]])
    return event_ids


def cancel_queued_redrives(event_ids: Sequence[str]) -> list[str]:
    """Cancels those of the tasks that a redrive has not sent yet, and returns their ids. Call it in a transaction."""
    skipped = withdrawal.skip_queued_redrives(event_ids)
    mark_cancelled(skipped, CANCELLED, now=timezone.now())
    return skipped
