"""Dead letters in the admin: what the pages show, and which permission each action needs."""

import json
import re
from datetime import timedelta
from io import StringIO
from typing import Any

import pytest
from django.contrib.auth.models import Permission
from django.core.management import call_command
from django.db import connection
from django.test import Client
from django.test.utils import CaptureQueriesContext
from django.utils import timezone

from jobs.dead_letters import redrive
from jobs.dead_letters.filters import Selection
from jobs.dead_letters.selectors import username
from jobs.dead_letters.services import ACTIONS
from jobs.hooks import ReadaptError
from jobs.incidents.emails import compose_email
from jobs.models import AuditEntry, DeadLetter, Incident, Process, Redrive, Subscription
from pricing.feeds import raw_requests
from pricing.feeds.raw_requests import FeedRequest
from pricing.hooks import reparsing
from pricing.models import AnyOffer, Merchant
from tests.helpers.cast import merchant, wine
from tests.helpers.jobs.dead_letters import Staff, make_dead_letter
from tests.helpers.pages.html import Page, unindent
from winecellar.accounts.models import User

pytestmark = pytest.mark.django_db

LIST, GROUPS = "/admin/jobs/deadletter/letters/", "/admin/jobs/deadletter/"
EXTRA = {
    "quarantine": {"wake_at": "2100-01-01T10:00"},
    "assign": {"to": "bob"},
    "redrive": {"rate_per_second": "10", "stop_share": "0.1"},
    "readapt": {"rate_per_second": "10", "stop_share": "0.1"},
}


CONFIRMATIONS = {
    "redrive": "has started with 1 dead letter.",
    "readapt": "has started with 1 dead letter.",
    "discard": "1 dead letter discarded.",
    "quarantine": "1 dead letter quarantined until 2",
    "assign": "1 dead letter assigned to bob.",
    "comment": "Comment added to 1 dead letter.",
}


def text(client: Client, address: str) -> str:
    answer = client.get(address)
    assert answer.status_code == 200, address
    return unindent(answer.text)


def decide(client: Client, act: str, **given: str) -> Any:
    extra = dict(EXTRA.get(act, {}))
    if act == "quarantine":
        extra["wake_at"] = (timezone.now() + timedelta(days=3)).strftime("%Y-%m-%dT%H:%M")
    data = {"confirm": "1", "note": "the adapter is mended", **extra, **given}
    return client.post(f"/admin/jobs/deadletter/decide/{act}/", data, follow=True)


def test_the_first_page_groups_dead_letters_with_counts_merchants_and_times(staff: Staff) -> None:
    now = timezone.now()
    times = [now - timedelta(hours=hours) for hours in (5, 3, 1)]
    for n, time in enumerate(times):
        make_dead_letter(n, reason=f"new_price_usd {n} not above 0", dead_lettered_at=time)
    make_dead_letter(
        8,
        reason="currency required",
        origin="mch_007",
        decision="discard",
        decided_at=now,
        decided_by="1",
        note="n",
        waits_from=None,
    )
    make_dead_letter(9, reason="currency required", origin="mch_007", dead_lettered_at=now)
    page = text(staff(), f"{GROUPS}?all=1")
    assert page.count('class="dl-spark"') == 2
    assert "3 in the last 24 hours" in page
    required, above = (row[:-1] for row in Page(page).table("Error"))
    about = "price-history wine.price_changed"
    assert required[:5] == ["PermanentError: currency required", about, "1", "2", "mch_007"]
    assert above[1:5] == [about, "3", "3", "mch_082"]
    assert above[5] == times[0].isoformat()
    assert above[6].startswith(times[2].isoformat())


def test_the_page_of_a_dead_letter_shows_its_reason_body_attempts_and_siblings(staff: Staff) -> None:
    one = make_dead_letter(
        1, body={"wine_id": "wn_1", "currency": "USD ", "api_key": "s3cret-of-theirs"}, traceback="Traceback …"
    )
    make_dead_letter(2)
    make_dead_letter(3, dead_lettered_at=timezone.now() - timedelta(hours=3))
    page = text(staff(), f"/admin/jobs/deadletter/{one.pk}/change/")
    assert "new_price_usd required" in page
    assert re.search(
        r"<th scope=\"row\">new_price_usd</th><td[^>]*>[^<]+</td><td[^>]*>–</td><td[^>]*>missing</td>", page
    )
    assert "&#x27;USD &#x27;" in page, "with quotes, so that the space is seen"
    facts = Page(page).facts
    for name, time in {
        "Published": one.published_at,
        "First received": one.first_received_at,
        "Dead-lettered": one.dead_lettered_at,
    }.items():
        assert facts[name].startswith(f"{time:%Y-%m-%d %H:%M:%S} UTC"), name
    assert Page(page).table("Attempt") == [["1", "2026-03-14 09:12:04 UTC", "host:1", "E: r"]]
    assert "<strong>2 dead letters from mch_082 within 20 minutes.</strong>" in page, (
        "it and its sibling, and not the one of three hours ago"
    )
    assert "s3cret-of-theirs" not in page
    assert DeadLetter.objects.count() == 3, "looking consumes nothing"


