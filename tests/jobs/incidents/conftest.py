"""The monitor at a simulated time: it checks every 15 seconds, and a test says which processes run."""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime, timedelta
from typing import Any

import pytest
from django.core import mail
from django.db import connection

from jobs.incidents import monitor
from jobs.incidents.monitor import Monitor
from jobs.incidents.snapshot import MetricsSnapshot
from jobs.lib import database
from jobs.models import Incident, IncidentNotification
from tests.jobs.conftest import queue_db, send
from tests.jobs.metrics.conftest import counting

__all__ = ["counting", "queue_db", "send"]
STEP = timedelta(seconds=15)


class WatchedSite:
    """`running`: the kinds of processes that give a sign of life."""

    def __init__(self) -> None:
        self.now = database.now()
        self.running = {"worker", "scheduler", "watchman"}
        self._last_heartbeats: dict[str, datetime] = {}
        self.monitor = Monitor(owner="host:2")

    def last_heartbeats(self) -> dict[str, datetime]:
        self._last_heartbeats |= dict.fromkeys(self.running, self.now)
        return self._last_heartbeats

    def monitor_for(self, **time: float) -> None:
        """Lets so much time pass, in at most 8 steps of 15 seconds or longer."""
        time_left = timedelta(**time)
        step = max(STEP, time_left / 8)
        until = self.now + time_left
        while self.now < until:
            self.now += step
            self.monitor.step(self.now)

    @property
    def subjects(self) -> list[str]:
        """The emails that came, by subject."""
        return [message.subject for message in mail.outbox]


@pytest.fixture
def site(
    queue_db: None, counting: Callable[[], MetricsSnapshot], settings: Any, monkeypatch: pytest.MonkeyPatch
) -> WatchedSite:
    settings.ALARM_MAIL_TO = ["ops@winecellar.example"]
    with connection.cursor() as cursor:
        cursor.execute("TRUNCATE jobs_notice, jobs_incident, jobs_deadletter CASCADE")
    assert not Incident.objects.exists()
    assert not IncidentNotification.objects.exists()
    made = WatchedSite()
    monkeypatch.setattr(f"{settings.HOOKS}.MAY_BE_OFF", False, raising=False)  # a server
    monkeypatch.setattr(monitor, "load_schedule", dict)
    monkeypatch.setattr(monitor, "last_heartbeats", made.last_heartbeats)
    return made
