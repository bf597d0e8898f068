"""Takes external side effects through their stages (effects.py): prepares, performs and settles them.

The consumer adds each claim, and calls `advance` again and again. That drives the three functions of the handler:

    prepare    reads the database, and returns what to do, or None if the effect is no longer wanted
    perform    does it, in a thread or a child process: it sends the email, for example
    record     writes the result, in the transaction that acknowledges the delivery

Guarantee: no transaction is open while an effect happens. A finished effect is settled (acknowledged, entered in the
ledger, recorded) at once. If that fails, its result and its lease are kept, and only the settling is tried again.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager
from itertools import repeat

from django.db import transaction

from jobs.conf import settings
from jobs.errors import LeaseLostError, PermanentError, StoppedError, TransientError
from jobs.lib import tracing
from jobs.lib.database import connection_is_lost, database_is_unavailable, sqlstate
from jobs.lib.logs import Logger
from jobs.metrics.counters import worker_counters
from jobs.models import DeadLetter
from jobs.queue import ONE_AT_A_TIME, Partition, leases, rates, settle
from jobs.subscriptions import External, Route
from jobs.worker import failures
from jobs.worker.external.children.handler import InChildren
from jobs.worker.external.effect_breaker import EffectBreaker
from jobs.worker.external.effects import Effect, Stage, in_groups
from jobs.worker.external.runners import Runner
from jobs.worker.handler_calls import (
    HANDLER_ERRORS,
    call_in_transaction,
    call_prepare,
    current_session,
    is_disconnected,
    raise_if_disconnected,
)
from jobs.worker.retries import Retry, reason_of
from jobs.worker.watchdog import Activity

log = Logger(__name__)
MAX_WAITING = 32  # unsettled effects without a slot; any more keep new effects from starting
DUPLICATE_DELAY_SECONDS = 1.0  # how long a second delivery of an event waits for the first
BUSY_SECONDS = 1.0  # how long a result waits for a database that is locked, full or read-only
UNSETTLED_SECONDS = 10.0  # how long a failure waits after it could not be recorded
# Of VISIBILITY_TIMEOUT: how often leases are renewed. The rest covers a call of the handler until HANDLER_TIME_LIMIT.
RENEWAL_SHARE = 1 / 15
AFTER_CUT_SECONDS = 0.5  # for a handler to return when a stopping worker has cut its connection
LAST_TRY_SECONDS = 2.0  # for recording results after that
QUERY_CANCELED = "57014"
NOT_RECORDED = "The effect was performed, and a redrive repeats it. Recording it failed: "


class ExternalExecutor:
    """The effects of one consumer. The consumer's thread does all of the queue's database work.

    `runner` performs them, in threads or in processes.
    `on_ready` gets the partitions in which a task may have waited for one that has now ended (jobs/queue/parking.py).
    `pauses` says whether a failed `record` waits for its backoff.
    """

    def __init__(
        self,
        route: Route,
        handler: External,
        runner: Runner,
        activity: Activity,
        on_ready: Callable[[list[Partition]], None],
        *,
        pauses: bool,
    ) -> None:
        self.route = route
        self.handler = handler
        self.breaker = EffectBreaker(handler.breaker)
        self._activity = activity
        self._on_ready = on_ready
        self._pauses = pauses
        self._runner = runner
        self._effects: dict[Effect, None] = {}  # a set that keeps the order
        self._renew_at = 0.0
        self._record_until = math.inf  # ends when the worker stops

    def add(self, claim: leases.Claim, *, is_probe: bool) -> None:
        if not self._effects:
            self._renew_at = time.monotonic() + renewal_seconds()
        self._effects.update({Effect(claim, message, is_probe): None for message in claim.messages})

    def advance(self) -> int:
        """Takes each effect as far as it can go now. Returns how many have ended since the last call."""
        self._requeue_not_begun()
        self._renew_leases()
        ended = self._collect()
        self.begin_and_settle()
        self._runner.look_for_cancelled(self._in(Stage.RUNNING))
        return ended

    def _requeue_not_begun(self) -> None:
        self._forget(self._runner.requeue_not_begun(self._in(Stage.RUNNING)))

    def begin_and_settle(self) -> None:
        """Starts the claimed effects, and then settles those that have ended or are no longer wanted.

        Settling comes last, since a claim does not know of later ledger rows: a duplicate in it would run again.
        """
        lost = [effect for effect in self._in(Stage.CLAIMED) if not effect.has_lease]
        self._forget(lost)  # another worker took them during an outage
        for group in in_groups(self._in(Stage.CLAIMED)):
            runnable = self._select_runnable(group)
            self._prepare_and_begin(runnable)
        now = time.monotonic()
        self._record_in_groups([effect for effect in self._in(Stage.FINISHED) if effect.record_at <= now])
        for effect in self._in(Stage.FAILED):
            if effect.record_at <= time.monotonic():
                self._settle_or_put_aside(effect)
        if not any(effect.is_probe for effect in self._in(Stage.RUNNING)):
            self.breaker.release_probe()

    def _select_runnable(self, group: list[Effect]) -> list[Effect]:
        """Returns the effects of one claim that are to be prepared. Finishes, fails or requeues the others."""
        claim = group[0].claim
        begun = {effect.message.event_id for effect in self._in(Stage.RUNNING, Stage.FINISHED)}
        unknown = []
        runnable = []
        for effect in group:
            message = effect.message
            if message.type not in self.route.message_types:
                unknown.append(effect)
            elif self.route.is_beyond_limit(message):
                effect.fail(failures.WorkerCrashError(self.route.attempt_limit_of(message)))
            elif message.event_id in claim.processed:  # the ledger has it, so it is only acknowledged
                effect.finish()
            elif message.event_id in begun:  # such as a repeated redrive: it waits until the ledger has the first
                settle.requeue(claim, [message], delay=DUPLICATE_DELAY_SECONDS, uses_attempt=False)
                self._forget([effect])
            else:
                begun.add(message.event_id)
                runnable.append(effect)
        if unknown:
            failures.postpone_unknown_types(claim, self.route, [effect.message for effect in unknown])
            self._forget(unknown)
        return runnable

    def _prepare_and_begin(self, group: list[Effect]) -> None:
        """Calls `prepare` for the group, and begins its effects. If that call fails, it tries each effect alone."""
        if not group:
            return
        self._renew_leases()
        session = current_session()
        try:
            with self._in_handler(group):
                tasks = call_prepare(self.handler.prepare, [effect.message for effect in group])
        except HANDLER_ERRORS as error:
            if _is_to_blame(group, disconnected=is_disconnected(session, error)):
                group[0].fail(error)
            raise_if_disconnected(session, error)
            if len(group) > 1:
                log.info("prepare.one_by_one", subscription=self.route.name, error=type(error).__name__)
                for effect in group:
                    self._prepare_and_begin([effect])
        else:
            self._begin(group, tasks)

    def _begin(self, group: list[Effect], tasks: Sequence[object]) -> None:
        """Passes the effects to the runner, except those for which `prepare` has returned None."""
        wanted = []
        for effect, task in zip(group, tasks, strict=True):
            if task is None:
                effect.finish()
            else:
                wanted.append((effect, task))
        for (effect, _), start_time in zip(wanted, self._start_times(len(wanted)), strict=False):
            effect.began_at = start_time
        self._runner.begin(wanted)

    def _start_times(self, count: int) -> Iterator[float]:
        """Yields when each effect may start, by our monotonic clock: at once, or at the shared rate."""
        now = time.monotonic()
        rate = self.handler.per_second
        if not rate or not count:
            return repeat(now)
        first = now + rates.reserve_starts(self.handler.breaker or self.route.name, count, rate)
        return (first + number / rate for number in range(count))

    def _collect(self) -> int:
        """Takes the results and errors of the effects that have ended, and returns their number."""
        begun = [(effect, effect.future) for effect in self._in(Stage.RUNNING) if effect.future]
        ended = [(effect, future) for effect, future in begun if future.done() and not future.cancelled()]
        succeeded = []
        for effect, future in ended:
            if (error := future.exception()) is None:
                succeeded.append((effect, future))
            else:
                effect.until_probe = self.breaker.report_failure(effect, error)
                effect.fail(error)
        self.breaker.report_answers([effect for effect, _ in succeeded])
        for effect, future in succeeded:
            effect.finish(future.result())
        return len(ended)

    def _record_in_groups(self, finished: list[Effect]) -> None:
        for group in in_groups(finished, across_claims=True):
            self._record(group)

    def _record(self, group: list[Effect]) -> None:
        """Acknowledges finished effects, and records their results. If that fails, it tries each effect alone."""
        if time.monotonic() > self._record_until:
            return
        self._renew_leases()
        session = current_session()
        try:
            self._acknowledge(group)
        except HANDLER_ERRORS as error:
            disconnected = is_disconnected(session, error)
            if _is_to_blame(group, disconnected=disconnected):
                database_is_busy = not disconnected and _is_busy(error)
                self._retry_record(group[0], error, database_is_busy=database_is_busy)
            raise_if_disconnected(session, error)
            if len(group) > 1:
                log.info("settle.one_by_one", subscription=self.route.name, error=type(error).__name__)
                for effect in group:
                    self._record([effect])
        else:
            self._forget(group)

    def _acknowledge(self, group: list[Effect]) -> None:
        name = self.route.name
        messages = [effect.message for effect in group]
        with tracing.settle(name, messages):
            count, fresh = self._commit_results(group)
        for effect in group:
            effect.is_over = effect.message.event_id in fresh
        worker_counters.count_applied(group[0].claim.partition, messages)
        if count < len(messages):
            log.warning("lease.lost_after_effect", subscription=name, count=len(messages) - count)

    def _commit_results(self, group: list[Effect]) -> tuple[int, set[str]]:
        """Deletes the deliveries, writes the ledger and records the results, in one transaction.

        Returns how many deliveries were still ours, and the event ids whose results it has recorded.
        """
        held = [(effect.claim, effect.message) for effect in group]
        seconds_left = self._record_until - time.monotonic()
        if isinstance(self.handler, InChildren):  # ordinary tasks, for which one statement does all three
            statement = self.handler.record_statement([effect.result for effect in group])
            with self._in_handler(group), self.handler.around_record([effect.message for effect in group]):
                return leases.ack(held, self.route.name, record=statement, seconds_left=seconds_left)
        with transaction.atomic():
            count, fresh = leases.ack(held, self.route.name, seconds_left=seconds_left)
            results = [(effect.message, effect.result) for effect in group if effect.message.event_id in fresh]
            if results:
                with self._in_handler(group):
                    call_in_transaction(self.handler.record, results, self._activity)
        return count, fresh

    def _retry_record(self, effect: Effect, error: BaseException, *, database_is_busy: bool) -> None:
        """Plans the next try after `record` has failed. It has as many tries as a message has attempts."""
        effect.error = error
        if database_is_busy:
            decision = self._decide_while_busy(effect, error)
        else:
            effect.failed_records += 1
            decision = failures.decide(self.route, effect.message, error, tries=effect.failed_records)
        if not effect.has_begun() or not isinstance(decision, Retry):  # with no result to keep, it fails as usual
            effect.fail(error)
            return
        log.warning(
            "record.retry",
            subscription=self.route.name,
            event_id=effect.message.event_id,
            **failures.task_field(effect.message),
            error_class=type(error).__name__,
            reason=reason_of(error),
        )
        failures.count_if_disk_is_full(effect.claim, effect.message, error)
        if not database_is_busy:  # while it is busy, no further effects should begin
            effect.has_slot = False
        effect.record_at = time.monotonic()
        if self._pauses or database_is_busy:
            effect.record_at += decision.delay

    def _decide_while_busy(self, effect: Effect, error: BaseException) -> Retry | DeadLetter.Cause:
        """Lets a result wait for the database without using a try. After OUTAGE_RETRY_PERIOD, this was its last try."""
        if time.monotonic() - effect.began_at <= settings.OUTAGE_RETRY_PERIOD.total_seconds():
            return Retry(BUSY_SECONDS)
        last_try = self.route.attempt_limit_of(effect.message)
        return failures.decide(self.route, effect.message, error, tries=last_try)

    def _settle_or_put_aside(self, effect: Effect) -> None:
        """Settles a failed effect. If only this one cannot be settled, it keeps its lease and waits alone."""
        try:
            self._settle_failed(effect)
        except Exception as error:
            if database_is_unavailable(error) or not self._pauses:
                raise
            log.exception("settle.failed", subscription=self.route.name, event_id=effect.message.event_id)
            effect.has_slot = False
            effect.record_at = time.monotonic() + UNSETTLED_SECONDS

    def _settle_failed(self, effect: Effect) -> None:
        """Requeues or dead-letters the delivery of a failed effect."""
        error = effect.error
        assert error is not None
        try:
            if self._runner.was_interrupted(effect):
                failures.requeue_unfinished(effect.claim, self.route, effect.message, error)
            elif _was_performed(effect):
                self._dead_letter_unrecorded(effect, error)
            else:
                self._retry_or_dead_letter(effect, error)
        except LeaseLostError:
            log.warning("lease.lost", subscription=self.route.name, event_ids=[effect.message.event_id])
        self._forget([effect])

    def _dead_letter_unrecorded(self, effect: Effect, error: BaseException) -> None:
        """Dead-letters an effect that was performed but could not be recorded. A retry would repeat it."""
        cause = DeadLetter.Cause.PERMANENT if isinstance(error, PermanentError) else DeadLetter.Cause.EXHAUSTED
        failures.dead_letter(effect.claim, self.route, effect.message, cause, error, NOT_RECORDED)
        effect.is_over = True

    def _retry_or_dead_letter(self, effect: Effect, error: BaseException) -> None:
        """Settles an ordinary failure. Calls `on_failure` too if the effect began, but certainly did not happen."""
        needs_hook = effect.has_begun() and _did_not_happen(error)
        if needs_hook and self._settle_with_hook(effect, error):
            return
        effect.is_over = failures.settle_failure(
            effect.claim, self.route, effect.message, error, until_probe=effect.until_probe
        )

    def _settle_with_hook(self, effect: Effect, error: BaseException) -> bool:
        """Settles a failure together with `on_failure`. Returns False if there is no such hook, or it has failed."""
        if self.handler.on_failure is None or effect.hook_failures > 1:
            return False
        self._renew_leases()
        session = current_session()
        try:
            with transaction.atomic():
                leases.limit_waits()
                with self._in_handler([effect]):
                    call_in_transaction(self.handler.on_failure, effect.message, self._activity)
                failures.settle_failure(effect.claim, self.route, effect.message, error, until_probe=effect.until_probe)
        except HANDLER_ERRORS as hook_error:
            effect.hook_failures += 1
            raise_if_disconnected(session, hook_error)
            if not isinstance(hook_error, LeaseLostError):
                log.exception("on_failure.failed", subscription=self.route.name, reason=reason_of(hook_error))
            return False
        return True

    def _renew_leases(self) -> None:
        """Renews all our leases if that is due. An effect that has lost its lease runs on, but settles nothing."""
        effects = list(self._effects)
        if not effects or time.monotonic() < self._renew_at:
            return
        renewed = leases.renew((effect.claim, effect.message) for effect in effects)
        self._renew_at = time.monotonic() + renewal_seconds()
        lost = [effect for effect in effects if effect.has_lease and effect.message.id not in renewed]
        if lost:
            log.warning("lease.lost", subscription=self.route.name, event_ids=[each.message.event_id for each in lost])
        for effect in effects:
            effect.has_lease = effect.message.id in renewed

    def requeue_unfinished(self) -> None:
        """Settles the effects that have ended, and requeues the rest without using an attempt, when the worker stops.

        An effect that hangs keeps its lease.
        """
        handler_hangs = bool(self._activity.find_hung())
        self._activity.cut()  # the consumer's transaction may have locked deliveries
        self._runner.stop()
        self._requeue_not_begun()
        self._collect()
        self._requeue_interrupted(handler_hangs=handler_hangs)
        self._record_a_last_time()
        self._give_up_recording(handler_hangs=handler_hangs)
        for effect in self._in(Stage.FAILED):
            self._settle_failed(effect)
        self.breaker.release_probe()

    def _requeue_interrupted(self, *, handler_hangs: bool) -> None:
        """Requeues the effects that are running or only claimed, except those that may hang."""
        overdue = self._overdue()
        interrupted = self._in(Stage.RUNNING)
        if not handler_hangs:
            interrupted += self._in(Stage.CLAIMED)
        for effect in interrupted:
            if effect in overdue:
                continue
            if effect.has_begun():
                failures.requeue_unfinished(effect.claim, self.route, effect.message)
            else:
                settle.requeue(effect.claim, [effect.message], uses_attempt=False)
            task = failures.task_field(effect.message)
            log.info("effect.given_back", subscription=self.route.name, event_id=effect.message.event_id, **task)
            self._forget([effect])

    def _record_a_last_time(self) -> None:
        """Tries to record the results, unless a handler hangs: it might hang again, and leave no time to requeue."""
        if self._in(Stage.FINISHED) and self._activity.leaves_handler_within(AFTER_CUT_SECONDS):
            self._record_until = time.monotonic() + LAST_TRY_SECONDS
            self._record_in_groups(self._in(Stage.FINISHED))

    def _give_up_recording(self, *, handler_hangs: bool) -> None:
        """Requeues the finished effects that are safe to run again, and fails the others."""
        for effect in self._in(Stage.FINISHED):
            if not effect.has_begun():
                settle.requeue(effect.claim, [effect.message], uses_attempt=False)
            elif self.handler.may_repeat and not handler_hangs:  # a hanging `record` would stop each worker in turn
                failures.requeue_unfinished(effect.claim, self.route, effect.message, effect.error)
                self._forget([effect])
            else:  # its result ends with this process, and requeueing it would repeat it
                effect.fail(effect.error or StoppedError("the worker stopped before `record` had returned"))

    def stop_cancelled(self, event_id: str) -> None:
        """Stops the effect of a cancelled message, unless it runs in a thread. Any thread may call it."""
        self._runner.stop_cancelled(event_id)

    def free_slots(self, concurrency: int | None) -> int:
        """Returns how many effects may start now. `concurrency` can lower the route's limit, not raise it."""
        at_once = min(concurrency or self.handler.at_once, self.handler.at_once)
        if self.handler.per_second:  # claim at most a second's worth, so that others who share the rate get a turn
            at_once = min(at_once, max(int(self.handler.per_second), 1))
        waiting = sum(not effect.has_slot for effect in self._effects)
        occupied = len(self._effects) - min(waiting, MAX_WAITING)
        free = max(at_once - occupied, 0)
        if free:  # a claim comes before the next settling anyway, so it can fill these slots too
            free += sum(effect.has_just_succeeded() for effect in self._effects)
        return self._runner.free_slots(free)

    def find_hung(self) -> str | None:
        """Returns the event of an effect that has passed its time limit. Called by the worker's main thread."""
        return next((effect.message.event_id for effect in self._overdue()), None)

    def _overdue(self) -> list[Effect]:
        return self._runner.find_overdue(self._in(Stage.RUNNING))

    @property
    def count(self) -> int:
        """Returns how many effects are not settled."""
        return len(self._effects)

    def wait_for_any(self, seconds: float) -> None:
        """Waits until a running effect is done or a result is due to be recorded, at most this many seconds."""
        running = self._in(Stage.RUNNING)
        if running or not self._effects:  # without effects, a child may still be concluding one
            self._runner.wait_for_any(running, seconds)
        else:
            next_record_at = min(effect.record_at for effect in self._effects)
            until_record = max(next_record_at - time.monotonic(), 0.0)
            time.sleep(min(seconds, until_record))

    def wait_for_all(self, seconds: float) -> None:
        """Waits about this many seconds for the running effects, so that they are settled together."""
        self._runner.wait_for_all(self._in(Stage.RUNNING), seconds)

    def close(self) -> None:
        """Ends what is idle. Call it last."""
        self._runner.close()

    def _in(self, *stages: Stage) -> list[Effect]:
        return [effect for effect in list(self._effects) if effect.stage in stages]

    def _forget(self, effects: list[Effect]) -> None:
        for effect in effects:
            self._effects.pop(effect, None)
            self._runner.conclude(effect)
            if effect.message.key.startswith(ONE_AT_A_TIME):  # without LISTEN, the next call would wait for a poll
                self._on_ready([effect.claim.partition])

    def _in_handler(self, group: list[Effect]) -> AbstractContextManager[None]:
        return self._activity.in_handler(group[0].message.event_id, settings.HANDLER_TIME_LIMIT)