@pytest.mark.slow
def test_the_list_filters_by_age_class_subscription_merchant_and_decision(staff: Staff) -> None:
    new, old = make_dead_letter(1), make_dead_letter(2, dead_lettered_at=timezone.now() - timedelta(days=2))
    other = make_dead_letter(3, origin="mch_007", subscription_name="alert-matching", error_class="KeyError")
    done = make_dead_letter(4, decision="discard", decided_at=timezone.now(), decided_by="1", note="n", waits_from=None)
    client = staff()
    for query, expected in {
        "": {new, old, other, done},
        "?decision=open": {new, old, other},
        "?decision=discard": {done},
        "?within=3600": {new, other, done},
        "?origin=mch_007": {other},
        "?subscription=alert-matching": {other},
        "?error=KeyError": {other},
        "?event_id=evt_2": {old},
        f"?fingerprint={new.fingerprint}&decision=open": {new, old},
    }.items():
        shown = set(map(int, re.findall(r"/deadletter/(\d+)/change/", text(client, LIST + query))))
        assert shown == {one.pk for one in expected}, query


def test_the_list_begins_with_what_is_shown_and_what_helps(staff: Staff) -> None:
    for n in range(3):
        make_dead_letter(n, subscription_name="search-index")
    page = text(staff("redrive"), f"{LIST}?origin=mch_082&decision=open").split('id="content-main"')[1]
    assert "<strong>Undecided dead letters from mch_082: 3</strong>" in page
    assert page.index("/decide/redrive/") < page.index("<details><summary>Filter</summary>")
    assert "<details open><summary>Filter</summary>" in text(staff(), LIST), "nothing is filtered"


@pytest.mark.parametrize(
    ("query", "description"),
    [
        ({}, "all dead letters"),
        ({"decision": "open"}, "all undecided dead letters"),
        ({"ids": "1,2"}, "dead letters 1, 2"),
        ({"origin": "mch_1", "subscription": "search-index"}, "dead letters in search-index from mch_1"),
        ({"redrive": "7", "decision": "open", "up_to": "9"}, "undecided dead letters of redrive 7"),
        ({"error": "KeyError", "event_id": "evt_1"}, "dead letters with error KeyError, event id evt_1"),
        (
            {"origin": "mch_1", "since": "2026-03-14T09:00Z", "until": "2026-03-14T09:20Z"},
            "dead letters from mch_1 since 2026-03-14 09:00 UTC until 2026-03-14 09:20 UTC",
        ),
    ],
)
def test_a_selection_is_described_in_plain_words(query: dict[str, str], description: str) -> None:
    assert Selection.from_query(query).description == description


def test_the_list_shows_each_value_in_its_column(staff: Staff) -> None:
    one = make_dead_letter(receive_count=5, generation=2, reason="r")
    assert Page(text(staff(), LIST)).table("Number") == [
        [
            str(one.pk),
            one.dead_lettered_at.isoformat(),
            "price-history",
            "mch_082",
            "PermanentError: r",
            "5, after 2 redrives",
            "needs a decision",
        ]
    ]


@pytest.mark.parametrize("query", ["?within=x", "?since=yesterday", "?before=nonsense", "?before=2026-01-01T00:00,1"])
def test_an_invalid_filter_is_not_a_server_error(staff: Staff, query: str) -> None:
    make_dead_letter()
    assert staff().get(LIST + query).status_code == 200


@pytest.mark.parametrize("address", ["decide/nothing/", "99999999999999999999/change/", "0/change/"])
def test_unknown_dead_letters_and_actions_are_not_found(staff: Staff, address: str) -> None:
    assert staff("discard").get(f"/admin/jobs/deadletter/{address}").status_code == 404


@pytest.mark.slow
def test_staff_who_may_only_view_dead_letters_cannot_take_an_action(staff: Staff) -> None:
    one = make_dead_letter()
    dora = staff()
    for address in (GROUPS, LIST, f"{LIST}?fingerprint={one.fingerprint}", f"/admin/jobs/deadletter/{one.pk}/change/"):
        page = text(dora, address)
        assert "/decide/" not in page
        assert 'type="checkbox"' not in page
    for name in ACTIONS:
        assert dora.get(f"/admin/jobs/deadletter/decide/{name}/?ids={one.pk}").status_code == 403
        assert decide(dora, name, ids=str(one.pk)).status_code == 403
    one.refresh_from_db()
    assert (one.decision, one.assigned_to) == ("", "")
    assert not AuditEntry.objects.filter(dead_letter_ids__contains=[one.pk]).exists()


