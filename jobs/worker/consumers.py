"""Runs consumers and polls for their work. Each consumer is a thread with its own database connection.

A `DatabaseConsumer` (database_consumer.py) applies effects in our Postgres; all such subscriptions share a few of them.
An `ExternalConsumer` (external_consumer.py) performs effects outside it; each such subscription has its own, so that a
slow provider delays nobody else.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, Protocol

import structlog

from jobs.lib.database import Recovery
from jobs.worker.partitions import PartitionTracker

log = structlog.get_logger(__name__)
# How long a consumer waits for the others of its process before it looks for work again.
ISOLATION_WAIT_SECONDS = 1.0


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
