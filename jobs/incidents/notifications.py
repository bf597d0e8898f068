"""Notifies people of incidents by email and by a webhook.

A notification is written in the transaction in which an incident opens, is acknowledged or closes, and sent after its
commit.

Guarantee: each of these events makes one notification per channel (a unique key). One process at a time sends it, and
tries again a minute later if that failed. After a crash it may arrive twice, under the same Message-ID or `webhook-id`.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable
from datetime import datetime, timedelta
from textwrap import indent
from typing import Any

import structlog
from django.conf import settings
from django.core.mail import EmailMessage
from django.db.models import Q
from django.db.models.functions import Now
from django.template.loader import render_to_string

from jobs.admin.base import change_url
from jobs.dead_letters.selectors import username
from jobs.email.transport import stable_message_id
from jobs.incidents import runbooks, selectors
from jobs.lib.database import in_transaction, time_limited
from jobs.lib.http.client import request
from jobs.lib.time_format import span, span_in_words, utc
from jobs.lib.webhook_signatures import Signed, read_secret, sign
from jobs.messages import dumps
from jobs.models import Incident, IncidentNotification

log = structlog.get_logger(__name__)
Change = IncidentNotification.Change
Channel = IncidentNotification.Channel
CLAIM_SECONDS = 60  # for how long a notification belongs to the process that sends it


class WebhookNotAcceptedError(Exception):
    """The receiver answered with a status other than 2xx."""


# --- Notices ----------------------------------------------------------------------------------------------------


def create_notifications(incident: Incident, change: Change) -> None:
    """Creates a notification for each configured channel. Call it in the transaction that changes the incident.

    Channels that are set up later get later notifications only.
    """
    channels = [channel for channel in Channel if _is_wanted(incident, change, channel)]
    IncidentNotification.objects.bulk_create(
        [IncidentNotification(incident=incident, change=change, channel=channel, at=Now()) for channel in channels],
        ignore_conflicts=True,
    )


def _is_wanted(incident: Incident, change: Change, channel: Channel) -> bool:
    if incident.cause_id:  # only the cause notifies, but a webhook that saw this one open must also see it close
        return (
            channel == Channel.WEBHOOK and incident.notifications.filter(change=Change.OPENED, channel=channel).exists()
        )
    if channel == Channel.WEBHOOK:
        return bool(settings.ALARM_WEBHOOK_URL)
    is_known = change == Change.OPENED and incident.acknowledged_at is not None
    return bool(settings.ALARM_MAIL_TO) and change != Change.ACKNOWLEDGED and not is_known


def remind(incident: Incident, now: datetime) -> None:
    """Repeats the email about a page that nobody has acknowledged, after longer and longer times: 1, 2, 4, 8 hours."""
    if incident.severity != Incident.Severity.PAGE or incident.acknowledged_at or incident.cause_id:
        return
    assert incident.opened_at
    age = now - incident.opened_at
    if age < settings.INCIDENT_REMINDER_AFTER:
        return
    last = incident.notifications.filter(change=Change.REMINDER).first()
    if last and age < 2 * (last.at - incident.opened_at):
        return
    incident.notifications.filter(change=Change.REMINDER).delete()
    if settings.ALARM_MAIL_TO:
        IncidentNotification.objects.create(incident=incident, change=Change.REMINDER, channel=Channel.EMAIL, at=now)


def send_without_database(incident: Incident) -> bool:
    """Notifies people of an incident that cannot be saved. Returns whether that needs no second try."""
    sends: list[Callable[[], object]] = []
    if settings.ALARM_MAIL_TO:
        sends.append(lambda: compose_email(incident).send())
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
                compose_email(notification.incident, notification.change).send()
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
        Incident.objects.filter(pk=notification.incident_id, notified_at=None).update(notified_at=Now())
        sent += 1
    return sent


def _claim(now: datetime) -> list[IncidentNotification]:
    """Claims unsent notifications for a minute; those of one incident are in order.

    An email that could not be sent until the incident was over is left out: the one about its end says everything.
    """
    free = Q(sending_until=None) | Q(sending_until__lt=now)
    with time_limited(settings.MONITORING_TIME_LIMIT):
        unsent = IncidentNotification.objects.filter(notified_at=None)
        outdated = unsent.filter(channel=Channel.EMAIL, incident__closed_at__isnull=False)
        outdated.exclude(change=Change.CLOSED).delete()
        rows = unsent.select_for_update(skip_locked=True, of=("self",)).select_related("incident")
        notifications = list(rows.filter(free).order_by("id")[:100])
        claimed_until = now + timedelta(seconds=CLAIM_SECONDS)
        IncidentNotification.objects.filter(pk__in=[notification.pk for notification in notifications]).update(
            sending_until=claimed_until
        )
    return notifications


# --- Emails -----------------------------------------------------------------------------------------------------

PREFIXES = {Change.CLOSED: "Resolved: ", Change.REMINDER: "Reminder: "}


def compose_email(incident: Incident, change: str = Change.OPENED) -> EmailMessage:
    """Builds the email about a change of an incident. All emails about an incident are one thread.

    The Message-ID depends only on incident and change, so a mailbox shows a repeated email once.
    """
    is_closed, is_page = change == Change.CLOSED, incident.severity == Incident.Severity.PAGE
    template, context = ("closed", _closed_context(incident)) if is_closed else ("open", _open_context(incident))
    body = render_to_string(
        f"jobs/incident_{template}.txt", {"incident": incident, "site_url": settings.SITE_URL, **context}
    )
    first = stable_message_id(_reference(incident, Change.OPENED))
    thread = {} if change == Change.OPENED else {"In-Reply-To": first, "References": first}
    return EmailMessage(
        subject=" ".join(f"{PREFIXES.get(Change(change), '')}{incident}".split()),
        body=re.sub(r"\n{3,}", "\n\n", body).strip() + "\n",  # template tags leave empty lines
        from_email=settings.MAIL_FROM,
        to=list(settings.ALARM_MAIL_TO),
        headers={
            "Message-ID": stable_message_id(_reference(incident, change)),
            **thread,
            "Auto-Submitted": "auto-generated",
            "Importance": "high" if is_page and not is_closed else "normal",
        },
    )


def _reference(incident: Incident, change: str) -> str:
    if incident.pk is None:  # the database is unavailable
        return f"{incident.alarm}-{incident.since:%Y%m%dT%H%M%S}"
    if change == Change.REMINDER:
        return f"incident-{incident.pk}-{change}-{incident.notifications.get(change=change).pk}"
    return f"incident-{incident.pk}" + ("" if change == Change.OPENED else f"-{change}")


def _open_context(incident: Incident) -> dict[str, Any]:
    symptoms, commands = incident.details.splitlines(), indent(runbooks.first_commands(incident.alarm), "    ")
    if incident.pk is None:  # the database is unavailable
        return {"symptoms": symptoms, "commands": commands, "runbook": runbooks.runbook_text(incident.alarm)}
    symptoms += [
        f"{selectors.name_symptom(each, of=incident)}: {each.summary}"
        for each in selectors.list_symptoms(incident)
        if not each.closed_at
    ]
    resolved = selectors.find_resolved(incident)
    return {
        **(_resolved_context(resolved) if resolved else {}),
        "symptoms": symptoms,
        "commands": commands,
        "related_pages": runbooks.related_pages(incident),
        "runbook_url": runbooks.runbook_url(incident.alarm),
        "manage": settings.MANAGE_COMMAND,
        "since": utc(incident.since),
        "closes_after": span_in_words(settings.INCIDENT_CLOSES_AFTER),
        "reminder_after": span_in_words(settings.INCIDENT_REMINDER_AFTER),
    }


def _closed_context(incident: Incident) -> dict[str, Any]:
    context = {"still_open": selectors.still_open(incident)}
    if incident.resolved_by:
        return {**context, **_resolved_context(incident)}
    ended_at = selectors.ended_at(incident)
    return {**context, "ended_at": utc(ended_at), "duration": span(ended_at - incident.since)}


def _resolved_context(incident: Incident) -> dict[str, str]:
    assert incident.closed_at
    return {"resolved_by": username(incident.resolved_by), "resolved_at": utc(incident.closed_at)}


# --- The webhook ------------------------------------------------------------------------------------------------


def post_webhook(notification: IncidentNotification) -> None:
    """Posts JSON, signed as Standard Webhooks (standardwebhooks.com) if there is a secret.

    Ends within settings.MONITOR_TIMEOUT. Raises WebhookNotAcceptedError or NoAnswerError.
    """
    id_ = f"{_reference(notification.incident, Change.OPENED)}-{notification.change}"
    body = _webhook_body(notification)
    timestamp = str(int(time.time()))  # by this host's clock, since the receiver compares it with its own
    headers = {
        "Content-Type": "application/json",
        "User-Agent": "Winecellar",
        "webhook-id": id_,
        "webhook-timestamp": timestamp,
    }
    if settings.ALARM_WEBHOOK_SECRET:
        secret = read_secret(settings.ALARM_WEBHOOK_SECRET)
        headers["webhook-signature"] = sign(secret, Signed(id_, timestamp, ""), body)
    seconds = settings.MONITOR_TIMEOUT.total_seconds()
    status = request("POST", settings.ALARM_WEBHOOK_URL, body=body, headers=headers, seconds=seconds).status
    if not 200 <= status < 300:
        raise WebhookNotAcceptedError(f"answered {status}")


def _webhook_body(notification: IncidentNotification) -> bytes:
    incident = notification.incident
    data = {
        "incident": incident.pk,
        "alarm": incident.alarm,
        "title": str(incident),
        "subject": incident.subject,
        "severity": incident.severity,
        "summary": incident.summary,
        "since": utc(incident.since),
        "acknowledged_by": incident.acknowledged_by,
        "url": settings.SITE_URL + change_url(Incident, incident.pk) if incident.pk else None,
        "runbook": runbooks.runbook_path(incident.alarm),
    }
    timestamp = notification.at.isoformat(timespec="seconds").replace("+00:00", "Z")
    return dumps({"type": f"incident.{notification.change}", "timestamp": timestamp, "data": data}).encode()
