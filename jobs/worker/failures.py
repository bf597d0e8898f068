"""Requeues a failed delivery, or moves it to the dead-letter table, as retries.py decides.

`settle_failure` is the way in. A delivery that has failed permanently, or has used all its attempts, goes to
`dead_letter`. One statement (DEAD_LETTER in jobs/queue/settle.py) then deletes it from the queue and inserts it into
jobs_deadletter, with its message, its error and its earlier failures. It waits there for an operator.

Guarantee: it works for any error, whatever its attributes and methods do, and whatever the project's hooks do.
"""

from __future__ import annotations

import random
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from datetime import datetime, timedelta

from django.db import transaction

from jobs.conf import settings
from jobs.dead_letters.filters import fingerprint
from jobs.downtime.running_time import read_downtimes_of_subscription
from jobs.errors import (
    AwayError,
    LeaseLostError,
    NotAttemptedError,
    OlderCodeError,
    PermanentError,
    PostponedError,
    RejectedError,
    StoppedError,
    ThrottledError,
)
from jobs.hooks import origin_of
from jobs.lib import database, sentry, tracing
from jobs.lib.logs import Logger
from jobs.lib.masking import mask_plain_text
from jobs.messages import Message, NewMessage, is_task
from jobs.metrics.counters import worker_counters
from jobs.models import DeadLetter
from jobs.processes import sigterm
from jobs.processes.registry import process_name
from jobs.queue import settle
from jobs.queue.settle import HeldDeliveries
from jobs.subscriptions import Route
from jobs.worker import full_disk, retries
from jobs.worker.error_copies import traceback_of
from jobs.worker.handler_calls import HANDLER_ERRORS, current_session, handler_failed, raise_if_disconnected
from jobs.worker.retries import FailureKind, Retry, classify, reason_of, shortest_wait

log = Logger(__name__)
LOGGED_FOR = "_jobs_logged_for"  # an attribute that we set on an error: the attempt for which it was logged
POSTPONED_SECONDS = 0.1
MAX_MASKED = 4_000  # characters; more than is stored
# An outage is not the message's fault: the other side is unavailable or throttles us, or this worker's code is too old.
# These errors and a full disk use no attempt, until we have tried for settings.OUTAGE_RETRY_PERIOD.
OutageError = AwayError | ThrottledError | OlderCodeError


class WorkerCrashError(Exception):
    """The worker died or hung on each attempt at this delivery, up to the limit."""

    def __init__(self, attempts: int) -> None:
        super().__init__(f"the worker died or hung on each of {attempts} receives")  # stored, and part of fingerprints


def settle_failure(
    held: HeldDeliveries, route: Route, message: Message, error: BaseException, *, until_probe: float = 0.0
) -> bool:
    """Requeues the delivery with a delay, or dead-letters it and returns True.

    `until_probe`: the seconds for which the route's circuit breaker stays open. Raises LeaseLostError if another worker
    has the delivery.
    """
    if _requeue_if_interrupted(held, route, message, error):
        return False
    outage_retry = _decide_about_outage(held, route, message, error, until_probe)
    if outage_retry and isinstance(error, OlderCodeError):
        _wait_for_newer_code(held, route, message, error, delay=outage_retry.delay)
        return False

    decision = outage_retry or decide(route, message, error, tries=message.receive_count)
    report_error(classify(error).value, message, error, subscription=route.name)
    if isinstance(decision, Retry):
        _retry(held, route, message, error, decision)
        return False
    dead_letter(held, route, message, decision, error)
    return True


def dead_letter(
    held: HeldDeliveries, route: Route, message: Message, cause: DeadLetter.Cause, error: BaseException, note: str = ""
) -> None:
    """Moves a delivery to the dead letters, with everything needed to decide about it. Raises LeaseLostError.

    `note` comes before the error's text in its reason.
    """
    details = _details(
        route.name,
        message,
        error,
        cause=cause,
        traceback=traceback_of(error),
        attempts=min(message.receive_count, route.attempt_limit_of(message)),
        origin=_origins([message])[0],
        note=note,
    )
    _move_to_dead_letters(held, route, {message: error}, {message: details})
    if is_task(message.type) and (_is_outage(error) or isinstance(error, WorkerCrashError)):  # not reported yet
        _report_to_sentry(message, error, route.name)
    log.warning(
        "delivery.dead_lettered",
        subscription=route.name,
        event_id=message.event_id,
        **task_field(message),
        cause=cause.value,
        **tracing.log_fields(message.attributes),
    )


