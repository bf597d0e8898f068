"""Polls for the work of a worker's consumers, and applies the operator's limits.

One thread polls for all consumers of a process, so that an idle subscription costs no statements of its own. A group of
consumers polls for itself only when that thread does not: in isolated processes, and while the thread fails or waits
for the database.
"""

from __future__ import annotations

import random
import threading
import time
from collections.abc import Mapping, Sequence

from jobs.conf import settings
from jobs.lib.database import Recovery, close_connection
from jobs.metrics.counters import worker_counters
from jobs.models import Subscription
from jobs.queue import Partition, parking, rates
from jobs.queue.ready import Poll, poll_queue
from jobs.queue.starting_marks import Horizon, find_marks, read_horizon
from jobs.subscriptions import Route
from jobs.worker.partitions import PartitionTracker

# Of VISIBILITY_TIMEOUT: how long consumers rely on the thread's last poll. Then they find out for themselves whether
# the database answers, long before a lease can expire.
RELY_SHARE = 1 / 6
UNATTENDED_KEYS_SECONDS = 20  # how often the thread looks for parked tasks that nothing would wake
NO_LIMITS = Subscription()


class Poller:
    """Asks the database which partitions have work, once per poll interval for all consumers that share it."""

    def __init__(self, partitions: PartitionTracker, subscriptions: Mapping[int, Route]) -> None:
        self.partitions = partitions
        self.subscriptions = subscriptions
        self.worker_number = 0  # in jobs_process; set before any consumer starts
        self.needs_starting_marks = False  # also set before any consumer starts
        self.is_drained = False  # then `drain` hands out the partitions, and the clock has no say in their order
        self._horizons: dict[int, Horizon] = {}  # by `partitions.server`
        self._due = self._relies_until = 0.0
        self._lock = threading.Lock()
        self._controls: dict[int, Subscription] = {}

    def controls(self, subscription: int) -> Subscription:
        """Returns the row with the operator's limits, as of the last poll. None leaves a limit to the route."""
        return self._controls.get(subscription, NO_LIMITS)

    def poll(self, *, busy: bool = False) -> float:
        """Polls if it is due and returns the seconds until the next poll.

        `busy`: there is work already, so the poll may be late by one interval.
        """
        interval = settings.WORKER_POLL_INTERVAL.total_seconds()
        if self.is_drained:
            return interval
        with self._lock:
            moment = time.monotonic()
            if self._relies_until > moment and not self.needs_starting_marks:
                return self._relies_until - moment
            left = self._due - moment
            if left > (-interval if busy else 0.0):
                return max(left, 0.0)
            self._due = moment + interval
        return self.poll_now()

    def poll_now(self) -> float:
        """Polls, and returns the seconds until the next poll."""
        if self.needs_starting_marks:
            self.apply_limits(poll_queue([], {}))
            self._find_starting_marks()
        poll_together([self])
        pause = random.uniform(0.5, 1) * settings.WORKER_POLL_INTERVAL.total_seconds()  # noqa: S311
        self._due = time.monotonic() + pause  # counted from here, or a slow database would be polled without a pause
        return pause

    def rely_for(self, seconds: float) -> None:
        """Leaves polling to another thread for this time."""
        self._relies_until = time.monotonic() + seconds

    def relies_on_thread(self) -> bool:
        return self._relies_until > time.monotonic()

    def apply_limits(self, found: Poll) -> None:
        self._controls = found.limits
        self.partitions.note_server(found.server)
        self.partitions.restrict(
            {subscription for subscription in self.subscriptions if not self.controls(subscription).paused_at},
            {s: c.concurrency for s, c in found.limits.items() if c.concurrency is not None},
        )

    def _find_starting_marks(self) -> None:
        server = self.partitions.server
        if server not in self._horizons:
            self._horizons[server] = read_horizon()
        marks = find_marks(self.subscriptions, self._horizons[server])
        if marks is not None:
            self.partitions.raise_marks(marks, server=server)
            self.needs_starting_marks = False


class PollThread(threading.Thread):
    """Polls for all groups of a process, until `stopping` is set."""

    def __init__(self, pollers: Sequence[Poller], stopping: threading.Event) -> None:
        super().__init__(name="poller", daemon=True)
        self._pollers = pollers
        self._stopping = stopping
        self._wake_keys_at = 0.0

    def run(self) -> None:
        recovery, pause = Recovery("poller"), 0.0
        while not self._stopping.wait(pause + settings.WORKER_POLL_INTERVAL.total_seconds()):
            try:
                self.poll()
                recovery.succeeded()
                pause = 0.0
            except Exception as error:
                pause = recovery.failed(error)
        close_connection()

    def poll(self) -> None:
        """Polls once. After an error the consumers poll at once, since their connections may be broken too."""
        pollers = [poller for poller in self._pollers if not poller.needs_starting_marks]
        try:
            self._wake_unattended_keys()
            poll_together(pollers)
        except Exception:
            for poller in pollers:
                poller.rely_for(0)
                poller.partitions.wake()
            raise
        seconds = RELY_SHARE * settings.VISIBILITY_TIMEOUT.total_seconds()
        for poller in pollers:
            poller.rely_for(seconds)

    def _wake_unattended_keys(self) -> None:
        if time.monotonic() >= self._wake_keys_at:
            self._wake_keys_at = time.monotonic() + UNATTENDED_KEYS_SECONDS
            parking.wake_unattended()


def poll_together(pollers: Sequence[Poller]) -> None:
    """Reads the limits and the partitions that have work in one transaction, and wakes their consumers."""
    marks = {partition: mark for poller in pollers for partition, mark in poller.partitions.low_water_marks().items()}
    found = poll_queue([each for poller in pollers for each in poller.subscriptions], marks)
    is_other_server = any(poller.partitions.identity != found.server for poller in pollers)
    for poller in pollers:
        poller.apply_limits(found)
        poller.partitions.forget_blocked_keys()
        poller.partitions.mark_ready(each for each in found.ready if each.subscription in poller.subscriptions)
    if marks and is_other_server:  # they are dropped now, and may have hidden work
        poll_together(pollers)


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
