"""Runs the feed benchmarks with little data and real web servers, workers and mail server."""

import os
import re
from collections.abc import Iterator

import pytest

from tests.benchmarks import broad_search, emails, intake, searches, server, site, traffic

pytestmark = [pytest.mark.processes, pytest.mark.soak]


@pytest.fixture(autouse=True)
def database(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setattr(traffic, "WINES", 40)
    monkeypatch.setattr(traffic, "ALERTS", 8)
    monkeypatch.setattr(site, "DATABASE", f"bench-intake-{os.environ.get('PYTEST_XDIST_WORKER', 'main')}")
    with server.running():
        yield
        server.drop(site.DATABASE)


def test_single_intake_is_measured_beside_the_bare_views(capsys: pytest.CaptureFixture[str]) -> None:
    assert intake.single(runs=1, seconds=0.5) > 0
    output = capsys.readouterr().out
    for name in (intake.OURS, intake.BARE, intake.BARER):
        assert f"run 1  {name}" in output
    assert f" × {intake.BARE}\n" in output


def test_a_burst_is_drained_and_the_search_for_its_limit_ends_when_requests_wait(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(intake, "WAITING_MS", 0)
    with traffic.running_site(traffic.fill()) as running:
        assert intake.limit(running, seconds=1) == intake.LIMIT_RATES[0]
        assert server.execute("SELECT count(*) FROM jobs_delivery", site.DATABASE) == [(0,)]


def test_only_the_alerts_that_can_be_met_send_the_emails_that_are_timed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(traffic, "WINES", 4_000)  # a wine's second price would end its sale before the email is sent
    monkeypatch.setattr(intake, "EMAIL_ALERTS", 800)
    delays = intake.email(scale=0.02)
    assert [name for name in delays if delays[name]] == ["single", "lists", "tenfold"]
    targets = "SELECT DISTINCT alert.target FROM alerts_notification JOIN alerts_alert alert ON alert.id = alert_id"
    assert server.execute(targets, site.DATABASE) == [(101,)]
    assert server.execute("SELECT count(*) FROM alerts_alert", site.DATABASE) == [(800,)]


def test_emails_are_measured_beside_the_floor(capsys: pytest.CaptureFixture[str]) -> None:
    [cost] = emails.run(emails=40, delays=[0.01], connections=2)
    assert (cost.logins, cost.connections) == (2, 2)
    assert "× its CPU" in capsys.readouterr().out


def test_every_email_that_is_due_comes_through_a_brownout() -> None:
    assert 0 < intake.promise(scale=0.01) < traffic.PROMISE_SECONDS
    assert server.execute("SELECT count(*) > 0 FROM alerts_notification", site.DATABASE) == [(True,)]


@pytest.mark.soak(minutes=3)  # a person's second email waits for two minutes
def test_searches_are_measured_and_those_that_match_send_their_emails(capsys: pytest.CaptureFixture[str]) -> None:
    assert searches.run([30], seconds=0.3)
    assert "30 searches: CPU µs per price" in capsys.readouterr().out


def test_a_broad_search_is_measured_beside_another_shops_list(capsys: pytest.CaptureFixture[str]) -> None:
    broad_search.run(3_000)
    [more_wines] = re.findall(r"and ([0-9,]+) more wines", capsys.readouterr().out)
    left_out = 2_999 - int(more_wines.replace(",", ""))
    # If a list reduces its wines just before the email is sent, they wait for the next one.
    [(waiting,)] = server.execute("SELECT count(report_after) FROM alerts_notification", site.DATABASE)
    assert 0 <= left_out <= waiting <= 2
