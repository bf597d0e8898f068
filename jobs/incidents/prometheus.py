"""Exports the metrics for Prometheus. They come from the database, so every web process returns the same."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from datetime import timedelta

from prometheus_client import CollectorRegistry, generate_latest
from prometheus_client.core import GaugeMetricFamily
from prometheus_client.registry import Collector

from jobs.conf import settings
from jobs.incidents.snapshot import DEAD_LETTER_AGES, MetricsSnapshot
from jobs.metrics.calculations import GROWING, PartitionMetrics
from jobs.models import Incident

QUANTILES = (0.5, 0.99)
Samples = Iterable[tuple[Sequence[str], float | None]]


def render_metrics(snapshot: MetricsSnapshot) -> bytes:
    """Returns the text of /metrics, whose type is prometheus_client's CONTENT_TYPE_LATEST."""
    registry = CollectorRegistry()
    registry.register(_SnapshotCollector(snapshot))
    return generate_latest(registry)


class _SnapshotCollector(Collector):
    def __init__(self, snapshot: MetricsSnapshot) -> None:
        self._snapshot = snapshot

    def describe(self) -> Iterable[GaugeMetricFamily]:
        return []  # otherwise registering collects everything once more

    def collect(self) -> Iterator[GaugeMetricFamily]:
        for families in (_partitions, _subscriptions, _tasks, _processes, _jobs, _database, _rest):
            yield from families(self._snapshot)


def _gauge(name: str, help_text: str, samples: Samples, labels: Sequence[str] = ()) -> GaugeMetricFamily:
    family = GaugeMetricFamily(f"jobs_{name}", help_text, labels=labels)
    for values, value in samples:
        if value is not None:
            family.add_metric(list(values), value)
    return family


def _seconds(time: timedelta) -> float:
    return math.inf if time == GROWING else time.total_seconds()


PARTITION: dict[str, tuple[str, Callable[[PartitionMetrics], float]]] = {
    "depth": ("Deliveries that are not acknowledged.", lambda p: p.depth),
    "in_flight": ("Deliveries that a worker is processing.", lambda p: p.sample.in_flight),
    "suspect": ("Deliveries whose worker stopped responding.", lambda p: p.sample.suspect),
    "retrying": ("Deliveries that wait for a retry.", lambda p: p.sample.retrying),
    "delayed": ("Deliveries whose delay has not passed.", lambda p: p.sample.delayed),
    "most_receives": ("Highest receive count of a delivery.", lambda p: p.sample.most_receives),
    "oldest_age_seconds": ("Age of the oldest unacknowledged message.", lambda p: _seconds(p.age)),
    "waiting_seconds": ("Longest time that a delivery has been available.", lambda p: _seconds(p.waiting)),
    "lag_messages": ("Available deliveries that were never received.", lambda p: p.sample.unreceived),
    "lag_seconds": ("Age of the oldest available delivery that was never received.", lambda p: _seconds(p.lag)),
    "arrivals_per_minute": ("Recent rate of new deliveries.", lambda p: p.arrivals_per_minute),
    "completions_per_minute": ("Recent rate of acks and dead letters.", lambda p: p.completions_per_minute),
    "drain_seconds": ("Time until no due delivery is left; +Inf if it grows.", lambda p: _seconds(p.drain_time)),
}  # fmt: skip


def _partitions(snapshot: MetricsSnapshot) -> Iterator[GaugeMetricFamily]:
    partitions = [((s.name, str(p.part)), p) for s in snapshot.subscriptions for p in s.partitions]
    for name, (help_text, value) in PARTITION.items():
        yield _gauge(
            f"partition_{name}",
            help_text,
            ((labels, value(p)) for labels, p in partitions),
            ("subscription", "partition"),
        )


