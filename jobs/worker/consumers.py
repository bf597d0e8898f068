"""Runs consumers. Each is a thread with its own database connection.

All subscriptions with transactional handlers share a few consumers (transactional/consumer.py). Each one with an
`External` handler has its own (external/consumer.py), so that a slow provider delays no other subscription.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from concurrent.futures import Executor
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Any, Protocol

from jobs.conf import settings
from jobs.lib import contexts
from jobs.lib.database import Recovery, close_connection
from jobs.lib.logs import Logger
from jobs.queue import ISOLATED, SHARED
from jobs.worker.full_disk import FullDiskOutage
from jobs.worker.partitions import PartitionTracker
from jobs.worker.watchdog import Activity

log = Logger(__name__)
# Of VISIBILITY_TIMEOUT: the longest pause before a consumer reconnects. Others leave its leases alone for longer.
RECONNECT_SHARE = 1 / 6


class Mode(Enum):
    WORKER = auto()  # beside other consumers
    ISOLATED = auto()  # alone in a process that handles only suspects
    DRAIN = auto()  # alone in the calling thread, without pauses


@dataclass(frozen=True)
class Host:
    """What consumers know of their process. `isolate` asks for a process for the suspects of a subscription."""

    mode: Mode
    isolate: Callable[[int], None] = lambda subscription: None
    stopping: threading.Event = field(default_factory=threading.Event)  # take nothing more
    grace_over: threading.Event = field(default_factory=threading.Event)  # settle nothing more
    pool: Executor | None = None  # performs external side effects instead of each consumer's own threads
    start_child: Callable[[int], Any] | None = None  # a StartChild. Without it, ordinary tasks run in threads
    in_order: bool = False  # a test handles the messages of each subscription in the order of publication
    full_disk: FullDiskOutage = field(default_factory=FullDiskOutage)

    @property
    def suspect_crashes(self) -> int:
        """Returns the most crashes that a message may have had to be handled here."""
        return SHARED if self.mode is Mode.WORKER else ISOLATED


class Consumer(Protocol):
    claimed: int  # deliveries since the start
    applied: int
    activity: Activity
    partitions: PartitionTracker

    def run_once(self) -> float:
        """Does one round of work. Returns how long to wait for more, 0 to look again at once."""

    def recover(self) -> None:
        """Restores the consumer's state after an error, before the next round."""

    def requeue_unfinished(self) -> None:
        """Requeues what is unfinished without using an attempt. Another thread calls it before the process ends."""

    def find_hung(self) -> str | None: ...
    def current_work(self) -> dict[str, Any]: ...
    def is_idle(self) -> bool: ...


def run(consumer: Consumer, host: Host, is_needed: Callable[[], bool] = lambda: True) -> None:
    """Runs a consumer until the worker stops and nothing is running. Survives every error, also of the database."""

    def is_done() -> bool:
        return host.grace_over.is_set() or (consumer.is_idle() and (host.stopping.is_set() or not is_needed()))

    contexts.keep_cache_clients()
    recovery = Recovery("consumer")
    has_failed = False
    while not is_done():
        try:
            consumer.activity.start()
            if has_failed:
                consumer.partitions.reset()
                consumer.recover()
                has_failed = False
            wait = consumer.run_once()
            consumer.activity.stop()
            recovery.succeeded()
            if wait and not is_done():
                consumer.partitions.wait_for_work(wait)
        except Exception as error:
            has_failed = True
            consumer.activity.stop()
            host.full_disk.note(error)
            pause = min(recovery.failed(error), RECONNECT_SHARE * settings.VISIBILITY_TIMEOUT.total_seconds())
            (host.grace_over if host.stopping.is_set() else host.stopping).wait(pause)
    if not host.stopping.is_set():
        recovery.succeeded()  # or the process would wait for this thread to end an outage
    close_connection()
