"""Reads the message log: single events, what a subscription has applied, and what no subscription receives."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from datetime import datetime

from jobs.lib.database import execute, fetch_tuples, joining_whole_tables
from jobs.messages import Message

# Messages that wait or are dead-lettered are left out, as they have not been applied. A dead letter that was redriven
# unchanged has been applied. With a corrected body it was a new message, which is in the log too.
APPLIED = """
CREATE TEMPORARY TABLE applied AS
SELECT m.id, m.event_id, m.key, m.body
FROM jobs_message m
WHERE (SELECT message_types FROM jobs_subscription WHERE name = %(consumer)s) ? m.type
  AND (%(keys)s::text[] IS NULL OR m.key = ANY(%(keys)s))
  AND coalesce(m.attributes ->> 'only_for', %(consumer)s) = %(consumer)s
  AND NOT EXISTS (SELECT FROM jobs_delivery d WHERE d.message_id = m.id
                  AND d.subscription_id = (SELECT id FROM jobs_subscription WHERE name = %(consumer)s))
  AND NOT EXISTS (SELECT FROM jobs_deadletter l WHERE l.message_id = m.id AND l.subscription_name = %(consumer)s
                  AND NOT (l.decision = 'redrive' AND l.outcome IN ('applied', 'older', 'suppressed')))
"""
DROP_APPLIED = "DROP TABLE IF EXISTS pg_temp.applied"  # the project may have a table of this name too


@contextmanager
def applied_messages(consumer: str, keys: Sequence[str] | None) -> Iterator[int]:
    """Makes a temporary table `applied (id, event_id, key, body)` of what this consumer has applied until now.

    Use it on this connection to rebuild a projection while the system runs. Leave rows of later messages alone. Yields
    the number of messages. The table outlasts transactions, so check first that no pooler `shares_sessions`.
    """
    execute(DROP_APPLIED)
    with joining_whole_tables():
        count = execute(APPLIED, {"consumer": consumer, "keys": None if keys is None else list(keys)})
    execute("CREATE INDEX ON applied (key, id)")
    execute("ANALYZE applied")
    try:
        yield count
    finally:
        execute(DROP_APPLIED)


UNSUBSCRIBED = """
SELECT m.type, count(*) FROM jobs_message m
WHERE m.published_at >= %s AND NOT EXISTS (SELECT FROM jobs_subscription s WHERE s.message_types ? m.type)
GROUP BY m.type ORDER BY m.type
"""


def unsubscribed(since: datetime) -> dict[str, int]:
    """Counts the messages since then whose type no subscription receives, by type."""
    return dict(fetch_tuples(UNSUBSCRIBED, [since]))


# The columns are the fields of Message.
OF_EVENTS = """
SELECT message.* FROM unnest(%s::text[]) wanted (event_id), LATERAL (
    SELECT id, id, event_id, type, key, body::text, attributes::text, published_at::text, 0
    FROM jobs_message WHERE event_id = wanted.event_id ORDER BY jobs_message.id + 0 DESC LIMIT 1
) message ORDER BY 1
"""


def find_messages(event_ids: Collection[str]) -> list[Message]:
    """Returns the messages of these events in the order of the log; the last form of one that a redrive adapted."""
    return [Message(*row) for row in fetch_tuples(OF_EVENTS, [list(event_ids)])]
