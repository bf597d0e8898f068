"""Finds the tasks with the highest priority. Only the deliveries of tasks have one, and only those are in its index.

While all due tasks have the priority 0, they are taken by id, as any message is. Otherwise a claim of ordinary tasks
reads that index (claim_lease.sql). A batch of atomic tasks still goes by id, which keeps the order of each key, but
takes only the keys of a `PrioritySelection`.

Tasks that were enqueued without a priority count as 0, but are not in the index. So a partition goes by id while its
oldest task is one of them and none is above 0.
"""

from __future__ import annotations

from typing import NamedTuple

from jobs.lib.database import fetch_in_index_order, fetch_tuples
from jobs.messages import PRIORITY, dumps
from jobs.queue import Partition, delays

OF_MESSAGE = f"(attributes ->> '{PRIORITY}')::smallint"
_DUE = f"jobs_delivery d WHERE {delays.NUMBER} = {{number}} AND NOT delayed AND visible_at <= clock_timestamp()"
_FIRST = "ORDER BY priority DESC, id LIMIT 1"
_HAS_HIGHER = f"(SELECT id FROM {_DUE} AND priority > 0 {_FIRST}) IS NOT NULL"
_HAS_LOWER = f"(SELECT id FROM {_DUE} AND priority < 0 {_FIRST}) IS NOT NULL"
_STARTABLE = f"{_DUE} AND {delays.BEHIND} IS NULL"
RANK = f"""
WITH partitions AS MATERIALIZED (
    SELECT part, s.id::int << 15 | part AS number FROM jobs_subscription s, generate_series(0, s.partitions - 1) AS part
    WHERE s.id = %(subscription)s
)
SELECT part, (SELECT priority FROM {_STARTABLE} AND priority IS NOT NULL {_FIRST}),
       (SELECT priority IS NULL FROM {_STARTABLE} ORDER BY id LIMIT 1)
FROM partitions p WHERE EXISTS (SELECT FROM partitions p WHERE {_HAS_HIGHER} OR {_HAS_LOWER})
""".format(number="p.number")


class Urgency(NamedTuple):
    priority: int  # the highest among the tasks of a partition that can start
    goes_by_id: bool


def rank_partitions(subscription: int) -> dict[Partition, Urgency]:
    """Returns the partitions of atomic tasks that have work, most urgent first. Returns none if all have priority 0."""
    ranked = []
    for part, highest, oldest_has_none in fetch_in_index_order(RANK, {"subscription": subscription}):
        if oldest_has_none and (highest is None or highest <= 0):
            ranked.append((Partition(subscription, part), Urgency(0, goes_by_id=True)))
        elif highest is not None:
            ranked.append((Partition(subscription, part), Urgency(highest, goes_by_id=False)))
    return dict(sorted(ranked, key=lambda entry: -entry[1].priority))


class PrioritySelection(NamedTuple):
    """The oldest deliveries with one priority, and the earlier ones of their keys."""

    lowest_id: int
    highest_id: int
    last_ids: str | None  # JSON with the highest id of each key; None selects all keys


EVERYTHING = PrioritySelection(0, 2**63 - 1, None)
# A condition for deliveries, with the fields of a PrioritySelection as parameters.
IS_SELECTED = """id BETWEEN %(lowest_id)s AND %(highest_id)s
      AND (%(last_ids)s::jsonb IS NULL OR id <= (%(last_ids)s::jsonb ->> key)::bigint)"""
# A task without an order has its event id as its key. The order of the index keeps the planner from another one.
WITH_PRIORITY = f"""
SELECT id, key, key <> event_id FROM {_STARTABLE} AND priority BETWEEN %(priority)s AND %(priority)s
ORDER BY priority DESC, id LIMIT %(count)s
""".format(number="%(number)s")


def select(partition: Partition, priority: int, count: int) -> PrioritySelection:
    """Selects up to `count` tasks with this priority that can start."""
    rows = fetch_in_index_order(WITH_PRIORITY, {"number": partition.number, "priority": priority, "count": count})
    ids = [delivery_id for delivery_id, _, _ in rows] or [0]
    has_ordered = any(is_ordered for _, _, is_ordered in rows)
    last_ids = {key: delivery_id for delivery_id, key, _ in rows}
    return PrioritySelection(0 if has_ordered else ids[0], ids[-1], dumps(last_ids))


PRIORITY_WITH_FOLLOWERS = """
SELECT max(later.priority) FROM jobs_delivery d JOIN jobs_delivery later USING (subscription_id, part, key)
WHERE (d.subscription_id, d.part, d.id) = (%s, %s, %s) AND later.id >= d.id AND NOT later.delayed
"""


def select_again(partition: Partition, delivery_id: int, count: int) -> PrioritySelection | None:
    """Returns the selection from which a batch has taken this delivery, although more urgent tasks may have come."""
    [(priority,)] = fetch_tuples(PRIORITY_WITH_FOLLOWERS, [*partition, delivery_id])
    return None if priority is None else select(partition, priority, count)
