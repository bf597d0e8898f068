"""Applies the effects of messages in our Postgres, batch by batch.

Deliveries, ledger, effects and follow-up messages commit together or not at all. If a batch fails, its halves are tried
separately until the failing messages are alone; failures.py retries or dead-letters those.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from django.conf import settings
from django.db import connection

from jobs.queue import ISOLATED, SHARED, Partition
from jobs.queue.batches import Batch, Scan
from jobs.worker.batch_executor import BatchExecutor
from jobs.worker.batch_sizes import SMALL_BATCH, SmallBatchPauses
from jobs.worker.consumers import ISOLATION_WAIT_SECONDS, ActivityTimer, IsolationLock
from jobs.worker.poller import Poller, count_received, limit_to_rate

# How many batches in a row a consumer takes from one partition while others have work too.
MAX_BATCHES_IN_A_ROW = 4
# With one suspect per turn, a partition would wait for hundreds of the others' batches after each crash.
MAX_SUSPECTS_IN_A_ROW = 100


class DatabaseConsumer:
    """Applies effects in our Postgres, one batch after another."""

    def __init__(
        self, poller: Poller, stopping: Callable[[], bool], isolation: IsolationLock, *, pauses: bool = True
    ) -> None:
        self.poller = poller
        self.partitions = poller.partitions
        self.stopping = stopping
        self.isolation = isolation
        self.claimed = self.applied = 0
        self.activity = ActivityTimer()
        self._last: Partition | None = None
        self._in_a_row = 0  # batches of that partition
        self._was_small = self._was_full = False  # the last batch
        self._pauses = SmallBatchPauses(time.monotonic()) if pauses else None
        self._executor: BatchExecutor | None = None  # while it runs

    def run_once(self) -> float:
        """Handles one batch. Returns how long to wait for the next, 0 to look again at once."""
        preferred = self._last if self._in_a_row < MAX_BATCHES_IN_A_ROW and self._was_full else None
        partition = self.partitions.acquire(preferred, least_recent=True)
        if partition is None:
            return self.poller.poll()
        self._in_a_row = self._in_a_row + 1 if partition == self._last else 1
        self._last, self._was_small, self._was_full = partition, False, False
        self._has_more, began = True, time.thread_time()
        try:
            self.poller.poll(busy=True)
            with self.isolation.shared(ISOLATION_WAIT_SECONDS) as acquired:
                crashes = self._handle_batch(partition) if acquired else 0
            if crashes:
                self._handle_suspects(partition, SHARED if crashes <= SHARED else ISOLATED)
        finally:
            self.partitions.release(partition, has_more=self._has_more)
        if (
            self._was_small
            and self._pauses
            and (pause := self._pauses.after(time.thread_time() - began, time.monotonic()))
        ):
            self.partitions.pause(pause)
        return 0.0

    def _handle_suspects(self, partition: Partition, mode: int) -> None:
        """Handles the suspects at the front of a partition, each in a transaction of its own."""
        hold = self.isolation.shared if mode == SHARED else self.isolation.exclusive
        with hold(ISOLATION_WAIT_SECONDS) as acquired:
            for _ in range(MAX_SUSPECTS_IN_A_ROW if acquired else 0):
                crashes = self._handle_batch(partition, suspect_crashes=mode)
                if not 0 < crashes <= mode or self.stopping() or self.isolation.has_exclusive_waiter():
                    break
        self._has_more = True

    def _handle_batch(self, partition: Partition, *, suspect_crashes: int = 0) -> int:
        """Handles the next batch of a partition. If its first message is a suspect, returns that one's crashes."""
        route = self.poller.subscriptions[partition.subscription]
        controls = self.poller.controls(partition.subscription)
        batch = limit_to_rate(partition, controls.batch or route.batch, controls)
        if not batch:
            self._has_more = False  # the next poll finds it
            return 0

        def next_scan() -> Scan:
            self._server = self.partitions.server
            return Scan(
                partition,
                route.name,
                ordered=route.ordered,
                window=self.partitions.window(partition, max(batch, route.batch)),
                from_id=self.partitions.low_water_mark(partition),
                skip_keys=self.partitions.blocked_keys(partition),
                suspect_crashes=suspect_crashes,
                worker_number=self.poller.worker_number,
            )

        def on_scan(scan: Scan, taken: Batch, size: int) -> None:
            count = len(taken.messages)
            self.claimed += count
            self._was_full = count >= batch
            # A retry has waited already, and what a crashed worker had comes one message at a time.
            self._was_small = 0 < count < min(batch, SMALL_BATCH) and taken.messages[0].receive_count == 1
            count_received(partition, controls, count)
            self._has_more = self.partitions.record_scan(
                partition, taken.scan, claimed=count, batch=size, skipped_keys=bool(scan.skip_keys), server=self._server
            )

        self._executor = BatchExecutor(route, next_scan, on_scan, self.stopping, on_attempt=self.activity.start)
        try:
            return self._executor.run(batch).suspect_crashes
        finally:
            self.applied += self._executor.applied
            self._executor = None

    def find_hung(self) -> str | None:
        """Returns the event that has been handled for longer than a lease lasts, if the server did not end it."""
        if self.activity.seconds() < settings.VISIBILITY_TIMEOUT.total_seconds():
            return None
        batch = self._current_batch()
        return batch.messages[0].event_id if batch else "no answer from the database"

    def current_work(self) -> dict[str, Any]:
        """Returns what operators see of the batch that is being handled."""
        executor, batch = self._executor, self._current_batch()
        if executor is None or batch is None:
            return {}
        return {
            "subscription": executor.route.name,
            "part": batch.partition.part,
            "messages": len(batch.messages),
            "event_id": batch.messages[0].event_id,
            "seconds": round(self.activity.seconds(), 1),
        }

    def _current_batch(self) -> Batch | None:
        return self._executor.batch if self._executor else None

    def recover(self) -> None:
        """Does nothing: Postgres has rolled the batch back, and the next scan finds its messages."""

    def is_idle(self) -> bool:
        return True

    def close(self) -> None:
        connection.close()
