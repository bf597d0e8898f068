"""Keeps deliveries that wait for their time out of the way of claims, however many there are.

A delivery that is published with a delay, or put back with one, is `delayed`. Claims read an index without those. A
poll finds the delayed ones that are due in an index by time, and releases them. They keep their ids, and so their
order. `visible_at` still decides what is due, because a leased delivery waits without being `delayed`.
"""

from __future__ import annotations

from jobs.lib.database import fetch_in_index_order
from jobs.queue import Partition

# The first column of the indexes, equal to `Partition.number`. With the two columns themselves, the planner could take
# the primary key instead, and would walk through all delayed deliveries.
NUMBER = "(subscription_id::int << 15 | part)"
# When the first delayed delivery of a partition is due, or NULL.
FIRST_DUE = (
    f"(SELECT visible_at FROM jobs_delivery WHERE {NUMBER} = {{number}} AND delayed ORDER BY visible_at LIMIT 1)"  # noqa: S608
)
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
        SELECT ctid FROM jobs_delivery
        WHERE {NUMBER} = %(number)s AND delayed AND visible_at <= statement_timestamp()
        ORDER BY visible_at LIMIT {MAX_RELEASED} FOR UPDATE SKIP LOCKED))
    RETURNING 1
)
SELECT count(*) FROM released
"""  # noqa: S608


def release_due(partition: Partition) -> None:
    """Lets claims see the delayed deliveries of a partition whose time has come."""
    fetch_in_index_order(RELEASE, {"number": partition.number})
