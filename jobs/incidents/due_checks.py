"""Chooses the health checks for a step of the monitor, so that those that can wait cost an idle site little.

Guarantee: a check is left out only while it has found nothing and has no incident. So incidents are updated and closed
as if every check ran in every step.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from datetime import datetime, timedelta

from jobs.conf import settings
from jobs.incidents.alarms import CHECK_ALARMS, Condition, HealthCheck
from jobs.lib.database import finishes_in_time
from jobs.models import Incident

LONGEST_WAIT = timedelta(minutes=5)


class DueChecks:
    """Remembers for one monitor when each alarm was last found not to hold."""

    def __init__(self) -> None:
        self._passed_at: dict[str, datetime] = {}

    def select(self, checks: list[HealthCheck], now: datetime) -> list[HealthCheck]:
        waiting = [check for check in checks if check.can_wait and self._has_passed_lately(check, now)]
        if not waiting:
            return checks
        # Another monitor or the scheduled job may have found something since.
        alarms = _read_alarms_with_incidents()
        if alarms is None or alarms.intersection(CHECK_ALARMS):
            return checks
        return [check for check in checks if check not in waiting or alarms.intersection(check.alarms)]

    def note_results(self, conditions: Iterable[Condition], checked: Collection[str], now: datetime) -> None:
        self._passed_at |= dict.fromkeys(checked, now)
        for found in conditions:
            self._passed_at.pop(found.alarm, None)

    def _has_passed_lately(self, check: HealthCheck, now: datetime) -> bool:
        times = [self._passed_at.get(alarm) for alarm in check.alarms]
        return all(time and time <= now < time + LONGEST_WAIT for time in times)


def _read_alarms_with_incidents() -> set[str] | None:
    """Returns the alarms that have an unclosed incident, or None if those cannot be read in time."""
    unclosed = Incident.objects.filter(closed_at=None).values_list("alarm", flat=True)
    alarms: set[str] = set()
    is_read = finishes_in_time("read incidents", lambda: alarms.update(unclosed), limit=settings.MONITORING_TIME_LIMIT)
    return alarms if is_read else None
