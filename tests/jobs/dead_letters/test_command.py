"""`manage.py dead_letters`: the actions of the admin, with a dry run, JSON output and progress."""

import json
import re
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from io import StringIO
from typing import Any

import pytest
from django.conf import settings as site_settings
from django.core.management import CommandError, call_command
from django.urls import reverse
from django.utils import timezone

from jobs.dead_letters import redrive
from jobs.dead_letters.services import ACTIONS
from jobs.management.commands.dead_letters import Command
from jobs.models import AuditEntry, DeadLetter, Redrive
from jobs.subscriptions import load_routes
from tests.helpers.jobs.dead_letters import Staff, make_dead_letter

pytestmark = pytest.mark.django_db
SOON = (datetime.now(UTC) + timedelta(days=3)).date()
BY = ("--by", "on-call", "--note", "duplicates of a test")
MANAGE = site_settings.MANAGE_COMMAND  # has quotes in a folder with a space


def run(*words: str, exit_code: int = 0) -> str:
    out = StringIO()
    code = 0
    try:
        call_command("dead_letters", *words, stdout=out, stderr=StringIO())
    except SystemExit as exit_:
        code = int(str(exit_.code))
    assert code == exit_code
    return out.getvalue()


def run_json(*words: str, exit_code: int = 0) -> Any:
    return json.loads(run("--json", *words, exit_code=exit_code))


def passing_dead_letter(number: int) -> DeadLetter:
    """Creates a dead letter that can be sent: its subscription accepts everything."""
    return make_dead_letter(number, subscription_name="search-index")


@pytest.mark.slow
def test_groups_list_and_show_print_text_or_json() -> None:
    one = make_dead_letter(1)
    make_dead_letter(2)
    assert "2 of 2 undecided  price-history" in run("groups")
    [group] = run_json("groups")
    assert (group["waiting"], group["some_origins"]) == (2, ["mch_082"])
    assert [row["event_id"] for row in run_json("list", "--origin", "mch_082")] == ["evt_2", "evt_1"]
    assert "new_price_usd: missing" in run("show", str(one.pk))
    assert run_json("show", str(one.pk))["receive_count"] == 1


def test_groups_end_with_the_command_that_helps_now() -> None:
    make_dead_letter(1)
    text = run("groups")
    assert "1 dead letter from mch_082 would fail again: new_price_usd required" in text
    assert "redrive" not in text
    for number in (2, 3):
        passing_dead_letter(number)
    *_, line, command = run("groups").splitlines()
    assert line == (
        "2 of 3 dead letters from mch_082 can be sent. We could not check them. They may still fail. "
        "1 would fail again: new_price_usd "
        "required; occurred_at required; currency 'USD ' not ISO-4217. To redrive the rest, run:"
    )
    assert command.endswith(f"{MANAGE} dead_letters redrive --origin mch_082 --by NAME --note REASON --wait")
    assert run_json(*command.split("dead_letters ")[1].split()[:-1])["letters"] == 3


