"""Runs the SQL for event histories. Reads only, through an index or up to a limit from the settings.

Callers load queued deliveries before the ledger and the dead letters. A delivery that is settled in between then
appears twice instead of not at all.
"""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Sequence

from jobs.conf import settings
from jobs.event_history.timeline import QueuedDelivery
from jobs.hooks import FoundEvent, LoggedEvent
from jobs.lib.database import fetch_all
from jobs.messages import dumps, read_for_display
from jobs.queue import routing
from jobs.queue.markers import IN_FLIGHT

MAX_MESSAGES = 20  # of one event: the first one, and one for each time that it was re-adapted


def load_messages(event_id: str) -> list[LoggedEvent]:
    """Returns an event's messages: the original one, then the re-adapted ones."""
    return _load_messages("event_id = %(value)s", event_id, limit=MAX_MESSAGES)


def load_follow_ups(event_id: str) -> list[LoggedEvent]:
    """Returns the messages that were published because of an event, at most one more than EVENT_HISTORY_COUNT_LIMIT."""
    return _load_messages(
        "attributes ->> 'caused_by' = %(value)s", event_id, limit=settings.EVENT_HISTORY_COUNT_LIMIT + 1
    )


def load_trace(trace_id: str) -> list[LoggedEvent]:
    """Returns the messages of a trace, at most one more than EVENT_HISTORY_PAGE."""
    return _load_messages(
        "substr(attributes ->> 'traceparent', 4, 32) = %(value)s AND attributes ->> 'traceparent' IS NOT NULL",
        trace_id,
        limit=settings.EVENT_HISTORY_PAGE + 1,
    )


def _load_messages(condition: str, value: str, *, limit: int) -> list[LoggedEvent]:
    """Loads messages in id order. Sorts in Python, because an ORDER BY could make Postgres choose another index."""
    rows = fetch_all(
        "SELECT id AS message_id, event_id, type, key, published_at, body::text AS body, attributes::text AS attributes"
        f" FROM jobs_message WHERE {condition} LIMIT %(limit)s",
        {"value": value, "limit": limit},
    )
    messages = []
    for row in sorted(rows, key=lambda row: row.message_id):
        body = read_for_display(row.body)
        parsed = {"body": body if isinstance(body, dict) else {}, "attributes": json.loads(row.attributes)}
        messages.append(LoggedEvent(**{**row._asdict(), **parsed}))
    return messages


# No index has these attributes, so only the newest messages are searched.
SEARCH_ATTRIBUTES = """
SELECT event_id, name, published_at
FROM (SELECT event_id, published_at, attributes FROM jobs_message ORDER BY published_at DESC, id DESC
      LIMIT %(scan_limit)s) AS newest, unnest(%(names)s::text[]) AS name
WHERE attributes ->> name = %(value)s
ORDER BY published_at DESC LIMIT %(limit)s
"""


def search_attributes(names: Sequence[str], value: str) -> list[FoundEvent]:
    """Returns the events among the newest messages that have a value in one of these attributes."""
    limits = {"scan_limit": settings.EVENT_HISTORY_SEARCH_LIMIT, "limit": settings.EVENT_HISTORY_PAGE + 1}
    rows = fetch_all(SEARCH_ATTRIBUTES, {"names": list(names), "value": value, **limits})
    return [FoundEvent(row.event_id, f"{row.name} = {value}", row.published_at) for row in rows]


# The key determines a delivery's partition. No index finds the delivery in there, so the oldest deliveries of
# the partition are read. The rows without a delivery_id are the messages in partitions that have more than these.
QUEUED_DELIVERIES = f"""
WITH open_batch AS MATERIALIZED ({IN_FLIGHT}),
wanted AS MATERIALIZED (
    SELECT s.id AS subscription_id, s.name AS subscription,
           {routing.partition_of("k.key", partitions="s.partitions")} AS part, m.id, m.event_id
    FROM jsonb_to_recordset(%(messages)s::jsonb) AS m (id bigint, event_id text, type text, key text, only_for text)
    JOIN jobs_subscription s ON s.message_types ? m.type AND coalesce(m.only_for, s.name) = s.name
    CROSS JOIN LATERAL (SELECT {routing.salted("m.key", message_id="m.id", salt="s.salt")} AS key) k
),
parts AS MATERIALIZED (SELECT DISTINCT subscription_id, part FROM wanted)
SELECT wanted.subscription, wanted.event_id, d.id AS delivery_id, d.visible_at,
       d.receive_count + d.in_flight::int AS receive_count, d.first_received_at,
       coalesce(d.failures, '[]')::text AS failures, d.lease_token IS NOT NULL OR d.in_flight AS leased,
       d.visible_at <= clock_timestamp() AND NOT d.in_flight AS visible
FROM parts CROSS JOIN LATERAL (
    SELECT q.*, coalesce(q.id <= open_batch.last AND q.visible_at <= clock_timestamp(), false) AS in_flight
    FROM jobs_delivery q LEFT JOIN open_batch USING (subscription_id, part)
    WHERE q.subscription_id = parts.subscription_id AND q.part = parts.part
    ORDER BY q.id LIMIT %(scan_limit)s
) d JOIN wanted ON wanted.subscription_id = d.subscription_id AND wanted.part = d.part AND wanted.id = d.message_id
UNION ALL
SELECT wanted.subscription, wanted.event_id, NULL, NULL, 0, NULL, '[]', false, false
FROM wanted WHERE (wanted.subscription_id, wanted.part) IN (
    SELECT subscription_id, part FROM parts WHERE EXISTS (
        SELECT FROM jobs_delivery q WHERE q.subscription_id = parts.subscription_id AND q.part = parts.part
        ORDER BY q.id OFFSET %(scan_limit)s LIMIT 1))
ORDER BY delivery_id
"""


def load_queued_deliveries(messages: Sequence[LoggedEvent]) -> dict[tuple[str, str], list[QueuedDelivery]]:
    """Returns the deliveries of these messages that wait or are in flight, by subscription and event."""
    wanted = [
        {"id": message.message_id, "event_id": message.event_id, "type": message.type, "key": message.key,
         "only_for": message.attributes.get("only_for")}
        for message in messages
    ]  # fmt: skip
    deliveries = defaultdict(list)
    for row in fetch_all(
        QUEUED_DELIVERIES, {"messages": dumps(wanted), "scan_limit": settings.EVENT_HISTORY_SCAN_LIMIT}
    ):
        delivery = QueuedDelivery(
            row.delivery_id, row.visible_at, row.receive_count, row.first_received_at, json.loads(row.failures),
            leased=row.leased, visible=row.visible,
        )  # fmt: skip
        deliveries[row.subscription, row.event_id].append(delivery)
    return deliveries
