"""Deletes old past deliveries and decided dead letters."""

from __future__ import annotations

from datetime import datetime

from jobs.lib.database import execute


def purge_past_deliveries(older_than: datetime, *, batch: int) -> int:
    return execute(
        "DELETE FROM jobs_past_delivery WHERE id = ANY(ARRAY("
        " SELECT id FROM jobs_past_delivery WHERE settled_at < %s ORDER BY settled_at LIMIT %s))",
        [older_than, batch],
    )


# A redrive needs its dead letters until each has an outcome. `dead_lettered_at` is earlier still, and has an index.
PURGE_DEAD_LETTERS = """
DELETE FROM jobs_deadletter WHERE id = ANY(ARRAY(
    SELECT id FROM jobs_deadletter
    WHERE dead_lettered_at < %(before)s AND waits_from IS NULL AND decided_at < %(before)s
      AND outcome NOT IN ('queued', 'sent')
    ORDER BY dead_lettered_at LIMIT %(batch)s FOR UPDATE SKIP LOCKED
))
"""


def purge_dead_letters(decided_before: datetime, *, batch: int) -> int:
    """Deletes up to `batch` decided dead letters. Undecided and quarantined ones stay, however old they are."""
    return execute(PURGE_DEAD_LETTERS, {"before": decided_before, "batch": batch})