def _subscriptions(snapshot: MetricsSnapshot) -> Iterator[GaugeMetricFamily]:
    subscriptions, now, label = snapshot.subscriptions, snapshot.now, ("subscription",)
    yield _gauge("subscription_promise_seconds", "Time within which a message should be processed.",
                 (((s.name,), s.promise.total_seconds()) for s in subscriptions), label)  # fmt: skip
    yield _gauge("subscription_receives_per_ack", "Receives per acknowledged message; 1 without retries.",
                 (((s.name,), s.receives_per_ack) for s in subscriptions), label)  # fmt: skip
    yield _gauge("subscription_applied_seconds", "Recent time from publication to effect.",
                 (((s.name, f"{q:g}"), s.latency(q)) for s in subscriptions for q in QUANTILES),
                 ("subscription", "quantile"))  # fmt: skip
    yield _gauge("subscription_paused_seconds", "Time since the subscription was paused; 0 if it is active.",
                 (((s.name,), (now - s.paused_at).total_seconds() if s.paused_at else 0) for s in subscriptions),
                 label)  # fmt: skip
    yield _gauge("subscription_since_arrival_seconds", "Time since the last new delivery.",
                 (((s.name,), (now - s.arrivals.last).total_seconds()) for s in subscriptions if s.arrivals),
                 label)  # fmt: skip
    yield _gauge("subscription_errors", "Failures over the last minutes.",
                 (((s.name, name), count) for s in subscriptions for name, count in s.errors.items()),
                 ("subscription", "error_class"))  # fmt: skip
    yield _gauge("subscription_unknown_types", "Deliveries postponed because the workers do not know their type.",
                 (((s.name, type_), count) for s in subscriptions for type_, count in s.unknown_types.items()),
                 ("subscription", "type"))  # fmt: skip
    yield _gauge("dead_letters", "Undecided dead letters, by the upper limit of their age.",
                 (((s.name, age), count) for s in subscriptions
                  for age, count in zip(DEAD_LETTER_AGES, s.dead_letters, strict=False)),
                 ("subscription", "age"))  # fmt: skip


def _tasks(snapshot: MetricsSnapshot) -> Iterator[GaugeMetricFamily]:
    attempts = [
        ((subscription.name, task, outcome), count)
        for subscription in snapshot.subscriptions
        for outcome, counts in subscription.task_attempts.items()
        for task, count in counts.items()
    ]
    labels = ("subscription", "task", "outcome")
    yield _gauge("task_attempts", "Attempts of tasks that ended over the last minutes.", attempts, labels)


def _processes(snapshot: MetricsSnapshot) -> Iterator[GaugeMetricFamily]:
    yield _gauge("process_last_sign_seconds", "Time since the last heartbeat.",
                 (((p.kind, p.owner), (snapshot.now - p.beat_at).total_seconds()) for p in snapshot.processes),
                 ("kind", "owner"))  # fmt: skip
    workers = [p for p in snapshot.processes if p.kind == "worker"]
    yield _gauge("worker_memory_bytes", "Resident memory.",
                 (((w.owner,), w.facts.get("memory_bytes")) for w in workers), ("owner",))  # fmt: skip
    yield _gauge("worker_quiet_seconds", "Time without a finished message, as of the last heartbeat.",
                 (((w.owner,), w.facts.get("quiet_seconds")) for w in workers), ("owner",))  # fmt: skip
    batches = [(w.owner, batch) for w in workers for batch in w.facts.get("batches", ())]
    yield _gauge("worker_batch_messages", "Messages in the current batch.",
                 (((owner, b["subscription"], str(b.get("part", ""))), b["messages"]) for owner, b in batches),
                 ("owner", "subscription", "partition"))  # fmt: skip
    yield _gauge("worker_batch_seconds", "Age of the current batch's transaction.",
                 (((owner, b["subscription"], str(b.get("part", ""))), b.get("seconds")) for owner, b in batches),
                 ("owner", "subscription", "partition"))  # fmt: skip


