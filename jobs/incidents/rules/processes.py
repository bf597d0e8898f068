"""Checks that the processes run, and that a worker serves each subscription."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from jobs.downtime import SITE_WAS_OFF
from jobs.incidents.alarms import SCHEDULER, WORKER, Condition, Severity, condition
from jobs.lib.plurals import count_of
from jobs.lib.time_format import span_in_words, utc
from jobs.metrics.calculations import SubscriptionMetrics

if TYPE_CHECKING:
    from django.conf import LazySettings


WORKER_SILENT_AFTER = timedelta(seconds=5)  # workers send a heartbeat every second, idle ones every two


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


def describe_downtime(since: datetime, until: datetime) -> Condition:
    summary = (
        f"Nothing ran from {utc(since)} to {utc(until)}. Waiting messages are handled now, and scheduled jobs catch up."
    )
    minutes = timedelta(minutes=(until - since) // timedelta(minutes=1))
    title = f"The site was off for {span_in_words(minutes)}"
    return Condition(SITE_WAS_OFF, "site", Severity.WARN, summary, title=title, since=since)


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
            waiting = count_of(subscription.backlog, "message")
            summary = f"{waiting} waiting. All running workers were started for other subscriptions."
            yield condition("subscription-unserved", subscription.name, summary, depends_on=frozenset({WORKER}))
