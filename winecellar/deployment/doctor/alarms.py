"""Checks that incidents are sent to somebody, and that the outside monitor accepts our pings."""

from __future__ import annotations

from collections.abc import Iterator
from email.utils import parseaddr

from django.conf import settings

from jobs.incidents.monitor import PING_PROBLEM
from jobs.incidents.selectors import describe_unheard, list_unheard
from jobs.lib import database
from jobs.lib.healthchecks_ping import MONITOR_SLUG
from jobs.models import Process
from winecellar.deployment.doctor.finding import Finding, fail, note, ok, warn
from winecellar.deployment.doctor.services import sends_emails


def check_alarm_receivers() -> Iterator[Finding]:
    """Does not count the outside monitor, which notices only incidents whose alarm has failed."""
    if not settings.PRODUCTION:
        yield ok("alarms", "no recipient needed in development")
        return
    if not settings.ALARM_MAIL_TO and not settings.ALARM_WEBHOOK_URL:
        message = "ALARM_MAIL_TO is not set, so nobody is notified of incidents, such as emails that are late."
        yield warn("alarms", message, "Set it, for example ALARM_MAIL_TO=ops@cellar.example")
        return
    if settings.ALARM_MAIL_TO and not sends_emails():
        message = "ALARM_MAIL_TO is set, but no emails are sent, since EMAIL_URL names no mail server or provider."
        yield warn("alarms", message, "Set EMAIL_URL (docs/hosting/mail.md).")
        return
    without_domain = [each for each in settings.ALARM_MAIL_TO if "@" not in parseaddr(each)[1]]
    if without_domain:
        message = f"ALARM_MAIL_TO has addresses without a domain, which most mail servers refuse: {without_domain[0]}."
        yield note("alarms", message, "Use full addresses, for example ALARM_MAIL_TO=ops@cellar.example")
        return
    receivers = list(settings.ALARM_MAIL_TO)
    if settings.ALARM_WEBHOOK_URL:  # its value contains a secret, and a request to it would be an alarm
        receivers.append("ALARM_WEBHOOK_URL. No URL was called")
    yield ok("alarms", f"addressed to {', '.join(receivers)}")


def check_unheard_incidents() -> Iterator[Finding]:
    unheard = list_unheard()
    for incident in unheard:
        remedy = (
            "Look for notification.failed in the log, and check EMAIL_URL, ALARM_MAIL_TO and ALARM_WEBHOOK_URL."
            f" Meanwhile, run manage.py incidents acknowledge {incident.pk} --by you"
        )
        yield fail("alarms-sent", describe_unheard(incident), remedy)
    if not unheard:
        yield ok("alarms-sent", "no urgent incident is waiting for its alarm to be sent")


def check_outside_monitor() -> Iterator[Finding]:
    """Reads how the monitor's last ping went. A ping from here would be a false sign of life."""
    since = database.now() - settings.PROCESS_SILENT_AFTER
    monitor = Process.objects.filter(kind=Process.Kind.MONITOR, beat_at__gt=since).order_by("beat_at").last()
    facts = monitor.facts if monitor else {}
    if facts.get(PING_PROBLEM):
        message = f"{facts[PING_PROBLEM]} It may not notice when the site stops."
        remedy = f"Check MONITOR_PING_URL, and that one check has the slug {MONITOR_SLUG} (docs/hosting/monitoring.md)."
        yield warn("outside-monitor", message, remedy)
    elif settings.MONITOR_PING_URL and list_unheard():
        message = f"The check {MONITOR_SLUG} gets no pings, because an urgent incident has reached nobody."
        yield warn("outside-monitor", message, "The pings resume when its alarm is sent, or you acknowledge it.")
    elif PING_PROBLEM in facts:
        yield ok("outside-monitor", f"accepted the last ping of {MONITOR_SLUG}. Whom it notifies was not checked")
    elif settings.MONITOR_PING_URL:
        remedy = "If you have just set MONITOR_PING_URL, restart the site. Run this again in a minute."
        yield note("outside-monitor", "Not checked: no running monitor has reported a ping yet.", remedy)
    else:
        yield ok("outside-monitor", "none configured")
