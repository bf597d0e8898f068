"""Counts in memory what this process does, once per batch. Pure; imports no Django.

Consumers add from their threads. reporter.py takes the counts, and restores those that it could not save.

Guarantee: nothing is counted twice. What a process had not saved when it died is missing. Latencies use the database's
clock, whatever this host's clock says.
"""

from __future__ import annotations

import math
import threading
import time
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from itertools import pairwise

from jobs.messages import Message, is_task
from jobs.queue import Partition

# Of one batch at most this many latencies are measured, evenly spread, and each counts for its neighbours: parsing a
# time costs as much as making a message, and the messages of a batch were published close together.
MAX_TIMED_MESSAGES = 16
APPLIED, ERROR, UNKNOWN, REFUSED = "applied", "error", "unknown_type", "refused_connection"
FULL_DISK = "full_disk"
TASK_SUCCEEDED, TASK_RETRIED, TASK_DEAD_LETTERED = "task_succeeded", "task_retried", "task_dead_lettered"

# Latencies are counted in buckets whose bounds grow by a fifth: they are small, and counts of several workers add up.
SMALLEST_BUCKET = 0.001  # seconds
BUCKETS_PER_DOUBLING = 4
LAST_BUCKET = 108  # the smallest doubled 27 times: a day and a half


def latency_bucket(seconds: float) -> int:
    """Returns the first bucket whose upper bound is not below the duration."""
    if seconds <= SMALLEST_BUCKET:
        return 0
    return min(math.ceil(BUCKETS_PER_DOUBLING * math.log2(seconds / SMALLEST_BUCKET) - 1e-9), LAST_BUCKET)


def bucket_bound(bucket: int) -> float:
    """Returns the upper bound of a bucket in seconds."""
    return float(SMALLEST_BUCKET * 2 ** (bucket / BUCKETS_PER_DOUBLING))


@dataclass
class MessageCounts:
    """What happened to a partition's messages over some minutes."""

    arrived: int = 0
    received: int = 0
    acked: int = 0
    retried: int = 0
    dead_lettered: int = 0


@dataclass
class Counts:
    """Counts that are not saved yet.

    `occurrences`: by kind, subscription and name, such as (APPLIED, 3, "17") for a latency bucket or
    (ERROR, 3, "KeyError").
    """

    messages: dict[Partition, MessageCounts] = field(default_factory=dict)
    occurrences: Counter[tuple[str, int, str]] = field(default_factory=Counter)

    def __bool__(self) -> bool:
        return bool(self.messages or self.occurrences)

    def of(self, partition: Partition) -> MessageCounts:
        return self.messages.setdefault(partition, MessageCounts())


class WorkerCounters:
    """The counters of one process."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._counts = Counts()
        self._clock_offset: float | None = None  # the database's time minus this process's monotonic time

    def set_database_time(self, epoch: float, *, requested_at: float) -> None:
        """Sets the clock to a time that was requested at the monotonic time `requested_at` and has just arrived."""
        self._clock_offset = epoch - (requested_at + time.monotonic()) / 2

    def count_received(self, partition: Partition, count: int) -> None:
        with self._lock:
            self._counts.of(partition).received += count

    def undo_received(self, partition: Partition, count: int) -> None:
        """Takes back the count of claimed deliveries that were requeued before their attempt began."""
        self.count_received(partition, -count)

    def count_applied(self, partition: Partition, messages: Sequence[Message]) -> None:
        """Counts acknowledged messages and their latencies. Call it after the transaction has committed."""
        latencies = self._latencies(messages)
        tasks = _count_tasks(messages)
        with self._lock:
            self._counts.of(partition).acked += len(messages)
            for task, count in tasks.items():
                self._counts.occurrences[TASK_SUCCEEDED, partition.subscription, task] += count
            for bucket, count in latencies:
                self._counts.occurrences[APPLIED, partition.subscription, str(bucket)] += count

    def count_failed(self, partition: Partition, message: Message, error_class: str, *, dead_lettered: bool) -> None:
        tasks = _count_tasks([message])
        task_outcome = TASK_DEAD_LETTERED if dead_lettered else TASK_RETRIED
        with self._lock:
            counts = self._counts.of(partition)
            if dead_lettered:
                counts.dead_lettered += 1
            else:
                counts.retried += 1
            self._counts.occurrences[ERROR, partition.subscription, error_class[:200]] += 1
            for task in tasks:
                self._counts.occurrences[task_outcome, partition.subscription, task] += 1

    def count_unknown_types(self, partition: Partition, types: Iterable[str]) -> None:
        with self._lock:
            for type_ in types:
                self._counts.occurrences[UNKNOWN, partition.subscription, type_[:200]] += 1

    def count_refused_connection(self, subscription: int, reason: str) -> None:
        with self._lock:
            self._counts.occurrences[REFUSED, subscription, reason[:300]] += 1

    def count_full_disk(self, subscription: int, description: str) -> None:
        with self._lock:
            self._counts.occurrences[FULL_DISK, subscription, description[:300]] += 1

    def has_counts(self) -> bool:
        return bool(self._counts)

    def take(self) -> Counts:
        """Returns the counts since the last call and starts again from zero."""
        with self._lock:
            taken, self._counts = self._counts, Counts()
        return taken

    def restore(self, taken: Counts) -> None:
        with self._lock:
            for partition, counts in taken.messages.items():
                current = self._counts.of(partition)
                current.received += counts.received
                current.acked += counts.acked
                current.retried += counts.retried
                current.dead_lettered += counts.dead_lettered
            self._counts.occurrences.update(taken.occurrences)

    def _latencies(self, messages: Sequence[Message]) -> list[tuple[int, int]]:
        """Returns latency buckets with the number of messages in each; nothing until the database's time is known."""
        if self._clock_offset is None or not messages:
            return []
        now = self._clock_offset + time.monotonic()
        size = len(messages)
        timed = min(size, MAX_TIMED_MESSAGES)
        edges = [size * n // timed for n in range(timed + 1)]
        return [
            (latency_bucket(now - messages[first].published_at.timestamp()), after - first)
            for first, after in pairwise(edges)
        ]


def _count_tasks(messages: Sequence[Message]) -> Counter[str]:
    """Counts the messages of one subscription by the name of their task. A subscription has only tasks, or none."""
    if not messages or not is_task(messages[0].type):
        return Counter()
    return Counter(message.task[:200] for message in messages)


worker_counters = WorkerCounters()
