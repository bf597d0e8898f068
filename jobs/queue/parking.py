"""Parks the deliveries that wait for their key to become free, and wakes them one at a time.

A parked delivery is delayed, so claims do not read it. It also comes back by itself after a while, in case its wake-up
never comes. jobs/tasks/one_at_a_time.py decides when a key is free.
"""

from __future__ import annotations

from django.db import transaction

from jobs.lib.database import fetch_in_index_order, fetch_tuples, fetch_value
from jobs.messages import Message
from jobs.queue import Partition, delays, routing
from jobs.queue.notifications import notify_workers

LONGEST_SECONDS = 60
WINDOW = 5_000  # how many of the following deliveries are searched for the same key

FIND_PARTITION = f"""
SELECT id, {routing.partition_of("%(key)s", partitions="partitions")}
FROM jobs_subscription WHERE message_types ? %(type)s
"""  # noqa: S608


def find_partition(command: Message) -> Partition:
    [row] = fetch_tuples(FIND_PARTITION, {"key": command.key, "type": command.type})
    return Partition(*row)


# No index has the event id, but leased deliveries are at the front.
IS_LEASED = """
SELECT (SELECT id FROM jobs_delivery
        WHERE subscription_id = %(subscription)s AND part = %(part)s
          AND event_id = %(event_id)s AND lease_token IS NOT NULL
        ORDER BY id LIMIT 1) IS NOT NULL
"""


def is_leased(partition: Partition, event_id: str) -> bool:
    """Returns whether a worker has this event's delivery, or had it when it died."""
    return bool(fetch_value(IS_LEASED, {**partition._asdict(), "event_id": event_id}))


# Without the followers, workers would have to claim each of them before they got to another key.
PARK = f"""
WITH following AS MATERIALIZED (
    SELECT id, key FROM jobs_delivery
    WHERE {delays.NUMBER} = %(number)s AND NOT delayed AND id > %(id)s ORDER BY id LIMIT {WINDOW}
),
parked AS (
    UPDATE jobs_delivery
    SET waits_for_key = true, delayed = true, visible_at = clock_timestamp() + interval '{LONGEST_SECONDS} s'
    WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM jobs_delivery
        WHERE subscription_id = %(subscription)s AND part = %(part)s AND lease_token IS NULL
          AND id = ANY (%(id)s::bigint || ARRAY(SELECT id FROM following WHERE key = %(key)s))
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


# Delayed deliveries have an index by the hash of their key.
WAKE = """
UPDATE jobs_delivery SET waits_for_key = NULL, delayed = false, visible_at = clock_timestamp()
WHERE ctid = (
    SELECT ctid FROM jobs_delivery
    WHERE hashtextextended(key, subscription_id) = hashtextextended(%(key)s, %(subscription)s)
      AND delayed AND waits_for_key AND key = %(key)s
    ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED
)
RETURNING id
"""


def wake_next(partition: Partition, key: str) -> None:
    """Makes the oldest parked delivery of a key available, if there is one."""
    if fetch_in_index_order(WAKE, {"subscription": partition.subscription, "key": key}):
        transaction.on_commit(lambda: notify_workers([partition]))
