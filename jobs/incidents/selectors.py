"""Reads incidents for emails and pages."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime

from django.db.models import F, Max, Q, QuerySet

from jobs.conf import settings
from jobs.dead_letters import store as dead_letters_store
from jobs.downtime import SITE_WAS_OFF
from jobs.incidents.alarms import CHECK_ALARMS
from jobs.incidents.runbooks import all_alarms, select_dead_letters
from jobs.lib.time_format import utc
from jobs.models import Incident, Process

UNDECIDED_ALARMS = ("dead-letters-waiting", "dead-letters-undecided", "dead-letters-overdue")


def open_incidents() -> QuerySet[Incident]:
    """Returns the open incidents that are not part of another one."""
    return Incident.objects.filter(closed_at=None, opened_at__isnull=False, cause=None)


def list_unheard() -> list[Incident]:
    """Returns the urgent incidents that nobody has acknowledged, and of whose notifications none has been sent.

    A site that names no recipient has no notifications, and so no such incidents.
    """
    urgent = open_incidents().filter(severity=Incident.Severity.PAGE, acknowledged_at=None)
    unheard = urgent.filter(notified_at=None, notifications__isnull=False)
    return list(unheard.distinct().order_by("pk"))


def describe_unheard(incident: Incident) -> str:
    text = f"The urgent incident {incident.pk}, “{incident}”, has reached nobody: its alarm could not be sent."
    if settings.MONITOR_PING_URL:
        text += " The monitor has stopped its pings, so that the outside monitor notifies you."
    return text


def list_symptoms(incident: Incident) -> list[Incident]:
    """Returns the symptoms, the open ones first. Leaves out earlier stages of the incident and of those listed."""
    symptoms = list(incident.symptoms.order_by(F("closed_at").asc(nulls_first=True), "id"))
    earlier = {(all_alarms()[s.alarm].continues, s.subject) for s in (incident, *symptoms) if s.alarm in all_alarms()}
    return [symptom for symptom in symptoms if (symptom.alarm, symptom.subject) not in earlier]


def name_symptom(symptom: Incident, *, of: Incident) -> str:
    """Returns the title of a symptom, or its subject alone if it is the same problem elsewhere."""
    return symptom.subject if symptom.alarm == of.alarm else str(symptom)


@dataclass(frozen=True)
class CurrentState:
    """The problem of an incident as it is now. `Incident.summary` is as of the last check that found it."""

    description: str
    is_over: bool


def last_checked_at() -> datetime | None:
    """Returns when the monitor last checked everything, or None if it cannot."""
    if Incident.objects.filter(alarm__in=CHECK_ALARMS, closed_at=None).exists():
        return None
    beat_at: datetime | None = Process.objects.filter(kind="watchman").aggregate(last=Max("beat_at"))["last"]
    return beat_at


def current_state(incident: Incident, *, now: datetime, checked_at: datetime | None) -> CurrentState:
    """Returns whether a problem is over, and describes it. `checked_at`: from `last_checked_at`.

    Dead letters are counted: those that a redrive has left out raise no alarm for some minutes, but are undecided.
    """
    if incident.alarm == SITE_WAS_OFF:
        return CurrentState(incident.summary, is_over=True)
    if not incident.closed_at and incident.alarm in UNDECIDED_ALARMS:
        limit = settings.DEAD_LETTER_BATCH
        if undecided := _count_undecided(incident, now=now, limit=limit + 1):
            if undecided == 1:
                text = "1 dead letter needs a decision now."
            elif undecided > limit:
                text = f"More than {limit:,} dead letters need a decision now."
            else:
                text = f"{undecided:,} dead letters need a decision now."
            return CurrentState(text, is_over=False)
        together = incident.symptoms.filter(alarm=incident.alarm)
        if any(_count_undecided(each, now=now, limit=1) for each in together):
            return CurrentState(f"Decided for {incident.subject}, but not for the others below.", is_over=False)
    elif not incident.closed_at:
        if _is_true(incident, checked_at):
            return CurrentState(incident.summary, is_over=False)
        if any(_is_true(each, checked_at) for each in incident.symptoms.filter(closed_at=None)):
            text = f"The problem ended at {utc(incident.last_true_at)}, but its symptoms are still there."
            return CurrentState(text, is_over=False)
    return CurrentState(_describe_end(incident, now), is_over=True)


def _describe_end(incident: Incident, now: datetime) -> str:
    if incident.closed_at or incident.cause_id:
        return f"Resolved at {utc(ended_at(incident))}."
    # The monitor closes it when it next checks after this time.
    closes_at = incident.last_true_at + settings.INCIDENT_CLOSES_AFTER + settings.MONITOR_INTERVAL
    if closes_at > now:
        text = f"Nothing to do: the incident closes automatically at {utc(closes_at)}."
    else:
        text = "Nothing to do: the incident closes automatically at the next check."
    return f"The problem ended at {utc(ended_at(incident))}. {text}"


def _is_true(incident: Incident, checked_at: datetime | None) -> bool:
    """Returns whether the last check found the problem. While nobody checks, it may still be there."""
    return checked_at is None or checked_at - incident.last_true_at <= 2 * settings.MONITOR_INTERVAL


def has_undecided(incident: Incident, *, now: datetime) -> bool:
    """Returns whether dead letters from before an incident opened need a decision. Later ones raise their own alarm."""
    if incident.alarm not in UNDECIDED_ALARMS:
        return False
    together = (incident, *incident.symptoms.filter(alarm=incident.alarm))
    earlier = (replace(select_dead_letters(each), until=incident.opened_at) for each in together)
    return any(dead_letters_store.count_due(selection, now=now, limit=1) for selection in earlier)


def _count_undecided(incident: Incident, *, now: datetime, limit: int) -> int:
    return dead_letters_store.count_due(select_dead_letters(incident), now=now, limit=limit)


def ended_at(incident: Incident) -> datetime:
    """Returns when the problem of an incident ended: for dead letters, when the last one was decided."""
    if incident.alarm not in UNDECIDED_ALARMS:
        return incident.last_true_at
    selection = replace(select_dead_letters(incident), since=incident.since)
    ended = max(dead_letters_store.last_decided_at(selection) or incident.last_true_at, incident.last_true_at)
    return min(ended, incident.closed_at or ended)


def still_open(closed: Incident) -> list[Incident]:
    """Returns the open incidents when one has closed, with those of its symptoms that outlive it."""
    is_outliving = Q(cause=closed, last_true_at__gte=closed.closed_at)
    return list(Incident.objects.filter(Q(cause=None) | is_outliving, opened_at__isnull=False, closed_at=None))


def find_resolved(incident: Incident, *, before: datetime | None = None) -> Incident | None:
    """Returns the incident that an operator resolved shortly before this one began, while its condition held."""
    until = before or incident.since
    same = Incident.objects.filter(alarm=incident.alarm, subject=incident.subject).exclude(resolved_by="")
    recent = same.filter(closed_at__gte=until - settings.INCIDENT_CLOSES_AFTER, closed_at__lte=until)
    return recent.order_by("-closed_at").first()
