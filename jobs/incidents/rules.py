"""Decides what is wrong with jobs, processes, dead letters, providers, queue and database. Pure; imports no Django.

Each check turns facts into conditions that should not hold. `next_step` turns a condition's start and end into an
incident's life. Thresholds are the settings', which callers pass in. The queue's are shares of the promised time, and
each partition is checked by itself, so that idle ones cannot hide a late one. No check looks at a depth alone, which
says nothing without a rate.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from enum import StrEnum
from typing import TYPE_CHECKING, TypeVar

from jobs.incidents.alarms import (
    DATABASE,
    DATABASE_UNAVAILABLE,
    SCHEDULER,
    WORKER,
    Alarm,
    Condition,
    Severity,
    condition,
)
from jobs.lib.plurals import count_of
from jobs.lib.time_format import span, utc
from jobs.metrics.calculations import GROWING, ArrivalHistory, PartitionMetrics, SubscriptionMetrics

if TYPE_CHECKING:
    from django.conf import LazySettings

    from jobs.metrics.postgres import Server
    from jobs.models import Breaker, Incident, JobRun

MIN_RUNS = 5  # fewer runs have no usual duration
MAX_COUNTED_DEAD_LETTERS = 1_000  # the query stops counting one after it
# Arrivals are regular if they came in this many five-minute slots of a day; only then can they stop.
MIN_ARRIVAL_SLOTS = 24
WORKER_SILENT_AFTER = timedelta(seconds=5)  # workers send a heartbeat every second


# --- Jobs -------------------------------------------------------------------------------------------------------


@dataclass(frozen=True)
class JobFacts:
    """The state of a scheduled job.

    `ran_at`: when a run last completed. `last`: the latest run that has ended. `usual`: the median duration of the
    `samples` runs before `last`. `unnoticed`: a slot long past that no scheduler has planned.
    """

    name: str
    heartbeat: timedelta
    time_limit: timedelta
    first_seen_at: datetime
    paused_at: datetime | None
    ran_at: datetime | None
    running: JobRun | None
    lock_expires_at: datetime | None
    last: JobRun | None
    usual: timedelta | None
    samples: int
    unnoticed: datetime | None


def check_job(job: JobFacts, now: datetime, settings: LazySettings) -> Iterator[Condition]:
    for found in _check_job(job, now, settings):
        yield replace(found, depends_on=frozenset({SCHEDULER}))


def _check_job(job: JobFacts, now: datetime, settings: LazySettings) -> Iterator[Condition]:
    silent_since = job.ran_at or job.first_seen_at
    if now - silent_since > job.heartbeat:
        age = span(now - silent_since)
        if job.ran_at:
            summary = f"The job last completed {age} ago, at {utc(job.ran_at)}. The limit is {span(job.heartbeat)}."
        else:
            summary = f"The job has not completed once in {age}. The limit is {span(job.heartbeat)}."
        if job.paused_at:
            summary += f" It has been paused since {utc(job.paused_at)}."
        yield condition("job-overdue", job.name, summary)
    if job.running and job.running.started_at:
        running_for = now - job.running.started_at
        if reason := _why_stuck(job, running_for, now, settings):
            summary = f"The run that started at {utc(job.running.started_at)} has not ended. {reason}"
            yield condition("job-stuck", job.name, summary)
    if summary := _why_slow(job, now, settings):
        yield condition("job-slow", job.name, summary)
    if job.last and job.last.outcome in {"failed", "crashed"}:
        summary = f"The run of {utc(job.last.scheduled_for)} has {job.last.outcome}: {job.last.reason}"
        yield condition("job-failed", job.name, summary)
    if job.unnoticed:
        yield condition("slot-unnoticed", job.name, f"No scheduler has planned the run of {utc(job.unnoticed)}.")


def _why_stuck(job: JobFacts, running_for: timedelta, now: datetime, settings: LazySettings) -> str:
    expired = job.lock_expires_at
    if expired and now - expired > settings.WORKER_GRACE:
        return f"Its lock expired at {utc(expired)}, and no scheduler has cleaned up."
    if running_for > job.time_limit + 3 * settings.WORKER_GRACE:
        return f"Its time limit is {span(job.time_limit)}."
    return ""


def _why_slow(job: JobFacts, now: datetime, settings: LazySettings) -> str:
    if job.usual is None or job.samples < MIN_RUNS:
        return ""
    limit = max(job.usual * settings.SLOW_RUN_FACTOR, settings.SLOW_RUN_FLOOR)
    running, last = job.running, job.last
    if running and running.started_at and now - running.started_at > limit:
        took = span(now - running.started_at)
        return f"The run of {utc(running.scheduled_for)} has taken {took} so far. It usually takes {span(job.usual)}."
    if last and last.outcome == "ran" and last.duration and last.duration > limit:
        return f"The run of {utc(last.scheduled_for)} took {span(last.duration)}. It usually takes {span(job.usual)}."
    return ""


# --- Processes --------------------------------------------------------------------------------------------------


def check_processes(
    last_heartbeats: Mapping[str, datetime], now: datetime, settings: LazySettings
) -> Iterator[Condition]:
    """Checks the latest heartbeat of each kind of process. The incident opens later, so that a restart opens none."""
    for kind, alarm, name, limit in (
        (WORKER, "no-worker", "worker", WORKER_SILENT_AFTER),
        (SCHEDULER, "scheduler-silent", "scheduler", settings.PROCESS_SILENT_AFTER / 3),
        ("watchman", "watchman-silent", "monitor", settings.PROCESS_SILENT_AFTER / 3),
    ):
        heartbeat = last_heartbeats.get(kind)
        if heartbeat is None or now - heartbeat > limit:
            last = f"The last {name} stopped responding at {utc(heartbeat)}. " if heartbeat else ""
            # An older heartbeat may be from another process: one that shuts down cleanly leaves none.
            since = heartbeat if heartbeat and now - heartbeat < settings.PROCESS_SILENT_AFTER / 2 else None
            yield condition(alarm, kind, f"{last}{CONSEQUENCES[kind]}", since=since)


CONSEQUENCES = {
    WORKER: "Messages wait until a worker runs. None are lost.",
    SCHEDULER: "No scheduled job starts until a scheduler runs.",
    "watchman": "Problems are noticed late, by a scheduled job every few minutes.",
}


def check_coverage(
    subscriptions: Iterable[SubscriptionMetrics], workers: Sequence[Sequence[str] | None]
) -> Iterator[Condition]:
    """Finds subscriptions that no running worker handles. `workers`: the subscriptions of each, None for all."""
    handled: set[str] = set()
    for names in workers:
        if names is None:
            return
        handled.update(names)
    for subscription in subscriptions if workers else ():
        if subscription.name not in handled and not subscription.paused_at:
            waiting = count_of(subscription.depth, "message")
            summary = f"{waiting} waiting. All running workers were started for other subscriptions."
            yield condition("subscription-unserved", subscription.name, summary, depends_on=frozenset({WORKER}))


# --- Dead letters and providers ---------------------------------------------------------------------------------


@dataclass(frozen=True)
class WaitingDeadLetters:
    """A subscription's undecided dead letters. Quarantined ones count from the end of their quarantine.

    `oldest`: since when the first of those counted waits. `first_to_expire`: the oldest of all, quarantined or not.
    `origin`: who sent all of them, if that is one. `error`: the most frequent one.
    """

    subscription: str
    count: int
    oldest: datetime | None
    first_to_expire: datetime
    origin: str = ""
    error: str = ""


def check_dead_letters(
    waiting: Iterable[WaitingDeadLetters], now: datetime, settings: LazySettings
) -> Iterator[Condition]:
    """Finds undecided and expiring dead letters. Failures of one sender in several subscriptions are one problem."""
    waiting = list(waiting)
    by_origin: dict[str, list[WaitingDeadLetters]] = {}
    for group in waiting:
        if group.origin:
            by_origin.setdefault(group.origin, []).append(group)
    shared = {origin: found for origin, found in by_origin.items() if len(found) > 1}
    for origin, found in shared.items():
        yield from _check_undecided(origin, found, now, settings)
    for group in waiting:
        for condition_ in _check_undecided(group.subscription, [group], now, settings):
            yield replace(condition_, depends_on=frozenset({group.origin} & shared.keys()))
        expires_at = group.first_to_expire + settings.DEAD_LETTER_RETENTION
        if expires_at - now < settings.DEAD_LETTER_WARN_EXPIRY:
            summary = (
                f"The oldest undecided dead letter will be deleted on {utc(expires_at)}. Decide about it before then."
            )
            yield condition("dead-letters-expiring", group.subscription, summary)


def _check_undecided(
    subject: str, waiting: Sequence[WaitingDeadLetters], now: datetime, settings: LazySettings
) -> Iterator[Condition]:
    times = [group.oldest for group in waiting if group.oldest is not None]
    if not times:
        return
    oldest, count = min(times), sum(group.count for group in waiting)
    age, days = now - oldest, settings.DEAD_LETTER_DECIDE_WITHIN_BUSINESS_DAYS
    if count == 1:
        summary = f"1 dead letter has needed a decision for {span(age)}."
    else:
        if any(each.count > MAX_COUNTED_DEAD_LETTERS for each in waiting):
            summary = f"More than {MAX_COUNTED_DEAD_LETTERS:,} dead letters need a decision."
        else:
            summary = f"{count:,} dead letters need a decision."
        summary += f" The oldest has been waiting for {span(age)}."
    subscriptions: dict[str, list[str]] = {}
    for group in waiting:
        if group.error:
            subscriptions.setdefault(group.error, []).append(group.subscription)
    details = "\n".join(f"{', '.join(names)}: {error}" for error, names in subscriptions.items())
    if age >= settings.DEAD_LETTER_WARN_AFTER:
        yield condition("dead-letters-waiting", subject, summary, details=details, since=oldest)
    if age > settings.DEAD_LETTER_PAGE_AFTER:
        yield condition("dead-letters-undecided", subject, summary, details=details, since=oldest)
    if business_days(oldest, now) > days:
        overdue = f"{summary} The limit is {days:g} business days."
        yield condition("dead-letters-overdue", subject, overdue, details=details, since=oldest)


def business_days(since: datetime, until: datetime) -> float:
    """Returns the days between two times, without Saturdays and Sundays in UTC. Parts of a day count as parts."""
    since, until = since.astimezone(UTC), until.astimezone(UTC)
    total, time = timedelta(0), since
    while time < until:
        midnight = (time + timedelta(days=1)).replace(hour=0, minute=0, second=0, microsecond=0)
        if time.weekday() < 5:
            total += min(midnight, until) - time
        time = midnight
    return total / timedelta(days=1)


def check_breakers(open_breakers: Iterable[Breaker]) -> Iterator[Condition]:
    """Finds each unavailable provider at once, so that it explains what waits for it. The incident opens later."""
    for breaker in open_breakers:
        if breaker.opened_at:
            summary = (
                f"Unavailable since {utc(breaker.opened_at)}. Messages wait and are sent when it is available again."
                f" Last error: {breaker.reason}"
            )
            title = f"The {'email' if breaker.name == 'mail' else breaker.name} provider is unavailable"
            yield condition("provider-away", breaker.name, summary, title=title, since=breaker.opened_at)


# --- The queue --------------------------------------------------------------------------------------------------


def check_queue(
    subscriptions: Iterable[SubscriptionMetrics], now: datetime, settings: LazySettings
) -> Iterator[Condition]:
    for subscription in subscriptions:
        depends_on = frozenset({WORKER, subscription.name, subscription.provider} - {""})
        for found in _check_subscription(subscription, now, settings):
            yield replace(found, depends_on=depends_on)


def _check_subscription(
    subscription: SubscriptionMetrics, now: datetime, settings: LazySettings
) -> Iterator[Condition]:
    paused_at = subscription.paused_at
    if paused_at and now - paused_at > settings.PAUSED_TOO_LONG:
        summary = f"Paused since {utc(paused_at)}. Waiting messages: {subscription.depth:,}."
        yield condition("subscription-suspended", subscription.name, summary)
    yield from _check_waiting_times(subscription, settings)
    yield from _check_trends(subscription, settings)
    if subscription.unknown_types:
        types = ", ".join(sorted(subscription.unknown_types))
        summary = (
            f"The workers run an older version, which does not know {types}. These messages wait until the workers"
            " are updated."
        )
        yield condition("type-unknown", subscription.name, summary)


def _check_waiting_times(subscription: SubscriptionMetrics, settings: LazySettings) -> Iterator[Condition]:
    worst, promise = subscription.worst_partition, subscription.promise
    warn_after = promise * settings.ALARM_WARN_SHARE
    if worst.waiting < warn_after:
        return
    depth, wait = subscription.depth, span(worst.waiting)
    if depth == 1:
        summary = f"1 message has waited for {wait}."
    elif len(subscription.partitions) > 1:
        summary = f"{depth:,} messages are waiting, the oldest in partition {worst.part} for {wait}."
    else:
        summary = f"{depth:,} messages are waiting, the oldest for {wait}."
    summary += f" The limit is {span(promise)}."
    if subscription.paused_at:
        summary = f"The subscription has been paused since {utc(subscription.paused_at)}. {summary}"
    yield condition("queue-behind", subscription.name, summary)
    if worst.waiting >= promise * settings.ALARM_PAGE_SHARE:
        yield condition("queue-late", subscription.name, summary)
    for partition in subscription.partitions:
        if partition.waiting >= warn_after and not partition.is_cycling and subscription.is_hot(partition):
            summary = (
                f"This partition has {partition.depth:,} of the {subscription.depth:,} waiting messages, the oldest for"
                f" {span(partition.waiting)}. The other partitions keep up."
            )
            yield condition("partition-hot", _partition_name(subscription, partition), summary)


def _check_trends(subscription: SubscriptionMetrics, settings: LazySettings) -> Iterator[Condition]:
    growing = [
        partition
        for partition in subscription.partitions
        if partition.drain_time > subscription.promise and partition.depth > max(partition.completions_per_minute, 10)
    ]
    if growing and not subscription.paused_at:
        worst = max(growing, key=lambda partition: (partition.drain_time, partition.depth))
        if len(subscription.partitions) > 1:
            backlog = f"{worst.depth:,} messages are waiting in partition {worst.part}."
        else:
            backlog = f"{worst.depth:,} messages are waiting."
        if worst.drain_time == GROWING:
            outlook = "The queue is not getting shorter."
        else:
            outlook = f"Processing them takes {span(worst.drain_time)} at the current rate."
        arriving, completing = worst.arrivals_per_minute, worst.completions_per_minute
        rates = f"Per minute, {arriving:,.0f} arrive and {completing:,.0f} are processed."
        yield condition("queue-growing", subscription.name, f"{backlog} {outlook} {rates}")
    for partition in subscription.partitions:
        if partition.is_cycling and partition.waiting >= subscription.promise * settings.ALARM_WARN_SHARE:
            age = span(partition.age)
            if partition.depth == 1:
                summary = f"1 message keeps failing. It was published {age} ago."
            else:
                summary = f"{partition.depth:,} messages keep failing. The oldest was published {age} ago."
            yield condition("message-cycling", _partition_name(subscription, partition), summary)


def _partition_name(subscription: SubscriptionMetrics, partition: PartitionMetrics) -> str:
    return f"{subscription.name}, partition {partition.part}"


def check_arrivals(
    histories: Mapping[str, ArrivalHistory | None], now: datetime, settings: LazySettings, *, slot: timedelta
) -> Iterator[Condition]:
    """Finds subscriptions whose messages stopped coming: an empty queue looks healthy in every other metric.

    `slot`: how precisely the last arrival is known.
    """
    for name, history in histories.items():
        if history is None or history.slots < MIN_ARRIVAL_SLOTS:
            continue
        silence = now - history.last - slot
        if silence > max(settings.ARRIVALS_SILENT_AFTER, settings.ARRIVALS_SILENT_FACTOR * history.longest_gap):
            summary = (
                f"No message has arrived for {span(silence)}. The longest pause on the day before was"
                f" {span(history.longest_gap)}."
            )
            yield condition("arrivals-stopped", name, summary)


def check_unsubscribed_types(types: Mapping[str, int]) -> Iterator[Condition]:
    for type_, count in types.items():
        summary = (
            f"No subscription receives this message type. Messages in the last minutes: {count:,}. They are kept in the"
            " message log."
        )
        yield condition("type-unsubscribed", type_, summary)


# --- The database -----------------------------------------------------------------------------------------------


def check_database(server: Server, settings: LazySettings) -> Iterator[Condition]:
    horizon = server.horizon
    if horizon and horizon.held is not None and horizon.held > settings.HORIZON_HELD_AFTER:
        summary = f"VACUUM has not been able to remove dead rows for {span(horizon.held)}. Blocked by {horizon}"
        yield condition("horizon-held", DATABASE, summary)
    for table in server.tables:
        if table.dead > max(settings.MAX_DEAD_TUPLES, table.live):
            summary = f"The table has {table.dead:,} dead and {table.live:,} live rows. VACUUM does not keep up."
            yield condition("dead-rows", table.name, summary, depends_on=frozenset({DATABASE}))
    if server.notify_queue > settings.MAX_NOTIFY_QUEUE_SHARE:
        summary = (
            f"The notification queue is {server.notify_queue:.0%} full, because a listening session does not read it."
        )
        yield condition("notify-queue-filling", DATABASE, summary)
    if server.connections > settings.MAX_CONNECTIONS_SHARE * server.max_connections:
        summary = f"{server.connections} of {server.max_connections} connections are in use."
        yield condition("connections-short", DATABASE, summary)


OUTAGES = {
    "25006": "The database is read-only",
    "53100": "The database's disk is full",
    "53300": "The database has no free connections",
}


def describe_outage(code: str | None, error: str, *, since: datetime) -> Condition:
    """Describes why nothing can be written. `code`: the SQLSTATE, if the server answered."""
    summary = (
        "Pages and feeds answer 503, and workers wait. Everything that was acknowledged is kept. Last error:"
        f" {' '.join(error.split())}"
    )
    title = OUTAGES.get(code or "", "The database is unavailable")
    return condition(DATABASE_UNAVAILABLE, DATABASE, summary, title=title, since=since)


# --- Causes and symptoms ----------------------------------------------------------------------------------------


Problem = TypeVar("Problem", "Condition", "Incident")


def find_cause(found: Condition, others: Iterable[Problem], alarms: Mapping[str, Alarm]) -> Problem | None:
    """Returns which of the other problems explains a condition, the first in the list of alarms if several do.

    A warning never explains a page, which would not reach the person on call.
    """
    order = {name: position for position, name in enumerate(alarms)}
    causes = [other for other in others if _explains(other, found, alarms)]
    return min(causes, key=lambda cause: order.get(cause.alarm, len(order)), default=None)


def _explains(other: Condition | Incident, found: Condition, alarms: Mapping[str, Alarm]) -> bool:
    if (other.alarm, other.subject) == (found.alarm, found.subject):
        return False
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


# --- Incident lifecycle -----------------------------------------------------------------------------------------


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
