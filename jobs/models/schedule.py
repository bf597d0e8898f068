"""Defines scheduled jobs, their runs and locks, and running processes.

Only jobs/scheduler/store/ and jobs/processes/registry.py write them.
"""

from __future__ import annotations

from datetime import datetime, timedelta
from typing import ClassVar

from django.db import models
from django.db.models import Q
from django.db.models.functions import Now

from jobs.conf import settings
from jobs.slots import SlotOrigin, SlotOutcome


class ScheduledJob(models.Model):
    """A declared Job. Each migrate updates `cron` and `zone` from the code."""

    name = models.SlugField(primary_key=True, max_length=60)
    cron = models.CharField(max_length=100)
    zone = models.TextField("time zone", db_default="UTC")
    first_seen_at = models.DateTimeField(help_text="Earlier times are not caught up.")
    noted_until = models.DateTimeField("planned until", help_text="All times up to this one are planned.")
    paused_at = models.DateTimeField(null=True)
    retired_at = models.DateTimeField(null=True, help_text="When the job was removed from the code, or was done.")

    class Meta:
        db_table = "jobs_job"
        ordering = ("name",)
        constraints = (
            models.CheckConstraint(name="jobs_job_noted", condition=Q(noted_until__gte=models.F("first_seen_at"))),
        )

    def __str__(self) -> str:
        return self.name


class JobLock(models.Model):
    """The lock of a job, free without a token. Tokens are never reused, so a process with an old one cannot commit."""

    job = models.OneToOneField(ScheduledJob, models.PROTECT, primary_key=True, db_column="job", related_name="lock")
    token = models.BigIntegerField(null=True)
    owner = models.TextField(blank=True)
    run = models.ForeignKey("jobs.JobRun", models.PROTECT, null=True, db_index=False, related_name="+")
    taken_at = models.DateTimeField(null=True)
    expires_at = models.DateTimeField(null=True)

    class Meta:
        db_table = "jobs_lock"
        constraints = (
            models.CheckConstraint(
                name="jobs_lock_held_or_free",
                condition=Q(token=None, run=None, taken_at=None, expires_at=None, owner="")
                | (Q(token__isnull=False, run__isnull=False, taken_at__isnull=False) & Q(expires_at__isnull=False)),
            ),
        )

    def __str__(self) -> str:
        return f"{self.job_id}: {self.owner or 'free'}"


