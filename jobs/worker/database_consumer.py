"""Applies the effects of messages in our Postgres, batch by batch.

Deliveries, ledger, effects and follow-up messages commit together or not at all. If a batch fails, its halves are tried
separately until the failing messages are alone; failures.py retries or dead-letters those.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from typing import Any, cast

import structlog
from django.conf import settings
from django.db import connection, transaction

from jobs.errors import LeaseLostError
from jobs.lib import tracing
from jobs.lib.database import connection_is_lost
from jobs.messages import Message
from jobs.metrics.counters import worker_counters
from jobs.queue import ISOLATED, SHARED, Partition, batches, settle
from jobs.queue.batches import NOTHING_SCANNED, Batch, Scan, ScanResult
from jobs.subscriptions import Apply, Route
from jobs.worker.consumers import (
    ISOLATION_WAIT_SECONDS,
    ActivityTimer,
    IsolationLock,
    Poller,
    count_received,
    limit_to_rate,
)
from jobs.worker.failures import CRASHES, WorkerCrashError, postpone_unknown_types, settle_failure

log = structlog.get_logger(__name__)
# A worker reports a failure within milliseconds. An attempt that is still open after this time was a crash.
CRASH_GRACE_SECONDS = 0.05
# How many batches in a row a consumer takes from one partition while others have work too.
MAX_BATCHES_IN_A_ROW = 4
# With one suspect per turn, a partition would wait for hundreds of the others' batches after each crash.
MAX_SUSPECTS_IN_A_ROW = 100

# A batch costs as much as some dozen messages. In a stream of small batches a consumer pauses between them, so that
# they grow. A single message, or the first of many, is handled at once. CPU time counts, because on a busy machine or a
# slow disk a batch takes longer but costs no more.
SMALL_BATCH = 200  # messages; the cost of a larger batch hardly counts
SMALL_BATCH_SHARE = 1 / 16  # of a consumer's time may go into small batches
SMALL_BATCH_CREDIT = 0.12  # seconds of small batches that an idle consumer handles without a pause
LONGEST_COUNTED = 0.02  # seconds of one batch; the rest of a longer one is its handler's time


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


class SmallBatchPauses:
    """Computes the pauses of one consumer between small batches. `now` is the time of a monotonic clock."""

    def __init__(self, now: float) -> None:
        self._credit = SMALL_BATCH_CREDIT
        self._at = now

    def after(self, cpu_seconds: float, now: float) -> float:
        """Returns how long to pause after a small batch that took so much CPU time."""
        earned = SMALL_BATCH_SHARE * (now - self._at)
        self._credit = min(self._credit + earned, SMALL_BATCH_CREDIT) - min(cpu_seconds, LONGEST_COUNTED)
        self._at = now
        return max(-self._credit / SMALL_BATCH_SHARE, 0.0)


class UnknownTypeError(Exception):
    """Newer code publishes a type that this worker does not know."""


class BatchExecutor:
    """Applies what is ready in one partition.

    `next_scan` returns the parameters of the next scan. `on_scan` receives each scan, its batch and the size asked for.
    """

    def __init__(
        self,
        route: Route,
        next_scan: Callable[[], Scan],
        on_scan: Callable[[Scan, Batch, int], None],
        stopping: Callable[[], bool],
        on_attempt: Callable[[], None],
    ) -> None:
        self.route = route
        self.handler = cast(Apply, route.handler)
        self.next_scan = next_scan
        self.on_scan = on_scan
        self.stopping = stopping
        self.on_attempt = on_attempt
        self.applied = 0
        self.batch: Batch | None = None  # while its transaction is open
        self._crashed: int | None = None  # the attempt that looked like a crash in the last scan
        self._check_ledger = False

    def run(self, size: int) -> ScanResult:
        """Applies or settles up to `size` messages and returns the last scan. Raises if the connection is lost."""
        sizes, result = [size], NOTHING_SCANNED
        while sizes:
            result, further = self._run_transaction(sizes.pop())
            if self.stopping():
                break  # nothing is in flight between two transactions
            sizes += further
        return result

    def _run_transaction(self, size: int) -> tuple[ScanResult, list[int]]:
        """Returns the scan, and the sizes of the batches to try next, in reverse order."""
        self.on_attempt()
        scan = self.next_scan()
        try:
            with transaction.atomic():
                batch = batches.take(scan, size, check_ledger=self._check_ledger)
                self.on_scan(scan, batch, size)
                if batch.crashed is not None and batch.crashed == self._crashed:
                    batches.charge_crash(scan, batch.crashed)
                elif batch.messages:
                    self.batch = batch
                    self._handle(batch)
        except batches.AlreadyAppliedError:
            batches.clear_attempt(scan.partition)
            self._check_ledger = True
            return NOTHING_SCANNED, [size]
        except (Exception, *CRASHES) as error:
            if connection_is_lost(error) or self.batch is None:
                raise
            batches.clear_attempt(scan.partition)
            return batch.scan, self._fail(batch, error)
        finally:
            self.batch = None
        if batch.crashed is not None:
            if batch.crashed != self._crashed:
                time.sleep(CRASH_GRACE_SECONDS)
            self._crashed = batch.crashed
            return batch.scan, [size]
        self.applied += len(batch.messages)
        worker_counters.count_applied(batch.partition, batch.messages)
        return batch.scan, []

    def _handle(self, batch: Batch) -> None:
        messages = batch.messages
        if batch.missing:
            raise LeaseLostError(f"another worker took {batch.missing} of the deliveries")
        if any(message.type not in self.route.message_types for message in messages):
            raise UnknownTypeError
        if any(message.receive_count > settings.MAX_RECEIVES for message in messages):
            raise WorkerCrashError
        fresh = messages if batch.fresh is None else first_of_each(messages, batch.fresh)
        if batch.fresh is not None:
            settle.record_suppressed(self.route.name, messages, batch.fresh)
        with (
            tracing.process(self.route.name, messages),
            structlog.contextvars.bound_contextvars(subscription=self.route.name, event_id=messages[0].event_id),
        ):
            if fresh:
                self.handler(fresh)
            log.debug("batch.applied", size=len(messages), suppressed=len(messages) - len(fresh))

    def _fail(self, batch: Batch, error: BaseException) -> list[int]:
        """Settles a message that failed alone. Otherwise returns the sizes of the halves to try."""
        messages, name = batch.messages, self.route.name
        if isinstance(error, LeaseLostError):
            log.warning("lease.lost", subscription=name, detail=str(error))
        elif isinstance(error, UnknownTypeError):
            self._settle(batch, lambda: postpone_unknown_types(batch, self.route, messages))
            return [len(messages)]
        elif len(messages) == 1:
            self._settle(batch, lambda: settle_failure(batch, name, messages[0], error))
        else:
            log.info("batch.halved", subscription=name, size=len(messages), error=type(error).__name__)
            half = len(messages) // 2
            return [len(messages) - half, half]
        return []

    def _settle(self, batch: Batch, write: Callable[[], object]) -> None:
        """Runs `write` in a transaction of its own, unless another worker has the partition by now."""
        try:
            with transaction.atomic():
                if batches.lock(batch.partition):
                    write()
        except LeaseLostError as error:
            log.warning("lease.lost", subscription=self.route.name, detail=str(error))


def first_of_each(messages: Sequence[Message], fresh: set[str]) -> list[Message]:
    """Returns the messages that are new to the ledger, each event once even if the batch has it twice."""
    left = set(fresh)
    chosen = []
    for message in messages:
        if message.event_id in left:
            left.discard(message.event_id)
            chosen.append(message)
    return chosen