def decide(route: Route, message: Message, error: BaseException, *, tries: int) -> Retry | DeadLetter.Cause:
    """Returns what follows if the try with this number has failed: a retry, or why it is a dead letter."""
    if isinstance(error, WorkerCrashError):
        return DeadLetter.Cause.WORKER_CRASH
    return retries.decide(
        classify(error),
        attempt=tries,
        max_attempts=retries.attempt_limit(error, route.attempt_limit_of(message)),
        base=route.backoff_seconds_of(message),
        retry_after=shortest_wait(error),
        uniform=random.uniform,
    )


def _requeue_if_interrupted(held: HeldDeliveries, route: Route, message: Message, error: BaseException) -> bool:
    """Requeues a delivery that was only postponed, or stopped together with its worker. Returns whether it was."""
    if isinstance(error, PostponedError):
        requeue_unfinished(held, route, message, error, delay=POSTPONED_SECONDS)
        worker_counters.undo_received(held.partition, 1)
        return True
    if sigterm.has_caused(error):
        log.info("delivery.interrupted", subscription=route.name, **_log_fields(message, error))
        stopped = StoppedError("the signal that stopped the worker also reached a program that this was running")
        stopped.__cause__ = error
        requeue_unfinished(held, route, message, stopped)
        return True
    return False


def _is_outage(error: BaseException) -> bool:
    return isinstance(error, OutageError) or full_disk.has_caused(error)


def _decide_about_outage(
    held: HeldDeliveries, route: Route, message: Message, error: BaseException, until_probe: float
) -> Retry | None:
    """Returns a retry that uses no attempt during an outage. Returns None for other errors, or if it lasts too long."""
    if not _is_outage(error):
        return None
    now = database.now()
    limit = settings.OUTAGE_RETRY_PERIOD
    age = now - message.published_at
    if age > limit and _time_tried(held, route, message, now) >= limit:  # the age needs no query
        return None
    if isinstance(error, OlderCodeError):
        return Retry(shortest_wait(error), uses_attempt=False)
    if isinstance(error, ThrottledError):
        return retries.retry_after_pause(retry_after=shortest_wait(error), uniform=random.uniform)
    return retries.retry_when_available(
        age=age.total_seconds(),
        retry_after=shortest_wait(error),
        until_probe=until_probe,
        longest=settings.OUTAGE_LONGEST_WAIT.total_seconds(),
        uniform=random.uniform,
    )


def _time_tried(held: HeldDeliveries, route: Route, message: Message, now: datetime) -> timedelta:
    """Returns the time since the delivery's first attempt, without the periods in which no worker could try it."""
    first_received_at = settle.find_first_attempt(held.partition, message) or now
    return read_downtimes_of_subscription(route.name).running_time(first_received_at, now)


def _retry(held: HeldDeliveries, route: Route, message: Message, error: BaseException, retry: Retry) -> None:
    """Requeues a failed delivery with its delay, and logs and counts the failure. Raises LeaseLostError."""
    log.info(
        "delivery.retry",
        subscription=route.name,
        **_log_fields(message, error),
        kind=classify(error).value,
        delay=round(retry.delay, 3),
        charged=retry.uses_attempt,
    )
    failure = _failure_to_store(message, error, retry)
    with _after_failure_hook(route, {message: error}, is_final=False):
        if not settle.requeue(held, [message], delay=retry.delay, uses_attempt=retry.uses_attempt, failure=failure):
            raise LeaseLostError("another worker has the failed delivery by now")
    worker_counters.count_failed(held.partition, message, type(error).__name__, dead_lettered=False)
    count_if_disk_is_full(held, message, error)
    handler_failed.send(None, error=error, event_id=message.event_id)


def count_if_disk_is_full(held: HeldDeliveries, message: Message, error: BaseException) -> None:
    """Counts a failure that a full disk has caused, which opens an alarm. Its dead letter would take a day."""
    if full_disk.has_caused(error):
        name = message.task if is_task(message.type) else message.type
        reason = settle.clean_text(_masked_reason(message, error), 300).partition("\n")[0]
        worker_counters.count_full_disk(held.partition.subscription, f"{name}: {reason}")


