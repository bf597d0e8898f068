import json
import sys
import time
from argparse import ArgumentParser
from collections.abc import Iterator, Sequence
from dataclasses import asdict
from datetime import timedelta
from typing import Any

from jobs import labels
from jobs.conf import settings
from jobs.incidents import monitor, selectors
from jobs.incidents.alarms import Condition, Severity
from jobs.incidents.rules import group_conditions
from jobs.incidents.rules.topics import Topic, find_topic
from jobs.incidents.runbooks import all_alarms
from jobs.incidents.snapshot import MetricsSnapshot, read_metrics
from jobs.labels import HealthLevel
from jobs.lib import database
from jobs.lib.time_format import span
from jobs.metrics.calculations import GROWING, PartitionMetrics, SubscriptionMetrics
from jobs.models import Incident
from jobs.processes.command import QueueCommand

CLEAR = "\x1b[2J\x1b[H"
HEAD = (
    *("subscription", "state", "longest wait", "time to drain", "waiting", "in flight", "retrying"),
    *("in/min", "out/min", "p50", "p99", "delayed"),
)
TEXT_COLUMNS = 2  # these are aligned to the left, numbers to the right


class Command(QueueCommand):
    help = (
        "Show the state of queue, workers and database, and every problem found. Exit code: 0 without problems, 1 for a"
        " warning, 2 for an urgent problem. `doctor` swaps the meanings of 1 and 2."
    )

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("--watch", action="store_true", help="repeat every few seconds until Ctrl-C")
        parser.add_argument("--json", action="store_true", help="print one JSON document, or one per line with --watch")

    def handle(self, *, watch: bool, json: bool, **_: Any) -> None:
        try:
            while True:
                level = self._show(clear=watch and not json, as_json=json)
                if not watch:
                    sys.exit(level)
                time.sleep(settings.STATUS_WATCH_INTERVAL.total_seconds())
        except KeyboardInterrupt:
            return

    def _show(self, *, clear: bool, as_json: bool) -> HealthLevel:
        now = database.now()
        metrics, (conditions, _) = read_metrics(now), monitor.run_health_checks(now)
        conditions = [found for found in conditions if monitor.has_lasted(found, now)]
        level = max((HealthLevel[condition.severity.name] for condition in conditions), default=HealthLevel.FINE)
        unheard = selectors.list_unheard()
        if unheard:
            level = HealthLevel.PAGE

        if as_json:
            self.stdout.write(json.dumps(_json_report(metrics, conditions, unheard, level)))
        else:
            self.stdout.write((CLEAR if clear else "") + "\n".join(_text_report(metrics, conditions, unheard)))
        return level


def _text_report(
    metrics: MetricsSnapshot, conditions: Sequence[Condition], unheard: Sequence[Incident]
) -> Iterator[str]:
    yield f"As of {metrics.counted_at:%Y-%m-%d %H:%M:%S} UTC"
    if old := metrics.describe_age():
        yield old
    if not metrics.has_monitor:
        yield "The monitor is not running. Start it with `manage.py run_watchman`."
    yield ""
    table = [HEAD, *(_cells(s, is_served=metrics.is_served(s.name)) for s in metrics.subscriptions)]
    widths = [max(map(len, column)) for column in zip(*table, strict=True)]
    for row, subscription in zip(table, [None, *metrics.subscriptions], strict=True):
        cells = zip(row, widths, strict=True)
        yield "  ".join(
            cell.ljust(width) if column < TEXT_COLUMNS else cell.rjust(width)
            for column, (cell, width) in enumerate(cells)
        ).rstrip()
        for partition in subscription.partitions if subscription else ():
            if subscription and subscription.is_hot(partition):
                yield f"  hot partition {partition.part}: {partition.backlog:,} waiting, for {span(partition.waiting)}"
    yield ""
    server = metrics.server
    yield f"Workers: {len(metrics.workers)}. Database connections: {server.connections} of {server.max_connections}."
    if server.horizon and server.horizon.held and server.horizon.held >= timedelta(minutes=1):
        yield f"Oldest database snapshot: {span(server.horizon.held)}, held by {server.horizon}"
    for breaker in metrics.open_breakers:
        yield f"{breaker.name} is unavailable: {breaker.reason}"
    for condition, symptoms in _group_by_topic(conditions):
        yield f"{condition.severity.upper()}  {condition.alarm}, {condition.subject}: {condition.summary}"
        # Two stages of one problem have the same text. The later one comes last.
        texts = {(symptom.subject, symptom.summary): symptom.alarm for symptom in symptoms}
        texts.pop((condition.subject, condition.summary), None)
        yield from (f"        {alarm}, {subject}: {summary}" for (subject, summary), alarm in texts.items())
    for incident in unheard:
        yield selectors.describe_unheard(incident)
    if not conditions and not unheard:
        yield "No problems found."


