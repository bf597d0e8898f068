"""Defines dead letters, the decisions about them, and redrives."""

from __future__ import annotations

import json
from typing import Any

from django.contrib.postgres.fields import ArrayField
from django.core.checks import CheckMessage
from django.db import models
from django.db.models import Q
from django.db.models.functions import Now
from django.utils import timezone

from jobs.lib.plurals import count_of
from jobs.lib.time_format import utc
from jobs.messages import read_for_display, task_name


class DeadLetterDecision(models.TextChoices):
    """A decision about a dead letter. A quarantined dead letter needs another decision from a date on."""

    REDRIVE = "redrive", "redriven unchanged"
    READAPT = "readapt", "re-adapted and redriven"
    DISCARD = "discard", "discarded"
    SUPERSEDED = "superseded", "discarded as superseded"
    QUARANTINE = "quarantine", "quarantined"


class RedriveOutcome(models.TextChoices):
    """The outcome of a redriven dead letter. QUEUED and SENT are not final."""

    QUEUED = "queued", "not sent yet"
    SENT = "sent", "sent, not processed yet"
    APPLIED = "applied", "processed"
    OLDER = "older", "processed after newer data"
    SUPPRESSED = "suppressed", "skipped, processed before"
    FAILED_AGAIN = "failed_again", "failed again"
    REFUSED = "refused", "not sent, would fail again"


class Redrive(models.Model):
    """A selection of dead letters that the subscription `dead-letter-redrive` sends again, at a limited rate."""

    class State(models.TextChoices):
        RUNNING = "running", "running"
        STOPPED = "stopped", "stopped"
        DONE = "done", "done"

    id = models.BigAutoField(primary_key=True)
    kind = models.CharField(
        max_length=10, choices=[(d.value, d.label) for d in (DeadLetterDecision.REDRIVE, DeadLetterDecision.READAPT)]
    )
    selection = models.TextField(help_text="The dead letters that were selected.")
    total = models.PositiveIntegerField()
    rate_per_second = models.PositiveSmallIntegerField()
    stop_share = models.FloatField(help_text="It stops when more than this share fails again. 0.1 means 10%.")
    by = models.TextField()
    note = models.TextField()
    told = models.TextField(db_default="", help_text="Who agreed that old messages may be processed a second time.")
    state = models.CharField(max_length=10, choices=State, db_default=State.RUNNING.value)
    counts = models.JSONField(default=dict, help_text="The number of dead letters by result, after the last step.")
    created_at = models.DateTimeField(db_default=Now())
    next_at = models.DateTimeField(db_default=Now(), help_text="When the next step may start.")
    stop_asked_by = models.TextField(db_default="")
    stopped_because = models.TextField(db_default="")
    ended_at = models.DateTimeField(null=True, help_text="When the last message was finished.")

    class Meta:
        db_table = "jobs_redrive"
        ordering = ("-id",)

    def __str__(self) -> str:
        return f"redrive {self.pk}"

    @property
    def settled(self) -> int:
        return sum(count for outcome, count in self.counts.items() if outcome not in ("queued", "sent"))

    @property
    def progress(self) -> str:
        """Describes the results so far: “341 dead letters: 328 processed; 13 failed again”."""
        if self.total and self.counts.get(RedriveOutcome.REFUSED) == self.total:
            return f"{count_of(self.total, 'dead letter')}: none can pass, so nothing was sent"
        results = [f"{self.counts[each]:,} {each.label}" for each in RedriveOutcome if self.counts.get(each)]
        if self.state == self.State.STOPPED and (released := self.total - sum(self.counts.values())):
            results.append(f"{released:,} not reached before the stop")
        return f"{count_of(self.total, 'dead letter')}: {'; '.join(results) or 'not sent yet'}"


class _BodyField(models.JSONField):  # type: ignore[type-arg]
    """The body of a dead letter, which may have become one because nobody can parse it."""

    def from_db_value(self, value: str | None, expression: Any, connection: Any) -> Any:
        return None if value is None else read_for_display(value, json.loads)

    def deconstruct(self) -> Any:
        name, _, args, kwargs = super().deconstruct()
        return name, "django.db.models.JSONField", args, kwargs


