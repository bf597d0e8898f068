"""Notifies people of incidents by email and by a webhook.

A notification is written in the transaction in which an incident opens, is acknowledged or closes, and sent after its
commit.

Guarantee: each of these events makes one notification per channel (a unique key). One process at a time sends it, and
tries again a minute later if that failed. After a crash it may arrive twice, under the same Message-ID or `webhook-id`.
"""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime, timedelta

from django.db.models import Q
from django.db.models.functions import Now

from jobs.conf import settings
from jobs.downtime import SITE_WAS_OFF
from jobs.downtime.periods import Downtimes
from jobs.downtime.running_time import read_downtimes
from jobs.email.provider import create_backend
from jobs.hooks import load_declaration
from jobs.incidents.emails import compose_email
from jobs.incidents.rules import CLOCK_TOLERANCE
from jobs.incidents.webhook import post_webhook
from jobs.lib.database import in_transaction, time_limited
from jobs.lib.logs import Logger
from jobs.models import Incident, IncidentNotification

log = Logger(__name__)
Change = IncidentNotification.Change
Channel = IncidentNotification.Channel
CLAIM_SECONDS = 60  # for how long a notification belongs to the process that sends it


def create_notifications(incident: Incident, change: Change) -> None:
    """Creates a notification for each configured channel. Call it in the transaction that changes the incident.

    Channels that are set up later get later notifications only.
    """
    channels = [channel for channel in Channel if _is_wanted(incident, change, channel)]
    IncidentNotification.objects.bulk_create(
        [IncidentNotification(incident=incident, change=change, channel=channel, at=Now()) for channel in channels],
        ignore_conflicts=True,
    )


def is_expected(incident: Incident) -> bool:
    """Returns whether this is the downtime of a site that people switch off, as its hook MAY_BE_OFF says."""
    return incident.alarm == SITE_WAS_OFF and bool(load_declaration("HOOKS", "MAY_BE_OFF", False))


def _is_wanted(incident: Incident, change: Change, channel: Channel) -> bool:
    if is_expected(incident):
        return False
    if incident.cause_id:  # only the cause notifies, but a webhook that saw this one open must also see it close
        return (
            channel == Channel.WEBHOOK and incident.notifications.filter(change=Change.OPENED, channel=channel).exists()
        )
    if channel == Channel.WEBHOOK:
        return bool(settings.ALARM_WEBHOOK_URL)
    if incident.alarm == SITE_WAS_OFF and change != Change.OPENED:  # its first email says that it is over
        return False
    return bool(settings.ALARM_MAIL_TO) and change != Change.ACKNOWLEDGED


def remind(incident: Incident, now: datetime) -> None:
    """Repeats the email about an urgent incident that nobody has acknowledged, after 1, 2, 4, 8 … hours.

    Only hours in which the site ran count.
    """
    if incident.severity != Incident.Severity.PAGE or incident.acknowledged_at or incident.cause_id:
        return
    assert incident.opened_at
    # A clock that was ahead leaves a downtime that lasts into the future, in which the site runs after all.
    downtimes = Downtimes((since, until) for since, until in read_downtimes().periods if until < now + CLOCK_TOLERANCE)
    age = downtimes.running_time(incident.opened_at, now)
    if age < settings.INCIDENT_REMINDER_AFTER:
        return
    last = incident.notifications.filter(change=Change.REMINDER).first()
    if last and age < 2 * downtimes.running_time(incident.opened_at, last.at):
        return
    incident.notifications.filter(change=Change.REMINDER).delete()
    if settings.ALARM_MAIL_TO:
        IncidentNotification.objects.create(incident=incident, change=Change.REMINDER, channel=Channel.EMAIL, at=now)


def send_without_database(incident: Incident) -> bool:
    """Notifies people of an incident that cannot be saved. Returns whether that needs no second try."""
    sends: list[Callable[[], object]] = []
    if settings.ALARM_MAIL_TO:
        sends.append(lambda: _send_email(incident, Change.OPENED))
    if settings.ALARM_WEBHOOK_URL:
        notification = IncidentNotification(incident=incident, change=Change.OPENED, at=incident.last_true_at)
        sends.append(lambda: post_webhook(notification))
    failures = 0
    for send in sends:
        try:
            send()
        except Exception:
            log.exception("notification.failed", alarm=incident.alarm)
            failures += 1
    return failures < len(sends) or not sends


def send_pending(now: datetime) -> int:
    """Sends the notifications that were not sent yet and returns how many it sent."""
    assert not in_transaction(), "no call to the outside while a transaction is open"
    sent = 0
    for notification in _claim(now):
        try:
            if notification.channel == Channel.EMAIL:
                _send_email(notification.incident, notification.change)
            else:
                post_webhook(notification)
        except Exception as error:  # it is tried again when the claim expires
            log.exception(
                "notification.failed",
                incident=notification.incident_id,
                channel=notification.channel,
                error=type(error).__name__,
            )
            continue
        IncidentNotification.objects.filter(pk=notification.pk).update(notified_at=Now(), sending_until=None)
        if notification.change in {Change.OPENED, Change.REMINDER}:  # the others are not about the problem
            Incident.objects.filter(pk=notification.incident_id, notified_at=None).update(notified_at=Now())
        sent += 1
    return sent


def _send_email(incident: Incident, change: str) -> None:
    create_backend().send_messages([compose_email(incident, change)])


def _claim(now: datetime) -> list[IncidentNotification]:
    """Claims unsent notifications for a minute; those of one incident are in order.

    An email that could not be sent until the incident was over is left out: the one about its end says everything.
    """
    free = Q(sending_until=None) | Q(sending_until__lt=now)
    with time_limited(settings.MONITORING_TIME_LIMIT):
        unsent = IncidentNotification.objects.filter(notified_at=None)
        if not unsent.exists():
            return []
        outdated = unsent.filter(channel=Channel.EMAIL, incident__closed_at__isnull=False)
        outdated.exclude(change=Change.CLOSED).exclude(incident__alarm=SITE_WAS_OFF).delete()
        rows = unsent.select_for_update(skip_locked=True, of=("self",)).select_related("incident")
        notifications = list(rows.filter(free).order_by("id")[:100])
        claimed_until = now + timedelta(seconds=CLAIM_SECONDS)
        IncidentNotification.objects.filter(pk__in=[notification.pk for notification in notifications]).update(
            sending_until=claimed_until
        )
    return notifications
