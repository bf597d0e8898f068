"""Calculates rates, ages, drain times and latencies from the samples and counts. Pure; imports no Django.

A subscription is as late as its worst partition. Its metrics are sums or maxima, never means: the mean of one partition
that is forty minutes late and fifteen idle ones looks healthy.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from statistics import median_low
from typing import TYPE_CHECKING, NamedTuple

from jobs.metrics.counters import MessageCounts, bucket_bound

if TYPE_CHECKING:
    from jobs.models import PartitionCount

ZERO, MINUTE = timedelta(0), timedelta(minutes=1)
GROWING = timedelta.max  # the drain time of a queue that never empties at its current rates
HANDFUL = 10  # so few messages show no trend, and may share a partition by chance
HOT_FACTOR = 8  # a hot partition has this many times the backlog of the median one
HOT_BACKLOG = 800  # a smaller backlog is hot only after it has waited for HOT_WAIT_SHARE of the promised time
HOT_WAIT_SHARE = 0.125


def quantile(counts: Mapping[int, int], share: float) -> float | None:
    """Returns the bound in seconds that this share of the durations does not exceed, or None if there are none."""
    total = sum(counts.values())
    if not total:
        return None
    seen = 0
    for bucket in sorted(counts):
        seen += counts[bucket]
        if seen >= share * total:
            return bucket_bound(bucket)
    raise AssertionError("the last bucket completes it")


class ArrivalHistory(NamedTuple):
    """How regularly messages arrived.

    `longest_gap`: between two arrivals before the last one. `slots`: the number of time slots with an arrival.
    """

    last: datetime
    longest_gap: timedelta
    slots: int


class HistoryPoint(NamedTuple):
    """A subscription in one minute. `depth` and `due_seconds` are None if nothing was counted then."""

    subscription: int
    minute: datetime
    depth: int | None
    due_seconds: float | None


def estimate_drain_time(depth: int, *, arriving: float, completing: float) -> timedelta:
    """Returns how long it takes until nothing waits, at these rates per minute, or GROWING if it never empties."""
    if depth <= 0:
        return ZERO
    if completing <= arriving:
        return GROWING
    minutes = depth / (completing - arriving)
    return timedelta(minutes=minutes) if minutes < 1e9 else GROWING


def time_since(since: datetime | None, now: datetime) -> timedelta:
    """Returns the elapsed time, or zero for None and for a time in the future."""
    return max(now - since, ZERO) if since else ZERO


@dataclass(frozen=True)
class PartitionMetrics:
    """The metrics of one partition at `now`, whose `counts` cover the last `minutes`.

    `earlier_backlogs`: what was counted in the last two minutes, by how long ago.
    """

    sample: PartitionCount
    counts: MessageCounts
    minutes: float
    now: datetime
    earlier_backlogs: Mapping[timedelta, int] = field(default_factory=dict)

    @property
    def part(self) -> int:
        return self.sample.part

    @property
    def depth(self) -> int:
        return self.sample.depth

    @property
    def backlog(self) -> int:
        """Returns the depth without the messages that were published for a later time."""
        return self.sample.depth - self.sample.delayed

    @property
    def ready(self) -> int:
        """Returns how many messages wait only for a worker: the backlog without those that run or wait for a retry."""
        return max(self.backlog - self.sample.retrying - self.sample.in_flight, 0)

    @property
    def age(self) -> timedelta:
        """Returns the age of the oldest message since its publication, which no retry resets."""
        return time_since(self.sample.oldest, self.now)

    @property
    def waiting(self) -> timedelta:
        """Returns for how long a message has been ready to be handled. A delay or a task's backoff does not count."""
        return time_since(self.sample.due, self.now)

    @property
    def lag(self) -> timedelta:
        """Returns the age of the oldest message that no worker has received yet."""
        return time_since(self.sample.oldest_unreceived, self.now)

    @property
    def arrivals_per_minute(self) -> float:
        return self.counts.arrived / self.minutes

    @property
    def completions_per_minute(self) -> float:
        return (self.counts.acked + self.counts.dead_lettered) / self.minutes

    @property
    def drain_time(self) -> timedelta:
        """Returns when nothing will wait, by the rates or by the backlog's recent fall, whichever is sooner."""
        # The rates still hold a burst minutes after its end, while the backlog has long been falling.
        by_rates = estimate_drain_time(
            self.ready, arriving=self.arrivals_per_minute, completing=self.completions_per_minute
        )
        by_fall = estimate_drain_time(self.ready, arriving=0, completing=self.fall_per_minute)
        return min(by_rates, by_fall)

    @property
    def fall_per_minute(self) -> float:
        """Returns how fast the backlog has fallen lately. Zero or less if it has not."""
        falls = ((earlier - self.backlog) / (ago / MINUTE) for ago, earlier in self.earlier_backlogs.items())
        return max(falls, default=0)

    @property
    def small_backlog(self) -> float:
        """Returns up to how many waiting messages it keeps up: a minute's work, or a handful."""
        return max(self.completions_per_minute, HANDFUL)

    @property
    def is_cycling(self) -> bool:
        """Returns whether messages are only retried, while none waits for its first attempt."""
        return bool(self.sample.retrying or self.sample.suspect) and not self.sample.unreceived


