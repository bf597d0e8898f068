"""Chooses the partitions whose effects are applied in our Postgres, and the size of their batches."""

from __future__ import annotations

import sys
import time
from collections import defaultdict
from typing import Any

from jobs.queue import Partition, markers, priorities
from jobs.queue.batches import Batch
from jobs.queue.scans import Scan
from jobs.worker.consumers import Host, Mode
from jobs.worker.poller import Poller, count_received, limit_to_rate
from jobs.worker.transactional.batch_sizes import FIRST_BATCH, SMALL_BATCH, BatchSize, SmallBatchPauses
from jobs.worker.transactional.executor import BatchExecutor
from jobs.worker.watchdog import Activity

# How many batches in a row a consumer takes from one partition while others have work too.
MAX_BATCHES_IN_A_ROW = 4
# With one suspect per turn, a partition would wait for hundreds of the others' batches after each crash.
MAX_SUSPECTS_IN_A_ROW = 100
SPARE_PAUSE_SECONDS = 0.1


class TransactionalConsumer:
    """Applies effects in our Postgres, one batch after another.

    A spare consumer serves only subscriptions that no other consumer of its process serves.
    """

    def __init__(self, poller: Poller, host: Host, *, is_spare: bool = False) -> None:
        self.poller = poller
        self.partitions = poller.partitions
        self.host = host
        self.is_spare = is_spare
        self.claimed = self.applied = 0
        self.activity = Activity()
        self._last: Partition | None = None
        self._in_a_row = 0  # batches of that partition
        self._was_small = self._was_full = self._has_more = False  # the last batch
        self._pauses = SmallBatchPauses(time.monotonic()) if host.mode is Mode.WORKER else None
        first = sys.maxsize if host.mode is Mode.DRAIN else FIRST_BATCH
        self._sizes: dict[int, BatchSize] = defaultdict(lambda: BatchSize(first))
        self._urgencies: dict[Partition, priorities.Urgency] = {}  # of this round, if priorities differ
        self._executor: BatchExecutor | None = None  # while it runs

    def run_once(self) -> float:
        preferred = self._last if self._in_a_row < MAX_BATCHES_IN_A_ROW and self._was_full else None
        partition = self.partitions.acquire(preferred, least_recent=True, only_unserved=self.is_spare)
        if partition is None:
            if self.is_spare:  # waiting for work would return at once, for partitions that are not for us
                self.partitions.pause(SPARE_PAUSE_SECONDS)
            return self.poller.poll()
        self._in_a_row = self._in_a_row + 1 if partition == self._last else 1
        self._last, self._was_small, self._was_full = partition, False, False
        self._has_more, began = True, time.thread_time()
        try:
            self.poller.poll(busy=True)
            if not self._serve_more_urgent(partition):
                self._serve(partition)
        finally:
            self.partitions.release(partition, has_more=self._has_more)
        if (
            self._was_small
            and self._pauses
            and (pause := self._pauses.after(time.thread_time() - began, time.monotonic()))
        ):
            self.partitions.pause(pause)
        return 0.0

    def _serve_more_urgent(self, partition: Partition) -> bool:
        """Gives this turn to a partition of the same subscription whose tasks go first. Returns whether it did."""
        has_priorities = self.poller.subscriptions[partition.subscription].has_priorities
        self._urgencies = priorities.rank_partitions(partition.subscription) if has_priorities else {}
        own, claimed_before = self._urgencies.get(partition), self.claimed
        for other, urgency in self._urgencies.items():
            if own and urgency.priority <= own.priority:
                break
            if self.partitions.acquire_this(other):
                try:
                    self._serve(other)
                finally:
                    self.partitions.release(other, has_more=self._has_more)
                self._has_more = True  # in the partition that has waited
                if self.claimed > claimed_before:  # otherwise another worker has it
                    return True
        return False

    def _serve(self, partition: Partition) -> None:
        if crashes := self._handle_batch(partition):
            self._handle_suspects(partition, crashes)

    def _select(self, partition: Partition, count: int) -> priorities.PrioritySelection | None:
        urgency = self._urgencies.get(partition)
        if urgency is None or urgency.goes_by_id:
            return None
        return priorities.select(partition, urgency.priority, count)

    def _handle_suspects(self, partition: Partition, crashes: int) -> None:
        """Handles the suspects at the front of a partition, each in a transaction of its own, or has them isolated."""
        allowed = self.host.suspect_crashes
        for _ in range(MAX_SUSPECTS_IN_A_ROW):
            if not 0 < crashes <= allowed or self.host.stopping.is_set():
                break
            crashes = self._handle_batch(partition, suspect_crashes=allowed)
        self._has_more = crashes <= allowed
        if crashes > allowed:
            self.host.isolate(partition.subscription)

    def _handle_batch(self, partition: Partition, *, suspect_crashes: int = 0) -> int:
        """Handles the next batch of a partition. If its first message is a suspect, returns that one's crashes."""
        route = self.poller.subscriptions[partition.subscription]
        controls = self.poller.controls(partition.subscription)
        size = self._sizes[partition.subscription]
        batch = limit_to_rate(partition, min(controls.batch or route.batch, size.limit), controls)
        if not batch:
            self._has_more = False  # the next poll finds it
            return 0

        def next_scan() -> Scan:
            self._server = self.partitions.server
            window = self.partitions.window(partition, max(batch, route.batch))
            selection = self._select(partition, window)
            return Scan(
                partition,
                route.name,
                server=self.partitions.identity,
                ordered=route.ordered,
                window=window,
                from_id=self.partitions.low_water_mark(partition),
                skip_keys=[] if selection else self.partitions.blocked_keys(partition),
                selection=selection,
                suspect_crashes=suspect_crashes,
                only_suspects=self.host.mode is Mode.ISOLATED,
                worker_number=self.poller.worker_number,
            )

        def on_scan(scan: Scan, taken: Batch, asked: int) -> None:
            count = len(taken.messages)
            self.claimed += count
            self._was_full = count >= batch
            # A retry has waited already, and what a crashed worker had comes one message at a time.
            self._was_small = 0 < count < min(asked, SMALL_BATCH) and taken.messages[0].receive_count == 1
            count_received(partition, controls, count)
            self._has_more = self.partitions.record_scan(
                partition,
                taken.scan,
                claimed=count,
                batch=asked,
                skipped_keys=bool(scan.skip_keys or scan.selection),
                server=self._server,
            )
            if self._urgencies and count:  # however small the batch was, tasks with a lower priority may wait
                self._has_more, self._was_small = True, False

        self._executor = BatchExecutor(route, next_scan, on_scan, self.host, self.activity, size)
        try:
            return self._executor.run(batch).suspect_crashes
        finally:
            self.applied += self._executor.applied
            self._executor = None

    def find_hung(self) -> str | None:
        return self.activity.find_hung()

    def current_work(self) -> dict[str, Any]:
        """Returns what operators see of the batch that is being handled."""
        if (batch := self._current_batch()) is None:
            return {}
        return {
            "subscription": self.poller.subscriptions[batch.partition.subscription].name,
            "part": batch.partition.part,
            "messages": len(batch.messages),
            "event_id": batch.messages[0].event_id,
            "seconds": round(self.activity.seconds_in_handler(), 1),
        }

    def _current_batch(self) -> Batch | None:
        executor = self._executor
        return executor.batch if executor else None

    def recover(self) -> None:
        """Does nothing: Postgres has rolled the batch back, and the next scan finds its messages."""

    def is_idle(self) -> bool:
        return self._executor is None

    def requeue_unfinished(self) -> None:
        """Clears the marker of the current batch, unless that hangs."""
        # Postgres rolls the batch back when the process ends, and nobody should take that for a crash.
        if (batch := self._current_batch()) and not self.find_hung():
            markers.clear(batch.partition)
