"""Pings of the outside monitor: to a real server, bounded whatever it does, never in a transaction."""

import threading
from collections.abc import Iterator
from datetime import timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import pytest
from django.db import transaction

from jobs.lib import healthchecks_ping
from tests.helpers.jobs.outside_monitor import outside_monitor

__all__ = ["outside_monitor"]


class Outside(BaseHTTPRequestHandler):
    """Answers as a broken server or a proxy might."""

    heard: list[str]
    answer: str
    let_go: threading.Event

    def do_POST(self) -> None:
        self.heard.append(self.path)
        match self.answer:
            case "drip":  # a byte now and then: no single read is ever late
                self.wfile.write(b"HTTP/1.1 200 OK\r\n")
                while not self.let_go.wait(0.05):
                    self.wfile.write(b"x")
            case "redirect":
                self.send_response(302)
                self.send_header("Location", "/elsewhere")
                self.end_headers()
            case status:
                self.send_response(int(status))
                self.end_headers()

    def log_message(self, *_: Any) -> None: ...


@pytest.fixture
def outside(settings: Any) -> Iterator[type[Outside]]:
    handler = type("Handler", (Outside,), {"heard": [], "answer": "200", "let_go": threading.Event()})
    server = ThreadingHTTPServer(("127.0.0.1", 0), handler)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True)
    thread.start()
    settings.MONITOR_PING_URL = f"http://127.0.0.1:{server.server_port}/ping/key"
    yield handler
    handler.let_go.set()
    server.shutdown()
    server.server_close()


def test_it_is_notified_of_start_success_and_failure_by_slug(outside_monitor, caplog) -> None:
    check = outside_monitor.add_check(slug="nightly")
    problems = [healthchecks_ping.ping(path) for path in ("nightly/start", "nightly", "nightly/fail")]
    assert check.pings == ["start", "success", "fail"]
    assert (problems, caplog.text) == (["", "", ""], "")


@pytest.mark.parametrize("path", ["nightly/start", "nightly", "nightly/fail", "watchman-report"])
def test_a_job_without_a_check_logs_nothing(outside_monitor, caplog, path) -> None:
    assert (healthchecks_ping.ping(path), caplog.text) == ("", "")


@pytest.mark.parametrize(
    ("slugs", "key", "path", "reason"),
    [
        ([""], "", "watchman", "no check has the slug watchman"),
        (["watchman"], "-mistyped", "watchman", "The ping key is wrong"),
        (["nightly", "nightly"], "", "nightly/start", "Several checks have the slug nightly."),
    ],
)
def test_a_refusal_is_logged_with_its_reason(outside_monitor, settings, caplog, slugs, key, path, reason) -> None:
    for slug in slugs:
        outside_monitor.add_check(name="watchman", slug=slug)
    settings.MONITOR_PING_URL += key
    assert reason in healthchecks_ping.ping(path)
    assert "monitor.refused" in caplog.text
    assert reason in caplog.text


@pytest.mark.parametrize("answer", ["429", "500", "redirect"])
def test_what_it_answers_harms_nobody_and_is_not_followed(
    outside: type[Outside], answer: str, caplog: pytest.LogCaptureFixture
) -> None:
    outside.answer = answer
    healthchecks_ping.ping("nightly")
    assert outside.heard == ["/ping/key/nightly"]
    assert "monitor.refused" in caplog.text


@pytest.mark.slow
def test_a_monitor_that_answers_a_byte_at_a_time_is_given_up(
    outside: type[Outside], settings: Any, caplog: pytest.LogCaptureFixture
) -> None:
    outside.answer = "drip"
    settings.MONITOR_TIMEOUT = timedelta(seconds=0.5)
    healthchecks_ping.ping("nightly")
    assert "monitor.late" in caplog.text
    assert not outside.let_go.is_set(), "it still drips, and we went on"


def test_a_monitor_that_is_not_there_harms_nobody(settings: Any, caplog: pytest.LogCaptureFixture) -> None:
    settings.MONITOR_PING_URL = "http://127.0.0.1:1/ping"
    healthchecks_ping.ping("nightly")
    assert "monitor.unreachable" in caplog.text


def test_without_an_address_nothing_is_called(monkeypatch: pytest.MonkeyPatch) -> None:
    called: list[str] = []
    monkeypatch.setattr(healthchecks_ping, "request", lambda method, url, **_: called.append(url))
    healthchecks_ping.ping("nightly")
    assert called == []


@pytest.mark.django_db(transaction=True)
def test_never_while_a_transaction_is_open(outside: type[Outside]) -> None:
    with pytest.raises(AssertionError, match="transaction"), transaction.atomic():
        healthchecks_ping.ping("nightly")
    assert outside.heard == []
