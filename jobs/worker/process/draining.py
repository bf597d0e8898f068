"""Empties the queue in the calling thread, for jobs.testing and `run_worker --until-empty`.

Guarantee: the order depends on neither chance nor the clock, so equal runs of a test are equal. Each round takes the
partitions that have work at its start, one at a time. Transactional subscriptions come before external ones, each kind
in the order of the routes. Within a subscription, the partition with the oldest message comes first.
"""

from __future__ import annotations

import time
from collections.abc import Iterable
from concurrent.futures import Executor

from jobs.queue import Partition, parking
from jobs.queue.ready import poll_queue
from jobs.worker.consumers import Host, Mode
from jobs.worker.process.groups import ConsumerGroup, groups_for_drain


def drain(names: Iterable[str] | None = None, *, seconds: float = 60.0, pool: Executor | None = None) -> int:
    """Handles messages until none is available, and returns their number.

    It does not wait for retries. Raises TimeoutError after `seconds`.
    """
    deadline = time.monotonic() + seconds
    first, last = groups_for_drain(names, Host(Mode.DRAIN, pool=pool))
    for group in (*first, *last):
        group.poller.is_drained = True
    parking.wake_unattended()
    while _run_round(first, deadline) or _run_round(last, deadline):
        pass
    for group in (*first, *last):
        group.close()
    return sum(group.applied for group in (*first, *last))


def _run_round(groups: list[ConsumerGroup], deadline: float) -> bool:
    """Empties each partition that has work now. Returns whether anything was claimed."""
    if not groups:
        return False
    group_of = {subscription: group for group in groups for subscription in group.subscriptions}
    subscriptions = list(group_of)
    found = poll_queue(subscriptions, {})
    has_claimed = False
    for partition in order_partitions(found.ready, subscriptions):
        group = group_of[partition.subscription]
        group.poller.apply_limits(found)
        group.partitions.forget_blocked_keys()
        group.partitions.mark_ready([partition])
        has_claimed |= _run_until_idle(group, deadline)
    return has_claimed


def order_partitions(oldest_delivery: dict[Partition, int], subscriptions: list[int]) -> list[Partition]:
    """Sorts partitions by subscription, then by age. Their numbers would change with keys such as UUIDs."""

    def place(partition: Partition) -> tuple[int, int, int]:
        return subscriptions.index(partition.subscription), oldest_delivery[partition], partition.part

    return sorted(oldest_delivery, key=place)


def _run_until_idle(group: ConsumerGroup, deadline: float) -> bool:
    """Runs the group's only consumer until it is idle. Returns whether it claimed anything."""
    (consumer,) = group.consumers
    before = consumer.claimed
    while True:
        if time.monotonic() > deadline:
            raise TimeoutError("the queue did not empty in time")
        wait = consumer.run_once()
        if wait and consumer.is_idle():
            return consumer.claimed > before
        if wait:
            group.partitions.wait_for_work(min(wait, 0.1))
