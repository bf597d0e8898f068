"""Lets time pass in the database while the site is off, or while it runs."""

from datetime import timedelta

from django.db import connection, transaction

from jobs.incidents.downtime import notice_downtime
from jobs.lib import database
from jobs.metrics import queue_sampler

MICROSECOND = timedelta(microseconds=1)
TIME_COLUMNS = """
SELECT c.relname, string_agg(format('%I = %1$I - $1', a.attname), ', ')
FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
WHERE c.relkind IN ('r', 'p') AND NOT c.relispartition AND a.atttypid = 'timestamptz'::regtype AND a.attgenerated = ''
  AND c.relname ~ '^(jobs_|processed_messages|alerts_channel)' AND c.relname !~ 'audit|tally'
GROUP BY 1
"""


def _move_back(time: timedelta) -> None:
    """Moves all times back. Takes two steps, or a row could collide with the key of a row that has not moved yet."""
    with connection.cursor() as cursor:
        cursor.execute(TIME_COLUMNS)
        for table, changes in cursor.fetchall():
            for step in (MICROSECOND, time - MICROSECOND):
                cursor.execute(f"UPDATE {table} SET {changes.replace('$1', '%(step)s')}", {"step": step})


def _count_queue() -> None:
    """Leaves the trace of a running monitor."""
    queue_sampler.sample_queue()
    database.execute("UPDATE jobs_sampler SET counted_at = clock_timestamp()")


def stay_on(time: timedelta) -> None:
    _move_back(time)
    _count_queue()


def stay_off(time: timedelta, *, is_noticed: bool = True) -> None:
    """The site is back now. Without `is_noticed`, its monitor has not started yet."""
    _count_queue()
    _move_back(time)
    if is_noticed:
        with transaction.atomic():
            notice_downtime()
        _count_queue()
