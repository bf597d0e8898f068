"""Finds the partitions that have work. Workers ask once per poll."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from jobs.lib.database import pipelined, prefer_index_order, run_prepared
from jobs.messages import dumps
from jobs.models import Subscription
from jobs.queue import SERVER, Partition, delays

LIMITS = ("paused_at", "batch", "concurrency", "rate_per_second")
# Returns at least one row, for the server's identity.
READ_LIMITS = f"""
SELECT {SERVER}, id, {", ".join(LIMITS)}
FROM (SELECT) server LEFT JOIN jobs_subscription ON num_nonnulls({", ".join(LIMITS)}) > 0
"""  # noqa: S608
READY_PARTITIONS = f"""
SELECT id, part, has_due_delayed, coalesce(first_due, 0)
FROM (
    SELECT s.id, p.part, {delays.FIRST_DUE.format(number="n.number")} <= clock_timestamp() AS has_due_delayed, (
        SELECT id FROM jobs_delivery
        WHERE {delays.NUMBER} = n.number AND NOT delayed AND id >= coalesce(k.mark, 0)
          AND visible_at <= clock_timestamp()
        ORDER BY id LIMIT 1
    ) AS first_due
    FROM jobs_subscription s
    CROSS JOIN generate_series(0, s.partitions - 1) AS p (part)
    CROSS JOIN LATERAL (SELECT s.id::int << 15 | p.part) AS n (number)
    LEFT JOIN jsonb_to_recordset(%(marks)s::jsonb) AS k (subscription smallint, part smallint, mark bigint)
           ON k.subscription = s.id AND k.part = p.part
    WHERE s.id = ANY(%(subscriptions)s) AND s.paused_at IS NULL OFFSET 0
) found
WHERE has_due_delayed OR first_due IS NOT NULL
"""  # noqa: S608


class Poll(NamedTuple):
    server: str  # its identity
    limits: dict[int, Subscription]  # by id, the subscriptions that an operator has paused or limited
    ready: dict[Partition, int]  # the id of the oldest delivery that is due; 0 if all have just ended a delay


def poll_queue(subscriptions: Sequence[int], marks: dict[Partition, int]) -> Poll:
    """Finds the partitions of unpaused subscriptions that have something due at or after their low-water mark.

    It releases their delayed deliveries that are due. Without those, it takes one round trip.
    """
    rows = [{**partition._asdict(), "mark": mark} for partition, mark in marks.items()]
    with pipelined():
        read_limits = run_prepared(READ_LIMITS, {})
        # Otherwise the planner would read all deliveries of other subscriptions to find that an idle one has none.
        with prefer_index_order():
            read_ready = run_prepared(READY_PARTITIONS, {"subscriptions": list(subscriptions), "marks": dumps(rows)})
    limited, found = read_limits.fetchall(), read_ready.fetchall()
    for subscription, part, has_due_delayed, _ in found:
        if has_due_delayed:
            delays.release_due(Partition(subscription, part))
    limits = {pk: Subscription(**dict(zip(LIMITS, values, strict=True))) for _, pk, *values in limited if pk}
    ready = {Partition(subscription, part): oldest for subscription, part, _, oldest in found}
    return Poll(limited[0][0], limits, ready)
