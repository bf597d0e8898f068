"""Counts the deliveries of each partition, and what arrived in the message log.

Guarantee: it only reads the queue's tables, takes no lock that a publisher or worker could wait for, and costs the hot
path nothing. One process counts at a time, in each step of the monitor.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from django.db import OperationalError

from jobs.conf import settings
from jobs.lib import database
from jobs.lib.database.schemas import SCHEMA_KEY
from jobs.models import PartitionCount, Sampler
from jobs.queue import routing
from jobs.queue.markers import IN_FLIGHT
from jobs.subscriptions import load_routes

# Counts every partition, the empty ones too. `due` is when the longest-waiting delivery became ready: when it was
# published, or at the end of its delay. That end is known until the first attempt; a delivery that was first received
# later than promised counts as delayed until then (a channel's next try, hours ahead). `oldest` is from publication.
# A task waits only from the time for which it was last queued, so its backoff is no wait. That of any other message is,
# since it holds up an email or its key. In the subscriptions `long_running`, a delivery does not wait while its effect
# runs.
COUNT = f"""
WITH open_batch AS MATERIALIZED ({IN_FLIGHT}),
clock AS MATERIALIZED (SELECT clock_timestamp() AS now),
counted AS MATERIALIZED (
    SELECT subscription_id, part, count(*) AS depth,
           count(*) FILTER (WHERE lease_token IS NOT NULL AND visible_at > now OR in_batch) AS in_flight,
           count(*) FILTER (WHERE lease_token IS NOT NULL AND visible_at <= now AND NOT in_batch) AS suspect,
           count(*) FILTER (WHERE lease_token IS NULL AND first_received_at IS NOT NULL AND visible_at > now)
               AS retrying,
           count(*) FILTER (WHERE first_received_at IS NULL AND visible_at > now) AS delayed,
           count(*) FILTER (WHERE first_received_at IS NULL AND visible_at <= now AND NOT in_batch) AS unreceived,
           max(receive_count) AS most_receives,
           min(published_at) AS oldest,
           min(published_at) FILTER (WHERE first_received_at IS NULL AND visible_at <= now) AS oldest_unreceived,
           min(CASE WHEN first_received_at IS NULL OR priority IS NOT NULL THEN visible_at
                    WHEN first_received_at > published_at + %(promise)s * interval '1 second' THEN first_received_at
                    ELSE published_at END)
               FILTER (WHERE lease_token IS NULL OR visible_at <= now OR subscription_id NOT IN (
                   SELECT id FROM jobs_subscription WHERE name = ANY (%(long_running)s))) AS due
    FROM (SELECT d.*, clock.now, coalesce(d.id <= open_batch.last AND d.visible_at <= clock.now, false) AS in_batch
          FROM clock CROSS JOIN jobs_delivery d LEFT JOIN open_batch USING (subscription_id, part)) waiting
    GROUP BY subscription_id, part
)
SELECT s.id, p.part, coalesce(depth, 0), coalesce(in_flight, 0), coalesce(suspect, 0), coalesce(retrying, 0),
       coalesce(delayed, 0), coalesce(unreceived, 0), coalesce(most_receives, 0), oldest, oldest_unreceived, due
FROM jobs_subscription s CROSS JOIN LATERAL generate_series(0, s.partitions - 1) AS p (part)
LEFT JOIN counted ON counted.subscription_id = s.id AND counted.part = p.part
"""  # noqa: S608
FIGURES = "depth, in_flight, suspect, retrying, delayed, unreceived, most_receives, oldest, oldest_unreceived, due"
COLUMNS = f"subscription_id, part, {FIGURES}"
# Writes only the rows that have changed. Otherwise an idle server would vacuum and analyze the table after each count.
SAVE_SAMPLE = f"""
WITH sample ({COLUMNS}) AS ({COUNT}),
gone AS (DELETE FROM jobs_census WHERE (subscription_id, part) NOT IN (SELECT subscription_id, part FROM sample))
INSERT INTO jobs_census ({COLUMNS})
SELECT {COLUMNS} FROM sample EXCEPT SELECT {COLUMNS} FROM jobs_census
ON CONFLICT (subscription_id, part) DO UPDATE SET ({FIGURES}) = (SELECT {FIGURES} FROM (SELECT excluded.*) changed)
"""  # noqa: S608
# An empty partition gets no row, except the first, which shows that the subscription was counted in that minute.
ADD_DEPTHS = """
INSERT INTO jobs_minute AS m (minute, subscription_id, part, depth, due_seconds)
SELECT date_trunc('minute', %(at)s::timestamptz), subscription_id, part, depth - delayed,
       coalesce(greatest(extract(epoch FROM %(at)s - due), 0), 0)
