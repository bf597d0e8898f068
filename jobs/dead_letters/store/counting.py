"""Counts undecided dead letters for alarms and metrics."""

from __future__ import annotations

from datetime import datetime

from jobs.dead_letters.store.conditions import QUARANTINED
from jobs.lib.database import fetch_all
from jobs.messages import TASK_TYPE_PREFIXES

# The subscriptions with undecided dead letters, one index lookup for each.
SUBSCRIPTIONS = """
WITH RECURSIVE subscription AS (
    (SELECT subscription_name AS name FROM jobs_deadletter WHERE waits_from IS NOT NULL ORDER BY 1 LIMIT 1)
    UNION ALL
    SELECT (SELECT d.subscription_name FROM jobs_deadletter d
            WHERE d.waits_from IS NOT NULL AND d.subscription_name > subscription.name ORDER BY 1 LIMIT 1)
    FROM subscription WHERE subscription.name IS NOT NULL
)
"""
# Follows SUBSCRIPTIONS in a statement, and reads only the quarantined dead letters.
ALL_QUARANTINED = f"""
SELECT d.* FROM subscription s CROSS JOIN LATERAL (
    SELECT * FROM jobs_deadletter WHERE subscription_name = s.name AND {QUARANTINED} OFFSET 0
) d
"""
# Reads at most 1,001 rows and one index entry for each subscription.
COUNT_UNDECIDED = f"""
{SUBSCRIPTIONS}
SELECT s.name,
       (SELECT count(*) FROM (SELECT FROM jobs_deadletter d WHERE d.subscription_name = s.name
                              AND d.waits_from <= %(now)s LIMIT 1001) counted) AS count,
       (SELECT min(d.waits_from) FROM jobs_deadletter d
        WHERE d.subscription_name = s.name AND d.waits_from <= %(now)s) AS waiting_since
FROM subscription s WHERE s.name IS NOT NULL
"""


def count_undecided(now: datetime) -> list[tuple[str, int, datetime | None]]:
    """Counts the dead letters of each subscription that need a decision now, up to 1,001.

    Each row has the name, the count, and since when they wait.
    """
    return fetch_all(COUNT_UNDECIDED, {"now": now})


# Counts only the oldest 10,000 dead letters that need a decision in each subscription.
COUNT_UNDECIDED_BY_AGE = f"""
{SUBSCRIPTIONS}
SELECT s.name, count(*) FILTER (WHERE age < interval '5 minutes') AS five_minutes,
       count(*) FILTER (WHERE age >= interval '5 minutes' AND age < interval '15 minutes') AS fifteen_minutes,
       count(*) FILTER (WHERE age >= interval '15 minutes' AND age < interval '1 day') AS one_day,
       count(*) FILTER (WHERE age >= interval '1 day' AND age < interval '7 days') AS seven_days,
       count(*) FILTER (WHERE age >= interval '7 days') AS older
FROM subscription s CROSS JOIN LATERAL (
    SELECT %(now)s - d.waits_from AS age FROM jobs_deadletter d
    WHERE d.subscription_name = s.name AND d.waits_from <= %(now)s ORDER BY d.waits_from LIMIT 10000
) undecided WHERE s.name IS NOT NULL GROUP BY s.name
"""


def count_undecided_by_age(now: datetime) -> dict[str, tuple[int, ...]]:
    """Counts the dead letters of each subscription that need a decision, by how long they have waited.

    The buckets are 5 minutes, 15 minutes, a day, 7 days, and longer.
    """
    return {name: tuple(counts) for name, *counts in fetch_all(COUNT_UNDECIDED_BY_AGE, {"now": now})}


# Reads at most 1,000 dead letters per subscription.
MAIN_CAUSES = f"""
{SUBSCRIPTIONS}
SELECT s.name, CASE WHEN min(d.origin) = max(d.origin) THEN min(d.origin) ELSE '' END AS origin,
       mode() WITHIN GROUP (ORDER BY left(concat_ws(': ', d.task, d.error_class, d.reason), 300)) AS error
FROM subscription s CROSS JOIN LATERAL (
    SELECT origin, error_class, reason, CASE WHEN message_type ^@ ANY (%(task_types)s) THEN body ->> 'task' END AS task
    FROM jobs_deadletter
    WHERE subscription_name = s.name AND waits_from <= %(now)s ORDER BY waits_from LIMIT 1000
) d WHERE s.name IS NOT NULL GROUP BY s.name
"""


def find_main_causes(now: datetime) -> dict[str, tuple[str, str]]:
    """Returns the shared origin, or "", and the most frequent error of each subscription's due dead letters."""
    rows = fetch_all(MAIN_CAUSES, {"now": now, "task_types": list(TASK_TYPE_PREFIXES)})
    return {row.name: (row.origin, row.error) for row in rows}
