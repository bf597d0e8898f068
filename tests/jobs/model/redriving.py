"""Redrives a message in the simplest way: with one more delivery. outcomes.redrive checks the ledger first, but the
queue must be correct without that.
"""

from __future__ import annotations

from django.db import connection

# Adds a delivery of the message for the subscription that dead-lettered it. It has a new id, so that no worker's
# low-water mark has passed it, and its own receive count; the ledger and the dead letter stay. `writer` starts the
# transaction before the delivery gets its id, as a publisher does.
REDRIVE = """
WITH writer AS MATERIALIZED (SELECT pg_current_xact_id() AS xid),
routed AS (
    SELECT s.id AS subscription_id, s.partitions, l.message_id, l.published_at, l.event_id, l.receive_count,
           CASE s.salt WHEN 1 THEN l.key ELSE l.key || '#' || l.message_id %% s.salt END AS key
    FROM writer, jobs_deadletter l JOIN jobs_subscription s ON s.name = l.subscription_name
    WHERE l.id = %(letter)s
)
INSERT INTO jobs_delivery (subscription_id, part, message_id, published_at, event_id, key)
SELECT subscription_id, abs(hashtextextended(key, 0) %% partitions), message_id, published_at, event_id, key
FROM routed
RETURNING id
"""


def redrive(dead_letter: int) -> int:
    """Offers a dead letter's message to its subscription again and returns the id of the new delivery."""
    with connection.cursor() as cursor:
        cursor.execute(REDRIVE, {"letter": dead_letter})
        return int(cursor.fetchone()[0])