@pytest.mark.slow
@pytest.mark.parametrize("may", ["redrive", "readapt", "discard", "quarantine", "assign", "comment"])
def test_each_permission_allows_only_its_own_actions(staff: Staff, may: str) -> None:
    body = b'{"wine_id": "wn_1", "price": 154.0, "currency": "USD", "occurred_at": "2026-03-14T09:12:04Z"}'
    request = FeedRequest(merchant(), "price-changes", {"content-type": "application/json"}, body, timezone.now())
    one = make_dead_letter(subscription_name="search-index", attributes=raw_requests.save_body(request))
    client = staff(may)
    page = text(client, f"/admin/jobs/deadletter/{one.pk}/change/")
    own = {name for name, act in ACTIONS.items() if act.permission == may}
    assert set(re.findall(r"/decide/(\w+)/", page)) == own - {"reopen", "superseded"}, "these would change nothing"
    for name in set(ACTIONS) - own:
        assert decide(client, name, ids=str(one.pk)).status_code == 403, name
    for name in own - {"reopen", "superseded"}:
        answer = decide(client, name, ids=str(one.pk))
        assert answer.status_code == 200
        assert CONFIRMATIONS[name] in answer.content.decode(), name
        entry = AuditEntry.objects.filter(dead_letter_ids__contains=[one.pk], action=name).get()
        assert (entry.note, entry.by) == ("the adapter is mended", client.session["_auth_user_id"])


def test_dead_letters_need_the_permission_to_view_them(staff: Staff) -> None:
    one = make_dead_letter()
    client = staff()
    User.objects.get().user_permissions.clear()
    for address in (GROUPS, LIST, f"/admin/jobs/deadletter/{one.pk}/change/"):
        assert client.get(address).status_code == 403


def test_a_decision_without_a_reason_is_refused_and_keeps_the_input(staff: Staff) -> None:
    one = make_dead_letter()
    answer = decide(staff("assign"), "assign", ids=str(one.pk), note=" ", to="bob the cellarman")
    assert "This field is required" in answer.content.decode()
    assert "bob the cellarman" in answer.content.decode()
    assert not AuditEntry.objects.filter(dead_letter_ids__contains=[one.pk]).exists()


def test_a_decision_about_a_filter_excludes_dead_letters_that_arrive_after_the_confirmation_page(staff: Staff) -> None:
    first = [make_dead_letter(n) for n in range(3)]
    make_dead_letter(7, reason="another thing altogether")
    client = staff("discard")
    page = text(client, f"/admin/jobs/deadletter/decide/discard/?fingerprint={first[0].fingerprint}")
    assert "<strong>3</strong> need" in page
    up_to = re.search(r'name="up_to" value="(\d+)"', page)
    assert up_to
    late = make_dead_letter(8)
    decide(client, "discard", fingerprint=first[0].fingerprint, up_to=up_to[1])
    assert DeadLetter.objects.filter(decision="discard").count() == 3
    late.refresh_from_db()
    assert late.decision == ""


@pytest.mark.slow
def test_a_decision_about_many_dead_letters_continues_in_batches_with_the_same_input(
    staff: Staff, settings: Any
) -> None:
    settings.DEAD_LETTER_BATCH = 2
    dead_letters = [make_dead_letter(n) for n in range(5)]
    client = staff("discard")
    answer = decide(client, "discard", fingerprint=dead_letters[0].fingerprint)
    page = answer.content.decode()
    assert "2 dead letters discarded." in page
    assert "More dead letters match: 3. Confirm again to continue." in page
    assert "the adapter is mended</textarea>" in page
    late = make_dead_letter(8)
    rest = answer.redirect_chain[-1][0]
    assert client.get(rest).status_code == 200, "it can be opened again later"
    for expected in (4, 5):
        hidden = dict(re.findall(r'name="(\w+)" value="([^"]*)"', client.get(rest).content.decode()))
        answer = decide(client, "discard", **{name: hidden[name] for name in ("fingerprint", "up_to", "after")})
        rest = answer.redirect_chain[-1][0]
        assert DeadLetter.objects.filter(decision="discard").count() == expected
    assert "More dead letters match" not in answer.content.decode()
    late.refresh_from_db()
    assert late.decision == "", "it came after the first page was opened"
    acts = AuditEntry.objects.filter(dead_letter_ids__overlap=[one.pk for one in dead_letters], action="discard")
    assert sorted(len(act.dead_letter_ids) for act in acts) == [1, 2, 2], "each portion is on the log"


@pytest.mark.slow
def test_a_raw_body_is_masked_and_needs_its_own_permission(staff: Staff) -> None:
    body = b'{"price": 154.0, "api_key": "s3cret-of-theirs"}'
    attributes = raw_requests.save_body(FeedRequest(merchant(), "price-changes", {}, body, timezone.now()))
    address = f"/admin/jobs/deadletter/{make_dead_letter(attributes=attributes).pk}/change/"
    client = staff()
    page = text(client, address)
    assert "154.0" not in page
    assert "You need the permission to view stored requests" in page
    assert "/rawbody/" not in page, "no link that would be refused"
    User.objects.get().user_permissions.add(Permission.objects.get(codename="view_rawbody"))
    page = text(client, address)
    assert "154.0" in page
    assert "s3cret-of-theirs" not in page
    [link] = re.findall(r'href="([^"]+/rawbody/[^"]+)"', page)
    assert client.get(link).status_code == 200


