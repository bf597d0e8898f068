"""A worker's consumer for one subscription, driven turn by turn."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from jobs.models import Subscription
from jobs.queue import ISOLATED, Partition
from jobs.subscriptions import Apply, load_routes
from jobs.worker.consumers import Host, Mode
from jobs.worker.partitions import PartitionTracker
from jobs.worker.poller import Poller
from jobs.worker.transactional.consumer import TransactionalConsumer
from tests.helpers.jobs.routes import record_effects


def partition(name: str) -> Partition:
    """The only one, where a test has made it so."""
    return Partition(Subscription.objects.get(name=name).pk, 0)


def make_consumer(
    name: str,
    handler: Apply = record_effects,
    partitions: PartitionTracker | None = None,
    host: Host | None = None,
    **route: Any,
) -> TransactionalConsumer:
    """`route`: what is to be other than it is declared."""
    declared = replace(load_routes()[name], handler=handler, **route)
    poller = Poller(partitions or PartitionTracker(), {partition(name)[0]: declared})
    return TransactionalConsumer(poller, host or Host(Mode.DRAIN))


def turn(
    name: str, handler: Apply = record_effects, partitions: PartitionTracker | None = None, *, batch: int = 20
) -> int:
    """One turn at the partition, alone in its process; returns how many were applied."""
    ours = make_consumer(name, handler, partitions, batch=batch)
    ours._handle_batch(partition(name), suspect_crashes=ISOLATED)
    return ours.applied
