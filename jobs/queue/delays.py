"""Keeps deliveries that wait for their time out of the way of claims, however many there are.

A delivery that is published with a delay, or requeued with one, is `delayed`. Claims read an index without those. A
poll finds the delayed ones that are due in an index by time, and releases them. They keep their ids, and so their
order. `visible_at` still decides what is due, because a leased delivery waits without being `delayed`.
"""

from __future__ import annotations

from collections.abc import Sequence

from jobs.lib.database import fetch_in_index_order, fetch_tuples, fetch_value
from jobs.queue import ONE_AT_A_TIME, Partition, in_range

# The first column of the indexes, equal to `Partition.number`. With the two columns themselves, the planner could take
# the primary key instead, and would walk through all delayed deliveries.
NUMBER = "(subscription_id::int << 15 | part)"
# The deliveries of a partition that wait for their time, not for their key (parking.py). Only one index has this order.
TIMED = f"jobs_delivery WHERE {NUMBER} = {{number}} AND delayed AND waits_for_key IS NULL"
EARLIEST_FIRST = "ORDER BY waits_for_key, visible_at"
# When the first of them is due, or NULL.
FIRST_DUE = f"(SELECT visible_at FROM {TIMED} {EARLIEST_FIRST} LIMIT 1)"  # noqa: S608
# For the delivery `d`: NULL, unless an earlier one of its key is delayed. Then the end of that one's delay, or
# -infinity if it waits for a retry.
BEHIND = """(
    SELECT CASE e.receive_count WHEN 0 THEN e.visible_at ELSE '-infinity' END FROM jobs_delivery e
    WHERE hashtextextended(e.key, e.subscription_id) = hashtextextended(d.key, d.subscription_id)
      AND e.delayed AND e.id < d.id AND e.key = d.key
    ORDER BY e.id LIMIT 1)"""

MAX_RELEASED = 10_000  # per partition and poll
RELEASE = f"""
WITH released AS (
    UPDATE jobs_delivery SET delayed = false WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM {TIMED.format(number="%(number)s")} AND visible_at <= statement_timestamp()
        {EARLIEST_FIRST} LIMIT {MAX_RELEASED} FOR UPDATE SKIP LOCKED))
    RETURNING 1
)
SELECT count(*) FROM released
"""  # noqa: S608


def release_due(partition: Partition) -> None:
    """Lets claims see the delayed deliveries of a partition whose time has come."""
    fetch_in_index_order(RELEASE, {"number": partition.number})


# The key of a task that later ones may wait for, or NULL. A task without an order has its event id as its key.
# Calls that run one at a time have no order either: they pass a delayed one.
BLOCKED_KEY = f"CASE WHEN delayed AND key <> event_id AND NOT key ^@ '{ONE_AT_A_TIME}' THEN key END"
# They stay delayed, so the next poll releases those that are due.
END_DELAYS = f"""
UPDATE jobs_delivery SET visible_at = statement_timestamp()
WHERE subscription_id = %(subscription)s AND part = %(part)s AND id = ANY (%(ids)s::bigint[]) AND {in_range()}
  AND delayed AND visible_at > statement_timestamp()
RETURNING event_id, {BLOCKED_KEY}
"""  # noqa: S608


def end_delays(partition: Partition, ids: Sequence[int]) -> list[str]:
    """Makes tasks of a locked partition due, and returns the event ids of those that were not due yet."""
    ended = fetch_tuples(END_DELAYS, {**partition._asdict(), "ids": list(ids)})
    release_followers(partition, [key for _, key in ended if key is not None])
    return [event_id for event_id, _ in ended]


MAX_ENDED = 50_000  # by one statement, which has to fit into a handler's time limit
# The order selects the index by key.
END_DELAYS_OF_KEY = f"""
UPDATE jobs_delivery SET visible_at = statement_timestamp()
WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM jobs_delivery
    WHERE hashtextextended(key, subscription_id)
          = (SELECT hashtextextended(%(key)s, id) FROM jobs_subscription WHERE name = %(subscription)s)
      AND delayed AND visible_at > statement_timestamp()
    ORDER BY hashtextextended(key, subscription_id), id LIMIT {MAX_ENDED} FOR UPDATE SKIP LOCKED))
RETURNING 1
"""  # noqa: S608


def end_delays_of_key(subscription: str, key: str) -> None:
    """Makes the oldest MAX_ENDED delayed deliveries of a key due, in a subscription without order or salt."""
    fetch_in_index_order(END_DELAYS_OF_KEY, {"subscription": subscription, "key": key})


# The result has an earlier time than the message if an operator has made the task due.
OWN_TIME = """greatest(statement_timestamp(), least(
    (SELECT (m.body ->> 'run_after')::timestamptz FROM jobs_message m
     WHERE m.published_at = d.published_at AND m.id = d.message_id),
    (SELECT run_after FROM jobs_task_result r WHERE r.event_id = d.event_id)))"""
# The order selects the index by key. With stale statistics, the planner could read all that is delayed instead.
RELEASE_FOLLOWERS = f"""
UPDATE jobs_delivery d SET visible_at = {OWN_TIME}
WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM jobs_delivery
        WHERE hashtextextended(key, subscription_id) = ANY (%(key_hashes)s::bigint[]) AND delayed
        ORDER BY hashtextextended(key, subscription_id)))
  AND first_received_at IS NULL AND visible_at > {OWN_TIME}
RETURNING 1
"""  # noqa: S608
HASH_KEYS = "SELECT array_agg(DISTINCT hashtextextended(key, %s)) FROM unnest(%s::text[]) AS key"


def release_followers(partition: Partition, keys: Sequence[str]) -> None:
    """Resets the tasks of these keys to their own due time. Lock the partition first.

    Batches give a task behind a long delay the end of that delay, and do so again if it is still behind one.
    """
    if keys:
        key_hashes = fetch_value(HASH_KEYS, [partition.subscription, list(keys)])
        fetch_in_index_order(RELEASE_FOLLOWERS, {"key_hashes": key_hashes})
