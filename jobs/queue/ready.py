"""Finds the partitions that have work. Workers ask once per poll."""

from __future__ import annotations

from collections.abc import Sequence

from jobs.lib.database import fetch_by_index
from jobs.messages import dumps
from jobs.queue import Partition

READY_PARTITIONS = """
SELECT s.id, p.part
FROM jobs_subscription s
CROSS JOIN generate_series(0, s.partitions - 1) AS p (part)
LEFT JOIN jsonb_to_recordset(%(marks)s::jsonb) AS k (subscription smallint, part smallint, mark bigint)
       ON k.subscription = s.id AND k.part = p.part
WHERE s.id = ANY(%(subscriptions)s) AND s.paused_at IS NULL AND EXISTS (
    SELECT FROM jobs_delivery d
    WHERE d.subscription_id = s.id AND d.part = p.part AND d.id >= coalesce(k.mark, 0)
      AND d.visible_at <= clock_timestamp()
)
"""


def ready_partitions(subscriptions: Sequence[int], marks: dict[Partition, int]) -> set[Partition]:
    """Returns the partitions of unpaused subscriptions that have something due at or after their low-water mark."""
    rows = [{**partition._asdict(), "mark": mark} for partition, mark in marks.items()]
    # Otherwise the planner would read all deliveries of other subscriptions to find that an idle one has none.
    found = fetch_by_index(READY_PARTITIONS, {"subscriptions": list(subscriptions), "marks": dumps(rows)})
    return {Partition(*row) for row in found}
