"""Tests the steps of `make demo-incident`, with the workers in this process."""

from collections.abc import Callable
from datetime import timedelta
from io import StringIO

import pytest
from django.core.management import call_command
from django.db.models import F
from django.test import Client
from django.utils import timezone
from rich.console import Console

from jobs.dead_letters import redrive
from jobs.models import AuditEntry, DeadLetter, Incident, Redrive
from jobs.worker.process.draining import drain
from pricing.models import RawBody
from tests.helpers.cast import merchant, with_app
from tests.helpers.jobs.queue import make_visible
from winecellar.accounts.models import User
from winecellar.demo.incident import broken_release
from winecellar.demo.incident.broken_release import BROKEN
from winecellar.demo.incident.walkthrough import FAILING, SELECTED, Walkthrough
from winecellar.demo.report.terminal import TerminalOutput

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.publishes_malformed_events]


class Workers:
    """Lets workers process messages while the walkthrough waits."""

    def check(self) -> None: ...

    def until(self, condition: Callable[[], bool], **_: float) -> bool:
        for _ in range(200):
            if condition():
                return True
            drain([*FAILING, "dead-letter-redrive"], seconds=900)  # a busy machine needs minutes for 341
            make_visible()
        return False


@pytest.mark.slow
@pytest.mark.parametrize(
    "messages",
    [pytest.param(8, marks=pytest.mark.promise), pytest.param(broken_release.MESSAGES, marks=pytest.mark.soak)],
)
def test_the_incident_is_solved_with_default_settings(monkeypatch: pytest.MonkeyPatch, messages: int) -> None:
    monkeypatch.setattr("winecellar.demo.incident.walkthrough.MESSAGES", messages)
    monkeypatch.setattr(redrive, "BATCH_INTERVAL", timedelta(0))  # at any speed of this machine
    merchant()
    printed = StringIO()
    Walkthrough(TerminalOutput(Console(file=printed)), Workers(), "http://127.0.0.1:8010").run()  # type: ignore[arg-type]
    run = Redrive.objects.get()
    solved = len(FAILING) * (messages - BROKEN)
    assert (run.state, run.counts) == ("done", {"applied": solved, "refused": len(FAILING) * BROKEN})
    assert not DeadLetter.objects.filter(waits_from__lte=timezone.now()).exists()
    assert [entry.action for entry in AuditEntry.objects.order_by("-id")[:2]] == ["discard", "readapt"]
    assert not DeadLetter.objects.filter(dead_lettered_at__lt=F("published_at")).exists()
    assert RawBody.objects.latest("received_at").received_at < DeadLetter.objects.earliest("published_at").published_at
    text = printed.getvalue()
    assert "Subject: Dead letters from merchant mch_082 still need a decision" in text
    dead_letters = len(FAILING) * messages
    assert f"{dead_letters:,} dead letters need a decision" in text
    assert f"0 of {dead_letters:,} can be sent" in text
    assert f"{solved:,} of {dead_letters:,} can be sent" in text
    assert f"The price history has {messages - BROKEN} of the {messages} prices." in text


def decide(action: str, *options: str) -> None:
    call_command("dead_letters", action, *options, "--by", "a reader", "--note", "trying it", stdout=StringIO())


def start_redrive() -> None:
    decide("readapt", *SELECTED)


def stop_redrive() -> None:
    start_redrive()
    decide("stop", str(Redrive.objects.get().pk))


def redrive_one_subscription() -> None:
    decide("readapt", "--subscription", "price-history")


def discard() -> None:
    decide("discard", *SELECTED)


def solve() -> None:
    start_redrive()
    assert Workers().until(Redrive.objects.exclude(ended_at=None).exists)
    discard()


def quarantine() -> None:
    decide("quarantine", *SELECTED, "--wake-at", (timezone.now() + timedelta(days=1)).isoformat())


def send_in_admin(path: str, **fields: object) -> None:
    operator = Client()
    operator.force_login(with_app(User.objects.create_superuser("charlie@winecellar.example")))
    answer = operator.post(f"/admin/jobs/{path}/", {"confirm": "1", "note": "trying it", **fields}, follow=True)
    assert {shown.level_tag for shown in answer.context["messages"]} in ({"info"}, {"success"})


def redrive_in_admin() -> None:
    send_in_admin("deadletter/decide/readapt", origin="mch_082", rate_per_second=1, stop_share=0)


def stop_in_admin() -> None:
    start_redrive()
    redrive_id = Redrive.objects.get().pk
    redrive.step(redrive_id)
    send_in_admin(f"redrive/{redrive_id}/stop")


def discard_in_admin() -> None:
    send_in_admin("deadletter/decide/discard", origin="mch_082")


def find_incident() -> Incident:
    return Incident.objects.get(alarm="dead-letters-undecided", cause=None)


def acknowledge_in_admin() -> None:
    send_in_admin(f"incident/{find_incident().pk}/acknowledge")


def resolve_in_admin() -> None:
    send_in_admin(f"incident/{find_incident().pk}/resolve")


def pause_subscription() -> None:
    call_command("subscriptions", "pause", "price-history", stdout=StringIO())


@pytest.mark.slow
@pytest.mark.cases(2)
@pytest.mark.parametrize(
    ("reader", "before_step", "prices"),
    [
        (start_redrive, "diagnose", 2),
        (solve, "detect", 2),
        (stop_redrive, "redrive", 2),
        (redrive_one_subscription, "redrive_too_early", 2),
        (discard, "detect", 0),
        (discard, "discard", 2),
        (quarantine, "detect", 0),
        (redrive_in_admin, "detect", 2),
        (stop_in_admin, "redrive", 2),
        (discard_in_admin, "redrive", 0),
        (acknowledge_in_admin, "diagnose", 2),
        (resolve_in_admin, "diagnose", 2),
        (pause_subscription, "redrive", 2),
    ],
)
def test_the_demo_ends_well_whatever_its_reader_decides(
    monkeypatch: pytest.MonkeyPatch, reader: Callable[[], None], before_step: str, prices: int
) -> None:
    monkeypatch.setattr("winecellar.demo.incident.walkthrough.MESSAGES", BROKEN + 2)
    monkeypatch.setattr(redrive, "BATCH_INTERVAL", timedelta(0))
    merchant()
    printed = StringIO()
    walkthrough = Walkthrough(TerminalOutput(Console(file=printed)), Workers(), "http://127.0.0.1:8010")  # type: ignore[arg-type]
    step = getattr(walkthrough, before_step)

    def step_after_reader() -> None:
        reader()
        step()

    monkeypatch.setattr(walkthrough, before_step, step_after_reader)
    walkthrough.run()
    assert f"The price history has {prices} of" in printed.getvalue()
    undecided = set(DeadLetter.objects.exclude(waits_from=None).values_list("decision", flat=True))
    assert undecided == ({"quarantine"} if reader is quarantine else set())