class JobRun(models.Model):
    """A nominal time of a job, and its outcome."""

    class Outcome(models.TextChoices):
        WAITING = SlotOutcome.WAITING.value, "waiting"
        RUNNING = SlotOutcome.RUNNING.value, "running"
        RAN = SlotOutcome.RAN.value, "ran"
        FAILED = SlotOutcome.FAILED.value, "failed"
        CRASHED = SlotOutcome.CRASHED.value, "crashed"
        SKIPPED = SlotOutcome.SKIPPED.value, "skipped, because the previous run was still running"
        MISSED = SlotOutcome.MISSED.value, "missed and skipped"
        PAUSED = SlotOutcome.PAUSED.value, "skipped, because the job was paused"

    class Origin(models.TextChoices):
        SLOT = SlotOrigin.SLOT.value, "scheduled"
        CAUGHT_UP = SlotOrigin.CAUGHT_UP.value, "caught up after a missed time"
        BY_HAND = SlotOrigin.BY_HAND.value, "started manually"

    id = models.BigAutoField(primary_key=True)
    job = models.ForeignKey(ScheduledJob, models.PROTECT, db_column="job", db_index=False, related_name="runs")
    scheduled_for = models.DateTimeField(help_text="The time in the schedule.")
    outcome = models.CharField(max_length=10, choices=Outcome)
    origin = models.CharField(max_length=10, choices=Origin)
    reason = models.TextField(blank=True)
    error_class = models.TextField(blank=True)
    asked_by = models.TextField(blank=True, help_text="Who started it, if a person did.")
    attempt = models.SmallIntegerField(default=0)
    due_at = models.DateTimeField(db_default=Now(), help_text="When it may start. After a failure it waits.")
    noted_at = models.DateTimeField(db_default=Now())
    started_at = models.DateTimeField(null=True)
    ended_at = models.DateTimeField(null=True)
    token = models.BigIntegerField(null=True)
    owner = models.TextField(blank=True)
    done = models.BigIntegerField(null=True)
    total = models.BigIntegerField(null=True)
    counts = models.JSONField(default=dict)
    task_id = models.TextField("task", blank=True, db_default="", help_text="The task that this run has enqueued.")
    earlier = models.JSONField(default=list, help_text="The earlier attempts: time and result.")

    BEGUN: ClassVar = (Outcome.RUNNING, Outcome.RAN, Outcome.FAILED, Outcome.CRASHED)

    class Meta:
        db_table = "jobs_run"
        ordering = ("-scheduled_for", "job")
        constraints = (
            models.UniqueConstraint(name="jobs_run_one_per_slot", fields=("job", "scheduled_for")),
            models.UniqueConstraint(name="jobs_run_one_running", fields=("job",), condition=Q(outcome="running")),
            models.CheckConstraint(
                name="jobs_run_under_way_or_ended",
                condition=Q(outcome__in=("waiting", "running"), ended_at=None)
                | (~Q(outcome__in=("waiting", "running")) & Q(ended_at__isnull=False)),
            ),
            models.CheckConstraint(
                name="jobs_run_begun",
                condition=Q(
                    outcome__in=("running", "ran", "failed", "crashed"), started_at__isnull=False, attempt__gte=1
                )
                | (~Q(outcome__in=("running", "ran", "failed", "crashed")) & Q(started_at=None)),
            ),
            models.CheckConstraint(
                name="jobs_run_token_while_running",
                condition=Q(outcome="running", token__isnull=False) | (~Q(outcome="running") & Q(token=None)),
            ),
            models.CheckConstraint(
                name="jobs_run_known_words",
                condition=Q(
                    outcome__in=("waiting", "running", "ran", "failed", "crashed", "skipped", "missed", "paused"),
                    origin__in=("slot", "caught_up", "by_hand"),
                ),
            ),
        )
        indexes = (
            # The runs that may start, queried every few seconds.
            models.Index(name="jobs_run_waiting", fields=["job", "due_at"], condition=Q(outcome="waiting")),
            # The last success of each job, for the alarms, and its usual duration.
            models.Index(name="jobs_run_ran", fields=["job", "-ended_at"], condition=Q(outcome="ran")),
        )

    def __str__(self) -> str:
        return f"{self.job_id} of {self.scheduled_for:%Y-%m-%d %H:%M} UTC"

    @property
    def outcome_label(self) -> str:
        """Describes the outcome: “ran”, “ran (started manually)”."""
        return self.get_outcome_display() + (
            "" if self.origin == self.Origin.SLOT else f" ({self.get_origin_display()})"
        )

    @property
    def duration(self) -> timedelta | None:
        return self.ended_at - self.started_at if self.started_at and self.ended_at else None


class Process(models.Model):
    """A scheduler, a monitor (`run_watchman`) or a worker, with its last heartbeat."""

    class Kind(models.TextChoices):
        SCHEDULER = "scheduler", "scheduler"
        MONITOR = "watchman", "monitor"
        WORKER = "worker", "worker"

    pk = models.CompositePrimaryKey("kind", "owner")
    kind = models.CharField(max_length=10, choices=Kind)
    owner = models.TextField(help_text="The host and the process ID.")
    started_at = models.DateTimeField()
    beat_at = models.DateTimeField()
    facts = models.JSONField(default=dict, db_default={}, help_text="For a worker: the batches that it is processing.")
    number = models.IntegerField(null=True, help_text="For a worker: the number that identifies its leases.")

    class Meta:
        db_table = "jobs_process"

    def __str__(self) -> str:
        return f"{self.kind} {self.owner}"

    @property
    def host(self) -> str:
        return self.owner.rpartition(":")[0]

    @classmethod
    def is_worker_running(cls, now: datetime) -> bool:
        return cls.objects.filter(kind=cls.Kind.WORKER, beat_at__gte=now - settings.WORKER_MISSING_AFTER).exists()
