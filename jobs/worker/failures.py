"""Puts a failed delivery back or dead-letters it, as retries.py decides."""

from __future__ import annotations

import random
import traceback
from collections.abc import Sequence

import structlog
from django.conf import settings

from jobs.dead_letters.filters import fingerprint
from jobs.errors import LeaseLostError
from jobs.hooks import origin_of
from jobs.lib import tracing
from jobs.messages import Message, NewMessage
from jobs.metrics.counters import worker_counters
from jobs.models import DeadLetter
from jobs.processes.registry import process_name
from jobs.queue import settle
from jobs.queue.settle import HeldDeliveries
from jobs.subscriptions import Route
from jobs.worker.retries import FailureKind, Retry, classify, decide, shortest_wait

log = structlog.get_logger(__name__)


class WorkerCrashError(Exception):
    """Each worker that received this delivery died or hung, as often as the limit of receives allows."""

    def __str__(self) -> str:
        return f"the worker died or hung on each of {settings.MAX_RECEIVES} receives"


def settle_failure(
    held: HeldDeliveries, consumer: str, message: Message, error: BaseException, *, retry: Retry | None = None
) -> None:
    """Puts the delivery back with a delay, or dead-letters it.

    `retry` is the decision, if it has been made already. Raises LeaseLostError if another worker has the delivery.
    """
    if isinstance(error, WorkerCrashError):
        dead_letter(held, consumer, message, DeadLetter.Cause.WORKER_CRASH, error)
        return
    kind = classify(error)
    decision = retry or decide(
        kind,
        receive_count=message.receive_count,
        max_receives=min(settings.MAX_RECEIVES, getattr(error, "max_receives", settings.MAX_RECEIVES)),
        base=settings.RETRY_BACKOFF_BASE.total_seconds(),
        retry_after=shortest_wait(error),
        uniform=random.uniform,
    )
    details = {
        "subscription": consumer,
        "event_id": message.event_id,
        "receive_count": message.receive_count,
        "error_class": type(error).__name__,
        **tracing.log_fields(message.attributes),
    }
    if kind in {FailureKind.UNCLASSIFIED, FailureKind.CRASH}:
        log.error(kind.value, **details, exc_info=error)
    match decision:
        case Retry(delay=delay, charged=charged):
            log.info("delivery.retry", **details, kind=kind.value, delay=round(delay, 3), charged=charged)
            failure = {
                "error_class": type(error).__name__,
                "reason": str(error),
                "receive": message.receive_count,
                "worker": process_name(),
            }
            # An uncharged failure may repeat hundreds of times and says nothing about the message, so it is not stored.
            stored = failure if charged else None
            if not settle.put_back(held, [message], delay=delay, charged=charged, failure=stored):
                raise LeaseLostError("another worker has the failed delivery by now")
            worker_counters.count_failed(held.partition, type(error).__name__, dead_lettered=False)
        case cause:
            dead_letter(held, consumer, message, cause, error)


def postpone_unknown_types(held: HeldDeliveries, route: Route, messages: Sequence[Message]) -> list[Message]:
    """Puts messages of types that we do not know back, and returns the others. Call it if there are any.

    Newer code publishes them, and a worker with that code handles them. No receive is charged.
    """
    unknown = [message for message in messages if message.type not in route.message_types]
    worker_counters.count_unknown_types(held.partition, [message.type for message in unknown])
    log.error("delivery.unknown_type", subscription=route.name, types=sorted({message.type for message in unknown}))
    settle.put_back(held, unknown, delay=settings.UNKNOWN_HANDLER_DELAY.total_seconds(), charged=False)
    return [message for message in messages if message.type in route.message_types]


def dead_letter(
    held: HeldDeliveries, consumer: str, message: Message, cause: DeadLetter.Cause, error: BaseException
) -> None:
    """Moves a delivery to the dead letters, with everything needed to decide about it. Raises LeaseLostError."""
    details = _details(
        consumer,
        message,
        error,
        cause=cause,
        traceback="".join(traceback.format_exception(error)),
        receives=min(message.receive_count, settings.MAX_RECEIVES),
    )
    if settle.dead_letter(held, consumer, message, details) is None:
        raise LeaseLostError("lease lost before the message could be dead-lettered")
    worker_counters.count_failed(held.partition, type(error).__name__, dead_lettered=True)
    log.warning(
        "delivery.dead_lettered",
        subscription=consumer,
        event_id=message.event_id,
        cause=cause.value,
        **tracing.log_fields(message.attributes),
    )


def dead_letter_unpublished(consumer: str, message: NewMessage, error: BaseException) -> int:
    """Makes a dead letter of input that could not become a message, and returns its id.

    Call it in the transaction that stores the input. `consumer` is the name of the code that tried.
    """
    # The input is wrong, not our code, so there is no traceback.
    details = _details(consumer, message, error, cause=DeadLetter.Cause.PERMANENT, traceback="", receives=1)
    dead_letter_id = settle.dead_letter_unpublished(consumer, message, details)
    log.warning("message.dead_lettered", consumer=consumer, event_id=message.event_id, key=message.key)
    return dead_letter_id


def _details(
    consumer: str,
    message: Message | NewMessage,
    error: BaseException,
    *,
    cause: DeadLetter.Cause,
    traceback: str,
    receives: int,
) -> settle.DeadLetterDetails:
    error_class = type(error).__name__
    reason = str(error) or error_class
    return settle.DeadLetterDetails(
        cause=cause.value,
        error_class=error_class,
        reason=reason,
        traceback=traceback,
        receives=receives,
        # After a crash it was another worker, and nobody knows which.
        worker="" if cause is DeadLetter.Cause.WORKER_CRASH else process_name(),
        origin=origin_of(message.type, message),
        fingerprint=fingerprint(consumer, message.type, error_class, reason),
    )
