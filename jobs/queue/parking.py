"""Parks the deliveries that wait for their key to become free, and wakes them one at a time.

A parked delivery is `delayed`, so claims do not read it, and `waits_for_key`, so polls do not release it. Nothing
writes to it until it is woken. Its `visible_at` stays the time when it became due, so the metrics count it as waiting.
jobs/tasks/one_at_a_time.py decides when a key is free.
"""

from __future__ import annotations

from django.db import transaction

from jobs.lib.database import fetch_in_index_order, fetch_tuples
from jobs.messages import Message
from jobs.queue import ONE_AT_A_TIME, Partition, delays, in_range, routing
from jobs.queue.notifications import notify_workers

WINDOW = 5_000  # how many of the following deliveries are searched for the same key

# Two indexes begin with this column: that of the parked deliveries, and that of the leased ones with such a key.
KEY_HASH = "hashtextextended(key, subscription_id)"
PARKED = "jobs_delivery WHERE delayed AND waits_for_key"
LEASED = f"jobs_delivery WHERE lease_token IS NOT NULL AND key ^@ '{ONE_AT_A_TIME}'"

FIND_PARTITION = f"""
SELECT id, {routing.partition_of("%(key)s", partitions="partitions")}
FROM jobs_subscription WHERE message_types ? %(type)s
"""  # noqa: S608


def find_partition(command: Message) -> Partition:
    [row] = fetch_tuples(FIND_PARTITION, {"key": command.key, "type": command.type})
    return Partition(*row)


FIND_LEASED = f"SELECT event_id FROM {LEASED} AND {KEY_HASH} = hashtextextended(%(key)s, %(subscription)s)"  # noqa: S608


def is_leased(partition: Partition, key: str, event_id: str) -> bool:
    """Returns whether a worker has the delivery of this key and event, or had it when it died."""
    return (event_id,) in fetch_in_index_order(FIND_LEASED, {"subscription": partition.subscription, "key": key})


# Without the followers, workers would have to claim each of them before they got to another key. The claim of the
# first one was no attempt, so its times are set back. The time of an earlier attempt stays, even if that was not
# counted, since OUTAGE_RETRY_PERIOD runs from it.
PARK = f"""
WITH following AS MATERIALIZED (
    SELECT id, key FROM jobs_delivery
    WHERE {delays.NUMBER} = %(number)s AND NOT delayed AND id > %(id)s ORDER BY id LIMIT {WINDOW}
),
parked AS (
    UPDATE jobs_delivery
    SET waits_for_key = true, delayed = true,
        visible_at = CASE id WHEN %(id)s THEN coalesce(due_at, visible_at) ELSE visible_at END,
        first_received_at = CASE WHEN id = %(id)s AND first_received_at >= due_at THEN NULL ELSE first_received_at END
    WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM jobs_delivery
        WHERE subscription_id = %(subscription)s AND part = %(part)s AND lease_token IS NULL
          AND id = ANY (%(id)s::bigint || ARRAY(SELECT id FROM following WHERE key = %(key)s))
          AND {in_range("%(id)s::bigint || ARRAY(SELECT id FROM following)")}
        FOR UPDATE SKIP LOCKED
    ))
    RETURNING 1
)
SELECT count(*) FROM parked
"""  # noqa: S608


def park(partition: Partition, message: Message) -> None:
    """Parks a delivery that was just requeued, together with the following ones of its key."""
    parameters = {**partition._asdict(), "number": partition.number, "id": message.id, "key": message.key}
    fetch_in_index_order(PARK, parameters)


WAKE = """
UPDATE jobs_delivery SET waits_for_key = NULL, delayed = false, visible_at = least(visible_at, clock_timestamp())
WHERE ctid = ANY (ARRAY({places}))
RETURNING subscription_id, part
"""
MOST_URGENT = f"""
SELECT ctid FROM {PARKED} AND {KEY_HASH} = {{key_hash}} ORDER BY priority DESC, id LIMIT 1 FOR UPDATE SKIP LOCKED
"""  # noqa: S608
WAKE_NEXT = WAKE.format(places=MOST_URGENT.format(key_hash="hashtextextended(%(key)s, %(subscription)s)"))


def wake_next(partition: Partition, key: str) -> None:
    """Makes the most urgent parked delivery of a key available, if there is one. Among equals, the oldest."""
    if fetch_in_index_order(WAKE_NEXT, {"subscription": partition.subscription, "key": key}):
        transaction.on_commit(lambda: notify_workers([partition]))


# Reads one parked delivery of each key. With this order, only the index of the parked ones can be used.
FIRST_LINE = f"""
SELECT {KEY_HASH} AS key_hash, subscription_id FROM {PARKED} {{after}} ORDER BY {KEY_HASH}, priority DESC, id LIMIT 1
"""  # noqa: S608
UNATTENDED = f"""
WITH RECURSIVE line AS (
    ({FIRST_LINE.format(after="")})
    UNION ALL
    SELECT next.* FROM line, LATERAL ({FIRST_LINE.format(after=f"AND {KEY_HASH} > line.key_hash")}) next
)
SELECT ({MOST_URGENT.format(key_hash="line.key_hash")}) FROM line
WHERE (SELECT paused_at IS NULL FROM jobs_subscription WHERE id = line.subscription_id)
  AND (SELECT id FROM {LEASED} AND {KEY_HASH} = line.key_hash LIMIT 1) IS NULL
"""  # noqa: S608
WAKE_UNATTENDED = WAKE.format(places=UNATTENDED)


def wake_unattended() -> None:
    """Wakes the next delivery of each key for which no worker has one, as after a cancellation. Polls find them.

    If the key has a woken delivery already, one of the two is parked again.
    """
    fetch_in_index_order(WAKE_UNATTENDED, {})