def _failure_to_store(message: Message, error: BaseException, retry: Retry) -> dict[str, object] | None:
    """Returns the entry for the delivery's list of failures, or None if this failure is not worth keeping."""
    is_rejection = isinstance(error, RejectedError)
    if not retry.uses_attempt and not is_rejection:
        return None  # it may repeat hundreds of times, and says nothing about the message
    failure: dict[str, object] = {
        "error_class": type(error).__name__,
        "reason": _masked_reason(message, error),
        "receive": message.receive_count,
        "worker": process_name(),
    }
    if retry.uses_attempt:
        failure["backoff"] = round(retry.delay, 3)
    if is_rejection:
        failure["rejected"] = True  # for the monitor; the next rejection replaces this entry
    return failure


def _wait_for_newer_code(
    held: HeldDeliveries, route: Route, message: Message, error: BaseException, *, delay: float
) -> None:
    """Requeues a task that this worker's code lacks, and counts it as an unknown type, which opens an alarm."""
    reason = settle.clean_text(reason_of(error), 300).partition("\n")[0]
    log.warning("delivery.not_attempted", subscription=route.name, **_log_fields(message, error), reason=reason)
    requeue_unfinished(held, route, message, NotAttemptedError(reason), delay=delay)
    worker_counters.count_unknown_types(held.partition, [message.task])
    handler_failed.send(None, error=error, event_id=message.event_id)


def report_error(event: str, message: Message, error: BaseException, **fields: str) -> None:
    """Logs an error that no handler has classified, with its traceback, unless that was done for this attempt.

    Sentry gets these errors, and also each other one that costs a task an attempt.
    """
    is_logged = vars(error).get(LOGGED_FOR) == (message.id, message.receive_count)
    if is_logged or isinstance(error, WorkerCrashError) or sigterm.has_caused(error):
        return
    note_logged(message, error)
    is_unexpected = classify(error) not in {FailureKind.PERMANENT, FailureKind.TRANSIENT}
    uses_attempt = not _is_outage(error) and not isinstance(error, PostponedError)
    if is_unexpected or (is_task(message.type) and uses_attempt):
        _report_to_sentry(message, error, fields.get("subscription", ""))
    if is_unexpected:
        with sentry.ignoring_loggers(__name__):
            log.error(event, **fields, **_log_fields(message, error), exc_info=error)


def _report_to_sentry(message: Message, error: BaseException, subscription: str) -> None:
    sentry.report(error, task_field(message).get("task", subscription), _log_fields(message, error))


def note_logged(message: Message, error: BaseException) -> None:
    vars(error)[LOGGED_FOR] = (message.id, message.receive_count)


def _log_fields(message: Message, error: BaseException) -> dict[str, object]:
    return {
        "event_id": message.event_id,
        **task_field(message),
        "receive_count": message.receive_count,
        "error_class": type(error).__name__,
        **tracing.log_fields(message.attributes),
    }


def task_field(message: Message | NewMessage) -> dict[str, str]:
    """Returns the field `task`, as for a log line, if the message calls a task."""
    return {"task": message.task} if is_task(message.type) else {}


def requeue_unfinished(
    held: HeldDeliveries, route: Route, message: Message, error: BaseException | None = None, *, delay: float = 0.0
) -> None:
    """Requeues an unfinished effect without using an attempt. Without an error, the reason is the worker's stop."""
    error = error or StoppedError("the worker was stopped before this had ended")
    with suppress(LeaseLostError), _after_failure_hook(route, {message: error}, is_final=False):
        if not settle.requeue(held, [message], delay=delay, uses_attempt=False):
            raise LeaseLostError


@contextmanager
def _after_failure_hook(route: Route, errors: Mapping[Message, BaseException], *, is_final: bool) -> Iterator[None]:
    """Calls the route's `after_failure` after the block, in one transaction with it.

    If the hook fails, the block's writes still commit.
    """
    if route.after_failure is None:
        yield
        return
    session = current_session()
    with transaction.atomic():
        yield
        for message, error in errors.items():
            try:
                with transaction.atomic():
                    route.after_failure(message, error, is_final)
            except HANDLER_ERRORS as hook_error:
                raise_if_disconnected(session, hook_error)
                log.exception("after_failure.failed", subscription=route.name, reason=reason_of(hook_error))


