"""Creates and drops the months of the message log, which are partitions of its table."""

from __future__ import annotations

from datetime import datetime

from django.db import OperationalError, transaction

from jobs.lib.database import execute, fetch_tuples, fetch_value, is_locked
from jobs.lib.logs import Logger

log = Logger(__name__)


MONTHS_AHEAD = 3


def is_current() -> bool:
    """Returns whether the migrations up to 0032 have run, which syncing subscriptions and scheduled jobs needs."""
    return bool(fetch_value("SELECT to_regclass('jobs_task_unique_key') IS NOT NULL"))


def make_message_partitions() -> None:
    """Creates the log's partitions for this month and the next ones. Raises OperationalError if the log is in use."""
    execute("SELECT jobs_make_months(%s)", [MONTHS_AHEAD])


def ensure_message_partitions() -> None:
    """Creates the log's partitions for the coming months, unless the log is locked."""
    # If it is, the scheduled job does it later. There are months in reserve.
    try:
        with transaction.atomic():
            make_message_partitions()
    except OperationalError as error:
        if not is_locked(error):
            raise
        log.info("message_months.in_use")


def move_message_month() -> int | None:
    """Moves a month of messages out of the default partition. Returns their number, or None if it is empty.

    Raises OperationalError if the log is in use.
    """
    moved: int | None = fetch_value("SELECT jobs_move_month()")
    return moved


def drop_message_partitions(older_than: datetime) -> list[str]:
    """Drops the log's months that ended before this time, with their messages, and returns their names.

    A month is kept while one of its messages still waits in a queue.
    """
    return [name for (name,) in fetch_tuples("SELECT jobs_drop_months(%s)", [older_than])]
