"""Posts an incident's change to the operators' webhook."""

from __future__ import annotations

import time

from jobs.conf import settings
from jobs.incidents import runbooks
from jobs.incidents.emails import incident_reference
from jobs.lib.http.client import request
from jobs.lib.time_format import utc
from jobs.lib.webhook_signatures import Signed, read_secret, sign
from jobs.messages import dumps
from jobs.models import IncidentNotification


class WebhookNotAcceptedError(Exception):
    """The receiver answered with a status other than 2xx."""


def post_webhook(notification: IncidentNotification) -> None:
    """Posts JSON, signed as Standard Webhooks (standardwebhooks.com) if there is a secret.

    Ends within settings.MONITOR_TIMEOUT. Raises WebhookNotAcceptedError or NoAnswerError.
    """
    id_ = f"{incident_reference(notification.incident, IncidentNotification.Change.OPENED)}-{notification.change}"
    body = _webhook_body(notification)
    timestamp = str(int(time.time()))  # by this host's clock, since the receiver compares it with its own
    headers = {
        "Content-Type": "application/json",
        "User-Agent": settings.PROJECT_NAME.title(),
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
        "url": runbooks.incident_url(incident),
        "runbook": runbooks.runbook_path(incident.alarm, incident.title),
    }
    timestamp = notification.at.isoformat(timespec="seconds").replace("+00:00", "Z")
    return dumps({"type": f"incident.{notification.change}", "timestamp": timestamp, "data": data}).encode()
