"""Performs effects outside our Postgres: several at a time, each settled when it is done.

Guarantee: no transaction is open while an effect happens. Each effect is settled (acknowledged, entered in the ledger,
recorded) as soon as its result is known, so a crash repeats at most the effects whose results were not written yet.
"""

from __future__ import annotations

import random
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ALL_COMPLETED, FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from itertools import repeat
from typing import Any

import structlog
from django.conf import settings
from django.db import transaction

from jobs.errors import AwayError, LeaseLostError, PermanentError, ThrottledError, TransientError, UnknownOutcomeError
from jobs.lib import tracing
from jobs.lib.database import connection_is_lost
from jobs.lib.effect_slots import current_effect
from jobs.messages import Message
from jobs.metrics.counters import worker_counters
from jobs.models import DeadLetter
from jobs.queue import leases, rates, settle
from jobs.subscriptions import External, Route
from jobs.worker.circuit_breaker import CircuitBreaker, CircuitState
from jobs.worker.failures import WorkerCrashError, dead_letter, postpone_unknown_types, settle_failure
from jobs.worker.retries import Retry, retry_when_available

log = structlog.get_logger(__name__)

DUPLICATE_DELAY_SECONDS = 1.0  # how long a second delivery of an event waits for the first


MAX_WAITING = 32  # effects that have released their slot and wait for an answer

_FAILED = object()


