"""Tells a handler which messages another subscription still has to handle.

Messages that wait for a retry do not count as pending, since that can take a day.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime, timedelta

from jobs.lib.database import fetch_by_index, fetch_tuples, fetch_value

OF_SUBSCRIPTION = "d.subscription_id = (SELECT id FROM jobs_subscription WHERE name = %(subscription)s)"
IS_PENDING = f"{OF_SUBSCRIPTION} AND NOT d.delayed"
MESSAGE = "LATERAL (SELECT * FROM jobs_message WHERE published_at = d.published_at AND id = d.message_id OFFSET 0) m"

OLDEST = f"SELECT min(published_at) FROM jobs_delivery d WHERE {IS_PENDING}"  # noqa: S608


def find_oldest_pending(subscription: str) -> datetime | None:
    """Returns when the oldest pending message was published. Messages that were published together have one time."""
    published_at: datetime | None = fetch_value(OLDEST, {"subscription": subscription})
    return published_at


HAS_ATTRIBUTE = f"""
SELECT FROM jobs_delivery d, {MESSAGE} WHERE {IS_PENDING} AND m.attributes ->> %(name)s = ANY (%(values)s) LIMIT 1
"""


def has_pending(subscription: str, *, attribute: str, values: Collection[str]) -> bool:
    """Returns whether a pending message has one of these values in an attribute."""
    return bool(fetch_tuples(HAS_ATTRIBUTE, {"subscription": subscription, "name": attribute, "values": list(values)}))


TYPES_AND_KEYS = f"""
SELECT DISTINCT m.type, m.key FROM jobs_delivery d, {MESSAGE}
WHERE {IS_PENDING} AND d.published_at > statement_timestamp() - %(age)s
"""  # noqa: S608


def list_pending(subscription: str, *, younger_than: timedelta) -> list[tuple[str, str]]:
    """Returns the types and keys of the recent pending messages."""
    return fetch_tuples(TYPES_AND_KEYS, {"subscription": subscription, "age": younger_than})


KEYS_DUE = f"""
SELECT DISTINCT key FROM jobs_delivery d
WHERE {OF_SUBSCRIPTION} AND receive_count = 0 AND visible_at <= statement_timestamp() + %(within)s
"""  # noqa: S608


def list_keys_due(subscription: str, *, within: timedelta) -> list[str]:
    """Returns the keys of the messages whose first attempt is running, or is due within this time."""
    return [key for (key,) in fetch_by_index(KEYS_DUE, {"subscription": subscription, "within": within})]


HOLD_QUEUED = f"""
SELECT wanted.key FROM unnest(%(keys)s::text[]) wanted (key), LATERAL (
    SELECT FROM jobs_delivery d WHERE {OF_SUBSCRIPTION} AND d.key = wanted.key AND (NOT delayed OR receive_count > 0)
    LIMIT 1 FOR KEY SHARE SKIP LOCKED
) held
"""  # noqa: S608


def hold_queued(subscription: str, *, keys: Collection[str]) -> set[str]:
    """Returns those of the keys with a message that waits for a worker or for its retry.

    The claim of that message waits for the caller's commit, so its transactional handler sees the caller's writes. Call
    it near the end of the transaction.
    """
    return {key for (key,) in fetch_by_index(HOLD_QUEUED, {"subscription": subscription, "keys": list(keys)})}