def test_a_decision_without_a_filter_is_refused(staff: Staff) -> None:
    make_dead_letter()
    answer = decide(staff("discard"), "discard")
    assert "or use a filter" in answer.content.decode()
    assert not DeadLetter.objects.exclude(decision="").exists()


def test_the_confirmation_page_of_a_redrive_shows_how_many_dead_letters_would_fail_again(staff: Staff) -> None:
    for n in range(1, 4):
        make_dead_letter(n)
    make_dead_letter(4, subscription_name="search-index")
    page = text(staff("redrive"), "/admin/jobs/deadletter/decide/redrive/?origin=mch_082")
    assert "1 of 4 can be sent." in page
    assert "3 would fail again" in page
    assert 'name="confirm" value="Redrive (1)"' in page, "the others are not sent"
    assert "Agreed with" not in page


@pytest.mark.slow
def test_a_redrive_says_how_many_dead_letters_it_leaves_out_and_why(staff: Staff) -> None:
    for n in range(1, 4):
        make_dead_letter(n)
    one = make_dead_letter(4, subscription_name="search-index")
    client = staff("redrive")
    page = unindent(decide(client, "redrive", origin="mch_082").text)
    assert re.search(r"has started\. It sends 1 of 4 dead letters and leaves out 3: new_price_usd [^(]*\.</li>", page)
    assert "<strong>4 dead letters: 4 not sent yet</strong>" in page
    Redrive.objects.update(counts={"applied": 1, "refused": 3})
    assert "1 of 4 dead letters sent" in text(client, "/admin/jobs/auditentry/")
    page = text(client, f"{GROUPS}{one.pk}/change/")
    assert "Redriven by redrive@winecellar.example: the adapter is mended (1 of 4 dead letters sent)" in page


@pytest.mark.slow
def test_an_action_says_which_dead_letters_it_left_unchanged_and_why(staff: Staff) -> None:
    at = timezone.now().replace(microsecond=0)
    for n, wine_id in enumerate(("wn_1", "wn_2"), 1):
        make_dead_letter(n, body={"wine_id": wine_id, "merchant_id": "mch_082", "occurred_at": at.isoformat()})
    merchant()
    wine("1")
    AnyOffer.objects.create(
        merchant_id="mch_082", wine_id="wn_1", price_usd=154, occurred_at=at + timedelta(1), seen_at=at, event_id="e"
    )
    client = staff("discard")
    page = unindent(decide(client, "superseded", origin="mch_082").text)
    assert "1 dead letter discarded as superseded. 1 left unchanged: no newer data has been processed since." in page
    page = unindent(decide(client, "reopen", origin="mch_082").text)
    assert "1 dead letter reopened. 1 left unchanged: they are neither discarded nor quarantined." in page
    page = unindent(decide(client, "discard", origin="mch_007").text)
    assert "Nothing was changed: no dead letters match, or they already have a decision." in page


@pytest.mark.slow
def test_a_redrive_that_could_help_no_dead_letter_is_not_offered_but_what_helps_is(staff: Staff) -> None:
    one = make_dead_letter()
    client = staff("redrive", "readapt", "discard")
    address = f"/admin/jobs/deadletter/decide/redrive/?ids={one.pk}"
    page = text(client, address)
    assert "0 of 1 can be sent" in page
    assert 'name="confirm"' not in page
    offered = dict(re.findall(r'<li><a href="([^"]+)">([^<]+)</a>: ', page))
    assert set(offered.values()) == {"Discard"}, (
        "its original request is gone, and there is no permission to quarantine"
    )
    assert "mark them so they are never processed" in text(client, next(iter(offered))).lower()
    assert "0 of 1 can be sent" in decide(client, "redrive", ids=str(one.pk)).content.decode()
    assert not Redrive.objects.exists()


MAIN = re.compile(r'<a class="button default" href="([^"]+)"[^>]*>([^<]+)</a>')


def broken_dead_letter(number: int, **fields: Any) -> DeadLetter:
    """Creates a dead letter that only its original request can repair."""
    merchant_ = Merchant.objects.filter(pk="mch_082").first() or merchant()
    price = {"wine_id": f"wn_{number}", "price": 154.0, "currency": "USD", "occurred_at": "2026-03-14T09:12:04Z"}
    headers = {"content-type": "application/json"}
    request = FeedRequest(merchant_, "price-changes", headers, json.dumps(price).encode(), timezone.now())
    return make_dead_letter(number, attributes=raw_requests.save_body(request), **fields)


def refuse(raw_body_id: int) -> Any:
    raise ReadaptError("the request still cannot be read")