@dataclass(frozen=True)
class SubscriptionMetrics:
    """The metrics of a subscription.

    `promise`: the time within which a message should take effect. `latencies`: how many messages took how long from
    publication to effect, by bucket. `dead_letters`: undecided ones by age (snapshot.DEAD_LETTER_AGES).
    `provider`: the circuit breaker of the service that its handler needs. `task_attempts`: by outcome and task.
    `unknown_types`: also the names of unknown tasks. `refused_connections`: by the database's reason.
    `full_disk_errors`: by the task or message type, with the database's reason.
    """

    name: str
    ordered: bool
    promise: timedelta
    paused_at: datetime | None
    partitions: Sequence[PartitionMetrics]
    latencies: Mapping[int, int] = field(default_factory=dict)
    errors: Mapping[str, int] = field(default_factory=dict)
    unknown_types: Mapping[str, int] = field(default_factory=dict)
    refused_connections: Mapping[str, int] = field(default_factory=dict)
    full_disk_errors: Mapping[str, int] = field(default_factory=dict)
    task_attempts: Mapping[str, Mapping[str, int]] = field(default_factory=dict)
    arrivals: ArrivalHistory | None = None
    dead_letters: Sequence[int] = ()
    provider: str = ""

    def total(self, field_name: str) -> int:
        return sum(getattr(partition.sample, field_name) for partition in self.partitions)

    @property
    def depth(self) -> int:
        return self.total("depth")

    @property
    def backlog(self) -> int:
        return sum(partition.backlog for partition in self.partitions)

    @property
    def worst_partition(self) -> PartitionMetrics:
        return max(self.partitions, key=lambda p: (p.waiting, p.backlog, p.depth))

    @property
    def age(self) -> timedelta:
        return max(partition.age for partition in self.partitions)

    @property
    def lag(self) -> timedelta:
        return max(partition.lag for partition in self.partitions)

    @property
    def arrivals_per_minute(self) -> float:
        return sum(partition.arrivals_per_minute for partition in self.partitions)

    @property
    def completions_per_minute(self) -> float:
        return sum(partition.completions_per_minute for partition in self.partitions)

    @property
    def drain_time(self) -> timedelta:
        """Returns the drain time of the slowest partition. Others cannot help, since each key has one partition."""
        return max(partition.drain_time for partition in self.partitions)

    @property
    def receives_per_ack(self) -> float | None:
        """Returns 1 if every first attempt succeeds, more with retries, and None if nothing was acked."""
        acked = sum(partition.counts.acked for partition in self.partitions)
        return sum(partition.counts.received for partition in self.partitions) / acked if acked else None

    def latency(self, share: float) -> float | None:
        """Returns the seconds from publication to effect that this share of recent messages did not exceed."""
        return quantile(self.latencies, share)

    def is_hot(self, partition: PartitionMetrics) -> bool:
        """Returns whether it has much work, and far more than the median partition: of two, than the other one."""
        # The last batches of a burst over many keys are in one partition too, but are not much work.
        if partition.is_cycling or partition.backlog <= partition.small_backlog:
            return False
        if partition.backlog <= HOT_FACTOR * median_low(each.backlog for each in self.partitions):
            return False
        return partition.backlog > HOT_BACKLOG or partition.waiting > HOT_WAIT_SHARE * self.promise
