"""Defines a scheduled job, and the `Run` that its handler gets.

Jobs are declared in the module that settings.SCHEDULE names, or by `@periodic`, and copied to jobs_job.
"""

from __future__ import annotations

import inspect
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from enum import Enum
from functools import cache
from typing import Any
from zoneinfo import ZoneInfo

from django.db import transaction

from jobs.errors import LockLostError, StoppedError, TimeLimitError
from jobs.hooks import load_declaration
from jobs.lib.any_task import AnyTask
from jobs.scheduler import store
from jobs.scheduler.cron import BadCronError, in_numbers, longest_gap, validate
from jobs.scheduler.rules import CatchUp, Overlap
from jobs.scheduler.scheduled_task import ScheduledTask, find_task
from jobs.tasks.periodic_tasks import find_periodic_tasks

__all__ = ["CatchUp", "Job", "Overlap", "Run", "Zone", "declared_jobs", "load_schedule"]
_FROM_SCHEDULE = timedelta.max


class Zone(Enum):
    """Other zones go by their names. A system check rejects LOCAL, since hosts could disagree about it."""

    UTC = "UTC"
    LOCAL = "local"


@dataclass(frozen=True)
class Job:
    """One scheduled job.

    `cron`: as in a crontab; jobs/scheduler/cron.py says what it accepts.
    `zone`: the time zone of `cron`, such as "Europe/Berlin".
    `handler`: called with the `Run` if it takes an argument, and can then commit in chunks inside `run.fenced()`. It
    may be called again for a slot that failed, crashed or was requested by a person, so it must be idempotent. If it
    is a task, each run enqueues it and lasts until it has finished: see task_runs.py.
    `lock_ttl`: how long after its last renewal a run counts as crashed. The lock is renewed three times as often.
    `overlap`: what happens to a slot that comes while the job still runs.
    `catch_up`: which slots run later that were missed because no scheduler ran.
    `heartbeat`: an alarm opens when no run has completed for this long. By default, the longest time between two
    slots plus the time limit and an hour.
    `time_limit`: an attempt that takes longer is ended and has failed.
    `attempts`: how often one slot is tried, unless it fails with a PermanentError. The delay before a retry is random;
    its maximum starts at settings.SCHEDULE_RETRY_BASE and doubles each time.
    `until_done`: after a run has completed, the job gets no more slots and no alarms, until the next `migrate` or start
    of a scheduler.
    """

    name: str
    cron: str
    handler: Callable[[Run], object] | Callable[[], object] | AnyTask
    lock_ttl: timedelta = timedelta(minutes=1)
    overlap: Overlap = Overlap.SKIP
    catch_up: CatchUp = field(default_factory=CatchUp.latest)
    heartbeat: timedelta = _FROM_SCHEDULE
    time_limit: timedelta = timedelta(hours=1)
    attempts: int = 3
    zone: Zone | ZoneInfo | str = Zone.UTC
    until_done: bool = False

    def __post_init__(self) -> None:
        if self.heartbeat is _FROM_SCHEDULE:
            with suppress(BadCronError):  # a system check reports it
                validate(self.cron)
                gap = longest_gap(self.cron, self.zone_name)
                object.__setattr__(self, "heartbeat", gap + self.time_limit + timedelta(hours=1))

    @property
    def zone_name(self) -> str:
        return self.zone.value if isinstance(self.zone, Zone) else str(self.zone)

    @property
    def stored_cron(self) -> str:
        return in_numbers(self.cron)

    @property
    def task(self) -> ScheduledTask | None:
        return find_task(self.handler)

    def arguments(self, run: Run) -> tuple[Run, ...]:
        """Returns what the handler is called with."""
        assert callable(self.handler)
        try:
            inspect.signature(self.handler).bind(run)
        except TypeError:
            return ()
        return (run,)


def declared_jobs() -> list[Job]:
    """Returns the project's jobs, then the app's. One of the project replaces ours of the same name."""
    jobs: list[Job] = list(load_declaration("SCHEDULE", "SCHEDULE", []))
    jobs += [Job(period.name, period.cron, handler, **period.options) for period, handler in find_periodic_tasks()]
    names = {job.name for job in jobs}
    built_in: list[Job] = load_declaration("BUILT_IN_SCHEDULE", "SCHEDULE", [])
    return jobs + [job for job in built_in if job.name not in names]


@cache
def load_schedule() -> dict[str, Job]:
    """Returns the declared jobs by name."""
    return {job.name: job for job in declared_jobs()}


ProgressCallback = Callable[[int, int | None, dict[str, Any]], None]


class Run:
    """One attempt at one slot. Handlers use what is public here.

    Guarantee: what is written inside `fenced()` commits only while the run owns its job's lock. No chunk begins
    after the lock is lost, the time limit has passed or the process is stopping.
    """

    def __init__(self, job: Job, claimed: store.ClaimedRun, *, tell: ProgressCallback | None = None) -> None:
        self.job = job.name
        self.scheduled_for: datetime = claimed.scheduled_for
        self.attempt = claimed.attempt
        self.claimed = claimed
        self.stopping = False  # set by a signal handler
        self.lost = False  # set by the thread that renews the lock
        self._job = job
        self._on_progress = tell
        self._ends_at = time.monotonic() + job.time_limit.total_seconds()

    @contextmanager
    def fenced(self) -> Iterator[None]:
        """Opens a transaction for one chunk of work, which commits only while the lock is ours. Keep it short.

        Raises LockLostError, StoppedError or TimeLimitError before it begins; do not catch them. It cannot be nested.
        Nobody can take over the lock while the chunk is open. The server ends a chunk that exceeds the time limit or
        idles for `lock_ttl`.
        """
        self.go_on()
        with transaction.atomic(durable=True):
            if not store.hold_lock(self.claimed, limit=self.remaining(), idle=self._job.lock_ttl):
                raise LockLostError(f"{self.job}: the lock of token {self.claimed.token} has expired or was taken over")
            yield

    def progress(self, done: int, total: int | None = None, **counts: Any) -> None:
        """Saves the progress, between chunks. `counts` replace the previous ones and stay with the finished run.

        Raises the same errors as `fenced`.
        """
        if not store.save_progress(self.claimed, done=done, total=total, counts=counts):
            raise LockLostError(f"{self.job}: the run of token {self.claimed.token} is no longer ours")
        if self._on_progress:
            self._on_progress(done, total, counts)
        self.go_on()

    def go_on(self) -> None:
        """Raises an error if the run must end. Call it in long computations without a chunk."""
        if self.lost:
            raise LockLostError(f"{self.job}: the lock was lost")
        if self.remaining() <= timedelta(0):
            raise TimeLimitError(f"took longer than its {self._job.time_limit.total_seconds():.0f} s")
        if self.stopping:
            raise StoppedError("the process was stopped")

    def remaining(self) -> timedelta:
        return timedelta(seconds=self._ends_at - time.monotonic())