class DeadLetter(models.Model):
    """A delivery that failed for good and is not retried automatically. It is deleted only after a decision.

    Input that could not be published, such as an unreadable webhook, is a dead letter without a `message_id`. Its
    `subscription_name` is that of the component that received it.
    """

    class Cause(models.TextChoices):
        PERMANENT = "permanent", "The message cannot be processed as it is"
        EXHAUSTED = "exhausted", "Every attempt failed"
        WORKER_CRASH = "worker_crash", "The worker crashed on every attempt"

    id = models.BigAutoField(primary_key=True)
    subscription_name = models.CharField("subscription", max_length=80)
    message_id = models.BigIntegerField(null=True, blank=True, help_text="Empty if the message could not be published.")
    event_id = models.TextField()
    message_type = models.TextField()
    key = models.TextField()
    body = _BodyField()
    attributes = models.JSONField()
    cause = models.CharField(max_length=20, choices=Cause)
    error_class = models.TextField()
    reason = models.TextField()
    traceback = models.TextField(blank=True)
    failures = models.JSONField(default=list, help_text="Each failed attempt: time, worker, error class and reason.")
    receive_count = models.SmallIntegerField()
    published_at = models.DateTimeField()
    first_received_at = models.DateTimeField(null=True)
    dead_lettered_at = models.DateTimeField(db_default=Now())
    origin = models.TextField(db_default="", help_text="Who sent it, for example a customer.")
    fingerprint = models.CharField(
        max_length=16, db_default="", help_text="Dead letters with the same error have the same fingerprint."
    )
    generation = models.PositiveSmallIntegerField(db_default=0, help_text="The number of earlier redrives.")

    decision = models.CharField(max_length=10, choices=DeadLetterDecision, blank=True, db_default="")
    decided_at = models.DateTimeField(null=True)
    decided_by = models.TextField(db_default="")
    note = models.TextField(db_default="", help_text="The reason for the decision.")
    waits_from = models.DateTimeField(
        null=True,
        db_default=Now(),
        help_text="Since when it needs a decision, or from when on. Empty if decided.",
    )
    assigned_to = models.TextField(db_default="")
    redrive = models.ForeignKey(
        Redrive, null=True, on_delete=models.PROTECT, related_name="dead_letters", db_index=False
    )
    outcome = models.CharField(max_length=12, choices=RedriveOutcome, blank=True, db_default="")
    older = models.BooleanField(db_default=False, help_text="Newer data had been processed when it was redriven.")
    sent_at = models.DateTimeField(null=True)
    settled_at = models.DateTimeField(null=True)
    before_redrive = models.JSONField(null=True, help_text="The decision that it gets back if its redrive is stopped.")

    class Meta:
        db_table = "jobs_deadletter"
        ordering = ("-id",)
        permissions = (
            ("redrive_deadletter", "Can redrive dead letters as they are"),
            ("readapt_deadletter", "Can re-adapt and redrive dead letters"),
            ("discard_deadletter", "Can discard dead letters"),
            ("quarantine_deadletter", "Can quarantine dead letters"),
            ("assign_deadletter", "Can assign dead letters"),
            ("comment_deadletter", "Can comment on dead letters"),
        )
        indexes = (
            # The pages of the list, and retention.
            models.Index(name="jobs_deadletter_age", fields=["dead_lettered_at", "id"]),
            models.Index(name="jobs_deadletter_kind", fields=["fingerprint", "dead_lettered_at", "id"]),
            models.Index(name="jobs_deadletter_origin", fields=["origin", "dead_lettered_at", "id"]),
            models.Index(name="jobs_deadletter_sub", fields=["subscription_name", "dead_lettered_at", "id"]),
            # The history of an event, and the previous dead letter of a message that is dead-lettered again.
            models.Index(name="jobs_deadletter_event", fields=["event_id"]),
            # The alarms: since when the oldest dead letter needs a decision. Also the quarantined ones.
            models.Index(
                name="jobs_deadletter_waits",
                fields=["subscription_name", "waits_from"],
                condition=Q(waits_from__isnull=False),
            ),
            # A redrive's next batch, and its counts.
            models.Index(
                name="jobs_deadletter_redrive",
                fields=["redrive", "outcome", "id"],
                condition=Q(redrive__isnull=False),
            ),
        )
        constraints = (
            models.CheckConstraint(name="jobs_deadletter_received", condition=Q(receive_count__gte=1)),
            models.CheckConstraint(
                name="jobs_deadletter_decided",
                condition=Q(decision__in=["", "quarantine"], waits_from__isnull=False)
                | (Q(waits_from=None) & ~Q(decision__in=["", "quarantine"])),
            ),
            models.CheckConstraint(
                name="jobs_deadletter_by_somebody",
                condition=Q(decision="") | (Q(decided_at__isnull=False) & ~Q(decided_by="") & ~Q(note="")),
            ),
            models.CheckConstraint(
                name="jobs_deadletter_outcome",
                condition=Q(outcome="") | Q(redrive__isnull=False),
            ),
        )

    def __str__(self) -> str:
        return f"{self.event_id} for {self.subscription_name}: {self.cause}"

    @property
    def is_quarantined(self) -> bool:
        """Returns whether it has a quarantine that has not ended."""
        if self.decision != DeadLetterDecision.QUARANTINE or self.waits_from is None:
            return False
        return self.waits_from > timezone.now()

    @property
    def state(self) -> str:
        """Describes its decision for lists: “discarded”, “quarantined until …”, or "" if it needs one."""
        if self.waits_from is None:
            return self.get_decision_display()
        return f"quarantined until {utc(self.waits_from)}" if self.is_quarantined else ""

    @property
    def task(self) -> str:
        """Returns the path of the task that failed, or "" for any other message."""
        return task_name(self.message_type, self.body)


