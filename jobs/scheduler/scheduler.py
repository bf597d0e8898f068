"""Plans slots, recovers crashed runs and starts runs. `manage.py run_scheduler` may run on any number of hosts.

Guarantee: a slot gets at most one row, from however many schedulers, and only the older missed slots of a long downtime
get none. Decisions are in the database before anything follows from them, so any other scheduler can continue.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from datetime import datetime, timedelta
from itertools import islice

from django.db import transaction

from jobs.conf import settings
from jobs.lib import database
from jobs.lib.logs import Logger
from jobs.processes import registry
from jobs.scheduler import cron, rules, store, task_runs
from jobs.scheduler.job import Job
from jobs.scheduler.rules import PlannedSlot
from jobs.scheduler.run_processes import RunProcesses
from jobs.scheduler.runner import recover_expired_runs
from jobs.slots import SlotOutcome

log = Logger(__name__)
CHECK_PROCESSES_SECONDS = 0.5
MAX_SLOTS_PER_TRANSACTION = 5_000
MAX_LOGGED_SLOTS = 20
MISSED_SLOTS_RECORDED = 100  # at least, for each job. Rows for a month of all slots would delay the first run


class Scheduler:
    """One scheduler process. Each job's rows and lock decide between several."""

    def __init__(self, jobs: Mapping[str, Job], processes: RunProcesses, *, owner: str) -> None:
        self._jobs = jobs
        self._processes = processes
        self._owner = owner

    def open(self) -> None:
        """Adds new jobs and revives retired ones, whose slots count from now on.

        A job is retired when it was done, or by the `migrate` of other code that may have been rolled back since.
        """
        store.insert_missing_jobs(self._jobs.values())
        store.revive_jobs(self._jobs)
        for name in store.never_planned(self._jobs):
            _take_on(self._jobs[name])
        for name, (expression, zone, _) in store.planned_until(self._jobs).items():
            if (expression, zone) != (self._jobs[name].stored_cron, self._jobs[name].zone_name):
                log.warning("schedule.not_migrated", job=name, in_force=f"{expression} {zone}")
        log.info("scheduler.started", jobs=sorted(self._jobs))

    def step(self, now: datetime) -> float:
        """Does one round at the database's time `now` and returns the seconds until the next one."""
        registry.record_heartbeat("scheduler", self._owner)
        self._processes.check()
        if (wait := self._seconds_until_work(now)) > 0:
            return self._limit_wait(wait)
        task_runs.follow_tasks(self._jobs.values())
        for expired in recover_expired_runs(self._jobs):
            self._processes.kill(expired.token)
        has_more_slots = self._plan_slots(now)
        for name in store.due_jobs(self._jobs):
            if not self._processes.has_capacity():
                break
            claimed = store.claim_due_run(self._jobs[name], owner=self._owner)
            if claimed:
                self._processes.start(self._jobs[name], claimed)
        if has_more_slots:
            return 0.0
        # What is still due waits for a free process, or for another scheduler that has locked it.
        wait = self._seconds_until_work(now)
        return self._limit_wait(wait if wait > 0 else CHECK_PROCESSES_SECONDS)

    def _plan_slots(self, now: datetime) -> bool:
        """Plans the due slots of all jobs. Returns whether there were too many for one round."""
        has_more = False
        for name, (expression, zone, planned_until) in store.planned_until(self._jobs).items():
            if newest := cron.latest_slot_since(expression, planned_until, now, zone):
                planned = plan_due_slots(self._jobs[name], now=now)
                has_more = has_more or bool(planned and planned[-1].slot < newest)
        return has_more

    def _seconds_until_work(self, now: datetime) -> float:
        """Returns the time until the next slot, waiting run or expiry of a lock. Most steps need nothing else."""
        waits = [math.inf]
        for expression, zone, planned_until, seconds in store.read_agenda(self._jobs):
            if expression:
                waits.append((cron.next_slot(expression, min(planned_until, now), zone) - now).total_seconds())
            if seconds is not None:
                waits.append(seconds)
        return min(waits)

    def _limit_wait(self, seconds: float) -> float:
        longest = settings.SCHEDULER_POLL_INTERVAL.total_seconds()
        return min(seconds, min(longest, CHECK_PROCESSES_SECONDS) if self._processes.is_busy() else longest)

    def close(self) -> None:
        registry.unregister_process("scheduler", self._owner)
        log.info("scheduler.stopped")


def _take_on(job: Job) -> None:
    """Plans a job's slots since `migrate` added it, and starts its heartbeat: without a scheduler it was not late."""
    # Until this scheduler's first heartbeat, `scheduler-silent` holds back the job's alarms.
    with transaction.atomic():
        store.lock_job(job.name)
        now = database.now()
        while plan_due_slots(job, now=now):
            pass
        store.set_first_seen(job.name, now)


def plan_due_slots(job: Job, *, now: datetime) -> list[PlannedSlot]:
    """Decides about the job's slots up to `now`, the database's time, and saves a row for each.

    Returns them, at most MAX_SLOTS_PER_TRANSACTION, or none while another scheduler does it. A clock that is set back
    plans nothing twice.
    """
    with transaction.atomic():
        state = store.lock_for_planning(job.name)
        if state is None:
            return []
        newest = cron.latest_slot(state.cron, now, state.zone)
        is_on_time = now - newest <= settings.SCHEDULE_LATE_AFTER
        caught_up_from = now
        if job.catch_up.most:
            missed = job.catch_up.most if is_on_time else job.catch_up.most - 1
            caught_up_from = cron.latest_slot(state.cron, newest, state.zone, back=missed)
        recorded_from = newest - MISSED_SLOTS_RECORDED * cron.longest_gap(state.cron, state.zone)
        first = max(state.planned_until + timedelta(microseconds=1), min(recorded_from, caught_up_from))
        slots = list(islice(cron.slots_between(state.cron, first, newest, state.zone), MAX_SLOTS_PER_TRANSACTION))
        if not slots:
            return []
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
