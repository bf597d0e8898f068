"""Deletes old rows of the ledger, of past deliveries and of dead letters."""

from __future__ import annotations

from datetime import datetime

from jobs.lib.database import execute

PURGE_LEDGER = """
DELETE FROM processed_messages WHERE ctid = ANY(ARRAY(
    SELECT ctid FROM processed_messages WHERE processed_at < %s LIMIT %s FOR UPDATE SKIP LOCKED
))
"""


def purge_ledger(older_than: datetime, *, batch: int) -> int:
    """Deletes up to `batch` old ledger rows and returns their number. Call it until it returns 0."""
    return execute(PURGE_LEDGER, [older_than, batch])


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