@pytest.mark.slow
def test_the_action_that_helps_is_the_primary_button_and_what_would_fail_again_is_not_offered(
    staff: Staff, monkeypatch: pytest.MonkeyPatch
) -> None:
    one = broken_dead_letter(1)
    client = staff("redrive", "readapt", "discard", "quarantine")
    address = f"/admin/jobs/deadletter/{one.pk}/change/"
    for page in (text(client, f"{LIST}?origin=mch_082&decision=open"), text(client, address)):
        assert [label for _, label in MAIN.findall(page)] == ["Re-adapt and redrive"]
        assert set(re.findall(r"/decide/(\w+)/", page)) == {"readapt", "discard", "quarantine"}
    with monkeypatch.context() as before_the_fix:
        before_the_fix.setattr(reparsing, "reparse", refuse)
        for path, these in (
            (f"{LIST}?origin=mch_082&decision=open", "These dead letters"),
            (address, "This dead letter"),
        ):
            page = text(client, path)
            assert MAIN.findall(page) == [], "only a fix helps"
            assert f"{these} would fail again: new_price_usd required" in page
            assert set(re.findall(r"/decide/(\w+)/", page)) == {"discard", "quarantine"}


@pytest.mark.slow
@pytest.mark.parametrize("unrelated", [1, 4])
def test_the_admin_and_the_command_recommend_the_action_that_sends_the_most(
    staff: Staff, settings: Any, unrelated: int
) -> None:
    """A redrive could send only the unrelated dead letter. It is the oldest one, or the only one on the page."""
    settings.DEAD_LETTER_PAGE = 1
    for number in range(1, 5):
        if number == unrelated:
            make_dead_letter(number, subscription_name="of-newer-code")
        else:
            broken_dead_letter(number)
    Subscription.objects.create(name="of-newer-code", message_types=["wine.price_changed"], ordered=False, partitions=1)
    client, output = staff("redrive", "readapt"), StringIO()
    [(address, _)] = MAIN.findall(text(client, GROUPS))
    page = text(client, address.replace("&amp;", "&"))
    assert [label for _, label in MAIN.findall(page)] == ["Re-adapt and redrive"]
    assert set(re.findall(r"/decide/(\w+)/", page)) == {"readapt", "redrive"}
    call_command("dead_letters", "groups", stdout=output)
    assert "dead_letters readapt --origin mch_082" in output.getvalue()


def test_to_discard_is_recommended_only_for_what_a_redrive_has_left_over(staff: Staff) -> None:
    one = make_dead_letter()
    client = staff("redrive", "readapt", "discard", "quarantine")
    assert MAIN.findall(text(client, f"{LIST}?origin=mch_082")) == []
    run = Redrive.objects.create(
        kind="readapt", selection="", total=9, rate_per_second=1, stop_share=0.1, by="1", note="n", state="done",
        counts={"applied": 8, "refused": 1}, ended_at=timezone.now(),
    )  # fmt: skip
    DeadLetter.objects.filter(pk=one.pk).update(
        redrive=run, outcome="refused", note="the original request is not stored"
    )
    [(address, label)] = MAIN.findall(text(client, f"/admin/jobs/redrive/{run.pk}/change/"))
    assert label == "Show dead letter"
    page = text(client, address.replace("&amp;", "&"))
    assert [label for _, label in MAIN.findall(page)] == ["Discard"]
    assert "These dead letters can't be repaired: the original request is not stored." in page


def test_a_dead_letter_that_nothing_can_repair_says_so_before_the_redrive_but_only_after_the_fix(
    staff: Staff, monkeypatch: pytest.MonkeyPatch
) -> None:
    lost = make_dead_letter(1)
    broken_dead_letter(2)
    client = staff("redrive", "readapt", "discard")
    address = f"/admin/jobs/deadletter/{lost.pk}/change/"
    page = text(client, address)
    assert "This dead letter can't be repaired: the original request is not stored." in page, (
        "its siblings can be repaired"
    )
    assert "Deploy a fix first" not in page
    reparse = reparsing.reparse
    with monkeypatch.context() as before_the_fix:
        before_the_fix.setattr(reparsing, "reparse", lambda id_: refuse(id_) if id_ else reparse(id_))
        page = text(client, address)
        assert "Deploy a fix first" in page
        assert "can't be repaired" not in page, "the fix may be one of the check"


def test_the_advice_names_each_reason_with_its_count(staff: Staff) -> None:
    make_dead_letter(1, attributes={raw_requests.ATTRIBUTE: "999999999"})
    make_dead_letter(2)
    make_dead_letter(3)
    broken_dead_letter(4, origin="mch_007")
    page = text(staff("discard"), f"{LIST}?origin=mch_082")
    assert (
        "These dead letters can't be repaired: 2 because the original request is not stored, and 1 because "
        "the original request has been deleted."
    ) in page


