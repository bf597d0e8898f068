"""Decides the next step in an incident's life."""

from __future__ import annotations

from datetime import datetime, timedelta
from enum import StrEnum
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from jobs.models import Incident


class IncidentStep(StrEnum):
    SUSPECT = "suspect"  # the condition has not held for long enough to open the incident
    OPEN = "open"
    KEEP = "keep"
    FORGET = "forget"  # the condition ended before the incident opened
    WAIT = "wait"  # the condition ended, but not long enough ago
    CLOSE = "close"


def next_step(
    incident: Incident | None, *, holds: bool, now: datetime, opens_after: timedelta, closes_after: timedelta
) -> IncidentStep:
    """Returns what happens to an incident, or to a condition without one, depending on whether the condition holds."""
    if holds:
        if incident and incident.opened_at:
            return IncidentStep.KEEP
        since = incident.since if incident else now
        return IncidentStep.OPEN if now - since >= opens_after else IncidentStep.SUSPECT
    assert incident is not None, "nothing to end"
    if not incident.opened_at:
        return IncidentStep.FORGET
    return IncidentStep.CLOSE if now - incident.last_true_at >= closes_after else IncidentStep.WAIT
