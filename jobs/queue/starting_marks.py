"""Finds the low-water marks that a new worker starts with.

While an old snapshot keeps deleted deliveries from being vacuumed, each scan without a mark walks through all of them
by index. Reading the table once is much faster.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from django.db import OperationalError, transaction

from jobs.lib.database import execute, fetch_all, fetch_value, ran_out_of_time
from jobs.queue import Partition

TIME_LIMIT = "5s"  # a table that takes longer to read is left to the scans

# Returns the lowest id that each partition has or can still get. Returns no rows while a transaction that is older than
# the horizon is open, since it may commit a lower id.
LOWEST_IDS = """
SELECT s.id AS subscription, p.part, least(waiting.first_id, %(next_id)s) AS mark
FROM jobs_subscription s CROSS JOIN generate_series(0, s.partitions - 1) AS p (part)
LEFT JOIN (SELECT subscription_id, part, min(id) AS first_id FROM jobs_delivery GROUP BY 1, 2) waiting
       ON (waiting.subscription_id, waiting.part) = (s.id, p.part)
WHERE s.id = ANY(%(subscriptions)s) AND pg_snapshot_xmin(pg_current_snapshot())::text::bigint >= %(xid)s
"""


class Horizon(NamedTuple):
    """All delivery ids below `next_id` were drawn by transactions below `xid`."""

    next_id: int
    xid: int


def read_horizon() -> Horizon:
    """Returns the next delivery id and the current transaction id."""
    # The delivery id is read first, because a publisher has its transaction id before it draws a delivery id.
    next_id = fetch_value("SELECT coalesce(pg_sequence_last_value('jobs_delivery_id'), 0) + 1")
    return Horizon(next_id, fetch_value("SELECT pg_current_xact_id()::text::bigint"))


def find_marks(subscriptions: Iterable[int], horizon: Horizon) -> dict[Partition, int] | None:
    """Returns a mark for each partition, None if it is too early to know, and no marks if it takes too long."""
    try:
        with transaction.atomic():
            execute(f"SET LOCAL statement_timeout = '{TIME_LIMIT}'; SET LOCAL jit = off")
            rows = fetch_all(LOWEST_IDS, {"subscriptions": list(subscriptions), **horizon._asdict()})
    except OperationalError as error:
        if not ran_out_of_time(error):
            raise
        return {}
    return {Partition(row.subscription, row.part): row.mark for row in rows} or None