FROM jobs_census WHERE depth > delayed OR part = 0 OR (subscription_id, part) IN (
    SELECT subscription_id, part FROM jobs_minute WHERE minute = date_trunc('minute', %(at)s::timestamptz))
ORDER BY subscription_id, part
ON CONFLICT (minute, subscription_id, part) DO UPDATE SET depth = excluded.depth, due_seconds = excluded.due_seconds
WHERE (m.depth, m.due_seconds) IS DISTINCT FROM (excluded.depth, excluded.due_seconds)
"""
# Counts that are slow again and again are made less often. One slow count, which may have waited for the disk, must not
# blind the monitor, so the time that decides about the next pause at most doubles from count to count.
SAVE_TIME = """
UPDATE jobs_sampler
SET counted_at = %(at)s, took = least(%(took)s::interval, greatest(2 * took, %(usual)s::interval))
"""
USUAL_TIME = timedelta(seconds=0.5)
SAMPLER_LOCK = 0x77696E66  # an arbitrary number that no other advisory lock uses
# The log can be counted up to the start of the oldest open write, whose messages appear when it commits.
COUNTABLE_UNTIL = """
SELECT clock_timestamp(), greatest(
    clock_timestamp() - %s * interval '1 second',
    least(clock_timestamp() - interval '1 second', (SELECT min(xact_start) FROM pg_stat_activity
        WHERE backend_xid IS NOT NULL AND datname = current_database() AND pid <> pg_backend_pid())))
