"""Defines the scheduled jobs that maintain the queue itself. Each deletes in batches, each in a fenced transaction."""

from __future__ import annotations

import time
from collections.abc import Callable
from datetime import timedelta
from typing import TypeVar

from django.db import OperationalError

from jobs.conf import settings
from jobs.dead_letters import expiry
from jobs.downtime.running_time import read_downtimes
from jobs.incidents import downtime, monitor, notifications
from jobs.incidents import store as incidents_store
from jobs.lib import database
from jobs.lib.database import is_locked
from jobs.metrics import queue_sampler
from jobs.processes import registry
from jobs.queue import ledger, months, retention
from jobs.scheduler import store
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import CatchUp, Job, Run
from jobs.task_list.store import fill_in_names
from jobs.tasks import store as tasks_store
from jobs.tasks.uniqueness import purge_keys

Result = TypeVar("Result")
LOCK_ATTEMPTS, LOCK_RETRY_SECONDS = 30, 10.0
BATCH = 10_000
MINUTE, HOUR = timedelta(minutes=1), timedelta(hours=1)
NIGHTLY = settings.NIGHTLY_HEARTBEAT_LIMIT


def purge_ledger(run: Run) -> None:
    """Deletes records of processed messages that can no longer be delivered again, and their past deliveries."""
    before = expiry.ledger_start(database.now())
    chunks = Chunks(run)
    chunks.repeat(lambda: ledger.purge(before, batch=BATCH), of="ledger rows removed")
    chunks.repeat(lambda: retention.purge_past_deliveries(before, batch=BATCH), of="retries removed")


def purge_task_results(run: Run) -> None:
    """Deletes old results and keys, and completes the results that were stored without their task's name."""
    before = read_downtimes().before(database.now(), settings.TASK_RESULT_RETENTION)
    chunks = Chunks(run)
    chunks.repeat(lambda: tasks_store.purge(before, batch=BATCH), of="results removed")
    chunks.repeat(lambda: purge_keys(batch=BATCH), of="unique keys removed")
    chunks.repeat(lambda: fill_in_names(batch=BATCH), of="names filled in")


def purge_dead_letters(run: Run) -> None:
    """Deletes the dead letters that were decided long ago."""
    before = expiry.dead_letters_start(database.now())
    Chunks(run).repeat(lambda: retention.purge_dead_letters(before, batch=BATCH), of="dead letters removed")


def maintain_message_partitions(run: Run) -> None:
    """Moves messages into their month's partition, creates the coming months, and drops expired ones that no delivery
    needs."""
    moved = 0
    while count := _retry_while_locked(run, months.move_message_month):
        moved += count
        run.progress(moved, messages_moved=moved)
    _retry_while_locked(run, months.make_message_partitions)
    before = database.now() - settings.MESSAGE_RETENTION
    dropped = _retry_while_locked(run, lambda: months.drop_message_partitions(before))
    run.progress(moved + len(dropped), messages_moved=moved, months_dropped=", ".join(dropped) or "none")


def _retry_while_locked(run: Run, action: Callable[[], Result]) -> Result:
    """Retries an action while another session, such as pg_dump, locks the message log."""
    for attempts_left in reversed(range(LOCK_ATTEMPTS)):
        try:
            with run.fenced():
                return action()
        except OperationalError as error:
            if not is_locked(error) or not attempts_left:
                raise
            time.sleep(LOCK_RETRY_SECONDS)
    raise AssertionError("unreachable")


def purge_schedule_history(run: Run) -> None:
    """Deletes old runs, closed incidents, and processes that ended long ago without unregistering."""
    before = database.now() - settings.SCHEDULE_RETENTION
    keep = settings.SCHEDULE_RUNS_KEPT
    silent_since = database.now() - 10 * settings.PROCESS_SILENT_AFTER
    chunks = Chunks(run)
    chunks.repeat(lambda: store.purge_runs(before, keep=keep, batch=BATCH), of="runs removed")
    chunks.once(lambda: incidents_store.purge(before), of="incidents removed")
    chunks.once(lambda: registry.purge_processes(silent_since), of="processes removed")


def purge_metrics(run: Run) -> None:
    """Deletes minutes that no page and no health check reads any more."""
    before = database.now() - settings.METRICS_RETENTION
    Chunks(run).repeat(lambda: queue_sampler.purge(before, batch=BATCH), of="minutes removed")


def evaluate_alarms(run: Run) -> None:
    """Runs all health checks, so that an outage of the monitor itself is detected."""
    database.finishes_in_time("notice downtime", downtime.notice_downtime, limit=settings.MONITORING_TIME_LIMIT)
    if not monitor.evaluate(database.now()):
        raise RuntimeError("a health check failed with an error. The log has the traceback")
    notifications.send_pending(database.now())


SCHEDULE = [
    Job("alarm-evaluation", "*/5 * * * *", evaluate_alarms, catch_up=CatchUp.skip(), heartbeat=30 * MINUTE,
        time_limit=2 * MINUTE, attempts=1),
    # These three are hourly, to keep each run short.
    Job("ledger-purge", "10 * * * *", purge_ledger, heartbeat=6 * HOUR, time_limit=30 * MINUTE),
    Job("task-results", "25 * * * *", purge_task_results, heartbeat=6 * HOUR, time_limit=30 * MINUTE),
    Job("gauge-minutes", "35 * * * *", purge_metrics, heartbeat=6 * HOUR, time_limit=30 * MINUTE),
    Job("dead-letter-retention", "20 3 * * *", purge_dead_letters, heartbeat=NIGHTLY, time_limit=30 * MINUTE),
    Job("message-months", "30 3 * * *", maintain_message_partitions, heartbeat=NIGHTLY, time_limit=10 * MINUTE),
    Job("schedule-history", "50 3 * * *", purge_schedule_history, heartbeat=NIGHTLY, time_limit=30 * MINUTE),
]  # fmt: skip
