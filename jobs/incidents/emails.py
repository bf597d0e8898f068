"""Writes the emails about incidents."""

from __future__ import annotations

import re
from datetime import timedelta
from textwrap import indent
from typing import Any

from django.core.mail import EmailMessage
from django.template import Engine, TemplateDoesNotExist
from django.template.loader import render_to_string

from jobs.conf import settings
from jobs.dead_letters.selectors import username
from jobs.downtime import SITE_WAS_OFF
from jobs.email.assembly import assemble_email
from jobs.email.headers import verbatim_headers
from jobs.email.message_ids import stable_message_id
from jobs.incidents import runbooks, selectors
from jobs.lib.time_format import span, span_in_words, utc
from jobs.lib.unique_names import unique_name
from jobs.models import Incident, IncidentNotification

PREFIXES = {IncidentNotification.Change.CLOSED: "Resolved: ", IncidentNotification.Change.REMINDER: "Reminder: "}


def compose_email(incident: Incident, change: str = IncidentNotification.Change.OPENED) -> EmailMessage:
    """Builds the email about a change of an incident. All emails about an incident are one thread.

    The Message-ID depends only on incident and change, so a mailbox shows a repeated email once.
    """
    is_closed, is_page = change == IncidentNotification.Change.CLOSED, incident.severity == Incident.Severity.PAGE
    template, context = ("closed", _closed_context(incident)) if is_closed else ("open", _open_context(incident))
    if incident.alarm == SITE_WAS_OFF:
        template, context["catch_up_time"] = "downtime", span_in_words(settings.SITE_CATCH_UP_TIME)
    context |= {"incident": incident, "site_url": settings.SITE_URL, "url": runbooks.incident_url(incident)}
    body = _render(f"jobs/incident_{template}.txt", context)
    first = stable_message_id(incident_reference(incident, IncidentNotification.Change.OPENED))
    thread = {} if change == IncidentNotification.Change.OPENED else {"In-Reply-To": first, "References": first}
    return assemble_email(
        message_id=stable_message_id(incident_reference(incident, change)),
        to=list(settings.ALARM_MAIL_TO),
        subject=" ".join(f"{PREFIXES.get(IncidentNotification.Change(change), '')}{incident}".split()),
        text=re.sub(r"\n{3,}", "\n\n", body).strip() + "\n",  # template tags leave empty lines
        headers={**verbatim_headers(thread), "Importance": "high" if is_page and not is_closed else "normal"},
    )


def _render(template: str, context: dict[str, Any]) -> str:
    try:
        return render_to_string(template, context)
    except TemplateDoesNotExist:  # the project does not load the templates of its apps
        return Engine(app_dirs=True).render_to_string(template, context)


def incident_reference(incident: Incident, change: str) -> str:
    if incident.pk is None:  # the database is unavailable
        return f"{incident.alarm}-{incident.since:%Y%m%dT%H%M%S}"
    assert incident.opened_at
    name = f"incident-{unique_name(incident.pk, incident.opened_at)}"
    if change == IncidentNotification.Change.REMINDER:
        reminder = incident.notifications.get(change=change)
        return f"{name}-{change}-{unique_name(reminder.pk, reminder.at)}"
    return name if change == IncidentNotification.Change.OPENED else f"{name}-{change}"


def _open_context(incident: Incident) -> dict[str, Any]:
    symptoms = incident.details.splitlines()
    commands = indent(runbooks.first_commands(incident.alarm, incident.title), "    ")
    if incident.pk is None:  # the database is unavailable
        return {
            "symptoms": symptoms,
            "commands": commands,
            "runbook": runbooks.runbook_text(incident.alarm, incident.title),
        }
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
        **_guidance(incident),
        "manage": settings.MANAGE_COMMAND,
        "since": utc(incident.since),
        "closes_after": span_in_words(settings.INCIDENT_CLOSES_AFTER),
        "reminder_after": span_in_words(settings.INCIDENT_REMINDER_AFTER),
    }


def _guidance(incident: Incident) -> dict[str, Any]:
    if runbooks.incident_url(incident) is None:
        return {"runbook": runbooks.runbook_text(incident.alarm, incident.title)}
    return {
        "related_pages": runbooks.related_pages(incident),
        "runbook_url": runbooks.runbook_url(incident.alarm, incident.title),
    }


def _closed_context(incident: Incident) -> dict[str, Any]:
    context = {"still_open": selectors.still_open(incident)}
    if incident.resolved_by:
        return {**context, **_resolved_context(incident)}
    ended_at = selectors.ended_at(incident)
    lasted = ended_at - incident.since
    is_measured = lasted >= timedelta(seconds=1)  # not if a single check found the problem
    return {**context, "ended_at": utc(ended_at), "duration": span(lasted) if is_measured else ""}


def _resolved_context(incident: Incident) -> dict[str, str]:
    assert incident.closed_at
    return {"resolved_by": username(incident.resolved_by), "resolved_at": utc(incident.closed_at)}
