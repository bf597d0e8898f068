"""Writes down an attempt to send an email before it begins, so that one whose outcome is not known is noticed."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from django.db.models import F, QuerySet

from jobs.errors import TransientError
from jobs.lib.database import fetch_tuples

# For everything that is sent: emails, summaries, and notifications on other channels. An attempt is counted on its row
# before it begins. Success settles the row, and a certain failure takes the attempt back. So while the count is above
# 0, an attempt may have succeeded: its answer was lost, or its worker died.
BEGIN = """
UPDATE {table} row SET open_attempts = row.open_attempts + 1
FROM unnest(%s::bigint[], %s::int[], %s::text[]) AS seen (id, open_attempts, state)
WHERE row.id = seen.id AND row.open_attempts = seen.open_attempts AND row.state = seen.state
RETURNING row.id
"""


def begin_attempts(rows: Iterable[Any]) -> None:
    """Counts an attempt for each of these rows of a table.

    Raises TransientError if one has changed since it was read: another worker, whose lease has expired, is sending it.
    """
    rows = list(rows)
    if not rows:
        return
    columns = [[row.pk for row in rows], [row.open_attempts for row in rows], [row.state for row in rows]]
    begun = fetch_tuples(BEGIN.format(table=rows[0]._meta.db_table), columns)
    if len(begun) < len(rows):
        raise TransientError("Another worker is sending this at the same time.")


def end_attempts(rows: QuerySet[Any]) -> None:
    """Removes an attempt from the open count once it is known to have had no effect."""
    rows.filter(open_attempts__gt=0).update(open_attempts=F("open_attempts") - 1)
