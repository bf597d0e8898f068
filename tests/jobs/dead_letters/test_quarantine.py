"""A quarantine holds until its date, or until somebody decides about those very dead letters."""

import json
from datetime import timedelta
from io import StringIO
from typing import Any

import pytest
from django.contrib.auth.models import Permission
from django.core.management import call_command
from django.utils import timezone

from jobs.dead_letters import redrive, services, store
from jobs.dead_letters.filters import Selection
from jobs.models import AuditEntry, DeadLetter, Redrive
from tests.helpers.jobs.dead_letters import Staff, make_dead_letter
from tests.helpers.pages.html import unindent
from winecellar.accounts.models import User

pytestmark = pytest.mark.django_db
ADMIN = "/admin/jobs/deadletter/"
ORIGIN = ("--origin", "mch_082")
PACE = {"rate_per_second": "10", "stop_share": "0.1"}
DECISION_FIELDS = ("id", "decision", "decided_at", "decided_by", "note", "waits_from")
DAY = timedelta(days=1)


@pytest.fixture
def ids() -> list[int]:
    """Makes five dead letters that can be redriven, and quarantines the first two."""
    made = [make_dead_letter(number, subscription_name="search-index", body=price(number)).pk for number in range(1, 6)]
    quarantine(*made[:2])
    return made


def price(number: int) -> dict[str, Any]:
    return {
        "event_id": f"evt_{number}",
        "wine_id": f"wn_{number}",
        "wine_name": "Clos Neuf",
        "merchant_id": "mch_082",
        "new_price_usd": 154,
        "currency": "USD",
        "occurred_at": "2026-03-14T09:12:04Z",
    }


def quarantine(*ids: int) -> None:
    now = timezone.now()
    services.quarantine(selection=Selection(ids=ids), by="bob", note="asking the shop", wake_at=now + 90 * DAY, now=now)


def run(*words: str) -> str:
    output = StringIO()
    call_command("dead_letters", *words, stdout=output, stderr=StringIO())
    return output.getvalue()


def decide(*words: str) -> str:
    return run(*words, "--by", "alice", "--note", "fixed")


def decisions(ids: list[int]) -> list[tuple[Any, ...]]:
    return list(DeadLetter.objects.filter(pk__in=ids).order_by("id").values_list(*DECISION_FIELDS))


@pytest.mark.parametrize(
    "action", [["redrive"], ["discard"], ["superseded"], ["reopen"], ["quarantine", "--wake-at", "2100-01-01T00:00Z"]]
)
def test_an_action_for_a_filter_leaves_quarantined_dead_letters_out_and_says_so(ids: list[int], action: Any) -> None:
    before = decisions(ids[:2])
    assert "This leaves out 2 quarantined dead letters." in run(*action, *ORIGIN, "--dry-run")
    assert "2 dead letters stay quarantined. To decide about" in decide(*action, *ORIGIN)
    assert decisions(ids[:2]) == before


@pytest.mark.parametrize("by_number", [True, False])
def test_a_decision_about_the_quarantined_ones_ends_their_quarantine(ids: list[int], by_number: bool) -> None:
    selected = ("--ids", f"{ids[0]},{ids[1]}") if by_number else ("--decision", "quarantine")
    assert "This ends the current quarantine of 2 dead letters." in run("discard", *selected, "--dry-run")
    assert decide("discard", *selected) == "2 dead letters discarded.\n"
    assert [row[1] for row in decisions(ids)] == ["discard", "discard", "", "", ""]


def test_assigning_and_commenting_reach_quarantined_dead_letters_and_keep_their_quarantine(ids: list[int]) -> None:
    before = decisions(ids)
    assert decide("assign", *ORIGIN, "--to", "bob") == "5 dead letters assigned to bob.\n"
    assert decide("comment", *ORIGIN) == "Comment added to 5 dead letters.\n"
    assert decisions(ids) == before