def postpone_unknown_types(held: HeldDeliveries, route: Route, messages: Sequence[Message]) -> None:
    """Requeues those of the messages whose types we do not know. Call it if there are any.

    Newer code publishes them, and a worker with that code handles them. It uses no attempt.
    """
    unknown = [message for message in messages if message.type not in route.message_types]
    worker_counters.count_unknown_types(held.partition, [message.type for message in unknown])
    log.error("delivery.unknown_type", subscription=route.name, types=sorted({message.type for message in unknown}))
    settle.requeue(held, unknown, delay=settings.UNKNOWN_HANDLER_DELAY.total_seconds(), uses_attempt=False)


def dead_letter_poison(held: HeldDeliveries, route: Route, poison: Mapping[Message, PermanentError]) -> None:
    """Moves the messages that the route's check has refused to the dead letters, together. Raises LeaseLostError."""
    details = {}
    for (message, error), origin in zip(poison.items(), _origins(poison), strict=True):
        report_error(FailureKind.PERMANENT.value, message, error, subscription=route.name)
        details[message] = _details_of_bad_input(route.name, message, error, message.receive_count, origin)
    _move_to_dead_letters(held, route, poison, details)
    # A line for each message would double the worker's time.
    log.warning("batch.dead_lettered", subscription=route.name, event_ids=[message.event_id for message in poison])


def _move_to_dead_letters(
    held: HeldDeliveries,
    route: Route,
    errors: Mapping[Message, BaseException],
    details: Mapping[Message, settle.DeadLetterDetails],
) -> None:
    with _after_failure_hook(route, errors, is_final=True):
        if settle.dead_letter(held, route.name, details) < len(details):
            raise LeaseLostError("lease lost before the message could be dead-lettered")
    for message, error in errors.items():
        worker_counters.count_failed(held.partition, message, type(error).__name__, dead_lettered=True)
        handler_failed.send(None, error=error, event_id=message.event_id)


def dead_letter_unpublished(consumer: str, message: NewMessage, error: BaseException) -> int:
    """Makes a dead letter of input that could not become a message, and returns its id.

    Call it in the transaction that stores the input. `consumer` is the name of the code that tried.
    """
    details = _details_of_bad_input(consumer, message, error, 1, _origins([message])[0])
    dead_letter_id = settle.dead_letter_unpublished(consumer, message, details)
    log.warning("message.dead_lettered", consumer=consumer, event_id=message.event_id, key=message.key)
    return dead_letter_id


def _details_of_bad_input(
    consumer: str, message: Message | NewMessage, error: BaseException, attempts: int, origin: str
) -> settle.DeadLetterDetails:
    # The input is wrong, not our code, so there is no traceback. It would cost more than all the rest.
    cause = DeadLetter.Cause.PERMANENT
    return _details(consumer, message, error, cause=cause, traceback="", attempts=attempts, origin=origin)


def _details(
    consumer: str,
    message: Message | NewMessage,
    error: BaseException,
    *,
    cause: DeadLetter.Cause,
    traceback: str,
    attempts: int,
    origin: str,
    note: str = "",
) -> settle.DeadLetterDetails:
    error_class = type(error).__name__
    reason = note + _masked_reason(message, error)
    return settle.DeadLetterDetails(
        cause=cause.value,
        error_class=error_class,
        reason=reason,
        traceback=traceback,
        attempts=attempts,
        # After a crash it was another worker, and nobody knows which.
        worker="" if cause is DeadLetter.Cause.WORKER_CRASH else process_name(),
        origin=origin,
        fingerprint=fingerprint(
            consumer, message.type, error_class, settle.clean_text(reason, 2_000), **task_field(message)
        ),
    )


def _masked_reason(message: Message | NewMessage, error: BaseException) -> str:
    """Returns the text to store. Lists, alarms and the event history show it, and a task's may repeat its arguments."""
    reason = reason_of(error)
    return mask_plain_text(reason[:MAX_MASKED]) if is_task(message.type) else reason


def _origins(messages: Iterable[Message | NewMessage]) -> list[str]:
    """Returns where each message came from, as the project's hook says."""
    # In a savepoint, so that a failed statement of the hook does not break our transaction.
    with transaction.atomic():
        origins = [origin_of(message.type, message) for message in messages]
        transaction.set_rollback(True)
    return [origin if isinstance(origin, str) else "" for origin in origins]
