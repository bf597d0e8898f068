"""Reads all metrics once: for /metrics, the operations page, `manage.py status` and the health checks. Changes nothing.

Guarantee: the tables it reads are small whatever the backlog is, so it takes milliseconds with a million messages
waiting. The queue's metrics are as old as `counted_at` says.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from django.db.models import Q

from jobs.conf import settings
from jobs.dead_letters.store import counting
from jobs.incidents.rules import WORKER_SILENT_AFTER
from jobs.incidents.selectors import open_incidents
from jobs.lib.time_format import span
from jobs.metrics import postgres, queue_sampler
from jobs.metrics.calculations import PartitionMetrics, SubscriptionMetrics
from jobs.metrics.counters import (
    APPLIED,
    ERROR,
    FULL_DISK,
    REFUSED,
    TASK_DEAD_LETTERED,
    TASK_RETRIED,
    TASK_SUCCEEDED,
    UNKNOWN,
    MessageCounts,
)
from jobs.metrics.history import read_arrival_histories, read_earlier_backlogs, read_message_counts, read_occurrences
from jobs.models import Breaker, Incident, PartitionCount, Process, Subscription
from jobs.scheduler.job import load_schedule
from jobs.scheduler.store.declared import job_histories
from jobs.subscriptions import External, load_routes

DAY = timedelta(days=1)
UNSUBSCRIBED = "unsubscribed"
# The upper bounds by which undecided dead letters are counted: the warning, the page, a day, five business days.
DEAD_LETTER_AGES = ("5min", "15min", "1d", "7d", "older")
TASK_OUTCOMES = {"succeeded": TASK_SUCCEEDED, "retried": TASK_RETRIED, "dead_lettered": TASK_DEAD_LETTERED}


@dataclass(frozen=True)
class JobHeartbeat:
    """The health of a scheduled job.

    `ran_at`: when a run last completed. `limit`: how long the job may go without completing.
    """

    job: str
    ran_at: datetime | None
    known_since: datetime
    limit: timedelta
    running_since: datetime | None
    paused_at: datetime | None


@dataclass(frozen=True, kw_only=True)
class QueueSnapshot:
    now: datetime
    counted_at: datetime
    is_sampled: bool  # whether a monitor counted the queue; otherwise it was counted for this snapshot
    subscriptions: list[SubscriptionMetrics]
    unsubscribed: dict[str, int]  # recent messages by type that no subscription receives
    processes: list[Process]  # those with a recent heartbeat
    age: timedelta = timedelta(0)  # of the queue's metrics
    is_stale: bool = False  # the metrics are older than they should be, because the queue cannot be counted

    @property
    def has_monitor(self) -> bool:
        return any(process.kind == "watchman" for process in self.processes)

    @property
    def workers(self) -> list[Process]:
        """Returns the workers that respond."""
        silent_since = self.now - WORKER_SILENT_AFTER
        return [process for process in self.processes if process.kind == "worker" and process.beat_at >= silent_since]

    def is_served(self, subscription: str) -> bool:
        """Returns whether one of these workers handles the subscription. Most workers handle all."""
        handled = [worker.facts.get("subscriptions") for worker in self.workers]
        return any(names is None or subscription in names for names in handled)

    def describe_age(self) -> str:
        """Returns a sentence if the queue's metrics are a minute old or more, else an empty text."""
        minutes = self.age // timedelta(minutes=1)
        if not minutes:
            return ""
        age = span(timedelta(minutes=minutes))
        if self.is_stale:
            return f"These metrics are {age} old, because the queue could not be counted since then."
        return f"These metrics are {age} old."

    def subscription(self, name: str) -> SubscriptionMetrics:
        (found,) = (s for s in self.subscriptions if s.name == name)
        return found


@dataclass(frozen=True, kw_only=True)
class MetricsSnapshot(QueueSnapshot):
    jobs: list[JobHeartbeat]
    open_breakers: list[Breaker]  # the open circuit breakers
    incidents: Sequence[Incident]  # the open ones, without symptoms
    server: postgres.Server


def read_metrics(now: datetime, *, as_counted: bool = False) -> MetricsSnapshot:
    """Reads the queue's metrics as `read_queue_metrics` does, and all others."""
    return MetricsSnapshot(
        **vars(read_queue_metrics(now, as_counted=as_counted)),
        jobs=_jobs(),
        open_breakers=list(Breaker.objects.filter(opened_at__isnull=False)),
        incidents=list(open_incidents().order_by("id")),
        server=postgres.read_server(),
    )