@pytest.mark.slow
def test_the_advice_to_discard_says_what_is_lost_and_whether_the_merchant_has_to_send_it_again(staff: Staff) -> None:
    at = timezone.now().replace(microsecond=0)
    body = {"wine_id": "wn_1", "merchant_id": "mch_082", "occurred_at": at.isoformat()}
    address = f"/admin/jobs/deadletter/{make_dead_letter(1, body=body).pk}/change/"
    broken_dead_letter(2)
    client = staff("discard")
    lacking = (
        "Discard it. Current prices may lack this change, so ask the merchant to send the current prices again.</p>"
    )
    assert lacking in text(client, address), "the catalogue does not have this price"
    AnyOffer.objects.create(
        merchant_id="mch_082", wine=wine("1"), price_usd=154, occurred_at=at, seen_at=at, event_id="evt_1"
    )
    known = (
        "Discard it. Current prices are not affected, but price-history will miss this change. The merchant does not "
        "have to send it again: later prices are processed as usual.</p>"
    )
    assert known in text(client, address)
    AnyOffer.objects.update(occurred_at=at - timedelta(minutes=1))
    assert lacking in text(client, address), "the catalogue has an older price"
    DeadLetter.objects.update(message_type="wine.late_price_observed")
    assert known in text(client, address), "a late price changes no offer"
    DeadLetter.objects.update(message_type="send_alert_email")
    assert "the merchant" not in text(client, address).partition("Discard it.")[2].partition("</p>")[0]


def test_all_dead_letters_of_one_cause_are_shown_together(staff: Staff) -> None:
    for n, subscription in enumerate(("price-history", "alert-matching", "analytics-rollup")):
        one = make_dead_letter(n, subscription_name=subscription)
    make_dead_letter(9, origin="mch_007", reason="another")
    client = staff("readapt")
    [(address, label)] = MAIN.findall(text(client, GROUPS))
    assert (address, label) == (f"{LIST}?origin=mch_082&amp;decision=open", "Show 3 dead letters from mch_082")
    page = text(client, f"/admin/jobs/deadletter/{one.pk}/change/")
    assert "3 dead letters from mch_082 within 20 minutes.</strong> This subscription has 1 of them." in page
    [(address, label)] = MAIN.findall(page)
    assert label == "Show all of them"
    assert len(re.findall(r'name="letter"', text(client, address.replace("&amp;", "&")))) == 0, "nothing helps them now"
    assert text(client, address.replace("&amp;", "&")).count("/change/") == 3
    DeadLetter.objects.filter(subscription_name="price-history").update(
        decision="redrive", decided_at=timezone.now(), decided_by="1", note="n", waits_from=None
    )
    page = text(client, f"/admin/jobs/deadletter/{one.pk}/change/")
    assert (
        "2 of 3 dead letters from mch_082 within 20 minutes need a decision.</strong> This subscription has 1 of them"
        in page
    ), "a redrive runs"


def test_other_subscriptions_in_which_the_same_messages_failed_are_named(staff: Staff) -> None:
    one = make_dead_letter(subscription_name="search-index")
    make_dead_letter(event_id=one.event_id, subscription_name="price-history")
    make_dead_letter(2, subscription_name="alert-matching")
    client = staff("redrive")
    page = text(client, "/admin/jobs/deadletter/decide/redrive/?subscription=search-index")
    assert "The same messages also failed in price-history. Select them too, for example by merchant and time" in page
    assert "also failed in" not in text(client, "/admin/jobs/deadletter/decide/redrive/?origin=mch_082")
    decide(client, "redrive", subscription="search-index")
    run = Redrive.objects.get()
    DeadLetter.objects.filter(redrive=run).update(outcome="applied")
    while redrive.step(run.pk).more:
        pass
    page = text(client, f"/admin/jobs/redrive/{run.pk}/change/")
    assert '?subscription=price-history&amp;decision=open">price-history</a>.' in page


def test_the_fields_of_a_redrive_start_with_the_values_that_apply_and_explain_them(staff: Staff, settings: Any) -> None:
    one = make_dead_letter(subscription_name="search-index")
    page = text(staff("redrive"), f"/admin/jobs/deadletter/decide/redrive/?ids={one.pk}")
    assert re.search(rf'name="rate_per_second" value="{settings.REDRIVE_RATE}"', page)
    assert re.search(rf'name="stop_share" value="{settings.REDRIVE_STOP_SHARE}"', page)
    assert "10 messages are sent first; the rest wait for their results." in page
    assert "50 leaves the workers time for new messages. At most 1,000." in page


@pytest.mark.slow
def test_the_page_of_a_stopped_redrive_continues_with_the_others(staff: Staff) -> None:
    for n in range(12):
        make_dead_letter(n, subscription_name="search-index")
    client, dora = staff("redrive"), staff()
    decide(client, "redrive", subscription="search-index", rate_per_second="70", stop_share="0.2")
    run = Redrive.objects.get()
    redrive.step(run.pk)
    sent = DeadLetter.objects.filter(outcome="sent")
    for one in sent:
        make_dead_letter(
            one.message_id + 100, event_id=one.event_id, subscription_name="search-index", generation=1, reason="off"
        )
    sent.update(outcome="failed_again")
    while redrive.step(run.pk).more:
        pass
    address = f"/admin/jobs/redrive/{run.pk}/change/"
    page = text(client, address)
    assert "It stopped because 10 of the first 10 messages failed again (limit: 20%)." in page
    assert "PermanentError: off" in page
    assert "Continue with the other" not in text(dora, address)
    link = re.search(r'href="([^"]+)">Continue with the other 2<', page)
    assert link
    page = text(client, link[1])
    assert f"Selected: dead letters of redrive {run.pk}." in page
    assert f"Redrive {run.pk} stopped because 10 of the first 10 messages failed again (limit: 20%)." in page
    assert 'name="rate_per_second" value="70"' in page
    assert 'name="stop_share" value="0.2"' in page
    hidden = dict(re.findall(r'type="hidden" name="(\w+)" value="([^"]*)"', page))
    decide(client, "redrive", note="the others are fine", **{name: hidden[name] for name in ("redrive", "up_to")})
    new = Redrive.objects.latest("pk")
    assert (new.total, new.note) == (2, "the others are fine")
    assert AuditEntry.objects.get(details__redrive=new.pk).note == "the others are fine"
    assert "Continue with" not in text(client, address), "nothing is left"


