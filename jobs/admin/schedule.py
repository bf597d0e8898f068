"""Shows scheduled jobs and their runs in the admin, with actions to pause, resume and run a job."""

from __future__ import annotations

from datetime import datetime
from itertools import islice
from typing import Any, NamedTuple

from django.contrib import admin, messages
from django.contrib.admin.views.main import ChangeList
from django.db import transaction
from django.db.models import OuterRef, Q, QuerySet, Subquery
from django.http import HttpRequest
from django.utils.safestring import SafeString

from jobs.admin.base import QueueAdmin
from jobs.admin.charts import draw_durations
from jobs.conf import settings
from jobs.dead_letters.selectors import username
from jobs.lib import database
from jobs.lib.time_format import span, utc
from jobs.models import JobRun, Process, ScheduledJob
from jobs.scheduler import control, cron
from jobs.scheduler.job import load_schedule

MAX_SLOTS = 5
MAX_RUNS = 60
DONE = "none: the job is done"


class _ListedJob(NamedTuple):
    """What the list reads for all its jobs at once."""

    now: datetime
    last_run: JobRun | None
    last_completed_run: JobRun | None


@admin.register(ScheduledJob)
class ScheduledJobAdmin(QueueAdmin):
    list_display = ("name", "cron", "zone", "next_slot", "last_run", "took", "paused_at")
    fields = ("name", "cron", "zone", "policy", "next_slots", "durations", "first_seen_at", "noted_until", "paused_at")
    readonly_fields = fields
    actions = ("pause", "resume", "run_now")

    def get_queryset(self, request: HttpRequest) -> QuerySet[ScheduledJob]:
        return super().get_queryset(request).filter(Q(retired_at=None) | Q(name__in=load_schedule()))

    def get_changelist_instance(self, request: HttpRequest) -> ChangeList:
        changelist = super().get_changelist_instance(request)
        started = _find_latest(JobRun.objects.exclude(outcome=JobRun.Outcome.WAITING))
        completed = _find_latest(JobRun.objects.filter(outcome=JobRun.Outcome.RAN))
        now = database.now()
        for job in changelist.result_list:
            job.listed = _ListedJob(now, started.get(job.pk), completed.get(job.pk))
        return changelist

    def has_operate_permission(self, request: HttpRequest) -> bool:
        return request.user.has_perm("jobs.change_scheduledjob")

    @admin.display(description="next run")
    def next_slot(self, job: Any) -> str:
        return _describe_next_slot(job, job.listed.now)

    @admin.display(description="next runs")
    def next_slots(self, job: ScheduledJob) -> str:
        if job.retired_at:
            return DONE
        slots = cron.slots_after(job.cron, database.now(), job.zone)
        return ", ".join(utc(slot) for slot in islice(slots, MAX_SLOTS))

    @admin.display(description="last run")
    def last_run(self, job: Any) -> str:
        run = job.listed.last_run
        return f"{utc(run.started_at or run.scheduled_for)}: {run.outcome_label}" if run else "none yet"

    @admin.display(description="duration")
    def took(self, job: Any) -> str:
        run = job.listed.last_completed_run
        return span(run.duration) if run and run.duration is not None else "–"

    @admin.display(description="policy")
    def policy(self, job: ScheduledJob) -> str:
        declared = load_schedule().get(job.name)
        if declared is None:
            return "This job does not exist in the running version of the code."
        if declared.task:
            limits = f"A run lasts until its task has finished, and counts as stuck after {span(declared.time_limit)}."
        else:
            limits = (
                f"Attempts: {declared.attempts}, each up to {span(declared.time_limit)}. "
                f"Lock expires after {span(declared.lock_ttl)}."
            )
        return (
            f"Overlapping runs: {declared.overlap}. Missed runs: {declared.catch_up}. {limits} "
            f"Alarm if no run completes for {span(declared.heartbeat)}."
        )

    @admin.display(description="durations")
    def durations(self, job: ScheduledJob) -> SafeString | str:
        runs = job.runs.filter(outcome__in=JobRun.BEGUN, ended_at__isnull=False)[:MAX_RUNS]
        return draw_durations(
            [(run.duration, f"{utc(run.scheduled_for)}, {run.outcome_label}") for run in reversed(runs)]
        )

    @admin.action(description="Pause", permissions=["operate"])
    def pause(self, request: HttpRequest, queryset: QuerySet[ScheduledJob]) -> None:
        for job in queryset:
            with transaction.atomic():
                paused = control.pause(job=job.name, by=str(request.user.pk))
                if paused:
                    self.log_change(request, job, "Paused.")
            if paused:
                self.message_user(request, f"The job {job} is paused. Its runs are skipped, and its alarm stays on.")
            else:
                self.message_user(request, f"The job {job} is already paused.", messages.WARNING)

    @admin.action(description="Resume", permissions=["operate"])
    def resume(self, request: HttpRequest, queryset: QuerySet[ScheduledJob]) -> None:
        for job in queryset:
            with transaction.atomic():
                resumed = control.resume(job=job.name, by=str(request.user.pk))
                if resumed:
                    self.log_change(request, job, "Resumed.")
            if resumed and job.retired_at:
                self.message_user(request, f"The job {job} is no longer paused. It is done, so no run is planned.")
            elif resumed:
                next_run = _describe_next_slot(job, database.now())
                self.message_user(request, f"The job {job} is active again. Its next run is at {next_run}.")
            else:
                self.message_user(request, f"The job {job} is not paused.", messages.WARNING)

    @admin.action(description="Run now", permissions=["operate"])
    def run_now(self, request: HttpRequest, queryset: QuerySet[ScheduledJob]) -> None:
        for job in queryset:
            declared = load_schedule().get(job.name)
            if declared is None:
                self.message_user(request, f"The running version of the code has no job {job}.", messages.ERROR)
                continue
            with transaction.atomic():
                slot = control.run_now(job=declared, by=str(request.user.pk), now=database.now())
                if slot:
                    self.log_change(request, job, f"Requested the run of {utc(slot)}.")
            self.message_user(request, *_describe_request(job, slot))


