"""Creates the deliveries of notifications to their owners' channels, and publishes their commands."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from django.db.backends.utils import CursorWrapper

from alerts.decide.candidates import sql_array
from alerts.events import delivery_command
from jobs.lib.database import run
from jobs.outbox import publish

INSERT_DELIVERIES = """
INSERT INTO alerts_channeldelivery (channel_id, notification_id)
SELECT channel.id, notification.id
FROM unnest(%(notifications)s::bigint[], %(owners)s::bigint[]) AS notification (id, user_id)
JOIN alerts_channel channel ON channel.user_id = notification.user_id AND channel.off_at IS NULL
WHERE channel.kind = 'webhook' OR notification.id <> ALL(%(webhooks_only)s::bigint[])
ORDER BY notification.id, channel.id
ON CONFLICT (channel_id, notification_id) DO NOTHING
RETURNING id, channel_id, notification_id
"""


def insert_deliveries(owners: Mapping[int, int], *, webhooks_only: Iterable[int] = ()) -> CursorWrapper:
    """Inserts one delivery for each notification and channel of its owner. `owners` are user ids by notification.

    `publish_deliveries` takes the result. They are two steps, since in a pipeline this one does not wait. Chats and
    phones get only the first of several wines, so the others are `webhooks_only`.
    """
    values = {
        "notifications": sql_array(owners),
        "owners": sql_array(owners.values()),
        "webhooks_only": sql_array(webhooks_only),
    }
    return run(INSERT_DELIVERIES, values, keep_plan=False)


def publish_deliveries(
    inserted: CursorWrapper, *, events: Mapping[int, str], attributes: Mapping[str, Mapping[str, str]]
) -> int:
    """Publishes the commands and returns their number. `events` has the event of each notification."""
    deliveries = inserted.fetchall()
    publish([delivery_command(pk, channel_id, attributes[events[about]]) for pk, channel_id, about in deliveries])
    return len(deliveries)