def _jobs(snapshot: MetricsSnapshot) -> Iterator[GaugeMetricFamily]:
    jobs, now = snapshot.jobs, snapshot.now
    label = ("scheduled_job",)  # not “job”, which Prometheus overwrites with the name of its scrape
    yield _gauge("schedule_since_success_seconds", "Time since the job last completed, or else since it was added.",
                 (((j.job,), (now - (j.ran_at or j.known_since)).total_seconds()) for j in jobs), label)  # fmt: skip
    yield _gauge("schedule_limit_seconds", "Longest allowed time without a completed run.",
                 (((j.job,), j.limit.total_seconds()) for j in jobs), label)  # fmt: skip
    yield _gauge("schedule_running_seconds", "Duration of the current run; 0 if there is none.",
                 (((j.job,), (now - j.running_since).total_seconds() if j.running_since else 0) for j in jobs),
                 label)  # fmt: skip


def _database(snapshot: MetricsSnapshot) -> Iterator[GaugeMetricFamily]:
    server = snapshot.server
    horizon = server.horizon
    held = horizon.held.total_seconds() if horizon and horizon.held else 0
    yield _gauge("database_horizon_seconds", "Age of the oldest snapshot.",
                 [((horizon.kind if horizon else "", str(horizon.pid or "") if horizon else ""), held)],
                 ("kind", "pid"))  # fmt: skip
    yield _gauge("database_horizon_transactions", "Transactions since the oldest snapshot.",
                 [((), horizon.xids if horizon else 0)])  # fmt: skip
    yield _gauge("database_dead_rows", "Rows that VACUUM has not removed.",
                 (((t.name,), t.dead) for t in server.tables), ("table",))  # fmt: skip
    yield _gauge("database_live_rows", "Rows, as the server estimates them.",
                 (((t.name,), t.live) for t in server.tables), ("table",))  # fmt: skip
    yield _gauge("database_notify_queue_share", "How full the notification queue is: 0 to 1.",
                 [((), server.notify_queue)])  # fmt: skip
    yield _gauge("database_connections", "Connections of clients.", [((), server.connections)])
    yield _gauge("database_max_connections", "Limit of connections.", [((), server.max_connections)])
    yield _gauge("database_idle_in_transaction", "Sessions that idle in a transaction.",
                 [((), server.idle_in_transaction)])  # fmt: skip
    yield _gauge("database_replica_lag_seconds", "How far a replica is behind.",
                 (((r.name,), r.lag_seconds) for r in server.replicas), ("replica",))  # fmt: skip
    yield _gauge("database_replica_lag_bytes", "How far a replica is behind, in bytes of WAL.",
                 (((r.name,), r.lag_bytes) for r in server.replicas), ("replica",))  # fmt: skip


def _rest(snapshot: MetricsSnapshot) -> Iterator[GaugeMetricFamily]:
    yield _gauge("unsubscribed_messages", "Recent messages that no subscription receives.",
                 (((name,), count) for name, count in snapshot.unsubscribed.items()), ("type",))  # fmt: skip
    yield _gauge("breaker_open_seconds", "Time since the circuit breaker opened.",
                 (((b.name,), (snapshot.now - b.opened_at).total_seconds())
                  for b in snapshot.open_breakers if b.opened_at), ("name",))  # fmt: skip
    yield _gauge("incidents_open", "Open incidents.",
                 (((severity,), sum(i.severity == severity for i in snapshot.incidents))
                  for severity in Incident.Severity.values), ("severity",))  # fmt: skip
    yield _gauge("incident_open_seconds", "Time since the incident opened.",
                 (((i.alarm, i.subject, str(i)), (snapshot.now - i.opened_at).total_seconds())
                  for i in snapshot.incidents if i.opened_at), ("alarm", "subject", "title"))  # fmt: skip
    yield _gauge("census_age_seconds", "How old the counts of the queue are.",
                 [((), snapshot.age.total_seconds())])  # fmt: skip
    yield _gauge("census_stale", "1 if the queue cannot be counted, so that its metrics are outdated.",
                 [((), int(snapshot.is_stale))])  # fmt: skip
    yield _gauge("census_sampled", "1 if the monitor counts the queue, 0 if each scrape does.",
                 [((), int(snapshot.is_sampled))])  # fmt: skip
    yield _gauge(
        "promise_seconds",
        "Promised time from event to effect.",
        [((), settings.ALERT_PROMISE.total_seconds())],
    )