def test_after_its_date_a_quarantined_dead_letter_goes_with_the_rest(ids: list[int]) -> None:
    DeadLetter.objects.filter(pk=ids[0]).update(waits_from=timezone.now() - DAY)
    assert [group["waiting"] for group in json.loads(run("groups", "--json"))] == [4]
    assert run("list").count("undecided") == 4
    assert run("list", "--decision", "quarantine").count("quarantined until") == 1
    assert decide("discard", *ORIGIN).startswith("4 dead letters discarded. 1 dead letter stays quarantined.")


@pytest.mark.slow
def test_all_pages_count_the_same_dead_letters(ids: list[int], staff: Staff) -> None:
    client = staff("redrive")
    expected = {
        "": ["Show 3 dead letters from mch_082", '"Undecided">3<', "2 dead letters are quarantined"],
        "letters/?origin=mch_082&decision=open": ["from mch_082: 3<", "2 dead letters are quarantined"],
        "letters/?origin=mch_082&decision=quarantine": ["Quarantined dead letters from mch_082: 2<"],
        f"{ids[2]}/change/": ["3 of 5"],
        "decide/redrive/?origin=mch_082&decision=open": ["<strong>3</strong> need", "leaves out 2", "Redrive (3)"],
    }
    for path, texts in expected.items():
        page = unindent(client.get(ADMIN + path).text)
        assert [text for text in texts if text not in page] == [], path
    assert "3 of 5 undecided" in run("groups")
    assert "Quarantined: 2." in run("groups")


@pytest.mark.slow
def test_a_quarantine_that_begins_while_another_operator_confirms_holds(ids: list[int], staff: Staff) -> None:
    client = staff("redrive")
    confirmation = client.post(f"{ADMIN}decide/redrive/", {"letter": ids[1:4]})
    assert "This ends the current quarantine of 1 dead letter." in confirmation.text
    quarantine(ids[2])
    form = {**dict(confirmation.context["filters"]), **PACE, "confirm": "1", "note": "fixed"}
    answer = client.post(f"{ADMIN}decide/redrive/", form, follow=True)
    assert "has started with 2 dead letters. 1 dead letter stays quarantined." in answer.text
    assert [row[1] for row in decisions(ids)] == ["quarantine", "redrive", "quarantine", "redrive", ""]


def test_a_stopped_redrive_leaves_each_dead_letter_as_it_was(ids: list[int]) -> None:
    before = decisions(ids)
    decide("redrive", "--ids", ",".join(map(str, ids)))
    number = Redrive.objects.get().pk
    decide("stop", str(number))
    redrive.step(number)
    assert decisions(ids) == before
    assert AuditEntry.objects.get(action="stop", details__redrive=number).selection == f"redrive {number}"
    assert "has started with 3 dead letters. 2 dead letters stay" in decide("redrive", "--redrive", str(number))


def test_a_stopped_redrive_that_was_stored_without_earlier_decisions_leaves_them_undecided(ids: list[int]) -> None:
    decide("redrive", *ORIGIN)
    DeadLetter.objects.update(before_redrive=None)
    number = Redrive.objects.get().pk
    decide("stop", str(number))
    redrive.step(number)
    assert run("list").count("undecided") == 3


@pytest.mark.slow
def test_a_redrive_ends_on_a_page_that_its_operator_may_see(ids: list[int], staff: Staff) -> None:
    client = staff("redrive")
    User.objects.get().user_permissions.remove(Permission.objects.get(codename="view_redrive"))
    form = {**PACE, "origin": "mch_082", "confirm": "1", "note": "fixed"}
    assert "has started with 3" in client.post(f"{ADMIN}decide/redrive/", form, follow=True).text
    stopped = client.post(f"/admin/jobs/redrive/{Redrive.objects.get().pk}/stop/", follow=True)
    assert (stopped.status_code, "The redrive is stopping" in stopped.text) == (200, True)


@pytest.mark.slow
def test_the_audit_log_names_the_stopped_redrive_and_the_person(staff: Staff) -> None:
    client, person = staff(), User.objects.get()
    store.write_audit(by=str(person.pk), action="stop", selection="", ids=[], note="too fast", details={"redrive": 7})
    page = client.get(f"/admin/jobs/auditentry/{AuditEntry.objects.latest('id').pk}/change/").text
    assert ("stop: redrive 7" in page, person.email in page, "stop by" in page) == (True, True, False)
