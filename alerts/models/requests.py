"""Defines the requests for alerts that still wait for a confirmation."""

from __future__ import annotations

from django.conf import settings
from django.db import models

from alerts.models.alerts import Alert
from alerts.models.fields import money
from pricing.models import PriceSource, Wine


class PendingAlert(models.Model):
    """An alert that a visitor asked for by email address. The link in the email creates it; unused, it is deleted."""

    email = models.EmailField()
    wine = models.ForeignKey(Wine, on_delete=models.CASCADE, null=True, related_name="+")  # none for a search
    fields = models.JSONField(help_text="The fields of the form, as the visitor filled them in.")
    time_zone = models.CharField(max_length=60, blank=True)
    nonce = models.CharField(
        max_length=32, db_default="", help_text="Binds the link to this row. Empty if the link is not bound."
    )
    created_at = models.DateTimeField(db_index=True)

    def __str__(self) -> str:
        return f"pending alert {self.pk}"


class PageRequest(models.Model):
    """A user's request for an alert for the bottle on a page. The alert is created when they confirm the bottle."""

    user = models.ForeignKey(settings.AUTH_USER_MODEL, on_delete=models.CASCADE, related_name="page_requests")
    source = models.ForeignKey(PriceSource, on_delete=models.CASCADE, related_name="requests")
    target = money(null=True, blank=True, help_text="Empty for any lower price.")
    currency = models.CharField(max_length=3)
    alert = models.ForeignKey(Alert, on_delete=models.CASCADE, null=True, related_name="+")
    error = models.TextField(blank=True, db_default="", help_text="Why the alert was refused.")
    created_at = models.DateTimeField(db_index=True)

    def __str__(self) -> str:
        return f"request {self.pk} for {self.source}"