def test_groups_name_the_dry_run_when_there_are_too_many_to_check(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("jobs.management.commands.dead_letters.MAX_CHECKED", 1)
    for number in (1, 2):
        passing_dead_letter(number)
    assert "`--dry-run` shows how many, and why any others would fail again. To redrive them, run:" in run("groups")


def test_the_list_says_why_a_dead_letter_is_still_dead_after_its_redrive() -> None:
    facts = {"kind": "readapt", "total": 3, "rate_per_second": 1, "stop_share": 0.1, "by": "1", "note": "n"}
    redrive = Redrive.objects.create(state="stopped", ended_at=timezone.now(), **facts)
    make_dead_letter(1, redrive=redrive, outcome="refused", note="the original request has been deleted")
    make_dead_letter(2, redrive=redrive)
    decided = {"decision": "readapt", "decided_at": timezone.now(), "decided_by": "1", "note": "n", "waits_from": None}
    make_dead_letter(3, redrive=redrive, outcome="failed_again", **decided)
    make_dead_letter(4, event_id="evt_3", generation=1, reason="wine_id required")
    last, unsent, refused = run("list", "--redrive", str(redrive.pk), "--decision", "any").splitlines()
    assert refused.endswith("undecided  the original request has been deleted")
    assert f"undecided  not sent before redrive {redrive.pk} stopped: new_price_usd required" in unsent
    assert last.endswith("re-adapted and redriven  wine_id required")
    assert run("list").splitlines()[0].endswith("undecided  wine_id required")


def test_the_recommended_discard_is_the_same_everywhere_and_leaves_out_newer_dead_letters() -> None:
    facts = {"kind": "readapt", "total": 1, "rate_per_second": 1, "stop_share": 0.1, "by": "1", "note": "n"}
    first, second = (
        Redrive.objects.create(state="done", counts={"refused": 1}, ended_at=timezone.now(), **facts) for _ in "12"
    )
    one = make_dead_letter(1, redrive=first, outcome="refused")
    command = run("groups").splitlines()[-1]
    assert f"{MANAGE} dead_letters discard --redrive {first.pk} --by NAME" in command
    assert command in run("progress", str(first.pk)).splitlines()
    assert "This dead letter can't be repaired: the original request is not stored." in run("show", str(one.pk))
    make_dead_letter(2, redrive=second, outcome="refused")
    command = run("groups").splitlines()[-1]
    make_dead_letter(3, dead_lettered_at=timezone.now())
    assert run_json(*command.split("dead_letters ")[1].split())["letters"] == 2


def test_a_dry_run_changes_nothing() -> None:
    make_dead_letter(1)
    preview = run_json("redrive", "--origin", "mch_082", "--dry-run")
    assert (preview["would_pass"], preview["would_fail"], preview["because"][0]["count"]) == (0, 1, 1)
    assert DeadLetter.objects.get().decision == ""
    assert not Redrive.objects.exists()


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (["discard"], "This would discard 2 dead letters. Nothing was changed."),
        (["superseded"], "This would change nothing: no dead letters match that need this action."),
        (
            ["quarantine", "--wake-at", f"{SOON}T09:00Z"],
            f"This would postpone the decision about 2 dead letters until {SOON} 09:00",
        ),
        (["assign", "--to", "bob"], "This would assign 2 dead letters to bob."),
        (["comment"], "This would add a comment to the audit log of 3 dead letters."),
        (["reopen"], "This would reopen 1 dead letter."),
        (["redrive"], "0 of 2 can be sent. 2 would fail again: new_price_usd required"),
        (["redrive"], "You can fix the cause and deploy it, or use `discard` or `quarantine`. Nothing was changed."),
        (["readapt"], "2 would fail again: the original request is not stored. You can fix"),
    ],
)
def test_a_dry_run_of_each_action_says_what_would_happen(words: list[str], expected: str) -> None:
    make_dead_letter(1)
    make_dead_letter(2)
    make_dead_letter(3, decision="discard", decided_at=timezone.now(), decided_by="1", note="n", waits_from=None)
    before = list(DeadLetter.objects.order_by("pk").values())
    assert expected in run(*words, "--origin", "mch_082", "--dry-run")
    assert list(DeadLetter.objects.order_by("pk").values()) == before
    assert not AuditEntry.objects.filter(dead_letter_ids__overlap=[row["id"] for row in before]).exists()


def test_actions_are_on_the_audit_log() -> None:
    one = make_dead_letter(1)
    result = run_json("discard", "--ids", str(one.pk), *BY)
    assert result == {"action": "discard", "letters": 1, "left_out": 0, "quarantined": 0}
    entry = AuditEntry.objects.filter(dead_letter_ids__contains=[one.pk]).get()
    assert (entry.by, entry.action, entry.note) == ("on-call", "discard", "duplicates of a test")
    assert run_json("reopen", "--ids", str(one.pk), *BY)["letters"] == 1


