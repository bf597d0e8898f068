"""The outside monitor, `status` and `doctor` report an urgent incident whose alarm cannot be sent."""

import json
from datetime import timedelta
from io import StringIO
from smtplib import SMTPAuthenticationError
from unittest.mock import Mock

import pytest
from django.core.mail.backends import locmem
from django.core.management import call_command

from jobs.incidents import monitor, notifications, store
from jobs.incidents.alarms import HealthCheck, condition
from jobs.lib import database
from jobs.models import Incident
from tests.helpers.deployment.doctor import assert_names, worst
from tests.helpers.jobs.outside_monitor import outside_monitor
from winecellar.accounts.unsent_emails import MailboxBackend
from winecellar.deployment.doctor.alarms import check_outside_monitor, check_unheard_incidents
from winecellar.deployment.doctor.finding import FindingLevel

__all__ = ["outside_monitor"]
pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


@pytest.fixture(autouse=True)
def mail_server(settings, monkeypatch):
    settings.ALARM_MAIL_TO = ["ops@winecellar.example"]
    send = Mock(side_effect=SMTPAuthenticationError(535, b"wrong password"))
    monkeypatch.setattr(locmem.EmailBackend, "send_messages", send)
    return send


@pytest.fixture
def pings(outside_monitor):
    return outside_monitor.add_check(name="watchman", slug="watchman").pings


@pytest.fixture
def step(monkeypatch):
    """Returns a function that lets the monitor find one problem, which began an hour ago."""

    def run(alarm="provider-away", *, minutes=0):
        found = condition(alarm, "mail", "It fails.", since=database.now() - timedelta(hours=1))
        check = HealthCheck({alarm: monitor.ALARMS[alarm]}, lambda _: [found])
        monkeypatch.setattr(monitor, "health_checks", lambda: [check])
        monitor.Monitor(owner="host:1").step(database.now() + timedelta(minutes=minutes))
        assert Incident.objects.get(alarm=alarm).opened_at

    return run


def status(*options):
    printed = StringIO()
    with pytest.raises(SystemExit):
        call_command("status", *options, stdout=printed)
    return printed.getvalue()


def test_the_pings_stop_until_the_alarm_is_sent_and_status_and_doctor_say_why(pings, step, mail_server):
    step()
    assert pings == [], "not a failure either, which would skip the grace time"
    assert "has reached nobody" in status()
    assert json.loads(status("--json"))["unheard_incidents"] == [Incident.objects.get().pk]
    assert_names(check_unheard_incidents, FindingLevel.FAIL, "has reached nobody", "stopped its pings")
    assert_names(check_outside_monitor, FindingLevel.WARN, "gets no pings")

    mail_server.side_effect = None
    step(minutes=2)
    assert pings == ["success"]
    assert "has reached nobody" not in status()
    assert worst(check_unheard_incidents).level == FindingLevel.OK


def test_the_pings_resume_when_the_incident_is_acknowledged(pings, step):
    step()
    store.acknowledge(incident_id=Incident.objects.get().pk, by="charlie")
    step()
    assert pings == ["success"]


def test_a_warning_stops_no_pings(pings, step):
    step("type-unknown")
    assert pings == ["success"]


def test_an_alarm_that_the_webhook_has_taken_stops_no_pings(pings, step, settings, monkeypatch):
    settings.ALARM_WEBHOOK_URL = "https://pager.example/hook"
    monkeypatch.setattr(notifications, "post_webhook", Mock())
    step()
    assert pings == ["success"]


def test_a_site_without_a_recipient_keeps_pinging(pings, step, settings):
    settings.ALARM_MAIL_TO = []
    step()
    assert pings == ["success"]


def test_a_site_without_an_email_provider_keeps_pinging(pings, step, monkeypatch):
    monkeypatch.setattr(notifications, "create_backend", MailboxBackend)
    step()
    assert pings == ["success"]
