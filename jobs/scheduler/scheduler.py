"""Plans slots, recovers crashed runs and starts runs. `manage.py run_scheduler` may run on any number of hosts.

Guarantee: each nominal slot since the job was first seen gets exactly one row, from however many schedulers. Decisions
are in the database before anything follows from them, so any other scheduler can continue.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from itertools import islice
from signal import SIGKILL, SIGTERM

import structlog
from django.conf import settings
from django.db import transaction

from jobs.processes import registry
from jobs.processes.forks import Forked
from jobs.processes.loops import stopped_by_signal
from jobs.scheduler import cron, rules, store
from jobs.scheduler.job import Job, Run
from jobs.scheduler.rules import PlannedSlot, SlotOutcome
from jobs.scheduler.runner import execute_run, record_crash, recover_expired_runs

log = structlog.get_logger(__name__)
CHECK_PROCESSES_SECONDS = 0.5
MAX_SLOTS_PER_TRANSACTION = 5_000
MAX_LOGGED_SLOTS = 20


class Scheduler:
    """One scheduler process. Each job's rows and lock decide between several."""

    def __init__(self, jobs: Mapping[str, Job], processes: RunProcesses, *, owner: str) -> None:
        self._jobs = jobs
        self._processes = processes
        self._owner = owner

    def open(self) -> None:
        """Adds new jobs, whose slots count from now on."""
        store.insert_missing_jobs(self._jobs.values())
        log.info("scheduler.started", jobs=sorted(self._jobs))

    def step(self, now: datetime) -> float:
        """Does one round at the database's time `now` and returns the seconds until the next one."""
        registry.record_heartbeat("scheduler", self._owner)
        self._processes.check()
        for expired in recover_expired_runs(self._jobs):
            self._processes.kill(expired.token)
        has_more_slots = self._plan_slots(now)
        for name in store.due_jobs(self._jobs):
            if not self._processes.has_capacity():
                break
            claimed = store.claim_due_run(self._jobs[name], owner=self._owner)
            if claimed:
                self._processes.start(self._jobs[name], claimed)
        return 0.0 if has_more_slots else self._seconds_until_next_step(now)

    def _plan_slots(self, now: datetime) -> bool:
        """Plans the due slots of all jobs. Returns whether there were too many for one round."""
        has_more = False
        for name, (expression, planned_until) in store.planned_until(self._jobs).items():
            newest = cron.latest_slot(expression, now)
            if newest > planned_until:
                planned = plan_due_slots(self._jobs[name], now=now)
                has_more = has_more or bool(planned and planned[-1].slot < newest)
        return has_more

    def _seconds_until_next_step(self, now: datetime) -> float:
        waits = [settings.SCHEDULER_POLL_INTERVAL.total_seconds()]
        waits += [(cron.next_slot(job.cron, now) - now).total_seconds() for job in self._jobs.values()]
        if (seconds := store.seconds_until_next_run(self._jobs)) is not None:
            waits.append(seconds)
        if self._processes.is_busy():
            waits.append(CHECK_PROCESSES_SECONDS)
        return max(min(waits), 0.0)

    def close(self) -> None:
        registry.unregister_process("scheduler", self._owner)
        log.info("scheduler.stopped")