def renewal_seconds() -> float:
    return float(RENEWAL_SHARE * settings.VISIBILITY_TIMEOUT.total_seconds())


def _is_to_blame(group: list[Effect], *, disconnected: bool) -> bool:
    """Marks the effects of a failed call to go alone from now on. Returns whether a single one is to blame.

    It is to blame for a lost connection only the second time, as the cause is almost always elsewhere.
    """
    has_lost_one_before = group[0].has_lost_connection
    for effect in group:
        effect.alone = True
        effect.has_lost_connection |= disconnected
    return len(group) == 1 and (has_lost_one_before or not disconnected)


def _is_busy(error: BaseException) -> bool:
    """Returns whether an error is the database's and says nothing about `record`.

    A statement that is too slow is the fault of `record`, and so is a connection of its own that is refused or lost.
    """
    return database_is_unavailable(error) and not connection_is_lost(error) and sqlstate(error) != QUERY_CANCELED


def _was_performed(effect: Effect) -> bool:
    """Returns whether `perform` succeeded for a failed effect, so that only its recording has failed."""
    return effect.future is not None and effect.future.exception() is None


def _did_not_happen(error: BaseException) -> bool:
    """Returns whether a failed effect certainly did not happen. An error of an unknown kind says nothing."""
    if isinstance(error, TransientError):
        return not error.may_have_happened
    return isinstance(error, PermanentError)
