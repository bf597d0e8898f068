"""Collects what the operations page lists under “Needs attention”, with one entry for each cause.

Incidents come first. The page then adds what it sees itself, since an incident opens only after a while, and only if a
monitor runs. It leaves out whatever an earlier entry is about or explains.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime

from jobs.admin.job_items import JobItem
from jobs.admin.subscription_rows import SubscriptionRow
from jobs.dead_letters.store import counting
from jobs.incidents.alarms import SCHEDULER, WORKER, Condition
from jobs.incidents.rules import check_breakers, topics
from jobs.incidents.rules.topics import Topic, find_topic
from jobs.incidents.runbooks import next_page, runbook_url
from jobs.incidents.selectors import CurrentState, current_state, last_checked_at, list_symptoms, name_symptom
from jobs.incidents.snapshot import MetricsSnapshot
from jobs.lib.time_format import span
from jobs.metrics.calculations import time_since
from jobs.models import Incident, Process
from jobs.subscriptions import load_routes

NO_WORKER = Topic("no-worker", WORKER)
NO_SCHEDULER = Topic("scheduler-silent", SCHEDULER)
NO_MONITOR = Topic("watchman-silent", "watchman")


@dataclass(frozen=True)
class IncidentItem:
    """An open incident.

    symptoms   their names
    next_page  the label and the path of its button
    topics     what it and its symptoms are about
    related    less urgent incidents about the same
    """

    incident: Incident
    current: CurrentState
    age: str
    symptoms: list[str]
    next_page: tuple[str, str]
    runbook: str
    topics: set[Topic]
    related: list[IncidentItem] = field(default_factory=list)


@dataclass(frozen=True)
class Attention:
    """The entries, in the order of the page. It is false if there are none."""

    incidents: list[IncidentItem]
    no_worker: bool
    dead_workers: dict[str, list[Process]]  # by host
    no_scheduler: bool
    no_monitor: bool
    unavailable: list[Condition]
    dead_letters: dict[str, int]  # by subscription
    unsubscribed: dict[str, int]  # by type
    subscriptions: list[SubscriptionRow]
    jobs: list[JobItem]

    def __bool__(self) -> bool:
        return any(vars(self).values())


class _Shown:
    """The topics of the entries so far."""

    def __init__(self, incidents: list[IncidentItem]) -> None:
        self._topics = {topic for item in incidents if not item.current.is_over for topic in item.topics}

    def has_any(self, *wanted: Topic) -> bool:
        return not self._topics.isdisjoint(wanted)

    def add(self, *new: Topic) -> bool:
        """Notes an entry with these topics, unless there is one already. Returns whether it is new."""
        if self.has_any(*new):
            return False
        self._topics.update(new)
        return True


def find_attention(
    snapshot: MetricsSnapshot, rows: list[SubscriptionRow], jobs: list[JobItem], dead_workers: list[Process]
) -> Attention:
    incidents = _list_incidents(snapshot)
    shown = _Shown(incidents)
    has_scheduler = any(process.kind == "scheduler" for process in snapshot.processes)
    breakers = check_breakers(snapshot.open_breakers)
    # Causes come before what they explain.
    return Attention(
        incidents=_group_incidents(incidents),
        no_worker=not snapshot.workers and shown.add(NO_WORKER),
        dead_workers=_group_dead_workers(dead_workers, snapshot, shown),
        no_scheduler=not has_scheduler and shown.add(NO_SCHEDULER),
        no_monitor=not snapshot.has_monitor and shown.add(NO_MONITOR),
        unavailable=[found for found in breakers if shown.add(find_topic(found.alarm, found.subject))],
        dead_letters=_count_dead_letters(snapshot, shown),
        unsubscribed=_count_unsubscribed(snapshot, shown),
        subscriptions=[row for row in rows if _subscription_needs_entry(row, shown)],
        jobs=[job for job in jobs if _job_needs_entry(job, shown)],
    )


def _list_incidents(snapshot: MetricsSnapshot) -> list[IncidentItem]:
    """Returns incidents by urgency: ongoing before ended, then unacknowledged first, then pages before warnings."""

    def order(item: IncidentItem) -> tuple[object, ...]:
        incident = item.incident
        is_page = incident.severity == Incident.Severity.PAGE
        return item.current.is_over, incident.acknowledged_at is not None, not is_page, -incident.pk

    checked_at = last_checked_at()
    return sorted((_build_incident(i, snapshot.now, checked_at) for i in snapshot.incidents), key=order)


def _build_incident(incident: Incident, now: datetime, checked_at: datetime | None) -> IncidentItem:
    symptoms = [each for each in list_symptoms(incident) if not each.closed_at]
    return IncidentItem(
        incident,
        current=current_state(incident, now=now, checked_at=checked_at),
        age=span(time_since(incident.since, now)),
        symptoms=[name_symptom(each, of=incident) for each in symptoms],
        next_page=next_page(incident),
        runbook=runbook_url(incident.alarm),
        topics={topic for each in (incident, *symptoms) for topic in _list_topics(each.alarm, each.subject)},
    )


def _list_topics(alarm: str, subject: str) -> list[Topic]:
    """Returns what a problem is about. If a route declares a type that nobody receives, `migrate` has not run."""
    found = [find_topic(alarm, subject)]
    if alarm == "type-unsubscribed":
        routes = [route.name for route in load_routes().values() if subject in route.subscribed_types]
        found += [Topic("route-not-migrated", name) for name in routes]
    return found


def _group_incidents(by_urgency: list[IncidentItem]) -> list[IncidentItem]:
    """Returns the most urgent incident about each thing, with the others as `related`."""
    entries: list[IncidentItem] = []
    for item in by_urgency:
        if entry := next((each for each in entries if each.topics & item.topics), None):
            entry.related.append(item)
        else:
            entries.append(item)
    return entries


def _group_dead_workers(workers: list[Process], snapshot: MetricsSnapshot, shown: _Shown) -> dict[str, list[Process]]:
    """Returns the dead workers by host. They explain the subscriptions that they have left without a worker."""
    if shown.has_any(NO_WORKER):
        return {}
    by_host: dict[str, list[Process]] = {}
    explained: list[Topic] = []
    for worker in workers:
        names = worker.facts.get("subscriptions") or [subscription.name for subscription in snapshot.subscriptions]
        unserved = [topics.of_subscription(name) for name in names if not snapshot.is_served(name)]
        if not shown.has_any(*unserved):
            by_host.setdefault(worker.host, []).append(worker)
            explained += unserved
    shown.add(*explained)
    return by_host


def _count_dead_letters(snapshot: MetricsSnapshot, shown: _Shown) -> dict[str, int]:
    """Counts those that need a decision by subscription. The snapshot leaves out those without a queue."""
    counts = {name: sum(by_age) for name, by_age in sorted(counting.count_undecided_by_age(snapshot.now).items())}
    return {name: count for name, count in counts.items() if count and shown.add(topics.of_dead_letters(name))}


def _count_unsubscribed(snapshot: MetricsSnapshot, shown: _Shown) -> dict[str, int]:
    counts = snapshot.unsubscribed.items()
    return {type_: count for type_, count in counts if not shown.has_any(*_list_topics("type-unsubscribed", type_))}


def _subscription_needs_entry(row: SubscriptionRow, shown: _Shown) -> bool:
    if not row.state.level or row.state.word == "dead letters":  # they have an entry of their own
        return False
    match row.state.word:
        case "paused":
            causes = []
        case "no worker":
            causes = [NO_WORKER]
        case _:
            causes = [Topic("provider-away", row.metrics.provider)]
    return not shown.has_any(topics.of_subscription(row.metrics.name), *causes)


def _job_needs_entry(job: JobItem, shown: _Shown) -> bool:
    if not job.problems:
        return False
    causes = [] if {"failed", "paused"} & set(job.problems) else [NO_SCHEDULER]
    return not shown.has_any(topics.of_job(job.name), *causes)
