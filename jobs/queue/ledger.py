"""Keeps the ledger, which makes consumers idempotent: an event that is delivered twice takes effect once.

    processed_messages (consumer_name, event_id, processed_at), PRIMARY KEY (consumer_name, event_id)

A subscription inserts an event's row in the transaction that writes the event's effects, so both commit or neither
does. A second delivery finds the row, and is acknowledged without calling the handler. Each subscription has its own
row, since each has to apply the event.

A batch writes its rows as a step of its claim (claim_batch.sql). A lease reads the ledger when it is claimed
(claim_lease.sql), and writes it with `insert` when it is acknowledged. Rows are kept for LEDGER_RETENTION.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from jobs.lib.database import execute, fetch_tuples
from jobs.messages import Message, dumps


def insert(consumer: str, deliveries: str) -> str:
    """Returns the SQL that records the events of `deliveries` as applied. Both arguments are SQL.

    That statement returns the fresh events: those that the ledger did not have yet.
    """
    return f"""
    INSERT INTO processed_messages (consumer_name, event_id)
    SELECT {consumer}, event_id FROM {deliveries}
    ON CONFLICT DO NOTHING RETURNING event_id"""  # noqa: S608


def row_of(consumer: str, event_id: str) -> str:
    """Returns the SQL for a subquery with `processed_at` if the event was applied. Both arguments are SQL.

    OFFSET keeps it a lookup. As a join, with stale statistics, it could read the whole ledger for each event.
    """
    condition = f"consumer_name = {consumer} AND event_id = {event_id}"
    return f"(SELECT processed_at FROM processed_messages WHERE {condition} OFFSET 0)"  # noqa: S608


FIND_APPLIED = f"""
SELECT consumer.name, event.id, applied.processed_at
FROM unnest(%s::text[]) AS consumer (name), unnest(%s::text[]) AS event (id),
LATERAL {row_of("consumer.name", "event.id")} applied
"""  # noqa: S608


def find_applied(consumers: Sequence[str], event_ids: Sequence[str]) -> dict[tuple[str, str], datetime]:
    """Returns when these consumers applied these events, by consumer and event."""
    rows = fetch_tuples(FIND_APPLIED, [list(consumers), list(event_ids)])
    return {(consumer, event_id): processed_at for consumer, event_id, processed_at in rows}


RECORD_SUPPRESSED = """
INSERT INTO jobs_past_delivery (subscription_name, event_id, settled_at, suppressed, receive_count, failures)
SELECT %(consumer)s, event_id, clock_timestamp(), true, receive_count, '[]'
FROM jsonb_to_recordset(%(rows)s::jsonb) AS r (event_id text, receive_count smallint)
"""


def record_suppressed(consumer: str, messages: Sequence[Message], fresh: set[str]) -> None:
    """Records for the event history which acknowledged messages had no effect, because the ledger had them."""
    known = [message for message in messages if message.event_id not in fresh]
    if not known:
        return
    rows = [{"event_id": message.event_id, "receive_count": message.receive_count} for message in known]
    execute(RECORD_SUPPRESSED, {"consumer": consumer, "rows": dumps(rows)})


PURGE = """
DELETE FROM processed_messages WHERE ctid = ANY(ARRAY(
    SELECT ctid FROM processed_messages WHERE processed_at < %s LIMIT %s FOR UPDATE SKIP LOCKED
))
"""


def purge(older_than: datetime, *, batch: int) -> int:
    """Deletes up to `batch` old rows and returns their number. Call it until it returns 0."""
    return execute(PURGE, [older_than, batch])
