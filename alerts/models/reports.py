"""Defines the progress of a report that takes several transactions."""

from __future__ import annotations

from django.contrib.postgres.fields import ArrayField
from django.db import models


class ReportDraft(models.Model):
    """A person's report while it takes its notifications (report/drafts.py). Its last part deletes it.

    The owner is no foreign key, since that would lock the user after their alerts.
    """

    owner_id = models.BigIntegerField()
    merchant_ids = ArrayField(models.TextField(), default=list)

    # How things stood when it began. That decides which notifications belong to it.
    began_at = models.DateTimeField()
    last_notification_id = models.BigIntegerField()
    matched_until = models.DateTimeField(null=True, help_text="When the oldest unmatched message was published.")
    pending_alert_ids = ArrayField(models.BigIntegerField(), default=list, help_text="Those still being checked.")

    # What it has taken so far.
    continued_at = models.DateTimeField()
    last_wine_id = models.TextField(default="")
    wine_count = models.IntegerField(default=0)
    wines_by_alert = models.JSONField(default=list, help_text="Pairs of an alert's ID and its number of wines.")
    wine_groups = models.JSONField(default=list, db_default=[], help_text="Its wines, as report/counting.py has them.")
    chosen_ids = ArrayField(models.BigIntegerField(), default=list, help_text="The best notifications.")

    class Meta:
        default_permissions = ()

    def __str__(self) -> str:
        return f"{self.wine_count} wines for user {self.owner_id}"