def read_queue_metrics(now: datetime, *, as_counted: bool = False) -> QueueSnapshot:
    """Reads the queue's metrics as of the database's time `now`, or with `as_counted` as of the queue's last count.

    Waits are always as of the count. Otherwise messages that were handled since then would seem to wait on.
    """
    count = queue_sampler.read_partitions()
    age = max(now - count.counted_at, timedelta(0))
    counted_at = count.counted_at if count.is_stale else max(now - count.age, count.counted_at)
    now = count.counted_at if as_counted else now
    return QueueSnapshot(
        now=now,
        counted_at=count.counted_at,
        is_sampled=count.is_sampled,
        subscriptions=_subscriptions(count.partitions, count.counted_at if count.is_stale else now, counted_at),
        unsubscribed=read_occurrences({UNSUBSCRIBED: _rates_since(now)}).get((UNSUBSCRIBED, 0), {}),
        processes=list(
            Process.objects.filter(
                Q(beat_at__gte=now - settings.WORKER_MISSING_AFTER)
                | ~Q(kind="worker") & Q(beat_at__gte=now - settings.PROCESS_SILENT_AFTER)
            ).order_by("kind", "owner")
        ),
        age=age,
        is_stale=count.is_stale,
    )


def read_subscriptions(now: datetime) -> list[SubscriptionMetrics]:
    """Counts the queue now and returns its metrics alone, for a caller that has just changed a subscription."""
    return _subscriptions(queue_sampler.count_partitions()[1], now, now)


def _subscriptions(samples: Sequence[PartitionCount], now: datetime, counted_at: datetime) -> list[SubscriptionMetrics]:
    since = _rates_since(now)
    minutes = (now - since) / timedelta(minutes=1)
    counts = read_message_counts(since)
    backlogs = read_earlier_backlogs(now) if any(sample.depth > sample.delayed for sample in samples) else {}
    latencies_since = now - settings.METRICS_LATENCY_WINDOW
    kinds = dict.fromkeys([APPLIED, ERROR, *TASK_OUTCOMES.values()], latencies_since)
    occurrences = read_occurrences({**kinds, UNKNOWN: since, REFUSED: since, FULL_DISK: since})
    arrivals, undecided = read_arrival_histories(now - DAY), counting.count_undecided_by_age(now)
    partitions: dict[int, list[PartitionMetrics]] = {}
    for sample in samples:
        key = (sample.subscription_id, sample.part)
        recent = counts.get(key, MessageCounts())
        partition = PartitionMetrics(sample, recent, minutes, counted_at, backlogs.get(key, {}))
        partitions.setdefault(sample.subscription_id, []).append(partition)
    return [
        SubscriptionMetrics(
            name=s.name,
            ordered=s.ordered,
            promise=_promise(s.name),
            paused_at=s.paused_at,
            partitions=partitions[s.pk],
            latencies={int(bucket): count for bucket, count in occurrences.get((APPLIED, s.pk), {}).items()},
            errors=occurrences.get((ERROR, s.pk), {}),
            unknown_types=occurrences.get((UNKNOWN, s.pk), {}),
            refused_connections=occurrences.get((REFUSED, s.pk), {}),
            full_disk_errors=occurrences.get((FULL_DISK, s.pk), {}),
            task_attempts={outcome: occurrences.get((kind, s.pk), {}) for outcome, kind in TASK_OUTCOMES.items()},
            arrivals=arrivals.get(s.pk),
            dead_letters=undecided.get(s.name, ()),
            provider=_provider(s.name),
        )
        for s in Subscription.objects.order_by("name")
        if s.pk in partitions
    ]


def _rates_since(now: datetime) -> datetime:
    """Returns the start of the period for rates: whole minutes, and the current one."""
    start: datetime = now - settings.METRICS_RATE_WINDOW
    return start.replace(second=0, microsecond=0)


def _promise(name: str) -> timedelta:
    route = load_routes().get(name)
    return (route and route.promise) or settings.ALERT_PROMISE


def _provider(name: str) -> str:
    route = load_routes().get(name)
    return (route.handler.breaker or "") if route and isinstance(route.handler, External) else ""


def _jobs() -> list[JobHeartbeat]:
    declared = load_schedule()
    return [
        JobHeartbeat(job, ran_at, known_since, declared[job].heartbeat, running_since, paused_at)
        for job, known_since, paused_at, ran_at, running_since in job_histories()
        if job in declared
    ]
