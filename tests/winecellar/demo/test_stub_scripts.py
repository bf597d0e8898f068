"""Tests the scripts of the simulated providers, and that the email provider keeps its idempotency keys."""

import json
from pathlib import Path

import pytest

from winecellar.demo.stubs.mail_api import AcceptedEmails
from winecellar.demo.stubs.scripts import OK, Behaviour, EmailScript, parse_script


def test_script_returns_its_behaviours_in_order_then_ok() -> None:
    script = EmailScript("503:7, hang:2*2, ok")
    assert [script.next() for _ in range(6)] == [
        Behaviour("503", 7.0),
        Behaviour("hang", 2.0),
        Behaviour("hang", 2.0),
        OK,
        OK,
        OK,
    ]
    assert (Behaviour("503").status, OK.status) == (503, None)


def test_brownout_lasts_for_a_time_and_not_for_a_number_of_requests() -> None:
    now = 100.0
    script = EmailScript("ok, brownout:30, 500", hangs=8.0, clock=lambda: now)
    assert script.next() == OK
    assert [script.next() for _ in range(5)] == [Behaviour("hang", 8.0)] * 5
    now = 131.0
    assert [script.next() for _ in range(2)] == [Behaviour("500"), OK]


@pytest.mark.parametrize("text", ["nonsense", "200", "hang:x", "ok*", "600"])
def test_unknown_behaviour_is_refused(text: str) -> None:
    with pytest.raises(ValueError, match="Unknown behaviour"):
        parse_script(text)


def test_key_is_accepted_once_across_restarts(tmp_path: Path) -> None:
    log = tmp_path / "taken.jsonl"
    first = AcceptedEmails(log)
    assert first.accept("key-1", b"{}")
    assert first.accept("key-1", b"{}"), "a retry is accepted too"
    assert not first.accept("key-1", b"{ }")
    restarted = AcceptedEmails(log)
    assert restarted.accept("key-1", b"{}")
    assert not restarted.accept("key-1", b"other")
    assert [json.loads(line)["key"] for line in log.read_text().splitlines()] == ["key-1"]
