"""Decides whether a failed delivery is retried or dead-lettered.

A permanent error is dead-lettered at once. After any other failure the delivery waits a random time in
[0, base · 2^(n−1)] after receive n, and at least as long as the other side asked for. Unfamiliar errors are retried
too: they are often recoverable, and the limit of receives bounds them.
"""

from __future__ import annotations

import errno
from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum

from django.conf import settings

from jobs.errors import PermanentError, TransientError
from jobs.lib.database import database_is_unavailable
from jobs.models import DeadLetter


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
