"""Builds the rows of subscriptions for the operations page, and decides which come first and which are idle."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from datetime import timedelta

from jobs import labels
from jobs.admin.charts import QueueChart, draw_queue_chart
from jobs.conf import settings
from jobs.incidents.snapshot import MetricsSnapshot
from jobs.labels import HealthLevel, SubscriptionState
from jobs.lib import plurals
from jobs.lib.time_format import span
from jobs.metrics.calculations import PartitionMetrics, SubscriptionMetrics
from jobs.metrics.history import read_history

THRESHOLDS = {"warn_share": settings.ALARM_WARN_SHARE, "page_share": settings.ALARM_PAGE_SHARE}


@dataclass(frozen=True)
class PartitionBar:
    partition: PartitionMetrics
    level: HealthLevel
    is_hot: bool
    description: str


@dataclass(frozen=True)
class SubscriptionRow:
    """A subscription. `columns` has the figures of its row in the table, and `facts` those that are folded."""

    metrics: SubscriptionMetrics
    state: SubscriptionState
    bars: list[PartitionBar]
    chart: QueueChart
    columns: dict[str, str]
    facts: dict[str, str]

    @property
    def is_idle(self) -> bool:
        return self.state.word == "idle"

    @property
    def errors(self) -> str:
        return ", ".join(f"{name} {count:,}" for name, count in sorted(self.metrics.errors.items()))


def list_rows(snapshot: MetricsSnapshot) -> list[SubscriptionRow]:
    """Returns the subscriptions by urgency, then by their longest wait, then by name."""
    since = snapshot.counted_at - timedelta(hours=settings.METRICS_PAGE_HOURS)
    history = defaultdict(list)
    for point in read_history(since):
        history[point.subscription].append(point)
    rows = []
    for metrics in snapshot.subscriptions:
        points = history[metrics.partitions[0].sample.subscription_id]
        chart = draw_queue_chart(points, since=since, until=snapshot.counted_at, promise=metrics.promise)
        bars = [_build_bar(metrics, partition) for partition in metrics.partitions]
        state = _find_state(metrics, snapshot)
        columns = _format_columns(metrics)
        rows.append(SubscriptionRow(metrics, state, bars, chart, columns, _format_facts(metrics, columns)))
    return sorted(rows, key=_order)


def _order(row: SubscriptionRow) -> tuple[int, int, str]:
    # Whole minutes, so that short waits do not shuffle the rows each time the page updates itself.
    minutes_waited = row.metrics.worst_partition.waiting // timedelta(minutes=1)
    return -row.state.level, -minutes_waited, row.metrics.name


def _find_state(metrics: SubscriptionMetrics, snapshot: MetricsSnapshot) -> SubscriptionState:
    """Returns the state that `manage.py status` shows, unless that would hide a problem or recent work."""
    state = labels.subscription_state(metrics, **THRESHOLDS, is_served=snapshot.is_served(metrics.name))
    if state.level:
        return state
    if any(metrics.is_hot(partition) for partition in metrics.partitions):
        return SubscriptionState(HealthLevel.WARN, "hot")
    if any(breaker.name == metrics.provider for breaker in snapshot.open_breakers):
        return SubscriptionState(HealthLevel.WARN, "breaker open")
    if sum(metrics.dead_letters):
        return SubscriptionState(HealthLevel.WARN, "dead letters")
    # A subscription that keeps up is empty at most counts. It must not move in and out of the table with each.
    if state.word == "idle" and (metrics.arrivals_per_minute or metrics.completions_per_minute or metrics.errors):
        return SubscriptionState(HealthLevel.FINE, "working")
    return state


def _build_bar(metrics: SubscriptionMetrics, partition: PartitionMetrics) -> PartitionBar:
    level = labels.health_level(partition, metrics.promise, **THRESHOLDS)
    description = plurals.count_of(partition.backlog, "message")
    if partition.backlog:
        drain_time = labels.format_drain_time(partition.drain_time)
        description += f", longest wait {span(partition.waiting)}, time to drain: {drain_time}"
    return PartitionBar(partition, level, metrics.is_hot(partition), description)


def _format_columns(metrics: SubscriptionMetrics) -> dict[str, str]:
    arriving, completing = map(labels.format_rate, (metrics.arrivals_per_minute, metrics.completions_per_minute))
    return {
        "depth": f"{metrics.backlog:,}",
        "lag": f"{metrics.total('unreceived'):,}",
        "age": span(metrics.age) if metrics.depth else "–",
        "drain_time": labels.format_drain_time(metrics.drain_time),
        "rates": f"{arriving} / {completing}",
    }


def _format_facts(metrics: SubscriptionMetrics, columns: dict[str, str]) -> dict[str, str]:
    ratio = metrics.receives_per_ack
    return {
        "longest wait": span(metrics.worst_partition.waiting) if metrics.backlog else "–",
        "time limit": span(metrics.promise),
        "lag in time": span(metrics.lag) if metrics.total("unreceived") else "–",
        "oldest message": columns["age"],  # an idle subscription has no row, but may have delayed messages
        "in / out per minute": columns["rates"],  # a narrow screen has no room for this column
        "latency, median": labels.format_seconds(metrics.latency(0.5)),
        "latency, 99%": labels.format_seconds(metrics.latency(0.99)),
        "in flight": f"{metrics.total('in_flight'):,}",
        "waiting for a retry": f"{metrics.total('retrying') + metrics.total('suspect'):,}",
        "delayed": f"{metrics.total('delayed'):,}",
        "attempts per message": f"{ratio:.2f}" if ratio else "–",
        "dead letters": f"{sum(metrics.dead_letters):,}",
        "partitions": f"{len(metrics.partitions):,}",
    }
