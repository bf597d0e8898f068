"""Groups conditions under the one that causes them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, TypeVar

from jobs.downtime import DATABASE_UNAVAILABLE, SITE_WAS_OFF
from jobs.incidents.alarms import CLOCK_WAS_AHEAD, DATABASE_ALARMS, Alarm, Condition, Severity

if TYPE_CHECKING:
    from jobs.models import Incident


Problem = TypeVar("Problem", "Condition", "Incident")


def find_cause(found: Condition, others: Iterable[Problem], alarms: Mapping[str, Alarm]) -> Problem | None:
    """Returns which of the other problems explains a condition, the first in the list of alarms if several do.

    A warning never explains an urgent alarm, which would not reach the person on call. Only SITE_WAS_OFF does, for a
    limited time.
    """
    order = {name: position for position, name in enumerate(alarms)}
    causes = [other for other in others if _explains(other, found, alarms)]
    return min(causes, key=lambda cause: order.get(cause.alarm, len(order)), default=None)


def _explains(other: Condition | Incident, found: Condition, alarms: Mapping[str, Alarm]) -> bool:
    if (other.alarm, other.subject) == (found.alarm, found.subject):
        return False
    if found.alarm == CLOCK_WAS_AHEAD:
        return False  # an outage that was noted by the wrong clock stays open until that time
    if other.alarm == SITE_WAS_OFF:
        return _follows_from_downtime(found, alarms.get(found.alarm))
    if other.severity != Severity.PAGE and found.severity == Severity.PAGE:
        return False
    if other.alarm == DATABASE_UNAVAILABLE:
        return True
    if other.alarm == found.alarm:
        return other.subject in found.depends_on - {found.subject}
    known = alarms.get(found.alarm)
    is_cause = other.alarm in (known.symptom_of if known else ())
    is_later_stage = other.alarm in alarms and alarms[other.alarm].continues == found.alarm
    return (is_cause or is_later_stage) and other.subject in {found.subject, *found.depends_on}


def _follows_from_downtime(found: Condition, alarm: Alarm | None) -> bool:
    """Returns whether a downtime explains a condition.

    It explains warnings, and what a missing worker or scheduler explains, unless that is about the set-up. A computer
    may also wake before its network, and with a transaction that was open when it fell asleep.
    """
    if found.alarm in {"provider-away", "horizon-held"}:
        return True
    if found.alarm in {*DATABASE_ALARMS, "check-failing", "subscription-unserved"}:
        return False
    causes = alarm.symptom_of if alarm else ()
    return found.severity == Severity.WARN or "no-worker" in causes or "scheduler-silent" in causes


def group_conditions(
    conditions: Sequence[Condition], alarms: Mapping[str, Alarm]
) -> list[tuple[Condition, list[Condition]]]:
    """Returns each condition that no other one explains, with its symptoms."""
    causes = {id(found): find_cause(found, conditions, alarms) for found in conditions}
    symptoms: dict[int, list[Condition]] = {id(found): [] for found in conditions if causes[id(found)] is None}
    for found in conditions:
        root = found
        while cause := causes[id(root)]:
            root = cause
        if root is not found:
            symptoms[id(root)].append(found)
    return [(found, symptoms[id(found)]) for found in conditions if id(found) in symptoms]
