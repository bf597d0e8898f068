"""Opens, updates, groups, acknowledges, resolves and closes incidents.

Guarantee: one evaluation at a time writes, and there is at most one open incident per alarm and subject. Each change
commits together with the notifications about it. Only an incident without a cause notifies people: its symptoms are
listed with it, and become alarms of their own if they outlive it.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta

from django.db import transaction
from django.db.models import Q
from django.db.models.functions import Now

from jobs.conf import settings
from jobs.dead_letters.store import write_audit
from jobs.downtime import SITE_WAS_OFF
from jobs.incidents import notifications, selectors
from jobs.incidents.alarms import Condition, Severity
from jobs.incidents.notifications import Change
from jobs.incidents.rules import IncidentStep, find_cause, next_step
from jobs.incidents.runbooks import all_alarms, default_title
from jobs.lib.database import fetch_value
from jobs.lib.database.schemas import SCHEMA_KEY
from jobs.lib.logs import Logger
from jobs.models import Incident

log = Logger(__name__)
EVALUATION_LOCK = 0x77696E65  # an arbitrary number that no other advisory lock uses


def record(
    conditions: Iterable[Condition],
    *,
    checked: Iterable[str],
    now: datetime,
    opens_after: Mapping[str, timedelta],
    closes_after: timedelta,
) -> None:
    """Updates the incidents of the `checked` alarms. Does nothing while another process does it."""
    with transaction.atomic():
        if not fetch_value(f"SELECT pg_try_advisory_xact_lock(%s # {SCHEMA_KEY})", [EVALUATION_LOCK]):
            return
        evaluation = _Evaluation(conditions, now, opens_after, closes_after)
        evaluation.update(set(checked))
    for incident in evaluation.changed:
        if incident.closed_at:
            log.info("incident.closed", alarm=incident.alarm, subject=incident.subject)
        else:
            report = log.error if incident.severity == Severity.PAGE else log.warning
            report("incident.opened", alarm=incident.alarm, subject=incident.subject, summary=incident.summary)


class _Evaluation:
    """Compares the conditions that hold now with the incidents that are not closed."""

    def __init__(
        self,
        conditions: Iterable[Condition],
        now: datetime,
        opens_after: Mapping[str, timedelta],
        closes_after: timedelta,
    ) -> None:
        self.changed: list[Incident] = []  # opened or closed, with notifications
        self._now, self._opens_after, self._closes_after = now, opens_after, closes_after
        self._found = {(c.alarm, c.subject): c for c in conditions}
        self._incidents = {(i.alarm, i.subject): i for i in Incident.objects.filter(closed_at=None)}
        self._opening: dict[str, list[Incident]] = {}  # those of each alarm that open now
        self._explaining: set[int] = set()  # the incidents that have symptoms now

    def update(self, checked: set[str]) -> None:
        for key, condition in self._found.items():
            self._incidents[key] = _save_condition(self._incidents.get(key), condition, self._now)
        causes = {key: self._find_root(condition) for key, condition in self._found.items()}
        self._explaining = {cause.pk for cause in causes.values() if cause}
        # Causes first, so that their symptoms see whether they are open.
        for key in sorted(self._incidents, key=lambda key: (causes.get(key) is not None, key)):
            if key[0] in checked or key in self._found:
                self._update_incident(self._incidents[key], causes.get(key), holds=key in self._found)
        for first, *others in self._opening.values():
            if others:
                found = self._found.get((first.alarm, first.subject))
                first.title = f"{_title(found) if found else first.title}, and {len(others)} more"
                first.save(update_fields=["title"])

    def _find_root(self, condition: Condition) -> Incident | None:
        """Returns the incident that explains the condition and is not explained itself."""
        root, cause = None, self._find_cause(condition)
        while cause is not None:
            root, found = cause, self._found.get((cause.alarm, cause.subject))
            cause = self._find_cause(found) if found else self._find_unclosed(cause.cause_id)
        return root

    def _find_cause(self, condition: Condition) -> Incident | None:
        """Returns the incident that explains a condition, if there is one."""
        others = list(self._incidents.values())
        # A downtime explains nothing that people know of already, or they would be notified of it anew afterwards.
        if self._is_reported(self._incidents[condition.alarm, condition.subject]):
            others = [other for other in others if other.alarm != SITE_WAS_OFF]
        return find_cause(condition, others, all_alarms())

    def _is_reported(self, incident: Incident) -> bool:
        """Returns whether an incident is open by itself, or as a part of one that is no downtime."""
        if incident.cause_id is None:
            return incident.opened_at is not None
        cause = self._find_unclosed(incident.cause_id)
        return cause is not None and cause.alarm != SITE_WAS_OFF

    def _find_unclosed(self, incident_id: int | None) -> Incident | None:
        return next((i for i in self._incidents.values() if i.pk == incident_id and not i.closed_at), None)

    def _update_incident(self, incident: Incident, cause: Incident | None, *, holds: bool) -> None:
        if not holds and (self._has_member(incident) or self._has_undecided(incident) or self._catches_up(incident)):
            incident.last_true_at, holds = self._now, True
            incident.save(update_fields=["summary", "last_true_at"])
        opens_after = self._opens_after.get(incident.alarm, timedelta(0))
        step = next_step(incident, holds=holds, now=self._now, opens_after=opens_after, closes_after=self._closes_after)
        if cause and step in {IncidentStep.OPEN, IncidentStep.KEEP}:
            if cause.opened_at and not cause.closed_at:
                self._attach(incident, cause)
            return  # a cause that is only suspected holds its symptoms back
        match step:
            case IncidentStep.OPEN:
                self._open(incident)
            case IncidentStep.KEEP:
                if incident.cause_id and not self._find_unclosed(incident.cause_id):
                    self._open(incident)  # it outlives its cause
                else:
                    notifications.remind(incident, self._now)
            case IncidentStep.CLOSE:
                incident.closed_at = self._now
                incident.save(update_fields=["closed_at"])
                notifications.create_notifications(incident, Change.CLOSED)
                self.changed.append(incident)
            case IncidentStep.FORGET:
                incident.delete()

    def _has_member(self, leader: Incident) -> bool:
        """Returns whether the same problem still holds for a subject whose incident opened at the same time."""
        return any(self._incidents[key].cause_id == leader.pk for key in self._found if key[0] == leader.alarm)

    def _catches_up(self, incident: Incident) -> bool:
        """Returns whether the site was off, and still has time to work off the consequences.

        A downtime of which nobody is notified takes all that time, since some consequences show only after minutes.
        """
        if incident.alarm != SITE_WAS_OFF or not incident.opened_at:
            return False
        holds_until = incident.opened_at + settings.SITE_CATCH_UP_TIME - self._closes_after
        is_needed = incident.pk in self._explaining or notifications.is_expected(incident)
        return is_needed and self._now <= holds_until

    def _has_undecided(self, incident: Incident) -> bool:
        """Returns whether dead letters are left. Those that a redrive has left out raise no alarm for some minutes."""
        if not selectors.has_undecided(incident, now=self._now):
            return False
        incident.summary = selectors.current_state(incident, now=self._now, checked_at=None).description
        return True

    def _attach(self, incident: Incident, cause: Incident) -> None:
        """Makes an incident a symptom, with its own symptoms."""
        for each in [incident, *(other for other in self._incidents.values() if other.cause_id == incident.pk)]:
            if each.cause_id != cause.pk:
                each.cause, each.opened_at = cause, each.opened_at or self._now
                each.save(update_fields=["cause", "opened_at"])

    def _open(self, incident: Incident) -> None:
        """Opens an incident. Those of one alarm that open at the same time are one, as they probably have one cause."""
        if not incident.notifications.filter(change=Change.OPENED).exists():  # unless announced before its cause
            together = self._opening.setdefault(incident.alarm, [])
            together.append(incident)
            if len(together) > 1:
                self._attach(incident, together[0])
                return
        incident.cause, incident.opened_at = None, incident.opened_at or self._now
        incident.save(update_fields=["cause", "opened_at"])
        notifications.create_notifications(incident, Change.OPENED)
        self.changed.append(incident)


def _save_condition(incident: Incident | None, condition: Condition, now: datetime) -> Incident:
    if incident is None:
        incident = build_incident(condition, now)
        if selectors.find_resolved(incident, before=now):
            incident.since = now  # its delay begins again
        incident.save()
        return incident
    incident.summary, incident.details, incident.last_true_at = condition.summary, condition.details, now
    incident.save(update_fields=["summary", "details", "last_true_at"])
    return incident


def _title(condition: Condition) -> str:
    return condition.title or default_title(condition.alarm, condition.subject)


def build_incident(condition: Condition, now: datetime) -> Incident:
    """Returns an incident that is not saved."""
    return Incident(
        alarm=condition.alarm,
        subject=condition.subject,
        severity=condition.severity,
        title=_title(condition),
        summary=condition.summary,
        details=condition.details,
        since=min(condition.since or now, now),
        last_true_at=now,
    )


def add_outage(outage: Condition, *, now: datetime) -> None:
    """Adds the incident of which people were notified while the database was unavailable, or brings it up to date."""
    with transaction.atomic():
        known = Incident.objects.filter(alarm=outage.alarm, subject=outage.subject, closed_at=None)
        if not known.update(last_true_at=now):
            incident = build_incident(outage, now)
            incident.opened_at = incident.notified_at = now
            incident.save()
            notifications.create_notifications(incident, Change.OPENED)
            incident.notifications.update(notified_at=now)


def add_downtime(downtime: Condition, *, now: datetime) -> None:
    """Opens the incident that says that the site was off. Call it after `wait_for_evaluation`.

    Problems that were only suspected before are forgotten, or their delay would have passed while nothing could run.
    """
    Incident.objects.filter(opened_at=None).delete()
    if earlier := Incident.objects.filter(alarm=downtime.alarm, closed_at=None).first():
        earlier.closed_at = earlier.last_true_at
        earlier.save(update_fields=["closed_at"])
        notifications.create_notifications(earlier, Change.CLOSED)
    incident = build_incident(downtime, now)
    incident.opened_at = now
    incident.save()
    notifications.create_notifications(incident, Change.OPENED)
    report = log.info if notifications.is_expected(incident) else log.warning
    report("incident.opened", alarm=incident.alarm, subject=incident.subject, summary=incident.summary)


def wait_for_evaluation() -> None:
    """Waits until no other process updates the incidents, and keeps them out until the transaction ends."""
    fetch_value(f"SELECT pg_advisory_xact_lock(%s # {SCHEMA_KEY}) IS NULL", [EVALUATION_LOCK])


def acknowledge(*, incident_id: int, by: str) -> bool:
    """Acknowledges an incident. Returns False if it is not open, is already acknowledged, or is a symptom."""
    with transaction.atomic():
        incident = _lock_open(incident_id)
        if incident is None or incident.acknowledged_at:
            return False
        Incident.objects.filter(pk=incident_id).update(acknowledged_at=Now(), acknowledged_by=by)
        _write_audit(incident, "acknowledge", by)
        notifications.create_notifications(Incident.objects.get(pk=incident_id), Change.ACKNOWLEDGED)
    return True


def resolve(*, incident_id: int, by: str) -> bool:
    """Closes an incident with its symptoms. If its condition still holds, it opens again after its usual delay.

    Returns False if the incident is not open, or is part of another one.
    """
    with transaction.atomic():
        wait_for_evaluation()
        incident = _lock_open(incident_id)
        if incident is None:
            return False
        Incident.objects.filter(Q(pk=incident_id) | Q(cause=incident_id), closed_at=None).update(
            closed_at=Now(), resolved_by=by
        )
        _write_audit(incident, "resolve", by)
        notifications.create_notifications(Incident.objects.get(pk=incident_id), Change.CLOSED)
    return True


def _lock_open(incident_id: int) -> Incident | None:
    return selectors.open_incidents().filter(pk=incident_id).select_for_update().first()


def _write_audit(incident: Incident, action: str, by: str) -> None:
    details = {"incident": incident.pk, "alarm": incident.alarm, "subject": incident.subject}
    write_audit(
        by=by,
        action=f"incident-{action}",
        selection=f"incident {incident.pk}",
        ids=[],
        note=str(incident),
        details=details,
    )


def purge(older_than: datetime) -> int:
    """Deletes incidents that closed before this time, with their notifications. Returns the number of incidents."""
    _, deleted = Incident.objects.filter(closed_at__lt=older_than).delete()
    return deleted.get(Incident._meta.label, 0)