@pytest.mark.slow
def test_dead_letters_older_than_the_ledger_need_a_second_confirmation(staff: Staff) -> None:
    one = make_dead_letter(subscription_name="search-index", published_at=timezone.now() - timedelta(days=8))
    client = staff("redrive")
    assert "Agreed with" in text(client, f"/admin/jobs/deadletter/decide/redrive/?ids={one.pk}")
    answer = decide(client, "redrive", ids=str(one.pk))
    assert "Name the person who agreed to this" in answer.content.decode()
    assert not Redrive.objects.exists()
    decide(client, "redrive", ids=str(one.pk), told="support")
    assert Redrive.objects.get().told == "support"


@pytest.mark.slow
def test_the_page_of_an_unfinished_redrive_says_when_no_worker_is_running(staff: Staff, settings: Any) -> None:
    make_dead_letter(subscription_name="search-index")
    client, now, warning = staff("redrive"), timezone.now(), "No worker is running"
    long_ago = now - 2 * settings.WORKER_MISSING_AFTER
    Process.objects.create(kind="worker", owner="host:1", started_at=long_ago, beat_at=long_ago)
    Process.objects.create(kind="scheduler", owner="host:2", started_at=now, beat_at=now + timedelta(hours=1))
    assert warning in decide(client, "redrive", subscription="search-index").text
    address = f"/admin/jobs/redrive/{Redrive.objects.get().pk}/change/"

    Process.objects.update(beat_at=now + timedelta(hours=1))
    assert warning not in text(client, address)

    Process.objects.all().delete()
    Redrive.objects.update(state="done", ended_at=now)
    assert warning not in text(client, address)


@pytest.mark.slow
def test_the_page_of_a_redrive_shows_its_progress_and_can_stop_it(staff: Staff) -> None:
    for n in range(1, 4):
        make_dead_letter(n, subscription_name="search-index")
    client, dora = staff("redrive"), staff()
    answer = decide(client, "redrive", subscription="search-index")
    run = Redrive.objects.get()
    assert "3 dead letters: 3 not sent yet" in answer.content.decode()
    assert "jobs/redrive.js" in answer.text
    assert "http-equiv" not in answer.text, "a reload would empty the form that stops it"
    assert "Stop redrive" not in text(dora, f"/admin/jobs/redrive/{run.pk}/change/")
    assert dora.post(f"/admin/jobs/redrive/{run.pk}/stop/").status_code == 403
    assert "The redrive is stopping" in client.post(f"/admin/jobs/redrive/{run.pk}/stop/", follow=True).content.decode()
    stop = AuditEntry.objects.get(action="stop")
    assert (
        f"{username(stop.by)} asked to stop it: “{stop.note}”"
        in client.get(f"/admin/jobs/redrive/{run.pk}/change/").text
    )
    assert "has already ended" in client.post(f"/admin/jobs/redrive/{run.pk}/stop/", follow=True).content.decode()
    assert decide(client, "redrive", subscription="search-index").status_code == 200
    assert Redrive.objects.count() == 1, "the second click finds nothing that waits"


@pytest.mark.slow
def test_the_audit_log_is_read_only(staff: Staff) -> None:
    one = make_dead_letter()
    client = staff("comment")
    decide(client, "comment", ids=str(one.pk))
    entry = AuditEntry.objects.filter(dead_letter_ids__contains=[one.pk]).get()
    page = text(client, f"/admin/jobs/auditentry/{entry.pk}/change/")
    assert "the adapter is mended" in page
    assert client.post(f"/admin/jobs/auditentry/{entry.pk}/change/", {"note": "x"}).status_code == 403
    assert client.post(f"/admin/jobs/auditentry/{entry.pk}/delete/", {"post": "yes"}).status_code == 403


