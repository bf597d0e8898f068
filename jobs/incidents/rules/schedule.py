"""Checks each scheduled job's heartbeat, and finds jobs that are failing, stuck or slow.

A job's heartbeat is its latest completed run. If that is older than the job's limit (`Job.heartbeat`), the alarm
`job-overdue` opens. So a job that never starts is noticed too, although it reports no error. A time in the future
would pass for a heartbeat, so it opens `clock-was-ahead`.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from jobs.downtime.periods import NO_DOWNTIMES, Downtimes
from jobs.incidents.alarms import CLOCK_WAS_AHEAD, SCHEDULER, Condition, condition
from jobs.lib.plurals import count_of
from jobs.lib.time_format import span, utc
from jobs.slots import SlotOrigin, SlotOutcome

if TYPE_CHECKING:
    from django.conf import LazySettings


MIN_RUNS = 5  # fewer runs have no usual duration
MORE_WORK = 2  # a run that has done more than this many times the usual work may take longer
CLOCK_TOLERANCE = timedelta(minutes=15)  # after a smaller correction of the clock, jobs soon go on by themselves


@dataclass(frozen=True)
class RunFacts:
    scheduled_for: datetime
    started_at: datetime
    ended_at: datetime | None = None
    outcome: str = SlotOutcome.RUNNING
    origin: str = SlotOrigin.SLOT
    reason: str = ""
    done: int | None = None  # the progress that it has reported

    @property
    def duration(self) -> timedelta | None:
        return self.ended_at - self.started_at if self.ended_at else None


@dataclass(frozen=True)
class JobFacts:
    """The state of a scheduled job."""

    name: str
    heartbeat: timedelta  # the longest time that may pass without a completed run
    time_limit: timedelta
    first_seen_at: datetime
    planned_until: datetime  # the scheduler plans only later slots
    paused_at: datetime | None
    ran_at: datetime | None  # when a run last completed
    running: RunFacts | None
    lock_expires_at: datetime | None
    last: RunFacts | None  # the latest run that has ended
    usual: timedelta | None  # the median duration of the runs before `last`
    samples: int  # the number of runs in that median
    unnoticed: datetime | None  # a slot long past that no scheduler has planned
    excused_until: datetime | None = None  # after an outage, the job is not overdue before this time
    task_id: str = ""  # the task that `running` waits for
    usual_done: int = 0  # the median progress that the runs before `last` reported
    downtimes: Downtimes = NO_DOWNTIMES


def check_clock(jobs: Iterable[JobFacts], now: datetime) -> Iterator[Condition]:
    """Yields one condition for all jobs that were planned or have completed at a time that is still to come."""
    noted_times = [max(job.planned_until, job.ran_at or job.planned_until) for job in jobs]
    future_times = [time for time in noted_times if time > now + CLOCK_TOLERANCE]
    if future_times:
        summary = (
            f"The database's clock shows {utc(now)}, but it has already shown {utc(max(future_times))}."
            f" Until then, {count_of(len(future_times), 'scheduled job')} may not run."
        )
        yield condition(CLOCK_WAS_AHEAD, "clock", summary)


def check_job(job: JobFacts, now: datetime, settings: LazySettings) -> Iterator[Condition]:
    for found in _check_job(job, now, settings):
        yield replace(found, depends_on=frozenset({SCHEDULER}))


def _check_job(job: JobFacts, now: datetime, settings: LazySettings) -> Iterator[Condition]:
    if summary := _why_overdue(job, now):
        yield condition("job-overdue", job.name, summary)
    if job.running:
        running_for = job.downtimes.running_time(job.running.started_at, now)
        if reason := _why_stuck(job, running_for, now, settings):
            summary = f"The run that started at {utc(job.running.started_at)} has not ended. {reason}"
            yield condition("job-stuck", job.name, summary)
    if summary := _why_slow(job, now, settings):
        yield condition("job-slow", job.name, summary)
    if job.last and job.last.outcome in {"failed", "crashed"}:
        summary = f"The run of {utc(job.last.scheduled_for)} has {job.last.outcome}: {job.last.reason}"
        yield condition("job-failed", job.name, summary)
    if job.unnoticed:
        yield condition("slot-unnoticed", job.name, f"No scheduler has planned the run of {utc(job.unnoticed)}.")


def _why_overdue(job: JobFacts, now: datetime) -> str:
    """Returns the alarm's text if the job's heartbeat is missing, or else ""."""
    age = now - (job.ran_at or job.first_seen_at)
    if age <= job.heartbeat:
        return ""
    if job.excused_until and now < job.excused_until:
        return ""
    if job.ran_at:
        summary = f"The job last completed {span(age)} ago, at {utc(job.ran_at)}."
    else:
        summary = f"The job has not completed once in {span(age)}."
    summary += f" The limit is {span(job.heartbeat)}."
    if job.paused_at:
        summary += f" It has been paused since {utc(job.paused_at)}."
    return summary


def _why_stuck(job: JobFacts, running_for: timedelta, now: datetime, settings: LazySettings) -> str:
    expired = job.lock_expires_at
    if expired and now - expired > settings.WORKER_GRACE:
        return f"Its lock expired at {utc(expired)}, and no scheduler has cleaned up."
    if running_for > job.time_limit + 3 * settings.WORKER_GRACE:
        if job.task_id:
            return f"Its task {job.task_id} has not finished within {span(job.time_limit)}."
        return f"Its time limit is {span(job.time_limit)}."
    return ""


def _why_slow(job: JobFacts, now: datetime, settings: LazySettings) -> str:
    if job.usual is None or job.samples < MIN_RUNS:
        return ""
    limit = max(job.usual * settings.SLOW_RUN_FACTOR, settings.SLOW_RUN_FLOOR)
    running = _if_comparable(job.running, job, settings)
    last = _if_comparable(job.last, job, settings)
    if running and now - running.started_at > limit:
        took = span(now - running.started_at)
        return f"The run of {utc(running.scheduled_for)} has taken {took} so far. It usually takes {span(job.usual)}."
    if last and last.origin == SlotOrigin.CAUGHT_UP:  # it had more to do than usual
        return ""
    if last and last.outcome == "ran" and last.duration and last.duration > limit:
        return f"The run of {utc(last.scheduled_for)} took {span(last.duration)}. It usually takes {span(job.usual)}."
    return ""


def _if_comparable(run: RunFacts | None, job: JobFacts, settings: LazySettings) -> RunFacts | None:
    """Returns the run, unless it had far more to do than usual, or the computer may have slept during it."""
    if run is None or (run.done or 0) > MORE_WORK * job.usual_done:
        return None
    back_at = job.downtimes.back_at
    if back_at and run.started_at < back_at + settings.SITE_CATCH_UP_TIME:
        return None
    return run
