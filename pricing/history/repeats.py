"""Keeps an event out of the history if it is there already, for replays and redrives that the ledger cannot check."""

from __future__ import annotations

from collections.abc import Sequence

from django.conf import settings
from django.utils import timezone

from jobs.lib.database import fetch_tuples
from jobs.messages import Message
from jobs.subscriptions import Apply

# One statement, so that it also finds a row that is just being moved, removed or restored.
STORED_EVENTS = """
WITH wine (id) AS (
    SELECT unnest(%(wines)s::text[]) UNION SELECT wine_id FROM pricing_movedprice WHERE event_id = ANY(%(events)s)
)
SELECT event_id FROM pricing_pricehistory WHERE wine_id IN (SELECT id FROM wine) AND event_id = ANY(%(events)s)
UNION ALL
SELECT event_id FROM pricing_availability WHERE wine_id IN (SELECT id FROM wine) AND event_id = ANY(%(events)s)
UNION ALL
SELECT event_id FROM pricing_removedprice WHERE event_id = ANY(%(events)s)
"""


def skipping_repeats(append: Apply) -> Apply:
    """Wraps the handler of the history. Only a batch with messages that are older than the ledger costs a query."""

    def apply(messages: Sequence[Message]) -> None:
        ledger_start = timezone.now() - settings.LEDGER_RETENTION
        if old := [message for message in messages if message.published_at < ledger_start]:
            stored = _find_stored(old)
            messages = [message for message in messages if message.event_id not in stored]
        append(messages)

    return apply


def _find_stored(messages: Sequence[Message]) -> set[str]:
    """Returns the IDs of the events that have a row, in whichever wine's history, or whose price was removed."""
    values = {"wines": [message.key for message in messages], "events": [message.event_id for message in messages]}
    return {event_id for (event_id,) in fetch_tuples(STORED_EVENTS, values)}
