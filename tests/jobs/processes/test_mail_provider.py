"""Tests real workers with a simulated email provider: its limit of connections, a kill, and a brownout."""

import json
import os
import signal
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from aiosmtpd.handlers import Sink
from django.test import Client

from alerts.models import Notification
from jobs.models import Breaker, DeadLetter, Delivery
from jobs.worker.process.draining import drain
from pricing.models import PriceHistory
from tests.helpers.cast import alert, merchant, person, price, wine
from tests.helpers.processes.running import Processes
from tests.helpers.tls_mail_server import tls_mail_server
from tests.helpers.waiting import wait_until
from winecellar.demo.stubs.mail_api import AcceptedEmails, EmailApiServer
from winecellar.demo.stubs.scripts import EmailScript

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.processes, pytest.mark.slow]


@pytest.fixture
def provider(tmp_path: Path) -> Iterator[Callable[..., EmailApiServer]]:
    servers: list[EmailApiServer] = []

    def start(script: str, **options: Any) -> EmailApiServer:
        servers.append(
            EmailApiServer(0, AcceptedEmails(tmp_path / "taken.jsonl"), EmailScript(script, **options)).start()
        )
        return servers[-1]

    yield start
    for server in servers:
        server.shutdown()
        server.server_close()


def environment(server: EmailApiServer) -> dict[str, str]:
    return {
        "DJANGO_SETTINGS_MODULE": "tests.helpers.processes.mail_settings",
        "EMAIL_URL": f"resend://re_key@127.0.0.1:{server.port}/?tls=false",
    }


def mails_to_send(count: int) -> None:
    for number in range(count):
        bottle = wine(f"9{number}")
        alert("160.00", wine=bottle)
        price("154.00", of=bottle, at=merchant())


def keys(tmp_path: Path) -> list[str]:
    log = tmp_path / "taken.jsonl"
    return [json.loads(line)["key"] for line in log.read_text().splitlines()] if log.exists() else []


def expected_keys() -> list[str]:
    sent = Notification.objects.values_list("alert_id", "event_id")
    return sorted(f"alert-{alert_id}.{event_id}@winecellar.example" for alert_id, event_id in sent)


def test_all_kinds_of_email_together_keep_to_the_allowed_connections(processes: Processes, tmp_path: Path) -> None:
    mails_to_send(12)
    for name in ("ann", "ben", "cat"):
        Client(REMOTE_ADDR="192.0.2.1").post("/new-password", {"email": person(name).email})
    drain(["alert-matching"])
    kinds = ("notification-delivery", "account-mail")
    waiting = Delivery.objects.filter(subscription__name__in=kinds)
    assert waiting.count() == 15
    with tls_mail_server(tmp_path, Sink(), delay=0.01) as server:
        worker = processes.worker(*kinds, EMAIL_URL=server.url, MAIL_AT_ONCE="2", SSL_CERT_FILE=str(server.certificate))
        wait_until(lambda: not waiting.exists(), what="all are sent")
    assert processes.log(worker).count("email.sent") == 15
    assert server.most_connections <= 2
    assert not Breaker.objects.exists()


@pytest.mark.expensive
def test_a_server_that_allows_three_connections_opens_no_breaker(processes: Processes, tmp_path: Path) -> None:
    mails_to_send(16)
    drain(["alert-matching"])
    waiting = Delivery.objects.filter(subscription__name="notification-delivery")
    with tls_mail_server(tmp_path, Sink(), delay=0.01) as server:
        server.max_connections = 3
        worker = processes.worker("notification-delivery", EMAIL_URL=server.url, SSL_CERT_FILE=str(server.certificate))
        wait_until(lambda: not waiting.exists(), what="all are sent")
    assert processes.log(worker).count("email.sent") == 16
    assert not Breaker.objects.exists()


@pytest.mark.soak
def test_a_worker_killed_between_the_providers_yes_and_its_commit_sends_no_mail_twice(
    processes: Processes, provider: Callable[..., EmailApiServer], tmp_path: Path
) -> None:
    server = provider("taken-hang:60*8")
    mails_to_send(20)
    drain(["alert-matching"])
    victim = processes.worker("notification-delivery", "--unsupervised", **environment(server))
    wait_until(lambda: len(keys(tmp_path)) == 8, what="eight are taken, and the worker does not know")
    assert not Notification.objects.filter(state="sent").exists()
    os.kill(victim.pid, signal.SIGKILL)
    victim.wait()
    processes.worker("notification-delivery", "--unsupervised", **environment(server))
    wait_until(lambda: Notification.objects.filter(state="sent").count() == 20, what="all are sent")
    assert sorted(keys(tmp_path)) == expected_keys()
    assert len(server.requests) >= 28, "the eight were handed over again, under the same keys"
    assert not DeadLetter.objects.exists()


@pytest.mark.soak
def test_a_brownout_loses_nothing_storms_nowhere_and_keeps_the_history_waiting_for_nothing(
    processes: Processes, provider: Callable[..., EmailApiServer], tmp_path: Path
) -> None:
    server = provider("brownout:600", hangs=0.3)
    workers = [processes.worker(**environment(server)) for _ in range(2)]
    mails_to_send(60)

    def count_in_logs(what: str) -> int:
        return sum(processes.log(worker).count(what) for worker in workers)

    wait_until(lambda: count_in_logs("breaker.opened"), what="a worker opens the breaker")
    before = PriceHistory.objects.count()
    price("150.00", of=wine("90"), at=merchant(), minutes=1)
    wait_until(lambda: PriceHistory.objects.count() > before, what="a price is written down meanwhile")
    wait_until(lambda: count_in_logs("breaker.still_open") >= 4, what="it is tried again and again")
    tried, probes = len(server.requests), count_in_logs("breaker.still_open")
    server.script = EmailScript()
    wait_until(lambda: not Delivery.objects.exists(), what="all are sent")
    assert not DeadLetter.objects.exists()
    assert sorted(keys(tmp_path)) == expected_keys()
    # Sixteen requests are in progress at the start, and sixteen more before both workers know of the failure.
    assert tried <= 32 + 8 + probes, f"{tried} tries, {probes} of them probes"
    assert count_in_logs("breaker.closed") == 1
