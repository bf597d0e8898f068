"""Runs consumers and polls for their work. Each consumer is a thread with its own database connection.

A `DatabaseConsumer` (database_consumer.py) applies effects in our Postgres; all such subscriptions share a few of them.
An `ExternalConsumer` (external_consumer.py) performs effects outside it; each such subscription has its own, so that a
slow provider delays nobody else.
"""

from __future__ import annotations

import random
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any, Protocol

import structlog
from django.conf import settings

from jobs.lib.database import Recovery
from jobs.metrics.counters import worker_counters
from jobs.models import Subscription
from jobs.queue import Partition, rates
from jobs.queue.ready import ready_partitions
from jobs.queue.starting_marks import Horizon, find_marks, read_horizon
from jobs.subscriptions import Route
from jobs.worker.partitions import PartitionTracker

log = structlog.get_logger(__name__)
# How long a consumer waits for the others of its process before it looks for work again.
ISOLATION_WAIT_SECONDS = 1.0
NO_LIMITS = Subscription()  # until the first poll


class Consumer(Protocol):
    claimed: int  # deliveries since the start
    applied: int
    activity: ActivityTimer

    def run_once(self) -> float: ...
    def find_hung(self) -> str | None: ...
    def current_work(self) -> dict[str, Any]: ...
    def recover(self) -> None: ...
    def is_idle(self) -> bool: ...
    def close(self) -> None: ...


class ActivityTimer:
    """Measures how long an exchange with the database or a transaction has taken.

    The consumer writes it and the worker's main thread reads it. It does not run while the consumer waits for work.
    """

    def __init__(self) -> None:
        self._since: float | None = None

    def start(self) -> None:
        self._since = time.monotonic()

    def stop(self) -> None:
        self._since = None

    def seconds(self) -> float:
        since = self._since
        return 0.0 if since is None else time.monotonic() - since


def run(consumer: Consumer, partitions: PartitionTracker, stopped: threading.Event) -> None:
    """Runs a consumer until the worker stops and nothing is running. Survives every error, also of the database."""
    recovery = Recovery("consumer")
    lost_connection = False
    while not (stopped.is_set() and consumer.is_idle()):
        try:
            consumer.activity.start()
            if lost_connection:
                partitions.reset()
                consumer.recover()
                lost_connection = False
                log.debug("consumer.reconnected")
            wait = consumer.run_once()
            consumer.activity.stop()
            recovery.succeeded()
            if wait and not (stopped.is_set() and consumer.is_idle()):
                partitions.wait_for_work(wait)
        except Exception as error:
            lost_connection = True
            consumer.activity.stop()
            pause = recovery.failed(error)
            if stopped.is_set() and recovery.is_long_outage:
                break  # the leases expire
            stopped.wait(pause)
    consumer.close()


class Poller:
    """Asks the database which partitions have work, once per poll interval for all consumers that share it."""

    def __init__(self, partitions: PartitionTracker, subscriptions: Mapping[int, Route]) -> None:
        self.partitions = partitions
        self.subscriptions = subscriptions
        self.worker_number = 0  # in jobs_process; set before any consumer starts
        self.needs_starting_marks = False  # also set before any consumer starts
        self._horizons: dict[int, Horizon] = {}  # by `partitions.server`
        self._due = 0.0
        self._lock = threading.Lock()
        self._controls: dict[int, Subscription] = {}

    def controls(self, subscription: int) -> Subscription:
        """Returns the row with the operator's limits, as of the last poll. None leaves a limit to the route."""
        return self._controls.get(subscription, NO_LIMITS)

    def poll(self, *, now: bool = False, busy: bool = False) -> float:
        """Polls if it is due and returns the seconds until the next poll.

        `busy`: there is work already, so the poll may be late by one interval.
        """
        interval = settings.WORKER_POLL_INTERVAL.total_seconds()
        pause = random.uniform(interval / 2, interval)  # noqa: S311
        with self._lock:
            left = self._due - time.monotonic()
            if left > (-interval if busy else 0.0) and not now:
                return max(left, 0.0)
            self._due = time.monotonic() + pause
        self.partitions.forget_blocked_keys()
        self._controls = Subscription.objects.in_bulk()
        self.partitions.restrict(
            {subscription for subscription in self.subscriptions if not self.controls(subscription).paused_at},
            {s: c.concurrency for s, c in self._controls.items() if c.concurrency is not None},
        )
        if self.needs_starting_marks:
            self._find_starting_marks()
        ready = ready_partitions(list(self.subscriptions), self.partitions.low_water_marks())
        self.partitions.mark_ready(ready)
        self._due = time.monotonic() + pause  # counted from here, or a slow database would be polled without a pause
        return pause

    def _find_starting_marks(self) -> None:
        server = self.partitions.server
        if server not in self._horizons:
            self._horizons[server] = read_horizon()
        marks = find_marks(self.subscriptions, self._horizons[server])
        if marks is not None:
            self.partitions.raise_marks(marks, server=server)
            self.needs_starting_marks = False


def limit_to_rate(partition: Partition, count: int, controls: Subscription) -> int:
    """Returns how many of `count` deliveries the operator's rate limit allows now."""
    if controls.rate_per_second is None:
        return count
    return max(min(count, rates.rate_allows(partition.subscription, controls.rate_per_second)), 0)


def count_received(partition: Partition, controls: Subscription, count: int) -> None:
    """Counts claimed deliveries in the metrics and against the operator's rate limit."""
    if not count:
        return
    worker_counters.count_received(partition, count)
    if controls.rate_per_second is not None:
        rates.spend_rate(partition.subscription, count)


class IsolationLock:
    """Lets one consumer of a worker process work alone, so that a crash is charged to the right message.

    The other consumers share the lock while they hold deliveries. A waiter for exclusive use goes first.
    """

    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._shared_by = 0
        self._is_exclusive = False
        self._exclusive_waiters = 0

    def acquire_shared(self, seconds: float) -> bool:
        """Returns False if the lock does not become available in time."""
        with self._changed:
            acquired = self._changed.wait_for(
                lambda: not self._is_exclusive and not self._exclusive_waiters, timeout=seconds
            )
            self._shared_by += acquired
            return acquired

    def acquire_exclusive(self, seconds: float) -> bool:
        """Returns False if the other consumers do not finish in time."""
        with self._changed:
            self._exclusive_waiters += 1
            try:
                acquired = self._changed.wait_for(
                    lambda: not self._is_exclusive and not self._shared_by, timeout=seconds
                )
                self._is_exclusive = self._is_exclusive or acquired
                return acquired
            finally:
                self._exclusive_waiters -= 1
                self._changed.notify_all()

    def has_exclusive_waiter(self) -> bool:
        """Returns whether a consumer waits to work alone. Consumers that share the lock should then release it."""
        return self._exclusive_waiters > 0

    def release(self) -> None:
        with self._changed:
            if self._is_exclusive:
                self._is_exclusive = False
            else:
                self._shared_by -= 1
            self._changed.notify_all()

    @contextmanager
    def shared(self, seconds: float) -> Iterator[bool]:
        """Holds the lock for a block. Yields whether it was acquired."""
        acquired = self.acquire_shared(seconds)
        try:
            yield acquired
        finally:
            if acquired:
                self.release()

    @contextmanager
    def exclusive(self, seconds: float) -> Iterator[bool]:
        """Holds the lock exclusively for a block. Yields whether it was acquired."""
        acquired = self.acquire_exclusive(seconds)
        try:
            yield acquired
        finally:
            if acquired:
                self.release()