def plan_due_slots(job: Job, *, now: datetime) -> list[PlannedSlot]:
    """Decides about the job's slots up to `now`, the database's time, and saves a row for each.

    Returns them, at most MAX_SLOTS_PER_TRANSACTION, or none while another scheduler does it. A clock that is set back
    plans nothing twice.
    """
    with transaction.atomic():
        state = store.lock_for_planning(job.name)
        if state is None:
            return []
        newest = cron.latest_slot(state.cron, now)
        first = state.planned_until + timedelta(microseconds=1)
        slots = list(islice(cron.slots_between(state.cron, first, newest), MAX_SLOTS_PER_TRANSACTION))
        if not slots:
            return []
        is_on_time = now - newest <= settings.SCHEDULE_LATE_AFTER
        caught_up_from = now
        if job.catch_up.most:
            missed = job.catch_up.most if is_on_time else job.catch_up.most - 1
            caught_up_from = cron.latest_slot(state.cron, newest, back=missed)
        planned = rules.plan_slots(
            slots,
            newest=newest,
            is_on_time=is_on_time,
            caught_up_from=caught_up_from,
            overlap=job.overlap,
            catch_up=job.catch_up,
            is_paused=state.is_paused,
            running=state.running,
        )
        store.save_planned_slots(job.name, planned, until=slots[-1])
        to_run = [slot.slot for slot in planned if slot.outcome is SlotOutcome.WAITING]
        if to_run and rules.yields_to_later_slot(overlap=job.overlap, catch_up=job.catch_up):
            store.supersede_waiting(job.name, before=to_run[-1])
    for slot in planned[-MAX_LOGGED_SLOTS:]:
        reason = slot.reason or slot.origin
        log.info("slot.planned", job=job.name, slot=slot.slot.isoformat(), outcome=slot.outcome.value, reason=reason)
    return planned


# --- The processes of runs --------------------------------------------------------------------------------------


@dataclass
class RunProcess:
    job: Job
    claimed: store.ClaimedRun
    process: Forked
    started: float = field(default_factory=time.monotonic)


class RunProcesses:
    """Runs each job in a process of its own, forked from the scheduler.

    Such a process can be killed when it hangs, crashes alone, and returns its memory. It renews its own lock, so a run
    that is suspended loses its lock although its scheduler lives, and a run ends when its scheduler dies.
    """

    def __init__(self, *, limit: int) -> None:
        self._limit = limit
        self._running: list[RunProcess] = []

    def has_capacity(self) -> bool:
        return len(self._running) < self._limit

    def is_busy(self) -> bool:
        return bool(self._running)

    def start(self, job: Job, claimed: store.ClaimedRun) -> None:
        process = Forked(lambda: _execute(job, claimed))
        self._running.append(RunProcess(job, claimed, process))
        log.info("run_process.started", job=job.name, pid=process.pid, slot=claimed.scheduled_for.isoformat())

    def check(self) -> None:
        """Records the crash of processes that ended with an error, and kills those far beyond their time limit."""
        for run in list(self._running):
            code = run.process.poll()
            if code is not None:
                if code:
                    record_crash(run.job, run.claimed, f"its process ended with code {code}")
                self._running.remove(run)
            elif time.monotonic() - run.started > _max_lifetime(run.job).total_seconds():
                log.error("run_process.hung", job=run.job.name, pid=run.process.pid)
                run.process.send(SIGKILL)

    def kill(self, token: int) -> None:
        """Kills the process whose lock expired, since it is suspended or hangs."""
        for run in self._running:
            if run.claimed.token == token:
                run.process.send(SIGKILL)

    def stop(self) -> None:
        """Stops all processes within settings.WORKER_GRACE, kills the rest, and requeues the slots of those killed."""
        for run in self._running:
            run.process.send(SIGTERM)
        deadline = time.monotonic() + settings.WORKER_GRACE.total_seconds()
        for run in self._running:
            if not run.process.ends_within(deadline - time.monotonic()):
                run.process.send(SIGKILL)
                run.process.wait()  # end them all before the database may fail
        for run in self._running:
            if run.process.code == -SIGKILL:
                store.requeue(run.claimed, SlotOutcome.WAITING, counts_as_attempt=False)
                log.warning("run_process.killed", job=run.job.name, pid=run.process.pid)
        self.check()


def _execute(job: Job, claimed: store.ClaimedRun) -> int:
    if store.owns_run(claimed):  # otherwise its lock expired before this process started
        run = Run(job, claimed)
        with stopped_by_signal(run):
            execute_run(job, run, may_exit=True)
    return 0


def _max_lifetime(job: Job) -> timedelta:
    """Returns when to kill a run's process. Normally the run's own time limit ends it earlier, with a reason."""
    return settings.WORKER_START_LIMIT + job.time_limit + 2 * settings.WORKER_GRACE
