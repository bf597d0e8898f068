"""Deletes old past deliveries and dead letters."""

from __future__ import annotations

from datetime import datetime

from jobs.lib.database import execute


def purge_past_deliveries(older_than: datetime, *, batch: int) -> int:
    return execute(
        "DELETE FROM jobs_past_delivery WHERE id = ANY(ARRAY("
        " SELECT id FROM jobs_past_delivery WHERE settled_at < %s ORDER BY settled_at LIMIT %s))",
        [older_than, batch],
    )


def purge_dead_letters(older_than: datetime, *, batch: int) -> int:
    return execute(
        "DELETE FROM jobs_deadletter WHERE id = ANY(ARRAY("
        " SELECT id FROM jobs_deadletter WHERE dead_lettered_at < %s ORDER BY dead_lettered_at LIMIT %s))",
        [older_than, batch],
    )
