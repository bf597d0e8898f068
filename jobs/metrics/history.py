"""Reads the counts of past minutes: for rates, arrivals and charts."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime, timedelta

from jobs.conf import settings
from jobs.lib.database import fetch_tuples
from jobs.metrics.calculations import MINUTE, ArrivalHistory, HistoryPoint
from jobs.metrics.counters import MessageCounts

ARRIVAL_SLOT = timedelta(minutes=5)  # arrivals are recorded per slot, so that a day of them is quick to read


def read_message_counts(since: datetime) -> dict[tuple[int, int], MessageCounts]:
    """Returns the counts of each subscription and partition since then."""
    return {
        (row[0], row[1]): MessageCounts(*row[2:])
        for row in fetch_tuples(
            "SELECT subscription_id, part, sum(arrived)::bigint, sum(received)::bigint, sum(acked)::bigint,"
            " sum(retried)::bigint, sum(buried)::bigint FROM jobs_minute WHERE minute >= %s GROUP BY 1, 2",
            [since],
        )
    }


def read_earlier_backlogs(now: datetime) -> dict[tuple[int, int], dict[timedelta, int]]:
    """Returns each partition's backlog at the end of the last two whole minutes, by how long ago it was counted."""
    this_minute = now.replace(second=0, microsecond=0)
    rows = fetch_tuples(
        "SELECT subscription_id, part, minute, depth FROM jobs_minute WHERE minute >= %s AND minute < %s AND depth > 0",
        [this_minute - 2 * MINUTE, this_minute],
    )
    found: dict[tuple[int, int], dict[timedelta, int]] = {}
    for subscription, part, minute, backlog in rows:
        counted_at = minute + MINUTE - settings.MONITOR_INTERVAL  # at the earliest, so that no fall is overrated
        found.setdefault((subscription, part), {})[now - counted_at] = backlog
    return found


OCCURRENCES = (
    "SELECT kind, subscription_id, name, sum(count)::bigint FROM jobs_occurrence WHERE {conditions} GROUP BY 1, 2, 3"
)


def read_occurrences(kinds: Mapping[str, datetime]) -> dict[tuple[str, int], dict[str, int]]:
    """Returns by kind and subscription how often each name occurred, for each kind since its own time.

    The times are part of the statement, so that the planner knows how few rows match. One scan reads all kinds: for a
    UNION the planner starts parallel workers, which takes five times as long as reading the rows.
    """
    found: dict[tuple[str, int], dict[str, int]] = {}
    conditions = " OR ".join(["(kind = %s AND minute >= %s)"] * len(kinds))
    values = [part for pair in kinds.items() for part in pair]
    for kind, subscription, name, count in fetch_tuples(OCCURRENCES.format(conditions=conditions), values):
        found.setdefault((kind, subscription), {})[name] = count
    return found


def read_arrival_histories(since: datetime) -> dict[int, ArrivalHistory]:
    """Returns how regularly each subscription's messages arrived."""
    return {
        row[0]: ArrivalHistory(*row[1:])
        for row in fetch_tuples(
            "SELECT subscription_id, max(minute), coalesce(max(gap), '0'), count(*) FROM ("
            "  SELECT subscription_id, minute, minute - lag(minute) OVER (PARTITION BY subscription_id ORDER BY minute)"
            "  AS gap FROM jobs_occurrence WHERE kind = 'arrived' AND minute >= %s) slot GROUP BY 1",
            [since],
        )
    }


def read_history(since: datetime) -> list[HistoryPoint]:
    """Returns each subscription's minutes, oldest first, with the total depth and the longest waiting time."""
    return [
        HistoryPoint(*row)
        for row in fetch_tuples(
            "SELECT subscription_id, minute, sum(depth)::bigint, max(due_seconds)"
            " FROM jobs_minute WHERE minute >= %s GROUP BY 1, 2 ORDER BY 1, 2",
            [since],
        )
    ]
