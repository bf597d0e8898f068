"""Pauses, resumes and runs scheduled jobs on request. Used by `manage.py run_job` and the admin."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager
from datetime import date, datetime, time
from zoneinfo import ZoneInfo

from django.db import transaction

from jobs.dead_letters.store import write_audit
from jobs.lib.logs import Logger
from jobs.lib.time_format import read_time, utc
from jobs.scheduler import cron, store, task_runs
from jobs.scheduler.job import Job, ProgressCallback, Run
from jobs.scheduler.runner import RunResult, execute_run

log = Logger(__name__)


class JobRunningError(Exception):
    """The job is already running. The message says which slot, and where."""


def pause(*, job: str, by: str) -> bool:
    """Skips the job's slots until it is resumed; a current run continues. Returns False if it was paused already."""
    with transaction.atomic():
        changed = store.set_paused(job, paused=True)
        if changed:
            write_audit(by=by, action="job-pause", selection=f"job {job}", ids=[], note="Paused.", details={})
    log.info("job.paused", job=job)
    return changed


def resume(*, job: str, by: str) -> bool:
    """Continues with the next slot. Skipped slots are not caught up. Returns False if the job was not paused."""
    with transaction.atomic():
        changed = store.set_paused(job, paused=False)
        if changed:
            write_audit(by=by, action="job-resume", selection=f"job {job}", ids=[], note="Resumed.", details={})
    log.info("job.resumed", job=job)
    return changed


def run_now(*, job: Job, by: str, now: datetime) -> datetime | None:
    """Requests a run of the latest slot, even if it has run. Returns the slot, or None if it waits or runs already."""
    slot = cron.latest_slot(job.cron, now, job.zone_name)
    with transaction.atomic():
        requested = store.request_runs(job.name, [slot], by=by)
        if requested:
            note = f"Requested the run of {utc(slot)}."
            write_audit(by=by, action="job-run", selection=f"job {job.name}", ids=[], note=note, details={})
    log.info("job.run_requested", job=job.name, slot=slot.isoformat(), by=by)
    return slot if requested else None


def parse_slots(job: Job, only: str | None, first: str | None, last: str | None, *, now: datetime) -> list[datetime]:
    """Returns the slots of one day or time, or those from `first` to `last`, or the latest slot if nothing is given.

    Days are those of the job's time zone. Raises ValueError with a message for the user.
    """
    if (only and (first or last)) or bool(first) != bool(last):
        raise ValueError("Give --for alone, or --from and --to together.")
    if only or first:
        return _slots_in_range(job, _parse_time(only or first or ""), _parse_time(only or last or ""), now=now)
    return [cron.latest_slot(job.cron, now, job.zone_name)]


def _parse_time(text: str) -> date | datetime:
    try:
        return read_time(text) or date.fromisoformat(text)
    except ValueError:
        raise ValueError(
            f"{text!r}: write a day as 2026-03-14, or give the time with its time zone, as 2026-03-14T02:00Z."
        ) from None


def _slots_in_range(job: Job, first: date | datetime, last: date | datetime, *, now: datetime) -> list[datetime]:
    zone = ZoneInfo(job.zone_name)
    begin = first if isinstance(first, datetime) else datetime.combine(first, time.min, zone)
    end = last if isinstance(last, datetime) else datetime.combine(last, time.max.replace(fold=1), zone)
    if end < begin:
        raise ValueError(f"{last} is before {first}.")
    slots = list(cron.slots_between(job.cron, begin, end, job.zone_name))
    if not slots:
        following = cron.next_slot(job.cron, begin, job.zone_name)
        raise ValueError(
            f"{job.name} ({job.cron}) has no run at that time. The next one is {following:%Y-%m-%dT%H:%MZ}."
        )
    if slots[-1] > now:
        raise ValueError(f"{slots[-1]:%Y-%m-%dT%H:%MZ} is in the future. It is now {now:%Y-%m-%dT%H:%MZ}.")
    return slots


def run_manually(
    job: Job,
    slots: Sequence[datetime],
    *,
    owner: str,
    by: str,
    on_progress: ProgressCallback,
    stopped_by: Callable[[Run], AbstractContextManager[None]],
) -> Iterator[tuple[datetime, RunResult]]:
    """Runs these slots in this process, one after the other, until one is stopped. Yields each result.

    Uses the same lock, fencing and rows as the scheduler, but makes only one attempt. Raises JobRunningError.
    A task keeps the lock until a worker has run it, so the slots after it are left to the scheduler.
    """
    store.insert_missing_jobs([job])
    task_runs.follow_tasks([job])
    for number, slot in enumerate(slots, 1):
        claimed = store.claim_requested_run(job, slot, owner=owner, by=by)
        if claimed is None:
            raise JobRunningError(_describe_current_run(job))
        run = Run(job, claimed, tell=on_progress)
        with stopped_by(run):
            result = execute_run(job, run, last=True)
        yield slot, result
        if run.stopping:
            return
        if result is RunResult.ENQUEUED:
            store.request_runs(job.name, slots[number:], by=by)
            yield from ((later, RunResult.REQUESTED) for later in slots[number:])
            return


def _describe_current_run(job: Job) -> str:
    current = store.running_slot(job.name)
    if current is None:
        return f"{job.name} was running a moment ago. Try again."
    owner, slot = current
    return f"{job.name} is already running: the run of {slot:%Y-%m-%d %H:%M} UTC, by {owner}. Wait until it ends."
