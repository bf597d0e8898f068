"""Erases what names a person by their email address alone, and so is not deleted with their account."""

from __future__ import annotations

from alerts.models import PendingAlert


def delete_pending_alerts(*, user_id: int, email: str) -> None:
    """Deletes the alerts that the person asked for as a visitor and never activated."""
    PendingAlert.objects.filter(email__iexact=email).delete()
