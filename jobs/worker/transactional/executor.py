"""Applies one batch in one transaction.

Deliveries, ledger, effects and follow-up messages commit together or not at all. If a batch fails, the messages that
the route's check refuses become dead letters together. If there are none, its halves are tried separately until the
failing messages are alone; failures.py retries or dead-letters those.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import cast

import structlog
from django.db import connection, transaction

from jobs.errors import LeaseLostError
from jobs.lib import tracing
from jobs.lib.logs import Logger
from jobs.messages import Message
from jobs.metrics.counters import worker_counters
from jobs.queue import batches, ledger, markers
from jobs.queue.batches import Batch
from jobs.queue.markers import Marker
from jobs.queue.scans import NOTHING_SCANNED, Scan, ScanResult
from jobs.subscriptions import Apply, Route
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
        stopping: Callable[[], bool],
        activity: Activity,
        size: BatchSize,
    ) -> None:
        self.route = route
        self.handler = cast(Apply, route.handler)
        self.next_scan = next_scan
        self.on_scan = on_scan
        self.stopping = stopping
        self.activity = activity
        self.size = size
        self.applied = 0
        self.batch: Batch | None = None  # while its transaction is open
        self._crashed: Marker | None = None  # the marker that looked like a crash in the last scan
        self._check_ledger = False

    def run(self, size: int) -> ScanResult:
        """Applies or settles up to `size` messages and returns the last scan. Raises if the connection is lost."""
        sizes, result = [size], NOTHING_SCANNED
        while sizes:
            result, further = self._run_transaction(min(sizes.pop(), self.size.limit))
            if self.stopping():
                break  # nothing is in flight between two transactions
            sizes += further
        return result

    def _run_transaction(self, size: int) -> tuple[ScanResult, list[int]]:
        """Returns the scan, and the sizes of the batches to try next, in reverse order."""
        self.activity.start()
        scan, session = self.next_scan(), current_session()
        try:
            with transaction.atomic():
                batch = batches.take(scan, size, check_ledger=self._check_ledger)
                self.on_scan(scan, batch, size)
                if batch.crashed is not None and batch.crashed == self._crashed:
                    markers.count_crash(scan, batch.crashed)
                elif batch.messages:
                    self.batch = batch
                    self._handle(batch)
        except batches.AlreadyAppliedError:
            markers.clear(scan.partition)
            self._check_ledger = True
            return NOTHING_SCANNED, [size]
        except HANDLER_ERRORS as error:
            raise_if_disconnected(session, error)
            if self.batch is None:
                raise
            return batch.scan, self._recover(batch, error)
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
        if used_up := next(filter(self.route.is_beyond_limit, messages), None):
            raise WorkerCrashError(self.route.attempt_limit_of(used_up))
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
        timed, began = TimedBatch(messages), time.monotonic()
        try:
            with self.activity.in_handler(messages[0].event_id), connection.execute_wrapper(timed.before_statement):
                call_in_transaction(self.handler, timed, self.activity)
        finally:
            timed.end()
            self.size.record(len(messages), time.monotonic() - began)
            if timed.was_stopped:  # whatever the handler made of that error
                raise SlowBatchError

    def _recover(self, batch: Batch, error: BaseException) -> list[int]:
        """Deals with a batch that was rolled back. Returns the sizes of the batches to try next, in reverse order."""
        is_handlers_error = not isinstance(error, LeaseLostError | UnknownTypeError | SlowBatchError)
        if self.route.check is None or len(batch.messages) == 1 or not is_handlers_error:
            markers.clear(batch.partition)
        elif poison := self._dead_letter_poison(batch, self.route.check):
            healthy = len(batch.messages) - poison
            return [healthy] if healthy else []
        return self._fail(batch, error)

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

    def _fail(self, batch: Batch, error: BaseException) -> list[int]:
        """Settles a message that failed alone, or returns the sizes of the halves of a larger batch to try next."""
        messages, name = batch.messages, self.route.name
        if batch.missing:
            log.warning("lease.lost", subscription=name, detail=str(error))
        elif isinstance(error, UnknownTypeError):
            self._settle(batch, lambda: postpone_unknown_types(batch, self.route, messages))
            return [len(messages)]
        elif len(messages) == 1:
            self._settle(batch, lambda: settle_failure(batch, self.route, messages[0], error))
        elif isinstance(error, SlowBatchError):
            log.warning("batch.too_slow", subscription=name, size=len(messages))
            self.size.limit = 1
            return [1]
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
