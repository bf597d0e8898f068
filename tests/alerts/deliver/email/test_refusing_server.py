"""A real mail server refuses some recipients, or all of them for a fault of ours."""

import socket
from collections.abc import Iterator
from datetime import timedelta
from typing import Any

import pytest
from aiosmtpd.controller import Controller
from django.core.cache import cache
from django.test import Client
from django.utils import timezone

from alerts.models import Suppression
from jobs.email import connection_limit, transport
from jobs.incidents import monitor
from jobs.metrics import queue_sampler
from jobs.models import Breaker, DeadLetter, Delivery, Incident
from jobs.worker import retries
from jobs.worker.external import consumer as external_consumer
from jobs.worker.process.draining import drain
from tests.helpers.alerts.outage import let_pass
from tests.helpers.cast import alert, person, price, wine
from tests.helpers.mailers import use_email_url
from winecellar.accounts.models import AccountMail

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
READERS = ["ann", "ben", "cat", "dan", "eve"]


class MailServer:
    """Answers RCPT or DATA with `reply` for the addresses that begin with `refused`."""

    def __init__(self) -> None:
        self.refuse("", "", "")
        self.accepted: list[str] = []

    def refuse(self, command: str, reply: str, refused: str = "") -> None:
        self.command, self.reply, self.refused = command, reply, refused

    async def handle_RCPT(self, server: Any, session: Any, envelope: Any, address: str, options: Any) -> str:  # noqa: N802
        if self.command == "RCPT" and address.startswith(self.refused):
            return self.reply
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server: Any, session: Any, envelope: Any) -> str:  # noqa: N802
        if self.command == "DATA" and envelope.rcpt_tos[0].startswith(self.refused):
            return self.reply
        self.accepted.append(envelope.rcpt_tos[0].partition("@")[0])
        return "250 OK"


@pytest.fixture
def server(settings: Any, monkeypatch: pytest.MonkeyPatch) -> Iterator[MailServer]:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    handler = MailServer()
    controller = Controller(handler, hostname="127.0.0.1", port=port, server_hostname="mail", ready_timeout=60)
    controller.start()
    use_email_url(settings, f"smtp://127.0.0.1:{port}")
    settings.WORKER_POLL_INTERVAL = timedelta(milliseconds=1)  # consumers read the breaker at every poll
    monkeypatch.setattr(external_consumer, "BREAKER_POLL_SECONDS", 0.001)
    monkeypatch.setattr(connection_limit, "PAUSE_SECONDS", 0.0)
    monkeypatch.setattr(transport, "_rejections", transport._Rejections())
    yield handler
    controller.stop()
    cache.clear()


def retry(times: int = 1) -> None:
    for _ in range(times):
        let_pass(timedelta(hours=1))
        drain()


def alarms_in_ten_minutes() -> list[Incident]:
    """Returns the incidents about email of which operators would be notified."""
    for minutes in (0, 10):
        queue_sampler.sample_queue()
        monitor.evaluate(timezone.now() + timedelta(minutes=minutes))
    incidents = Incident.objects.filter(opened_at__isnull=False, cause=None)
    return list(incidents.filter(subject__regex="mail|notification-delivery"))


def visitors_ask(count: int) -> None:
    for number in range(count):
        Client().post(f"/wines/{wine().pk}/alert", {"target": "150", "email": f"visitor{number}@b.example"})


def readers_are_notified() -> None:
    for name in READERS:
        alert("160.00", owner=name)
    price("154.00")
    drain()


@pytest.mark.expensive
@pytest.mark.parametrize(
    ("command", "reply"),
    [
        ("RCPT", "554 5.7.1 Recipient address rejected: Access denied"),
        ("RCPT", "554 5.7.1 Relay access denied"),
        ("RCPT", "450 4.1.2 Recipient address rejected: Domain not found"),
        ("RCPT", "550 5.1.1 User unknown"),
        ("DATA", "451 4.7.1 Try again later"),
    ],
)
def test_refused_visitors_hold_back_nothing_and_need_no_operator(server: MailServer, command: str, reply: str) -> None:
    server.refuse(command, reply, "visitor")
    visitors_ask(6)
    drain()
    retry(2)
    Client().post("/new-password", {"email": person().email})
    drain()
    assert server.accepted == ["alice"]
    retry()
    assert not Breaker.objects.filter(opened_at__isnull=False).exists()
    assert not Delivery.objects.filter(first_received_at__isnull=False).exists(), "these would make the queue late"
    AccountMail.objects.update(wanted_until=timezone.now())
    retry()
    assert (Delivery.objects.count(), AccountMail.objects.count(), DeadLetter.objects.count()) == (0, 0, 0)


@pytest.mark.cases(2)
@pytest.mark.parametrize(
    ("command", "reply"),
    [
        ("RCPT", "550 relay not permitted"),
        ("RCPT", "550 Sender verify failed"),
        ("DATA", "432 4.3.2 Concurrent connections limit exceeded"),
        ("RCPT", "550 Not today"),
        ("DATA", "550 5.4.5 Daily user sending limit exceeded"),
        ("DATA", "554 Message rejected: Email address is not verified"),
        ("DATA", "554 5.2.252 SendAsDenied"),
    ],
)
def test_after_our_own_fault_emails_wait_and_one_alarm_quotes_the_server(
    server: MailServer, command: str, reply: str
) -> None:
    server.refuse(command, reply)
    visitors_ask(1)
    readers_are_notified()
    retry(6)
    (incident,) = alarms_in_ten_minutes()
    assert (incident.alarm, incident.subject) == ("provider-away", "mail")
    assert reply in incident.summary
    assert ("MAIL_AT_ONCE" in incident.summary) == ("connections" in reply)
    server.refuse("", "")
    retry(2)
    assert sorted(server.accepted) == [*READERS, "visitor0"]
    assert (Suppression.objects.count(), DeadLetter.objects.count()) == (0, 0)


def test_an_email_that_gets_no_connection_only_pauses_but_counts_for_the_breaker(
    server: MailServer, monkeypatch: Any
) -> None:
    monkeypatch.setattr(retries, "THROTTLED_SECONDS", 3_600.0)  # longer than any backoff, to tell them apart
    server.refuse("RCPT", "421 4.7.0 Too many connections")
    Client().post("/new-password", {"email": person().email})
    drain()
    assert Delivery.objects.get().visible_at > timezone.now() + timedelta(minutes=30)
    assert Breaker.objects.get().failed == 1


def test_an_unknown_mailbox_is_suppressed(server: MailServer) -> None:
    server.refuse("RCPT", "550 5.1.1 User unknown", "ben")
    readers_are_notified()
    assert Suppression.objects.get().address == "ben@winecellar.example"
    assert len(server.accepted) == 4


def test_a_reader_who_is_refused_while_others_are_not_is_a_dead_letter_and_not_suppressed(server: MailServer) -> None:
    server.refuse("RCPT", "554 5.7.1 Access denied", "ben")
    readers_are_notified()
    Client().post("/new-password", {"email": person().email})
    drain()
    retry()
    assert len(server.accepted) == 5
    assert "554 5.7.1 Access denied. It accepts other emails." in DeadLetter.objects.get().reason
    assert not Suppression.objects.exists()
