"""Checks waiting times, trends and arrivals of the queue."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from jobs.downtime.periods import NO_DOWNTIMES, Downtimes
from jobs.incidents.alarms import WORKER, Condition, condition
from jobs.lib.time_format import span, utc
from jobs.metrics.calculations import GROWING, ArrivalHistory, PartitionMetrics, SubscriptionMetrics

if TYPE_CHECKING:
    from django.conf import LazySettings


# Arrivals are regular if they came in this many five-minute slots of a day; only then can they stop.
MIN_ARRIVAL_SLOTS = 24
TREND_PATIENCE_SHARE = 0.25


def check_queue(
    subscriptions: Iterable[SubscriptionMetrics], now: datetime, settings: LazySettings
) -> Iterator[Condition]:
    for subscription in subscriptions:
        depends_on = frozenset({WORKER, subscription.name, subscription.provider} - {""})
        for found in _check_subscription(subscription, now, settings):
            yield replace(found, depends_on=found.depends_on | depends_on)


def _check_subscription(
    subscription: SubscriptionMetrics, now: datetime, settings: LazySettings
) -> Iterator[Condition]:
    paused_at = subscription.paused_at
    if paused_at and now - paused_at > settings.PAUSED_TOO_LONG:
        summary = f"Paused since {utc(paused_at)}. Waiting messages: {subscription.backlog:,}."
        yield condition("subscription-suspended", subscription.name, summary)
    yield from _check_waiting_times(subscription, settings)
    if not paused_at:
        yield from _check_partitions(subscription, settings)
        yield from _check_trend(subscription, settings)
    if subscription.unknown_types:
        types = ", ".join(sorted(subscription.unknown_types))
        summary = (
            f"The workers run an older version, which does not know {types}. These messages wait until the workers"
            " are updated."
        )
        yield condition("type-unknown", subscription.name, summary)
    if subscription.refused_connections and subscription.backlog:
        [(reason, _)] = Counter(subscription.refused_connections).most_common(1)
        summary = f"Messages are waiting for a connection, and lose no attempt. The error: {reason}"
        yield condition("connection-refused", subscription.name, summary)
    if subscription.full_disk_errors and subscription.backlog:
        [(error, _)] = Counter(subscription.full_disk_errors).most_common(1)
        summary = f"Messages are failing because a disk is full. The error in {error}"
        yield condition("out-of-space", subscription.name, summary)


def _check_waiting_times(subscription: SubscriptionMetrics, settings: LazySettings) -> Iterator[Condition]:
    worst, promise = subscription.worst_partition, subscription.promise
    if worst.waiting < promise * settings.ALARM_WARN_SHARE:
        return
    count, wait = subscription.backlog, span(worst.waiting)
    if count == 1:
        summary = f"1 message has waited for {wait}."
    elif len(subscription.partitions) > 1:
        summary = f"{count:,} messages are waiting, the oldest in partition {worst.part} for {wait}."
    else:
        summary = f"{count:,} messages are waiting, the oldest for {wait}."
    summary += f" The limit is {span(promise)}."
    if subscription.paused_at:
        summary = f"The subscription has been paused since {utc(subscription.paused_at)}. {summary}"
    yield condition("queue-behind", subscription.name, summary, depends_on=_depends_on(subscription, worst))
    if worst.waiting >= promise * settings.ALARM_PAGE_SHARE:
        yield condition("queue-late", subscription.name, summary)


def _check_partitions(subscription: SubscriptionMetrics, settings: LazySettings) -> Iterator[Condition]:
    """Finds why a partition is behind, if the reason is its own."""
    for partition in subscription.partitions:
        if partition.waiting < subscription.promise * settings.ALARM_WARN_SHARE:
            continue
        name = _partition_name(subscription, partition)
        if subscription.is_hot(partition):
            summary = (
                f"This partition has {partition.backlog:,} of the {subscription.backlog:,} waiting messages,"
                f" the oldest for {span(partition.waiting)}. The limit is {span(subscription.promise)}."
            )
            yield condition("partition-hot", name, summary)
        if partition.is_cycling:
            age = span(partition.age)
            if partition.backlog == 1:
                summary = f"1 message keeps failing. It was published {age} ago."
            else:
                summary = f"{partition.backlog:,} messages keep failing. The oldest was published {age} ago."
            yield condition("message-cycling", name, summary)


def _check_trend(subscription: SubscriptionMetrics, settings: LazySettings) -> Iterator[Condition]:
    # The rates of a few minutes say little about a route that may take hours, until its messages have waited a while.
    patience = (subscription.promise - settings.ALERT_PROMISE) * TREND_PATIENCE_SHARE
    growing = [
        partition
        for partition in subscription.partitions
        if partition.drain_time > subscription.promise
        and partition.ready > partition.small_backlog
        and partition.waiting >= patience
    ]
    if growing:
        worst = max(growing, key=lambda partition: (partition.drain_time, partition.backlog))
        if len(subscription.partitions) > 1:
            backlog = f"{worst.backlog:,} messages are waiting in partition {worst.part}."
        else:
            backlog = f"{worst.backlog:,} messages are waiting."
        if worst.drain_time == GROWING:
            outlook = "The queue is not getting shorter."
        else:
            outlook = f"Processing them takes {span(worst.drain_time)} at the current rate."
        if worst.fall_per_minute > 0:
            rates = f"The queue shrinks by {worst.fall_per_minute:,.0f} a minute."
        else:
            arriving, completing = worst.arrivals_per_minute, worst.completions_per_minute
            rates = f"Per minute, {arriving:,.0f} arrive and {completing:,.0f} are processed."
        summary = f"{backlog} {outlook} {rates}"
        yield condition("queue-growing", subscription.name, summary, depends_on=_depends_on(subscription, worst))


def _depends_on(subscription: SubscriptionMetrics, partition: PartitionMetrics) -> frozenset[str]:
    return frozenset({_partition_name(subscription, partition)})


def _partition_name(subscription: SubscriptionMetrics, partition: PartitionMetrics) -> str:
    return f"{subscription.name}, partition {partition.part}"


def check_arrivals(
    histories: Mapping[str, ArrivalHistory | None],
    now: datetime,
    settings: LazySettings,
    *,
    slot: timedelta,
    downtimes: Downtimes = NO_DOWNTIMES,
) -> Iterator[Condition]:
    """Finds subscriptions whose messages stopped coming: an empty queue looks healthy in every other metric.

    `slot`: how precisely the last arrival is known.
    """
    for name, history in histories.items():
        if history is None or history.slots < MIN_ARRIVAL_SLOTS:
            continue
        silence = downtimes.running_time(history.last, now) - slot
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


def check_routes(unmigrated_types: Mapping[str, Iterable[str]]) -> Iterator[Condition]:
    for name, types in unmigrated_types.items():
        summary = (
            f"Its route declares {', '.join(types)}, but older code sends it none of these until you run `migrate`."
        )
        yield condition("route-not-migrated", name, summary)
