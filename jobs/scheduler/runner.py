"""Runs one attempt at a slot: calls the handler, renews the job's lock meanwhile, and records the result.

Guarantee: every attempt ends as ran, failed or waiting for another attempt, or has enqueued its task. If it has lost
its lock, it writes nothing, since the process that took the lock has recorded the result.
"""

from __future__ import annotations

import random
import time
from collections.abc import Mapping
from enum import StrEnum

import structlog
from django.db import connection, transaction

from jobs.conf import settings
from jobs.downtime.running_time import read_downtimes
from jobs.errors import LockLostError, StoppedError, TimeLimitError
from jobs.lib import database, healthchecks_ping, sentry, tracing
from jobs.lib.database import connection_is_lost
from jobs.lib.database.waiting import ConnectionWait
from jobs.lib.logs import Logger
from jobs.processes import sigterm
from jobs.scheduler import cron, rules, store, task_runs
from jobs.scheduler.job import Job, Run
from jobs.scheduler.lock_renewal import LockRenewal
from jobs.slots import SlotOutcome
from jobs.worker import full_disk
from jobs.worker.handler_calls import HANDLER_ERRORS, call
from jobs.worker.retries import FailureKind, classify, longest_backoff, reason_of

log = Logger(__name__)


class RunResult(StrEnum):
    RAN = "ran"
    FAILED = "failed"
    RETRY = "retry"
    STOPPED = "stopped"
    LOST = "lost"
    ENQUEUED = "enqueued"  # the run goes on until its task has finished
    REQUESTED = "left to the scheduler"


def execute_run(job: Job, run: Run, *, may_exit: bool = False, last: bool = False) -> RunResult:
    """Runs a claimed attempt to its end.

    `may_exit`: this process exists for the run and may be ended if the handler hangs. `last`: it is not retried.
    """
    slot = run.scheduled_for.isoformat()
    context = {"job": run.job, "scheduled_for": slot, "attempt": run.attempt}
    log.info("run.started", **context, token=run.claimed.token)
    healthchecks_ping.ping(f"{run.job}/start")
    started = time.monotonic()
    detail = "found at its end"
    try:
        with (
            LockRenewal(job, run, may_exit=may_exit),
            tracing.scheduled(run.job, slot, run.attempt),
            structlog.contextvars.bound_contextvars(job=run.job),
        ):
            waits_for_task = ConnectionWait(lambda _: run.go_on()).call(call_handler, job, run)
    except LockLostError as error:
        result, detail = RunResult.LOST, str(error)
    except HANDLER_ERRORS as error:
        result = _record_failure(job, run, error, last=last)
    else:
        result = RunResult.ENQUEUED if waits_for_task else _record_success(run)
    if result is RunResult.RAN and job.until_done:
        store.retire_job(job.name)
    seconds = round(time.monotonic() - started, 3)
    match result:
        case RunResult.RAN:
            log.info("run.finished", **context, seconds=seconds)
            healthchecks_ping.ping(run.job)
        case RunResult.ENQUEUED:
            log.info("run.task_enqueued", **context)
        case RunResult.LOST:
            log.warning("run.lock_lost", **context, detail=detail)
        case RunResult.FAILED:
            log.error("run.failed", **context, seconds=seconds)
            healthchecks_ping.ping(f"{run.job}/fail")
        case _:
            log.info("run.requeued", **context, seconds=seconds, reason=result.value)
    return result


def call_handler(job: Job, run: Run) -> bool:
    """Calls the job's function, or enqueues its task. Returns whether the run has to wait for that task."""
    if job.task:
        return task_runs.enqueue_task(job.task, run)
    assert callable(job.handler)
    call(job.handler, *job.arguments(run))
    return False


def _record_success(run: Run) -> RunResult:
    return RunResult.RAN if store.finish(run.claimed, SlotOutcome.RAN) else RunResult.LOST


def _record_failure(job: Job, run: Run, error: BaseException, *, last: bool) -> RunResult:
    """Requeues the slot for another attempt or ends it. Raises if the database is unavailable."""
    if connection_is_lost(error):
        connection.close()
    if not last and (isinstance(error, StoppedError) or sigterm.has_caused(error)):
        is_ours = store.requeue(run.claimed, SlotOutcome.WAITING, uses_attempt=False)
        return RunResult.STOPPED if is_ours else RunResult.LOST
    if not last and full_disk.has_caused(error) and may_wait_for_disk(run.claimed):
        log.warning("run.disk_full", job=run.job, reason=reason_of(error))
        return RunResult.RETRY if postpone(run.claimed) else RunResult.LOST
    kind = FailureKind.TRANSIENT if isinstance(error, StoppedError | TimeLimitError) else classify(error)
    if kind in {FailureKind.UNCLASSIFIED, FailureKind.CRASH}:
        sentry.report(error, run.job, {"attempt": run.attempt})
        with sentry.ignoring_loggers(__name__):
            log.error(kind.value, job=run.job, exc_info=error)
    error_class, reason = type(error).__name__, reason_of(error)
    if last or kind is FailureKind.PERMANENT or not _should_retry(job, run.claimed):
        is_ours = store.finish(run.claimed, SlotOutcome.FAILED, error_class=error_class, reason=reason)
        return RunResult.FAILED if is_ours else RunResult.LOST
    delay = random.uniform(0, longest_backoff(run.attempt, base=settings.SCHEDULE_RETRY_BASE.total_seconds()))  # noqa: S311
    is_ours = store.requeue(run.claimed, SlotOutcome.FAILED, error_class=error_class, reason=reason, delay=delay)
    return RunResult.RETRY if is_ours else RunResult.LOST


def may_wait_for_disk(claimed: store.ClaimedRun) -> bool:
    """Returns whether a full disk still costs this slot no attempt. The job itself may be what fills the disk."""
    waited = read_downtimes().running_time(claimed.scheduled_for, database.now())
    return bool(waited < settings.OUTAGE_RETRY_PERIOD)


def postpone(claimed: store.ClaimedRun) -> bool:
    """Requeues the slot without using an attempt, and returns whether it was ours. In time, `job-overdue` opens."""
    delay = settings.SCHEDULE_RETRY_BASE.total_seconds()
    return store.requeue(claimed, SlotOutcome.WAITING, delay=delay, uses_attempt=False)


def _should_retry(job: Job, claimed: store.ClaimedRun) -> bool:
    return rules.should_retry(
        attempt=claimed.attempt,
        attempts=job.attempts,
        next_slot=cron.next_slot(job.cron, claimed.scheduled_for, job.zone_name),
        now=database.now(),
        overlap=job.overlap,
        catch_up=job.catch_up,
    )


def record_crash(job: Job, claimed: store.ClaimedRun, reason: str) -> None:
    """Requeues the slot of a crashed attempt or ends it, unless another process has done so."""
    record = store.requeue if _should_retry(job, claimed) else store.finish
    if record(claimed, SlotOutcome.CRASHED, error_class="RunCrash", reason=reason):
        log.error("run.crashed", job=job.name, slot=claimed.scheduled_for.isoformat(), reason=reason)


def recover_expired_runs(jobs: Mapping[str, Job]) -> list[store.ClaimedRun]:
    """Records a crash for each run whose lock has expired. Its process can commit nothing more."""
    with transaction.atomic():
        expired = store.lock_expired_runs(jobs)
        for claimed in expired:
            record_crash(jobs[claimed.job], claimed, "its lock expired")
    return expired
