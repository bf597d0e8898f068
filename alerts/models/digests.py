"""Defines the weekly emails."""

from __future__ import annotations

from django.conf import settings
from django.db import models
from django.db.models import Q


class DigestWeek(models.Model):
    """The progress of a week's digests, from which an interrupted run continues."""

    monday = models.DateField(primary_key=True)
    done_to = models.BigIntegerField(default=0, help_text="People up to this ID are done.")

    def __str__(self) -> str:
        return f"week of {self.monday}"


class Digest(models.Model):
    """A person's weekly email. Has everything that the email says. People without news have none."""

    class State(models.TextChoices):
        QUEUED = "queued", "sending"
        SENT = "sent", "sent"
        REFUSED = "refused", "not sent, because the address does not accept email"
        UNWANTED = "unwanted", "not sent, because it was no longer needed"

    user = models.ForeignKey(settings.AUTH_USER_MODEL, on_delete=models.CASCADE, related_name="digests", db_index=False)
    monday = models.DateField(
        help_text="The summary covers the week, or the day, before this day. A Monday, if it is a week."
    )
    days = models.PositiveSmallIntegerField(default=7, db_default=7, help_text="7, or 1 for a daily summary of alerts.")
    facts = models.JSONField(help_text="The content of the summary.")
    state = models.CharField(max_length=10, choices=State, default=State.QUEUED)
    open_attempts = models.PositiveSmallIntegerField(
        default=0, db_default=0, help_text="The attempts to send it whose outcome is not known."
    )
    created_at = models.DateTimeField()
    settled_at = models.DateTimeField(null=True)
    is_only_stored = models.BooleanField(null=True, help_text="Whether the site had no provider to send its email.")
    read_at = models.DateTimeField(null=True)

    class Meta:
        ordering = ("-monday",)
        constraints = (
            models.UniqueConstraint(name="alerts_digest_identity", fields=["user", "monday", "days"]),
            models.CheckConstraint(
                name="alerts_digest_settled", condition=Q(state="queued") ^ Q(settled_at__isnull=False)
            ),
        )

    def __str__(self) -> str:
        return f"{self.user_id} {self.monday}: {self.state}"
