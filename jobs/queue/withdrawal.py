"""Takes tasks out of the queue, wherever they are. Call these functions in one transaction, in their order here.

Guarantee: a worker that holds a deleted delivery can no longer acknowledge, retry or dead-letter it.
"""

from __future__ import annotations

from collections.abc import Sequence

from jobs.lib.database import execute, fetch_all, fetch_in_index_order, fetch_tuples
from jobs.queue import Partition, delays, in_range, routing

SKIP_REDRIVES = """
UPDATE jobs_deadletter SET outcome = 'suppressed', settled_at = clock_timestamp()
WHERE redrive_id IS NOT NULL AND outcome = %s AND event_id = ANY (string_to_array(%s, ' '))
RETURNING event_id
"""
LOCK_PARTITION = "SELECT FROM jobs_partition WHERE subscription_id = %s AND part = %s FOR UPDATE"
DELETE_PARKED = "DELETE FROM jobs_delivery WHERE waits_for_key AND event_id = %(event_id)s RETURNING 1"
# Only parked deliveries have an index by event id, so this reads the one partition that the message's key belongs to.
DELETE_DELIVERY = f"""
WITH place AS MATERIALIZED (
    SELECT s.id AS subscription_id, {routing.partition_of("m.key", partitions="s.partitions")} AS part
    FROM jobs_message m JOIN jobs_subscription s ON s.message_types ? m.type
    WHERE m.event_id = %(event_id)s LIMIT 1
)
DELETE FROM jobs_delivery
WHERE subscription_id = (SELECT subscription_id FROM place) AND part = (SELECT part FROM place)
  AND event_id = %(event_id)s
RETURNING subscription_id, part, {delays.BLOCKED_KEY} AS blocked_key
"""  # noqa: S608
_IS_LEASED = "lease_token IS NOT NULL AND visible_at > clock_timestamp()"
_IDS = "string_to_array(%(ids)s, ' ')::bigint[]"
DELETE_DELIVERIES = f"""
DELETE FROM jobs_delivery
WHERE subscription_id = %(subscription)s AND part = %(part)s AND id = ANY ({_IDS}) AND {in_range(_IDS)}
  AND NOT (%(spare_leased)s AND {_IS_LEASED})
RETURNING event_id, lease_token IS NOT NULL, {delays.BLOCKED_KEY}
"""  # noqa: S608


def skip_queued_redrives(event_ids: Sequence[str]) -> list[str]:
    """Keeps redrives from sending these tasks. Returns those that one was about to send."""
    return [event_id for (event_id,) in fetch_tuples(SKIP_REDRIVES, ["queued", " ".join(event_ids)])]


def lock_partition(partition: Partition) -> None:
    """Waits for the batch that has the partition, and keeps further ones out until the commit."""
    execute(LOCK_PARTITION, partition)


def delete_delivery(event_id: str) -> bool:
    """Deletes an event's delivery and returns whether there was one. Waits for a batch that has taken it."""
    if fetch_in_index_order(DELETE_PARKED, {"event_id": event_id}):
        return True
    deleted = fetch_all(DELETE_DELIVERY, {"event_id": event_id})
    for delivery in deleted:
        if delivery.blocked_key is not None:
            partition = Partition(delivery.subscription_id, delivery.part)
            lock_partition(partition)
            delays.release_followers(partition, [delivery.blocked_key])
    return bool(deleted)


def delete_deliveries(partition: Partition, ids: Sequence[int], *, spare_leased: bool) -> dict[str, bool]:
    """Deletes deliveries of a locked partition. Returns their event ids, each with whether a worker had claimed it."""
    parameters = {**partition._asdict(), "ids": " ".join(map(str, ids)), "spare_leased": spare_leased}
    deleted = fetch_tuples(DELETE_DELIVERIES, parameters)
    delays.release_followers(partition, [key for _, _, key in deleted if key is not None])
    return {event_id: is_claimed for event_id, is_claimed, _ in deleted}


def settle_sent_redrives(event_ids: Sequence[str]) -> None:
    """Tells redrives that deliveries which they have sent were deleted, or they would wait for the outcome for ever."""
    execute(SKIP_REDRIVES, ["sent", " ".join(event_ids)])
