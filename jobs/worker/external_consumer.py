"""Claims the messages of a subscription whose effects are outside our Postgres, and gives them to its executor."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any, cast

from django.conf import settings
from django.db import connection

from jobs.lib import deprecation
from jobs.models import Subscription
from jobs.queue import ISOLATED, SHARED, Partition, leases, settle
from jobs.queue.batches import NOTHING_SCANNED
from jobs.subscriptions import External, Route
from jobs.worker.circuit_breaker import CircuitState
from jobs.worker.consumers import ISOLATION_WAIT_SECONDS, ActivityTimer, IsolationLock
from jobs.worker.external_executor import ExternalExecutor
from jobs.worker.poller import Poller, count_received, limit_to_rate

# How soon a consumer looks again at an open circuit breaker.
BREAKER_POLL_SECONDS = 0.25


class ExternalConsumer:
    """Performs the effects of one subscription outside our Postgres, several at a time."""

    def __init__(
        self,
        poller: Poller,
        route: Route,
        stopping: Callable[[], bool],
        isolation: IsolationLock,
        *,
        pauses: bool = True,
    ) -> None:
        self.poller = poller
        self.partitions = poller.partitions
        (self.subscription,) = poller.subscriptions
        self.isolation = isolation
        self._mode = 0  # SHARED or ISOLATED while we hold the lock, else 0
        self._suspect_crashes: int | None = None  # of the suspect that waits, if one does
        self.activity = ActivityTimer()
        self.route = route
        self.stopping = stopping
        self.claimed = self.applied = 0
        self.executor = ExternalExecutor(route, cast(External, route.handler), on_done=self.partitions.wake)
        self._starting: leases.Claim | None = None
        self._pauses = pauses
        self._next_claim = 0.0  # not before

    def run_once(self) -> float:
        """Settles finished effects and starts new ones. Returns how long to wait for more, 0 to look again at once."""
        done = self.executor.collect()
        self.applied += done
        self.executor.renew_leases()
        self._release_if_idle()
        if self.stopping():
            return 0.0 if done else 1.0
        until_next_poll = self.poller.poll()
        controls = self.poller.controls(self.subscription)
        free = self.executor.free_slots(controls.concurrency)
        if not free:
            self.executor.wait_for_any(ISOLATION_WAIT_SECONDS)
            return 0.0
        circuit = self.executor.circuit_state()
        if circuit is CircuitState.OPEN:
            self._release_if_idle()
            self.partitions.pause(BREAKER_POLL_SECONDS)
            return BREAKER_POLL_SECONDS
        if (left := self._next_claim - time.monotonic()) > 0:
            self.partitions.pause(left)
            return 0.0
        if not self._acquire_isolation():
            self.executor.wait_for_any(ISOLATION_WAIT_SECONDS)
            return 0.0
        partition = self.partitions.acquire()
        if partition is None:
            self._release_if_idle()
            return 0.0 if done else until_next_poll
        has_more = True
        try:
            if circuit is CircuitState.HALF_OPEN:
                if not self.executor.take_probe():
                    return 0.0  # another worker has it, and the circuit is open for us the next time
                free = 1
            claim, has_more = self._claim(partition, free, controls)
            self.claimed += len(claim.messages)
            self._suspect_crashes = claim.suspect_crashes
            self._starting = claim
            if self._pauses and 0 < len(claim.messages) < free:
                self._next_claim = time.monotonic() + settings.EXTERNAL_CLAIM_INTERVAL.total_seconds()
            self.executor.start(claim)
            self._starting = None
        finally:
            self.executor.release_probe()
            self.partitions.release(partition, has_more=has_more or self._suspect_crashes is not None)
            self._release_if_idle()
        self.executor.wait_for_all(settings.EXTERNAL_SETTLE_TOGETHER.total_seconds())
        return 0.0

    def _claim(self, partition: Partition, count: int, controls: Subscription) -> tuple[leases.Claim, bool]:
        """Claims messages within the operator's limits. Returns also whether to look at the partition again at once."""
        count = limit_to_rate(partition, count, controls)
        if not count:
            return leases.Claim(partition, None, [], NOTHING_SCANNED), False
        server = self.partitions.server
        takes_suspect = self._suspect_crashes is not None and self._suspect_crashes <= self._mode
        claim = leases.claim(
            partition,
            batch=1 if takes_suspect else count,
            from_id=self.partitions.low_water_mark(partition),
            suspect_crashes=self._mode if takes_suspect else 0,
            worker_number=self.poller.worker_number,
        )
        claimed = len(claim.messages)
        count_received(partition, controls, claimed)
        has_more = self.partitions.record_scan(partition, claim.scan, claimed=claimed, batch=count, server=server)
        return claim, has_more

    def _needs_isolation(self) -> bool:
        return self._suspect_crashes is not None and self._suspect_crashes > SHARED

    def _acquire_isolation(self) -> bool:
        """Returns whether we may claim: beside other consumers, or alone if the next message needs isolation."""
        if self._mode == ISOLATED:
            return False
        if self._mode and (self._needs_isolation() or self.isolation.has_exclusive_waiter()):
            return False
        if self._mode:
            return True
        if self._needs_isolation():
            self._mode = ISOLATED if self.isolation.acquire_exclusive(ISOLATION_WAIT_SECONDS) else 0
        else:
            self._mode = SHARED if self.isolation.acquire_shared(ISOLATION_WAIT_SECONDS) else 0
        return bool(self._mode)

    def _release_if_idle(self) -> None:
        if self._mode and self.executor.is_idle():
            self._mode = 0
            self.isolation.release()

    def current_work(self) -> dict[str, Any]:
        count = self.executor.running_count
        return {"subscription": self.route.name, "messages": count} if count else {}

    def recover(self) -> None:
        """Puts back what had not started when the connection was lost. Running effects are settled on the new one."""
        if self._starting is not None:
            not_started = self.executor.not_started(self._starting)
            settle.put_back(self._starting, not_started, charged=False)
            self._starting = None

    def is_idle(self) -> bool:
        return self.executor.is_idle()

    def find_hung(self) -> str | None:
        """Returns the event whose effect, or exchange with the database, has taken longer than it may."""
        if self.activity.seconds() > settings.VISIBILITY_TIMEOUT.total_seconds():
            return "no answer from the database"
        limit = self.executor.handler.time_limit or settings.EXTERNAL_TIME_LIMIT
        return self.executor.find_hung(limit.total_seconds())

    def close(self) -> None:
        self.executor.close()
        connection.close()


deprecation.keep_old_names(__name__)
