"""Defines which emails a person gets, and which addresses get none."""

from __future__ import annotations

from django.conf import settings
from django.db import models
from django.db.models import Q
from django.db.models.functions import Now


class EmailPreference(models.Model):
    """Which emails a person gets, and how often. Without a row: all of them, immediately."""

    class Frequency(models.TextChoices):
        IMMEDIATE = "immediate", "Immediately"
        DAILY = "daily", "Daily at 8 AM"
        WEEKLY = "weekly", "Weekly, on Mondays"

    user = models.OneToOneField(
        settings.AUTH_USER_MODEL, on_delete=models.CASCADE, primary_key=True, related_name="email_preference"
    )
    alerts_off_at = models.DateTimeField(
        null=True, blank=True, help_text="Since when alert emails are off. Empty if they are on."
    )
    digest_off_at = models.DateTimeField(
        null=True, blank=True, help_text="Since when weekly emails are off. Empty if they are on."
    )
    frequency = models.CharField(
        max_length=10,
        choices=Frequency,
        default=Frequency.IMMEDIATE,
        db_default="immediate",
        help_text="How often alert emails are sent.",
    )

    class Meta:
        db_table = "alerts_mailwish"
        verbose_name = "email preference"
        verbose_name_plural = "mail wishes"  # its key in the export of personal data

    def __str__(self) -> str:
        return f"email preferences of {self.user_id}"


class UnsubscribeKey(models.Model):
    """A key of unsubscribe links from before SECRET_KEY was replaced. It works for these links only."""

    sha256 = models.CharField(max_length=64, unique=True, help_text="The hash of the key.")
    sealed_key = models.TextField()
    created_at = models.DateTimeField(db_default=Now())

    def __str__(self) -> str:
        return f"unsubscribe key {self.pk}"


class Suppression(models.Model):
    """An email address that gets no emails about alerts, after a permanent bounce or a complaint.

    It ends when the person changes the address or says that it works again.
    """

    class Reason(models.TextChoices):
        BOUNCED = "bounced", "emails bounced"
        COMPLAINED = "complained", "an email was reported as spam"

    user = models.OneToOneField(
        settings.AUTH_USER_MODEL, on_delete=models.CASCADE, primary_key=True, related_name="mail_suppression"
    )
    address = models.EmailField()
    why = models.CharField("reason", max_length=10, choices=Reason)
    since = models.DateTimeField()
    # The provider's id of the report, which may arrive twice; empty if it has none.
    event_id = models.CharField(max_length=200, blank=True)
    lifted_at = models.DateTimeField(null=True, blank=True, help_text="When emails to the address were allowed again.")
    lift_again_at = models.DateTimeField(
        null=True, blank=True, help_text="The owner can allow emails again from this time on."
    )

    class Meta:
        constraints = (
            models.CheckConstraint(
                name="alerts_suppression_lifted_later",
                condition=Q(lifted_at__isnull=True) | Q(lifted_at__gte=models.F("since")),
            ),
        )

    def __str__(self) -> str:
        return f"{self.user_id}: {self.why}"