def _find_latest(runs: QuerySet[JobRun]) -> dict[str, JobRun]:
    """Returns the latest of these runs for each job's name."""
    latest = runs.filter(job=OuterRef("pk")).order_by("-scheduled_for").values("pk")[:1]
    run_ids = ScheduledJob.objects.values(run_id=Subquery(latest))
    return {run.job_id: run for run in JobRun.objects.filter(pk__in=run_ids)}


def _describe_next_slot(job: ScheduledJob, now: datetime) -> str:
    return DONE if job.retired_at else utc(cron.next_slot(job.cron, now, job.zone))


def _describe_request(job: ScheduledJob, slot: datetime | None) -> tuple[str, int]:
    """Returns the message after “Run now”, and its level. `slot` is None if that run was waiting or running already."""
    heard_since = database.now() - settings.PROCESS_SILENT_AFTER
    if slot is None and job.runs.filter(outcome=JobRun.Outcome.RUNNING).exists():
        return f"The job {job} is already running.", messages.WARNING
    if not Process.objects.filter(kind=Process.Kind.SCHEDULER, beat_at__gte=heard_since).exists():
        command = f"{settings.MANAGE_COMMAND} run_scheduler"
        return f"No scheduler is running, so the run of {job} is waiting. Start one: {command}", messages.WARNING
    if slot is None:
        return f"The job {job} is already waiting for its turn.", messages.WARNING
    return f"The job {job} starts within seconds, as the run of {utc(slot)}.", messages.INFO


@admin.register(JobRun)
class JobRunAdmin(QueueAdmin):
    list_display = ("slot", "job", "result", "took", "progress", "reason")
    list_filter = ("job", "outcome", "origin")
    ordering = ("-scheduled_for", "job")

    def get_fields(self, request: HttpRequest, obj: JobRun | None = None) -> list[Any]:
        return ["asker" if name == "asked_by" else name for name in super().get_fields(request, obj)]

    @admin.display(description="asked by")
    def asker(self, run: JobRun) -> str:
        return username(run.asked_by) if run.asked_by else "–"

    @admin.display(description="scheduled for", ordering="scheduled_for")
    def slot(self, run: JobRun) -> str:
        return utc(run.scheduled_for)

    @admin.display(description="result", ordering="outcome")
    def result(self, run: JobRun) -> str:
        return run.outcome_label + (f", attempt {run.attempt}" if run.attempt > 1 else "")

    @admin.display(description="progress")
    def progress(self, run: JobRun) -> str:
        if run.done is None:
            return "–"
        total = f" of {run.total:,}" if run.total is not None else ""
        return f"{run.done:,}{total}" + "".join(f"; {name} {value}" for name, value in run.counts.items())

    @admin.display(description="duration")
    def took(self, run: JobRun) -> str:
        return span(run.duration) if run.duration is not None else "–"