@pytest.mark.slow
@pytest.mark.parametrize("address", [GROUPS, LIST, f"{LIST}?origin=mch_082&error=KeyError"])
def test_the_number_of_queries_does_not_depend_on_the_number_of_dead_letters(staff: Staff, address: str) -> None:
    client = staff("discard")

    def asked() -> list[str]:
        with CaptureQueriesContext(connection) as queries:
            text(client, address)
        return [query["sql"] for query in queries]

    make_dead_letter(1)
    few = asked()
    for n in range(2, 40):
        make_dead_letter(n)
    many = asked()
    assert len(many) == len(few)
    assert not [sql for sql in many if re.match(r"SELECT COUNT\(", sql, re.IGNORECASE)]


@pytest.mark.slow
def test_the_alarms_page_and_email_link_to_the_dead_letters_and_the_runbook(staff: Staff) -> None:
    now = timezone.now()
    make_dead_letter()
    incident = Incident.objects.create(
        alarm="dead-letters-undecided", subject="price-history", severity="page", summary="3 wait.", since=now,
        last_true_at=now, opened_at=now,
    )  # fmt: skip
    client = staff()
    User.objects.get().user_permissions.add(Permission.objects.get(codename="view_incident"))
    page = text(client, f"/admin/jobs/incident/{incident.pk}/change/")
    body = compose_email(incident).body
    address = "/admin/jobs/deadletter/letters/?subscription=price-history&decision=open"
    runbook = "/admin/jobs/subscription/runbooks/dead-letters/"
    for where in (page.replace("&amp;", "&"), body):
        assert runbook in where
        assert address in where
    assert client.get(address).status_code == 200
    assert runbook in text(client, "/admin/jobs/deadletter/")
    assert client.get(runbook).status_code == 200


@pytest.mark.slow
def test_all_pages_of_an_incident_count_its_dead_letters_now(staff: Staff) -> None:
    now = timezone.now()
    dead_letters = [
        make_dead_letter(number, subscription_name=name)
        for number, name in enumerate(("price-history", "search-index"))
    ]
    facts = {"severity": "page", "since": now - timedelta(hours=1), "last_true_at": now, "opened_at": now}
    incident = Incident.objects.create(
        alarm="dead-letters-undecided", subject="merchant mch_082", summary="As of an old check.", **facts
    )
    for name in ("price-history", "search-index"):
        Incident.objects.create(
            alarm=incident.alarm, subject=name, cause=incident, summary="As of an old check.", **facts
        )
    client = staff("discard")
    User.objects.get().user_permissions.add(
        *Permission.objects.filter(codename__in=["view_incident", "change_incident", "view_subscription"])
    )

    def shown() -> list[str]:
        command = StringIO()
        call_command("incidents", stdout=command)
        page = text(client, f"/admin/jobs/incident/{incident.pk}/change/").split("<h2>History</h2>")[0]
        found = [page, text(client, "/admin/jobs/subscription/operations/"), command.getvalue()]
        assert "As of an old check." not in " ".join(found)
        return found

    decide(client, "discard", ids=str(dead_letters[0].pk))
    page, operations, command = shown()
    assert "<p>1 dead letter needs a decision now.</p>" in page
    assert "price-history</a>: Resolved at" in page
    assert "search-index</a>: 1 dead letter needs a decision now.</li>" in page
    assert "<p>1 dead letter needs a decision now.</p>" in operations
    assert "merchant mch_082: 1 dead letter needs a decision now." in command
    assert 'class="button default"' in operations
    decide(client, "discard", ids=str(dead_letters[1].pk))
    page, operations, command = shown()
    assert re.findall(r'class="(button[^"]*)">([^<]+)<', page) == [("button", "Resolve")], "it closes by itself"
    assert '<span class="op-chip">over</span>' in operations
    assert 'class="button default"' not in operations
    for where in (page, operations, command):
        assert re.search(r"The problem ended at [^.]+\. Nothing to do: the incident closes automatically at \d", where)


@pytest.mark.slow
def test_an_incident_shows_how_many_dead_letters_are_undecided_and_can_be_resolved_when_none_is(staff: Staff) -> None:
    now = timezone.now()
    dead_letters = [make_dead_letter(number) for number in range(3)]
    incident = Incident.objects.create(
        alarm="dead-letters-undecided", subject="merchant mch_082", severity="page", since=now - timedelta(hours=1),
        summary="1,023 dead letters need a decision.", last_true_at=now - timedelta(minutes=30), opened_at=now,
    )  # fmt: skip
    client = staff("discard", "quarantine")
    User.objects.get().user_permissions.add(
        *Permission.objects.filter(codename__in=["view_incident", "change_incident"])
    )
    address = f"/admin/jobs/incident/{incident.pk}/change/"
    decide(client, "discard", ids=f"{dead_letters[0].pk},{dead_letters[1].pk}")
    page = text(client, address)
    assert "<p>1 dead letter needs a decision now.</p>" in page
    assert "/resolve/" not in page
    decide(client, "quarantine", ids=str(dead_letters[2].pk))
    page = text(client, address)
    decided_at = DeadLetter.objects.latest("decided_at").decided_at
    assert f"<p>The problem ended at {decided_at:%Y-%m-%d %H:%M} UTC. Nothing to do: " in page
    assert "/resolve/" in page
    assert "<p>1,023 dead letters" not in page
