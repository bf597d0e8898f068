"""Decides whether a failed delivery is retried or dead-lettered, and does it.

A permanent error is dead-lettered at once. After any other failure the delivery waits a random time in
[0, base · 2^(n−1)] after receive n, and at least as long as the other side asked for. Unfamiliar errors are retried
too: they are often recoverable, and the limit of receives bounds them.
"""

from __future__ import annotations

import errno
import random
import traceback
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from enum import StrEnum

import structlog
from django.conf import settings

from jobs.dead_letters.filters import fingerprint
from jobs.errors import LeaseLostError, PermanentError, TransientError
from jobs.hooks import origin_of
from jobs.lib import tracing
from jobs.lib.database import database_is_unavailable
from jobs.messages import Message, NewMessage
from jobs.metrics.counters import worker_counters
from jobs.models import DeadLetter
from jobs.processes.registry import process_name
from jobs.queue import settle
from jobs.queue.settle import HeldDeliveries
from jobs.subscriptions import Route

log = structlog.get_logger(__name__)


# --- Deciding ---------------------------------------------------------------------------------------------------


class FailureKind(StrEnum):
    PERMANENT = "permanent"
    TRANSIENT = "transient"
    UNCLASSIFIED = "unclassified"
    CRASH = "crash"  # it ended the worker, or would have: no memory, a full stack, an exit


# A handler that raises one of these has broken its worker, although Python can still catch it.
CRASHES = (MemoryError, RecursionError, SystemExit, KeyboardInterrupt, GeneratorExit)


@dataclass(frozen=True)
class Retry:
    delay: float  # seconds
    charged: bool = True  # whether the receive counts


def classify(error: BaseException) -> FailureKind:
    if isinstance(error, PermanentError):
        return FailureKind.PERMANENT
    if isinstance(error, CRASHES):
        return FailureKind.CRASH
    if isinstance(error, TransientError | TimeoutError | ConnectionError) or database_is_unavailable(error):
        return FailureKind.TRANSIENT
    return FailureKind.UNCLASSIFIED


def shortest_wait(error: BaseException) -> float:
    """Returns the seconds that must pass before the next receive.

    A worker without free file descriptors fails every message at once, and would use up all their receives within
    seconds. The receive still counts, since the handler itself may be the cause.
    """
    if isinstance(error, OSError) and error.errno in (errno.EMFILE, errno.ENFILE):
        return settings.VISIBILITY_TIMEOUT.total_seconds()
    return float(getattr(error, "retry_after", 0.0))


def longest_backoff(receive_count: int, *, base: float) -> float:
    """Returns the longest wait in seconds after the n-th receive: base · 1, 2, 4, 8, 16."""
    return float(base * 2 ** (receive_count - 1))


def decide(
    kind: FailureKind,
    *,
    receive_count: int,
    max_receives: int,
    base: float,
    retry_after: float,
    uniform: Callable[[float, float], float],
) -> Retry | DeadLetter.Cause:
    """Decides about a delivery whose receive number `receive_count` failed: a retry, or why it is dead-lettered."""
    if kind is FailureKind.PERMANENT:
        return DeadLetter.Cause.PERMANENT
    if receive_count >= max_receives:
        return DeadLetter.Cause.WORKER_CRASH if kind is FailureKind.CRASH else DeadLetter.Cause.EXHAUSTED
    return Retry(max(retry_after, uniform(0.0, longest_backoff(receive_count, base=base))))


def retry_when_available(
    *, age: float, retry_after: float, until_probe: float, longest: float, uniform: Callable[[float, float], float]
) -> Retry:
    """Decides about a delivery that failed because the other side is unavailable. It waits, and no receive is charged.

    The wait is random, up to the message's `age` in seconds and at most `longest`. So it grows like a backoff, without
    a count. While the circuit breaker is open (`until_probe` > 0), the delivery comes back after the next probe. The
    probe is then made with another message, so that one that can never be sent does not block the rest.
    """
    wait = uniform(0.0, min(max(age, 1.0), longest))
    if until_probe:
        wait = until_probe + uniform(1.0, max(min(until_probe, longest), 2.0))
    return Retry(max(wait, retry_after), charged=False)


# --- Retrying and dead-lettering --------------------------------------------------------------------------------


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