"""
# Routes messages like the publishing statement (INSERT_MESSAGES). Types are joined by hash, since no index can help.
COUNT_ARRIVALS = f"""
WITH type_of AS MATERIALIZED (
    SELECT s.id, s.name, s.salt, s.partitions, t.type
    FROM jobs_subscription s CROSS JOIN LATERAL jsonb_array_elements_text(s.message_types) AS t (type)
),
arrivals AS MATERIALIZED (
    SELECT date_trunc('minute', m.published_at) AS minute, m.type, t.id,
           {routing.partition_of("salted.key", partitions="t.partitions")} AS part,
           count(*) AS count
    FROM jobs_message m
    LEFT JOIN type_of t ON t.type = m.type AND coalesce(m.attributes ->> 'only_for', t.name) = t.name
    CROSS JOIN LATERAL (SELECT {routing.salted("m.key", message_id="m.id", salt="t.salt")} AS key) salted
    WHERE m.published_at >= %(since)s AND m.published_at < %(until)s
    GROUP BY 1, 2, 3, 4
),
saved_minutes AS (
    INSERT INTO jobs_minute AS m (minute, subscription_id, part, arrived)
    SELECT minute, id, part, sum(count) FROM arrivals WHERE id IS NOT NULL GROUP BY 1, 2, 3 ORDER BY 1, 2, 3
    ON CONFLICT (minute, subscription_id, part) DO UPDATE SET arrived = m.arrived + excluded.arrived
)
INSERT INTO jobs_occurrence AS o (kind, minute, subscription_id, name, count)
SELECT * FROM (
    SELECT 'arrived', date_bin('5 minutes', minute, timestamptz '2000-01-01Z'), id, '', sum(count)
    FROM arrivals WHERE id IS NOT NULL GROUP BY 1, 2, 3
    UNION ALL
    SELECT 'unsubscribed', minute, 0, type, sum(count) FROM arrivals WHERE id IS NULL GROUP BY 1, 2, 3, 4
) occurred ORDER BY 1, 2, 3, 4
ON CONFLICT (kind, minute, subscription_id, name) DO UPDATE SET count = o.count + excluded.count
"""  # noqa: S608
# After monitor downtime, only the end of the gap is counted, to avoid reading a long log at once.
MAX_CATCH_UP = timedelta(minutes=10)


def limit_waits() -> None:
    """Makes the server end this transaction soon after its client is cut off, since all workers write the same rows.

    The lock timeout is a little longer than that. It is needed because a waiting worker sends no heartbeat.
    """
    idle: timedelta = settings.METRICS_IDLE_LIMIT
    database.execute(
        "SELECT set_config('idle_in_transaction_session_timeout', %s, true), set_config('lock_timeout', %s, true)",
        [f"{idle.total_seconds()}s", f"{1.2 * idle.total_seconds()}s"],
    )


def sample_queue() -> bool:
    """Counts what arrived and what waits, and saves both. Returns whether it counted what waits.

    It does not while another process counts, soon after a slow count, or if a table is locked. Neither part stops the
    other.
    """
    began = time.perf_counter()
    _count_if_due("count arrivals", _count_arrivals)
    return _count_if_due("count deliveries", lambda: _count_deliveries(began))


def _count_if_due(name: str, count: Callable[[], None]) -> bool:
    """Runs one part in a transaction of its own. Returns whether it was due and succeeded."""
    counted = False

    def run() -> None:
        nonlocal counted
        limit_waits()
        if counted := _is_due():
            count()

    return database.finishes_in_time(name, run, limit=settings.COUNT_TIME_LIMIT) and counted


def _is_due() -> bool:
    """Returns whether to count now: not while another process counts, nor soon after a slow count."""
    if not database.fetch_value(f"SELECT pg_try_advisory_xact_lock(%s # {SCHEMA_KEY})", [SAMPLER_LOCK]):
        return False
    too_soon = "SELECT 1 FROM jobs_sampler WHERE clock_timestamp() - counted_at < took / %s::float8"
    return not database.fetch_tuples(too_soon, [settings.COUNT_TIME_SHARE])


def _count_deliveries(began: float) -> None:
    database.execute(SAVE_SAMPLE, _count_parameters())
    at = database.fetch_value("SELECT clock_timestamp()")
    database.execute(ADD_DEPTHS, {"at": at})
    database.execute(SAVE_TIME, {"at": at, "took": timedelta(seconds=time.perf_counter() - began), "usual": USUAL_TIME})


def _count_arrivals() -> None:
    """Adds what was published since the last time. The first call adds nothing and saves where the next one begins."""
    last = Sampler.objects.first()
    [(now, until)] = database.run(COUNTABLE_UNTIL, [settings.METRICS_LATE_COMMIT.total_seconds()]).fetchall()
    if last is None:
        database.execute(
            "INSERT INTO jobs_sampler (id, counted_at, took, arrivals_until) VALUES (1, %s, '0', %s)", [now, until]
        )
        return
    since, until = max(last.arrivals_until, now - MAX_CATCH_UP), max(last.arrivals_until, until)
    database.execute(COUNT_ARRIVALS, {"since": since, "until": until})
    database.execute("UPDATE jobs_sampler SET arrivals_until = %s", [until])


@dataclass(frozen=True)
class QueueCount:
    """A count of all partitions.

    `is_sampled`: a monitor counted it, otherwise it was counted just now. `is_stale`: older than it should be.
    """

    counted_at: datetime
    partitions: list[PartitionCount]
    is_sampled: bool
    is_stale: bool = False
    age: timedelta = timedelta(0)  # when it was read


def read_partitions() -> QueueCount:
    """Returns the monitor's last count. If that is old, counts now, or returns the old count if that takes too long."""
    rows = database.fetch_all("SELECT counted_at, took, clock_timestamp() - counted_at AS age FROM jobs_sampler")
    is_stale = not rows or rows[0].age > _max_age(rows[0].took)
    if is_stale:
        try:
            with database.time_limited(settings.MONITORING_TIME_LIMIT):
                return QueueCount(*count_partitions(), is_sampled=False)
        except OperationalError as error:
            if not rows or not database.ran_out_of_time(error):
                raise
    partitions = list(PartitionCount.objects.order_by("subscription_id", "part"))
    return QueueCount(rows[0].counted_at, partitions, is_sampled=True, is_stale=is_stale, age=rows[0].age)


def count_partitions() -> tuple[datetime, list[PartitionCount]]:
    """Counts now, whatever it costs, and saves nothing."""
    now = database.fetch_value("SELECT clock_timestamp()")
    rows: list[Any] = database.fetch_tuples(COUNT + " ORDER BY 1, 2", _count_parameters())
    return now, [PartitionCount(*row) for row in rows]


def _count_parameters() -> dict[str, Any]:
    long_running = [route.name for route in load_routes().values() if route.long_running]
    return {"promise": settings.ALERT_PROMISE.total_seconds(), "long_running": long_running}


def _max_age(took: timedelta) -> timedelta:
    """Returns how old a sample may be: two steps of the monitor, or one and the pause after a slow count."""
    interval: timedelta = settings.MONITOR_INTERVAL
    return interval + max(interval, took / settings.COUNT_TIME_SHARE)


def purge(older_than: datetime, *, batch: int) -> int:
    """Deletes up to `batch` old rows of each table and returns their number. Call it until it returns 0."""
    deleted = 0
    for table in ("jobs_minute", "jobs_occurrence"):
        deleted += database.execute(
            f"DELETE FROM {table} WHERE ctid = ANY(ARRAY("  # noqa: S608  (our own names)
            f"SELECT ctid FROM {table} WHERE minute < %s LIMIT %s FOR UPDATE SKIP LOCKED))",
            [older_than, batch],
        )
    return deleted