def test_an_action_on_many_dead_letters_continues_in_batches(settings: Any) -> None:
    settings.DEAD_LETTER_BATCH = 2
    first = [make_dead_letter(n) for n in range(5)]
    assert run_json("comment", "--origin", "mch_082", *BY)["letters"] == 5
    assert run_json("discard", "--origin", "mch_082", *BY)["letters"] == 5
    for action in ("comment", "discard"):
        acts = AuditEntry.objects.filter(action=action, dead_letter_ids__overlap=[one.pk for one in first])
        assert sorted(len(act.dead_letter_ids) for act in acts) == [1, 2, 2]


@pytest.mark.parametrize(
    ("words", "why"),
    [
        (["discard", "--origin", "m"], "--by: give your name"),
        (["discard", "--origin", "m", "--by", "x"], "--note: give a reason"),
        (["discard", *BY], "Select dead letters, or use at least one filter"),
        (["discard", "--ids", "x", *BY], "--ids: 'x' is not valid"),
        (["list", "--since", "yesterday"], "--since: 'yesterday' is not valid"),
        (
            ["redrive", "--origin", "mch_082", "--rate-per-second", "0", *BY],
            "--rate-per-second: choose a number from 1 to 1,000",
        ),
        (["redrive", "--origin", "mch_082", *BY], "Nothing was sent. You can fix the cause and deploy it, or use"),
        (["redrive", "--redrive", "x", *BY], "--redrive: 'x' is not valid. Give the number of a redrive"),
        (["discard", "--dry-run"], "Select dead letters, or use at least one filter"),
        (["redrive", "--origin", "m", "--stop-share", "10", "--dry-run"], "--stop-share: choose a number from 0 to 1"),
        (["quarantine", "--origin", "m", "--wake-at", "2026-01-01T00:00Z", "--dry-run"], "--wake-at: .* has passed"),
        (["quarantine", "--origin", "m", *BY], "the following arguments are required: --wake-at"),
        (["assign", "--origin", "m", *BY], "the following arguments are required: --to"),
        (["show", "0"], "There is no dead letter 0"),
        (["progress", "0"], "There is no redrive 0"),
    ],
)
def test_refused_actions_print_the_reason(words: list[str], why: str) -> None:
    make_dead_letter(1)
    with pytest.raises(CommandError, match=why):
        run(*words)
    assert DeadLetter.objects.get().decision == ""


def test_a_wrong_option_is_reported_in_one_line(capsys: pytest.CaptureFixture[str]) -> None:
    for words, expected in (
        (["discard", "--no-such-option", "1"], "Unrecognized arguments: --no-such-option 1."),
        (["redrive", "--rate-per-second", "fast"], "Argument --rate-per-second: invalid int value: 'fast'."),
        (["mend"], "Argument COMMAND: invalid choice: 'mend'"),
    ):
        with pytest.raises(SystemExit) as exit_:
            Command().run_from_argv(["manage.py", "dead_letters", *words])
        assert exit_.value.code == 2
        [line] = capsys.readouterr().err.splitlines()
        assert line.startswith(expected)


def test_the_help_describes_each_action_and_names_the_defaults(
    settings: Any, capsys: pytest.CaptureFixture[str]
) -> None:
    for action in ACTIONS.values():
        with pytest.raises(SystemExit):
            Command().run_from_argv(["manage.py", "dead_letters", action.name, "--help"])
        text = " ".join(capsys.readouterr().out.split())
        assert action.description in text
        if action.redrives:
            assert f"(default: {settings.REDRIVE_RATE})" in text
            assert f"(default: {settings.REDRIVE_STOP_SHARE})" in text


def test_json_can_be_asked_for_before_and_after_the_command() -> None:
    make_dead_letter(1)
    assert run("groups", "--json") == run("--json", "groups")