def _group_by_topic(conditions: Sequence[Condition]) -> list[tuple[Condition, list[Condition]]]:
    """Returns the most urgent problem about each thing, with its symptoms and the other problems about that thing."""
    causes = group_conditions(conditions, all_alarms())
    entries: dict[Topic, tuple[Condition, list[Condition]]] = {}
    for cause, symptoms in sorted(causes, key=lambda each: each[0].severity != Severity.PAGE):
        first, others = entries.setdefault(find_topic(cause.alarm, cause.subject), (cause, []))
        others += symptoms if first is cause else [cause, *symptoms]
    return list(entries.values())


def _cells(s: SubscriptionMetrics, *, is_served: bool) -> tuple[str, ...]:
    shares = {"warn_share": settings.ALARM_WARN_SHARE, "page_share": settings.ALARM_PAGE_SHARE}
    state = labels.subscription_state(s, **shares, is_served=is_served)
    return (
        s.name,
        state.word,
        span(s.worst_partition.waiting) if s.backlog else "–",
        labels.format_drain_time(s.drain_time),
        f"{s.backlog:,}",
        f"{s.total('in_flight'):,}",
        f"{s.total('retrying') + s.total('suspect'):,}",
        labels.format_rate(s.arrivals_per_minute),
        labels.format_rate(s.completions_per_minute),
        labels.format_seconds(s.latency(0.5)),
        labels.format_seconds(s.latency(0.99)),
        f"{s.total('delayed'):,}",
    )


def _json_report(
    metrics: MetricsSnapshot, conditions: Sequence[Condition], unheard: Sequence[Incident], level: HealthLevel
) -> dict[str, Any]:
    """Returns the report for JSON output: seconds and counts, and null for what does not exist."""
    return {
        "level": level.name.lower(),
        "at": metrics.now.isoformat(),
        "counted_at": metrics.counted_at.isoformat(),
        "age_seconds": metrics.age.total_seconds(),
        "stale": metrics.is_stale,
        "conditions": [_json_condition(condition) for condition in conditions],
        "unheard_incidents": [incident.pk for incident in unheard],
        "subscriptions": {
            s.name: {
                "paused_at": s.paused_at.isoformat() if s.paused_at else None,
                "receives_per_ack": s.receives_per_ack,
                "applied_p50": s.latency(0.5),
                "applied_p99": s.latency(0.99),
                "errors": dict(s.errors),
                "partitions": [_json_partition(partition, is_hot=s.is_hot(partition)) for partition in s.partitions],
            }
            for s in metrics.subscriptions
        },
    }


def _json_condition(condition: Condition) -> dict[str, Any]:
    since = condition.since.isoformat() if condition.since else None
    return {**asdict(condition), "depends_on": sorted(condition.depends_on), "since": since}


def _json_partition(partition: PartitionMetrics, *, is_hot: bool) -> dict[str, Any]:
    is_growing = partition.drain_time == GROWING
    return {
        "partition": partition.part,
        "depth": partition.depth,
        "delayed": partition.sample.delayed,
        "in_flight": partition.sample.in_flight,
        "retrying": partition.sample.retrying,
        "waiting_seconds": partition.waiting.total_seconds(),
        "oldest_age_seconds": partition.age.total_seconds(),
        "lag_messages": partition.sample.unreceived,
        "lag_seconds": partition.lag.total_seconds(),
        "arrivals_per_minute": partition.arrivals_per_minute,
        "completions_per_minute": partition.completions_per_minute,
        "drain_seconds": None if is_growing else partition.drain_time.total_seconds(),
        "growing": is_growing,
        "hot": is_hot,
    }
