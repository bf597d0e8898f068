"""Runs the jobs whose handler is a task. Such a run enqueues the task, and lasts until a worker has finished that.

Guarantee: a slot enqueues its task once. The run keeps the job's lock without a process, so overlap, heartbeat and
alarms are about the task. The lock's expiry only tells the schedulers when to look at the task again.
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from datetime import datetime

from django.utils.module_loading import import_string

from jobs.conf import settings
from jobs.errors import PermanentError
from jobs.lib import healthchecks_ping
from jobs.lib.logs import Logger
from jobs.scheduler import store
from jobs.scheduler.job import Job, Run
from jobs.scheduler.scheduled_task import ScheduledTask
from jobs.slots import SlotOutcome
from jobs.tasks import store as tasks_store

log = Logger(__name__)


def enqueue_task(scheduled: ScheduledTask, run: Run) -> bool:
    """Enqueues the task of a run. Returns whether the run goes on, which it does only with our own backend."""
    our_backend = import_string("jobs.tasks.backend.QueueBackend")  # the Tasks API is optional
    if not isinstance(scheduled.task.get_backend(), our_backend):
        result = scheduled.enqueue(run.scheduled_for)
        if result.errors:  # the backend has run it at once
            raise PermanentError(f"its task failed with {result.errors[-1].exception_class_path}")
        return False
    with run.fenced():
        # An earlier attempt may have crashed just after its commit.
        task_id = store.task_of(run.claimed) or scheduled.enqueue(run.scheduled_for).id
        store.save_task(run.claimed, task_id)
        store.renew_lock(run.claimed, ttl=settings.SCHEDULER_POLL_INTERVAL)
    return True


def follow_tasks(jobs: Iterable[Job]) -> None:
    """Ends each run of these jobs whose task has ended, with the result of that task."""
    by_name = {job.name: job for job in jobs}
    for claimed, task_id in store.runs_with_tasks(by_name):
        task = tasks_store.read(task_id)
        if task is None:
            _fail(claimed, "TaskResultDoesNotExist", "the result of its task was deleted")
        elif task.finished_at is None:
            store.renew_lock(claimed, ttl=settings.SCHEDULER_POLL_INTERVAL)
        elif task.status == "SUCCESSFUL":
            _succeed(by_name[claimed.job], claimed, datetime.fromisoformat(task.finished_at))
        else:
            error_class = _last_error_class(task)
            reason = f"its task {task_id} ended with {error_class}"
            _fail(claimed, error_class, reason, datetime.fromisoformat(task.finished_at))


def _last_error_class(task: tasks_store.TaskRow) -> str:
    errors = json.loads(task.errors)
    return str(errors[-1]["exception_class_path"].rpartition(".")[2]) if errors else task.status


def _succeed(job: Job, claimed: store.ClaimedRun, ended_at: datetime) -> None:
    if store.finish(claimed, SlotOutcome.RAN, ended_at=ended_at):
        if job.until_done:
            store.retire_job(job.name)
        log.info("run.finished", job=job.name, scheduled_for=claimed.scheduled_for.isoformat())
        healthchecks_ping.ping(job.name)


def _fail(claimed: store.ClaimedRun, error_class: str, reason: str, ended_at: datetime | None = None) -> None:
    if store.finish(claimed, SlotOutcome.FAILED, error_class=error_class, reason=reason, ended_at=ended_at):
        log.error("run.failed", job=claimed.job, scheduled_for=claimed.scheduled_for.isoformat(), reason=reason)
        healthchecks_ping.ping(f"{claimed.job}/fail")