@pytest.fixture
def redriving(monkeypatch: pytest.MonkeyPatch) -> None:
    """Lets a redrive take a step each time that the command waits. What it sends fails again."""

    def step(seconds: float) -> None:
        run = Redrive.objects.latest("pk")
        redrive.step(run.pk)
        for sent in DeadLetter.objects.filter(redrive=run, outcome="sent"):
            DeadLetter.objects.filter(pk=sent.pk).update(outcome="failed_again")
            make_dead_letter(
                100 + sent.pk, event_id=sent.event_id, subscription_name=sent.subscription_name, generation=1
            )

    monkeypatch.setattr("time.sleep", step)


def test_the_progress_of_a_redrive_is_shown_until_it_ends(redriving: None) -> None:
    passing_dead_letter(1)
    id_ = run_json("redrive", "--origin", "mch_082", *BY)["redrive"]
    progress, out = StringIO(), StringIO()
    call_command("dead_letters", "progress", str(id_), stdout=out, stderr=progress)
    assert progress.getvalue().splitlines() == [
        "1 dead letter: 1 not sent yet",
        "1 dead letter: 1 sent, not processed yet",
    ]
    assert out.getvalue().startswith(f"1 dead letter: 1 failed again.\nRedrive {id_} is done.\nFailed again (1): ")


@pytest.mark.slow
@pytest.mark.parametrize("follows", ["--wait", "progress"])
def test_the_exit_code_says_that_a_redrive_stopped_and_the_text_how_to_continue(redriving: None, follows: str) -> None:
    for number in range(12):
        passing_dead_letter(number)
    words = ["redrive", "--subscription", "search-index", *BY]
    if follows == "--wait":
        facts = run_json(*words, "--wait", exit_code=1)
    else:
        facts = run_json("progress", str(run_json(*words)["redrive"]), exit_code=1)
    assert (facts["state"], facts["counts"], facts["undecided"]) == ("stopped", {"failed_again": 10}, 2)
    id_ = facts["redrive"]
    text = run("progress", str(id_), exit_code=1)
    assert f"Redrive {id_} stopped because 10 of the first 10 messages failed again (limit: 10%)." in text
    found = re.search("To continue with the other 2, run `.*manage.py dead_letters (.*)`", text)
    assert found
    words = [{"NAME": "on-call", "REASON": "the others are fine"}.get(word, word) for word in found[1].split()]
    assert run_json(*words)["counts"] == {"failed_again": 2}, "too few to stop"
    assert AuditEntry.objects.filter(details__redrive=id_ + 1).get().note == "the others are fine"


@pytest.mark.parametrize(
    ("read", "unchecked", "expected"),
    [
        (0, 1, "We could not check it. It may still fail."),
        (10, 0, "We checked only that the current code can read them. They may still fail."),
        (0, 11, "We could not check them. They may still fail, so the redrive tries 10 first"),
        (2, 3, "We checked only that the current code can read 2 of them, and could not check the other 3."),
    ],
)
def test_the_command_and_the_page_say_only_what_was_checked(
    read: int, unchecked: int, expected: str, monkeypatch: pytest.MonkeyPatch, staff: Staff
) -> None:
    routes = {**load_routes(), "price-history": replace(load_routes()["price-history"], check=lambda message: None)}
    monkeypatch.setattr("jobs.dead_letters.dry_run.load_routes", lambda: routes)
    for number in range(1, read + unchecked + 1):
        make_dead_letter(number, subscription_name="price-history" if number <= read else "search-index")
    page = staff("redrive").get(
        reverse("admin:jobs_deadletter_decide", args=["redrive"]), {"origin": "mch_082"}, follow=True
    )
    dry_run = ("redrive", "--origin", "mch_082", "--dry-run")
    for text in (run(*dry_run), run("groups"), page.content.decode()):
        assert expected in text
    assert run_json(*dry_run)["unchecked"] == unchecked
