"""Publishes the commands that deliver reports: one email, one message to a chat, and each notification to a webhook."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

from django.db.backends.utils import CursorWrapper

from alerts.decide.candidates import CHUNK, sql_array
from alerts.decide.store import NewNotification
from alerts.events import SEND_ALERT_EMAIL, SEND_WINE_LIST_EMAIL, delivery_command
from alerts.report.choosing import WaitingNotification
from jobs.lib.database import pipelined, run
from jobs.messages import NewMessage
from jobs.models import LoggedMessage
from jobs.outbox import follow_up, publish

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

EventAttributes = Mapping[str, Mapping[str, str]]  # by event


class PersonsReport(NamedTuple):
    """What a person is told at one time, the best wine first. A list has several wines."""

    user_id: int
    notifications: Sequence[WaitingNotification | NewNotification]
    is_list: bool


def load_attributes(event_ids: Collection[str]) -> EventAttributes:
    """Returns the attributes of earlier events, so that their emails continue their traces."""
    logged = LoggedMessage.objects.filter(event_id__in=event_ids, attributes__isnull=False)
    return dict(logged.values_list("event_id", "attributes"))


def publish_reports(reports: Sequence[PersonsReport], attributes: EventAttributes) -> None:
    """Publishes an email command for each report, and the commands for its other channels.

    `attributes` are those of the events that have caused the notifications.
    """
    if not reports:
        return
    events = {row.id: row.event_id for report in reports for row in report.notifications}
    passed_on = {id_: follow_up(attributes.get(id_, {}), caused_by=id_) for id_ in set(events.values())}
    with pipelined():
        for start in range(0, len(reports), CHUNK):
            chunk = reports[start : start + CHUNK]
            # Before the emails' commands, which deliver/channels/report_pushes.py finds by the time of these rows.
            inserted = _insert_deliveries(chunk)
            publish([_email_command(report, passed_on) for report in chunk])
            deliveries = inserted.fetchall()
            publish([delivery_command(pk, channel, passed_on[events[about]]) for pk, channel, about in deliveries])


def _insert_deliveries(reports: Sequence[PersonsReport]) -> CursorWrapper:
    owners = {row.id: report.user_id for report in reports for row in report.notifications}
    values = {
        "notifications": sql_array(owners),
        "owners": sql_array(owners.values()),
        "webhooks_only": sql_array(row.id for report in reports for row in report.notifications[1:]),
    }
    return run(INSERT_DELIVERIES, values, keep_plan=False)


def _email_command(report: PersonsReport, attributes: EventAttributes) -> NewMessage:
    first, *others = report.notifications
    body: dict[str, Any] = {"notification_id": first.id}
    if not report.is_list:
        body |= {"alert_id": first.alert_id, "event_id": first.event_id}
    if others:
        body["also"] = [other.id for other in others]
    return NewMessage(
        type=SEND_WINE_LIST_EMAIL if report.is_list else SEND_ALERT_EMAIL,
        key=f"alert:{first.alert_id}",
        body=body,
        attributes=attributes[first.event_id],
    )