class DeadLetterCount(models.Model):
    """The number of dead letters by fingerprint, hour and origin, and how many of them are undecided.

    Triggers on jobs_deadletter update it in the transaction of each change, so that pages need not count the dead
    letters.
    """

    pk = models.CompositePrimaryKey("fingerprint", "hour", "origin")
    fingerprint = models.CharField(max_length=16)
    hour = models.DateTimeField()
    origin = models.TextField()
    total = models.IntegerField(db_column="letters")
    waiting = models.IntegerField()

    class Meta:
        db_table = "jobs_deadletter_tally"

    def __str__(self) -> str:
        return f"{self.fingerprint} {self.hour}: {self.total}"


class _IdsField(ArrayField):  # type: ignore[type-arg]
    """An array that works without django.contrib.postgres in INSTALLED_APPS, which Django 6 asks for."""

    def check(self, **kwargs: Any) -> list[CheckMessage]:
        return [message for message in super().check(**kwargs) if message.id != "postgres.E005"]

    def deconstruct(self) -> Any:
        name, _, args, kwargs = super().deconstruct()
        return name, "django.contrib.postgres.fields.ArrayField", args, kwargs


class AuditEntry(models.Model):
    """An action of an operator. Triggers refuse to change or delete a row (see the first migration)."""

    id = models.BigAutoField(primary_key=True)
    at = models.DateTimeField()
    by = models.TextField()
    action = models.CharField(max_length=20)
    selection = models.TextField()
    dead_letter_ids = _IdsField(models.BigIntegerField(), db_column="letter_ids")
    note = models.TextField()
    details = models.JSONField()

    class Meta:
        managed = False
        db_table = "jobs_audit"
        select_on_save = True  # or `loaddata` would first try an UPDATE
        ordering = ("-id",)
        verbose_name_plural = "audit entries"

    def __str__(self) -> str:
        return f"{self.action}: {self.subject}" if self.subject else self.action

    @property
    def subject(self) -> str:
        """Returns what the action was about. Some stored stops name their redrive only in their details."""
        if self.action == "stop" and not self.selection:
            return f"redrive {self.details['redrive']}"
        return self.selection
