"""Applies one batch in one transaction.

Deliveries, ledger, effects and follow-up messages commit together or not at all. If a batch fails, the messages that
the route's check refuses become dead letters together. If there are none, its halves are tried separately until the
failing messages are alone; failures.py retries or dead-letters those.

If the worker dies, Postgres rolls the batch back. Only its marker stays (jobs/queue/markers.py), so the next worker
counts an attempt for these messages. After any other rollback we clear the marker, or it would look like a crash.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import cast

import structlog
from django.db import Error, connection, transaction

from jobs.errors import LeaseLostError
from jobs.lib import tracing
from jobs.lib.logs import Logger
from jobs.messages import Message
from jobs.metrics.counters import worker_counters
from jobs.queue import Partition, batches, ledger, markers
from jobs.queue.batches import Batch
from jobs.queue.markers import Marker
from jobs.queue.scans import NOTHING_SCANNED, Scan, ScanResult
from jobs.subscriptions import Apply, Route
from jobs.worker.consumers import Host
from jobs.worker.failures import WorkerCrashError, dead_letter_poison, postpone_unknown_types, settle_failure
from jobs.worker.handler_calls import HANDLER_ERRORS, call_in_transaction, current_session, raise_if_disconnected
from jobs.worker.transactional.batch_sizes import BatchSize, SlowBatchError, TimedBatch
from jobs.worker.transactional.poison import find_poison
from jobs.worker.watchdog import Activity

log = Logger(__name__)

# A worker reports a failure within milliseconds. A marker that is still set after this time was a crash.
CRASH_GRACE_SECONDS = 0.05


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
        host: Host,
        activity: Activity,
        size: BatchSize,
    ) -> None:
        self.route = route
        self.handler = cast(Apply, route.handler)
        self.next_scan = next_scan
        self.on_scan = on_scan
        self.host = host
        self.activity = activity
        self.size = size
        self.applied = 0
        self.batch: Batch | None = None  # while its transaction is open
        self._crashed: Marker | None = None  # the marker that looked like a crash in the last scan
        self._check_ledger = False  # slower, so it is off until a batch contains an event that was applied before

    def run(self, size: int) -> ScanResult:
        """Applies or settles up to `size` messages and returns the last scan. Raises if the connection is lost."""
        sizes = [size]  # of the batches to try; a batch that fails is replaced by smaller ones
        result = NOTHING_SCANNED
        while sizes:
            batch_size = min(sizes.pop(0), self.size.limit)
            result, next_sizes = self._run_transaction(batch_size)
            if self.host.stopping.is_set():
                break  # nothing is in flight between two transactions
            sizes = next_sizes + sizes
        return result

    def _run_transaction(self, size: int) -> tuple[ScanResult, list[int]]:
        """Claims a batch, handles it and commits. Returns the scan, and the sizes of the batches to try next."""
        self.activity.start()
        scan = self.next_scan()
        session = current_session()
        try:
            with transaction.atomic():
                batch = batches.take(scan, size, check_ledger=self._check_ledger)
                self.on_scan(scan, batch, size)
                if batch.crashed is not None and batch.crashed == self._crashed:  # seen twice, so it is a crash
                    self._count_crash(scan, batch.crashed)
                elif batch.messages:
                    self.batch = batch
                    self._handle(batch)
        except batches.AlreadyAppliedError:
            markers.clear(scan.partition)
            self._check_ledger = True
            return NOTHING_SCANNED, [size]
        except HANDLER_ERRORS as error:
            if self.batch is None:  # the claim has failed, so no message is to blame
                _clear_marker_of_claim(scan.partition, error)
                raise_if_disconnected(session, error)
                raise
            raise_if_disconnected(session, error)
            return batch.scan, self._recover(batch, error)
        finally:
            self.batch = None
        if batch.crashed is not None:
            self._wait_to_confirm_crash(batch.crashed)
            return batch.scan, [size]
        self.applied += len(batch.messages)
        worker_counters.count_applied(batch.partition, batch.messages)
        return batch.scan, []

    def _handle(self, batch: Batch) -> None:
        """Gives the handler the fresh messages: those that are new to the ledger. Any error rolls the batch back."""
        messages = batch.messages
        if batch.missing:
            raise LeaseLostError(f"another worker took {batch.missing} of the deliveries")
        if any(message.type not in self.route.message_types for message in messages):
            raise UnknownTypeError
        if out_of_attempts := next(filter(self.route.is_beyond_limit, messages), None):
            raise WorkerCrashError(self.route.attempt_limit_of(out_of_attempts))

        fresh = messages if batch.fresh is None else first_of_each(messages, batch.fresh)
        if batch.fresh is not None:
            ledger.record_suppressed(self.route.name, messages, batch.fresh)
        with (
            tracing.process(self.route.name, messages),
            structlog.contextvars.bound_contextvars(subscription=self.route.name, event_id=messages[0].event_id),
        ):
            if fresh:
                self._call_handler(fresh)
            log.debug("batch.applied", size=len(messages), suppressed=len(messages) - len(fresh))

    def _call_handler(self, messages: Sequence[Message]) -> None:
        """Calls the handler, and adapts the batch size to its speed. Raises SlowBatchError if time ran out."""
        timed = TimedBatch(messages)
        began = time.monotonic()
        try:
            with self.activity.in_handler(messages[0].event_id), connection.execute_wrapper(timed.before_statement):
                call_in_transaction(self.handler, timed, self.activity)
        finally:
            timed.end()
            self.size.record(len(messages), time.monotonic() - began)
            if timed.was_stopped:  # whatever the handler made of that error
                raise SlowBatchError

    def _count_crash(self, scan: Scan, marker: Marker) -> None:
        """Counts an attempt for the marked batch, unless a full disk has cut it off."""
        if self.host.full_disk.is_recent():
            markers.clear(scan.partition)
        else:
            markers.count_crash(scan, marker)

    def _wait_to_confirm_crash(self, marker: Marker) -> None:
        """Gives the worker of a newly found marker time to clear it. Only a marker that stays counts as a crash."""
        if marker != self._crashed:
            time.sleep(CRASH_GRACE_SECONDS)
        self._crashed = marker

    def _recover(self, batch: Batch, error: BaseException) -> list[int]:
        """Looks for the messages to blame for a rollback. Returns the sizes of the batches to try next."""
        is_handlers_error = not isinstance(error, LeaseLostError | UnknownTypeError | SlowBatchError)
        if self.route.check is None or len(batch.messages) == 1 or not is_handlers_error:
            markers.clear(batch.partition)
            return self._settle_or_split(batch, error)
        poison_count = self._dead_letter_poison(batch, self.route.check)
        if not poison_count:
            return self._settle_or_split(batch, error)
        healthy_count = len(batch.messages) - poison_count
        return [healthy_count] if healthy_count else []

    def _dead_letter_poison(self, batch: Batch, check: Callable[[Message], object]) -> int:
        """Dead-letters the messages that the check refuses, and returns their number. Clears the batch's marker."""
        fresh = [message for message in batch.messages if batch.fresh is None or message.event_id in batch.fresh]
        with suppress(LeaseLostError), transaction.atomic():
            with self.activity.in_handler(batch.messages[0].event_id):
                poison = find_poison(check, fresh) if batches.lock(batch.partition) else {}
            # After the check, which may crash, and before the commit, after which another worker would see a crash.
            markers.clear(batch.partition)
            if poison:
                dead_letter_poison(batch, self.route, poison)
            return len(poison)
        return 0

    def _settle_or_split(self, batch: Batch, error: BaseException) -> list[int]:
        """Settles a message that failed alone, or returns the sizes of the halves of a larger batch to try next."""
        messages = batch.messages
        if batch.missing:
            log.warning("lease.lost", subscription=self.route.name, detail=str(error))
            return []
        if isinstance(error, UnknownTypeError):
            self._settle(batch, lambda: postpone_unknown_types(batch, self.route, messages))
            return [len(messages)]
        if len(messages) == 1:
            self._settle(batch, lambda: settle_failure(batch, self.route, messages[0], error))
            return []
        if isinstance(error, SlowBatchError):
            log.warning("batch.too_slow", subscription=self.route.name, size=len(messages))
            self.size.limit = 1
            return [1]
        log.info("batch.halved", subscription=self.route.name, size=len(messages), error=type(error).__name__)
        half = len(messages) // 2
        return [half, len(messages) - half]

    def _settle(self, batch: Batch, write: Callable[[], object]) -> None:
        """Runs `write` in a transaction of its own, unless another worker has the partition by now."""
        try:
            with transaction.atomic():
                if batches.lock(batch.partition):
                    write()
        except LeaseLostError as error:
            log.warning("lease.lost", subscription=self.route.name, detail=str(error))


def _clear_marker_of_claim(partition: Partition, error: BaseException) -> None:
    """Clears the marker that a failed claim may have set, if need be over a new connection."""
    if isinstance(error, MemoryError):  # its messages are too large, and only as suspects are they claimed singly
        return
    with suppress(Error):  # the caller reports the first error
        markers.clear(partition)


def first_of_each(messages: Sequence[Message], fresh: set[str]) -> list[Message]:
    """Returns the messages that are new to the ledger, each event once even if the batch has it twice."""
    left = set(fresh)
    chosen = []
    for message in messages:
        if message.event_id in left:
            left.discard(message.event_id)
            chosen.append(message)
    return chosen
