"""Tells a handler which messages another subscription still has to handle.

Messages that wait for a retry are left out, since that can take a day.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime, timedelta

from jobs.lib.database import fetch_tuples, fetch_value

IS_PENDING = "d.subscription_id = (SELECT id FROM jobs_subscription WHERE name = %(subscription)s) AND NOT d.delayed"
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
