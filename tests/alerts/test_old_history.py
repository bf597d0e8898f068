"""Tests that decisions and summaries do not pile up."""

from datetime import timedelta
from typing import Any
from unittest.mock import MagicMock

import pytest
from django.utils import timezone

from alerts import scheduled_jobs
from alerts.models import Decision, Digest
from tests.helpers.cast import alert


@pytest.mark.django_db
def test_decisions_and_summaries_outlive_the_message_log_and_then_go(
    settings: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(scheduled_jobs, "ROWS_AT_ONCE", 2)
    watched = alert()
    for days in (90, 60, 32, 30, 0):
        at = timezone.now() - settings.MESSAGE_RETENTION - timedelta(days=days)
        Decision.objects.create(alert=watched, event_id=str(days), outcome="not_mailed", decided_at=at)
        Digest.objects.create(user=watched.user, monday=at.date(), days=1, facts={"days": days}, created_at=at)
    scheduled_jobs.purge_history(MagicMock())
    assert {row.event_id for row in Decision.objects.all()} == {"30", "0"}
    assert {row.facts["days"] for row in Digest.objects.all()} == {30, 0}