class ExternalExecutor:
    """The running effects of one consumer. The consumer's thread does all database work, the pool's threads none."""

    def __init__(self, route: Route, handler: External, on_done: Callable[[], None]) -> None:
        self.route = route
        self.handler = handler
        self._on_done = on_done
        self._pool = ThreadPoolExecutor(max_workers=handler.at_once + MAX_WAITING, thread_name_prefix=route.name)
        self._running: dict[Future[Any], tuple[leases.Claim, Message]] = {}
        self._waiting: set[int] = set()  # deliveries whose effect has released its slot
        self._started: dict[Future[Any], float] = {}
        self._renew_at = 0.0
        self._breaker = CircuitBreaker(handler.breaker) if handler.breaker else None
        self._probe_token: int | None = None  # if we may make the one probe of a half-open circuit
        self._probe: Future[Any] | None = None

    def circuit_state(self) -> CircuitState:
        """Returns the state of the circuit breaker. While our own probe runs, the circuit is open for us."""
        if self._breaker is None:
            return CircuitState.CLOSED
        circuit = self._breaker.circuit_state()
        return CircuitState.OPEN if circuit is CircuitState.HALF_OPEN and self._probe_token is not None else circuit

    def take_probe(self) -> bool:
        """Returns whether the next effect is the probe of a half-open circuit."""
        assert self._breaker is not None
        self._probe_token = self._breaker.take_probe()
        return self._probe_token is not None

    def release_probe(self) -> None:
        """Gives the probe back if no effect was started with it."""
        if self._breaker and self._probe_token is not None and self._probe is None:
            token, self._probe_token = self._probe_token, None
            self._breaker.release(token)

    def free_slots(self, concurrency: int | None) -> int:
        """Returns how many effects may start now. The operator can lower the route's limit, not raise it."""
        at_once = min(concurrency or self.handler.at_once, self.handler.at_once)
        if self.handler.per_second:  # claim at most a second's worth, so that others who share the rate get a turn
            at_once = min(at_once, max(int(self.handler.per_second), 1))
        waiting = sum(message.id in self._waiting for _, message in self._running.values())
        return max(at_once + min(waiting, MAX_WAITING) - len(self._running), 0)

    def start(self, claim: leases.Claim) -> None:
        """Starts the effects of a claim. Settles at once what the ledger has already or what is no longer wanted."""
        try:
            known = claim.messages
            if any(message.type not in self.route.message_types for message in known):
                known = postpone_unknown_types(claim, self.route, known)
            runnable = self._postpone_duplicates(claim, self._dead_letter_crashes(claim, known))
        except LeaseLostError:
            return
        if not runnable:
            return
        processed = leases.already_processed(self.route.name, runnable)
        wanted = [message for message in runnable if message.event_id not in processed]
        settled: list[tuple[Message, Any]] = [(message, None) for message in runnable if message.event_id in processed]
        try:
            tasks = self.handler.prepare(wanted) if wanted else []
        except Exception as error:
            if connection_is_lost(error):
                raise
            log.info("prepare.one_by_one", subscription=self.route.name, error=type(error).__name__)
            tasks = self._prepare_one_by_one(claim, wanted)
        self._renew_at = self._renew_at or self._next_renewal()
        start_times = self._start_times(sum(task is not None and task is not _FAILED for task in tasks))
        for message, task in zip(wanted, tasks, strict=True):
            if task is None:
                settled.append((message, None))
            elif task is not _FAILED:
                perform = tracing.wrap_perform(self.route.name, message, self.handler.perform)
                start_at = next(start_times)
                future = self._pool.submit(self._perform, perform, task, message.id, start_at)
                self._running[future] = (claim, message)
                self._started[future] = start_at
                if self._probe_token is not None and self._probe is None:
                    self._probe = future
                future.add_done_callback(lambda _: self._on_done())
        if settled:
            self._settle(claim, settled)

    def _start_times(self, count: int) -> Iterator[float]:
        """Yields when each effect may start, by our monotonic clock: at once, or at the shared rate."""
        now, rate = time.monotonic(), self.handler.per_second
        if not rate or not count:
            return repeat(now)
        first = now + rates.reserve_starts(self.handler.breaker or self.route.name, count, rate)
        return (first + number / rate for number in range(count))

    def _perform(self, perform: Callable[[Any], Any], task: Any, delivery: int, start_at: float) -> Any:
        time.sleep(max(start_at - time.monotonic(), 0.0))
        current_effect.on_release = lambda: self._release_slot(delivery)
        try:
            return perform(task)
        finally:
            current_effect.on_release = None

    def _release_slot(self, delivery: int) -> None:
        self._waiting.add(delivery)
        self._on_done()

    def collect(self) -> int:
        """Settles the effects that are done and returns their number. Call it after each `on_done`."""
        done = [future for future in self._running if future.done()]
        results: dict[int, tuple[leases.Claim, list[tuple[Message, Any]]]] = {}
        for future in done:
            claim, message = self._running[future]
            error = future.exception()
            if error is not None:
                retry = self._report_failure(message, error, future)
                self._fail(claim, message, error, retry=retry, happened=_may_have_happened(error))
                del self._running[future]
            else:
                results.setdefault(claim.token or 0, (claim, []))[1].append((message, future.result()))
        self._report_successes([future for future in done if future.exception() is None])
        for claim, pairs in results.values():
            self._settle(claim, pairs)
        for future in done:
            self._running.pop(future, None)
            self._started.pop(future, None)
        self._waiting.intersection_update({message.id for _, message in self._running.values()})
        return len(done)

    def find_hung(self, seconds: float) -> str | None:
        """Returns the event of an effect that has run for longer than this. Called by the worker's main thread."""
        now = time.monotonic()
        late = [future for future, began in list(self._started.items()) if now - began > seconds and not future.done()]
        running = self._running.get(late[0]) if late else None
        return running[1].event_id if running else None

    def renew_leases(self) -> None:
        """Renews the leases of all running effects each time a third of a lease has passed.

        An effect that has lost its lease runs on, but settles nothing.
        """
        if not self._running or time.monotonic() < self._renew_at:
            return
        self._renew_at = self._next_renewal()
        renewed = leases.renew(self._running.values())
        lost = [message.event_id for _, message in self._running.values() if message.id not in renewed]
        if lost:
            log.warning("lease.lost", subscription=self.route.name, event_ids=lost)

    def is_idle(self) -> bool:
        return not self._running

    @property
    def running_count(self) -> int:
        return len(self._running)

    def not_started(self, claim: leases.Claim) -> list[Message]:
        """Returns the messages of a claim whose effects had not started when `start` was interrupted."""
        running = {message.id for _, message in self._running.values()}
        return [message for message in claim.messages if message.id not in running]

    def wait_for_any(self, seconds: float) -> None:
        """Waits until a running effect is done, at most this many seconds."""
        wait(self._running, timeout=seconds, return_when=FIRST_COMPLETED)

    def wait_for_all(self, seconds: float) -> None:
        """Waits until all running effects are done, at most this many seconds."""
        wait(self._running, timeout=seconds, return_when=ALL_COMPLETED)

    def close(self) -> None:
        """Stops waiting. Running effects end by their own time limits, and their leases expire."""
        self._pool.shutdown(wait=False, cancel_futures=True)

    def _settle(self, claim: leases.Claim, pairs: Sequence[tuple[Message, Any]]) -> None:
        try:
            self._settle_together(claim, pairs)
        except Exception as error:
            if connection_is_lost(error):
                raise
            if len(pairs) == 1:
                self._fail(claim, pairs[0][0], error)
                return
            log.info("settle.one_by_one", subscription=self.route.name, error=type(error).__name__)
            for pair in pairs:
                self._settle(claim, [pair])

    def _settle_together(self, claim: leases.Claim, pairs: Sequence[tuple[Message, Any]]) -> None:
        messages = [message for message, _ in pairs]
        with tracing.settle(self.route.name, messages), transaction.atomic():
            leases.record_retried(claim, self.route.name, messages)
            count, fresh = leases.ack(claim, self.route.name, messages)
            if fresh is not None and count == len(messages):  # otherwise another worker may record it
                settle.record_suppressed(self.route.name, messages, fresh)
            to_record = [pair for pair in pairs if fresh is None or pair[0].event_id in fresh]
            if to_record:
                self.handler.record(to_record)
        worker_counters.count_applied(claim.partition, messages)
        if count < len(messages):
            log.warning("lease.lost_after_effect", subscription=self.route.name, count=len(messages) - count)

    def _dead_letter_crashes(self, claim: leases.Claim, messages: Sequence[Message]) -> list[Message]:
        """Dead-letters the messages that used up their receives, and returns the others.

        A message that fails with an error is dead-lettered at that time. If it arrives here again, its worker crashed.
        """
        runnable = []
        for message in messages:
            if message.receive_count > settings.MAX_RECEIVES:
                dead_letter(claim, self.route.name, message, DeadLetter.Cause.WORKER_CRASH, WorkerCrashError())
            else:
                runnable.append(message)
        return runnable

    def _postpone_duplicates(self, claim: leases.Claim, messages: list[Message]) -> list[Message]:
        """Puts back second deliveries of an event, such as a repeated redrive, until the first is in the ledger."""
        running = {message.event_id for _, message in self._running.values()}
        first: list[Message] = []
        duplicates: list[Message] = []
        for message in messages:
            (duplicates if message.event_id in running else first).append(message)
            running.add(message.event_id)
        if duplicates:
            settle.put_back(claim, duplicates, delay=DUPLICATE_DELAY_SECONDS, charged=False)
        return first

    def _report_failure(self, message: Message, error: BaseException, future: Future[Any]) -> Retry | None:
        """Tells the circuit breaker. Returns how the message waits if the other side failed, not the message."""
        if self._breaker is None:
            return None
        if isinstance(error, UnknownOutcomeError):  # no answer counts as a failure of the provider and of the message
            self._breaker.failed(str(error), retry_after=0.0, token=self._end_probe([future]))
            return None
        if not isinstance(error, AwayError):
            self._report_successes([future])  # the other side answered
            if isinstance(error, ThrottledError) and self._may_wait_uncharged(message):
                return Retry(error.retry_after * random.uniform(1.0, 2.0), charged=False)  # noqa: S311
            return None
        until_probe = 0.0
        if error.whole:
            token = self._end_probe([future])
            until_probe = self._breaker.failed(str(error), retry_after=error.retry_after, token=token)
        if not self._may_wait_uncharged(message):
            return None
        return retry_when_available(
            age=self._breaker.seconds_since(message.published_at),
            retry_after=error.retry_after,
            until_probe=until_probe,
            longest=settings.OUTAGE_LONGEST_WAIT.total_seconds(),
            uniform=random.uniform,
        )

    def _may_wait_uncharged(self, message: Message) -> bool:
        """Returns whether a message is young enough to wait for the other side without being charged."""
        assert self._breaker is not None
        return self._breaker.seconds_since(message.published_at) <= settings.OUTAGE_RETRY_PERIOD.total_seconds()

    def _report_successes(self, futures: Sequence[Future[Any]]) -> None:
        if self._breaker and futures:
            self._breaker.succeeded(len(futures), token=self._end_probe(futures))

    def _end_probe(self, futures: Sequence[Future[Any]]) -> int | None:
        """Returns the probe's token if one of these effects was the probe."""
        if self._probe is None or self._probe not in futures:
            return None
        token, self._probe_token, self._probe = self._probe_token, None, None
        return token

    def _fail(
        self,
        claim: leases.Claim,
        message: Message,
        error: BaseException,
        *,
        retry: Retry | None = None,
        happened: bool = True,
    ) -> None:
        """Settles a failed message. `happened`: whether the effect happened, as far as we know."""
        try:
            if happened or self.handler.on_failure is None:
                settle_failure(claim, self.route.name, message, error, retry=retry)
                return
            with transaction.atomic():
                settle_failure(claim, self.route.name, message, error, retry=retry)
                self.handler.on_failure(message)
        except LeaseLostError:
            log.warning("lease.lost", subscription=self.route.name, event_ids=[message.event_id])

    def _prepare_one_by_one(self, claim: leases.Claim, messages: Sequence[Message]) -> list[Any]:
        tasks: list[Any] = []
        for message in messages:
            try:
                tasks.extend(self.handler.prepare([message]))
            except Exception as error:
                self._fail(claim, message, error)
                tasks.append(_FAILED)
        return tasks

    @staticmethod
    def _next_renewal() -> float:
        return time.monotonic() + settings.VISIBILITY_TIMEOUT.total_seconds() / 3


def _may_have_happened(error: BaseException) -> bool:
    """Returns whether an effect may have happened although it failed. An error of an unknown kind says nothing."""
    if isinstance(error, TransientError):
        return error.may_have_happened
    return not isinstance(error, PermanentError)
