"""The links that unsubscribe: GET shows a page, POST acts, nobody has to sign in, and forged links do nothing."""

import json
import re
from email import message_from_bytes, policy
from typing import Any

import pytest
from django.core import mail, signing
from django.test import Client
from django.utils import timezone

from alerts.deliver.email.unsubscribe import (
    Scope,
    UnsubscribeRequest,
    make_token,
    read_token,
    unsubscribe_url,
)
from alerts.models import Alert, EmailPreference, Notification
from jobs.worker.process.draining import drain
from tests.helpers.cast import alert, person, price
from tests.helpers.pages.html import Page
from winecellar.accounts.personal_data import export

pytestmark = pytest.mark.django_db(transaction=True)
ONE_CLICK = {"data": "List-Unsubscribe=One-Click", "content_type": "application/x-www-form-urlencoded"}


@pytest.fixture(autouse=True)
def _empty_mailbox() -> None:
    mail.outbox = []


@pytest.fixture
def mailbox() -> Client:
    """A mailbox provider's machine: no cookie, and CSRF checks on."""
    return Client(enforce_csrf_checks=True)


def path(choice: UnsubscribeRequest) -> str:
    return f"/unsubscribe/{make_token(choice)}"


def unsubscribe_request(scope: Scope) -> UnsubscribeRequest:
    if scope is Scope.ALERT:
        price_alert = alert("160.00")
        return UnsubscribeRequest(scope, price_alert.user_id, price_alert.pk)
    return UnsubscribeRequest(scope, person().pk)


def is_stopped(choice: UnsubscribeRequest) -> bool:
    if choice.scope is Scope.ALERT:
        return Alert.objects.get(pk=choice.alert_id).state == "paused"
    row = EmailPreference.objects.filter(pk=choice.user_id).first()
    return bool(row and (row.alerts_off_at if choice.scope is Scope.ALERTS else row.digest_off_at))


@pytest.mark.slow
@pytest.mark.parametrize("scope", Scope)
def test_get_changes_nothing_and_post_unsubscribes_with_undo(mailbox: Client, scope: Scope) -> None:
    choice = unsubscribe_request(scope)
    for _ in range(2):  # a scanner opens every link
        shown = mailbox.get(path(choice))
        assert (shown.status_code, is_stopped(choice)) == (200, False)
        assert Page(shown.content.decode()).faults == []
    for _ in range(2):
        answer = mailbox.post(path(choice), **ONE_CLICK)
        assert (answer.status_code, is_stopped(choice)) == (200, True)
        assert Page(answer.content.decode()).faults == []
    assert not answer.cookies
    stopped = {
        Scope.ALERT: "We won’t email you about Ch. Montrose 2016. The alert is paused.",
        Scope.ALERTS: "We won’t send you alert emails.",
        Scope.DIGEST: "We won’t send you the weekly summary.",
    }
    assert stopped[scope] in mailbox.get(path(choice)).content.decode()
    for _ in range(2):
        assert mailbox.post(path(choice), {"undo": "1"}).status_code == 200
        assert not is_stopped(choice)


def test_unsubscribing_from_one_kind_of_email_keeps_the_others(mailbox: Client) -> None:
    mailbox.post(path(unsubscribe_request(Scope.DIGEST)), **ONE_CLICK)
    assert not is_stopped(unsubscribe_request(Scope.ALERTS))
    mailbox.post(path(unsubscribe_request(Scope.ALERTS)), **ONE_CLICK)
    mailbox.post(path(unsubscribe_request(Scope.DIGEST)), {"undo": "1"})
    assert is_stopped(unsubscribe_request(Scope.ALERTS))


@pytest.mark.slow
def test_unsubscribed_people_get_no_alert_emails(mailbox: Client) -> None:
    alert("160.00")
    alert("160.00", owner="bob")
    price("154.00")
    drain(["alert-matching"])
    mailbox.post(path(unsubscribe_request(Scope.ALERTS)), **ONE_CLICK)  # after it was decided on, before it is sent
    drain()
    assert [message.to for message in mail.outbox] == [["bob@winecellar.example"]]
    assert sorted(Notification.objects.values_list("state", flat=True)) == ["sent", "unwanted"]


@pytest.mark.slow
def test_the_email_has_one_click_headers_and_both_links(mailbox: Client) -> None:
    price_alert = alert("160.00")
    price("154.00")
    drain()
    (sent,) = mail.outbox
    one, everything = (
        UnsubscribeRequest(Scope.ALERT, price_alert.user_id, price_alert.pk),
        UnsubscribeRequest(Scope.ALERTS, price_alert.user_id),
    )
    raw = sent.message().as_bytes()
    assert sent.extra_headers["List-Unsubscribe-Post"] == "List-Unsubscribe=One-Click"
    (url,) = re.findall(r"^<(.+)>$", sent.extra_headers["List-Unsubscribe"])
    assert url == unsubscribe_url(one)
    on_the_wire = message_from_bytes(raw, policy=policy.default)
    assert on_the_wire["List-Unsubscribe"].strip() == f"<{url}>"
    assert b"=?" not in raw.partition(b"List-Unsubscribe")[2].partition(b"\n--")[0], "mailboxes read no encoded words"
    assert max(map(len, raw.splitlines())) <= 998
    ((html, _),) = sent.alternatives  # type: ignore[attr-defined]
    for part in (str(sent.body), html):
        assert unsubscribe_url(one) in part
        assert unsubscribe_url(everything) in part
    assert mailbox.post(url.partition("8000")[2], **ONE_CLICK).status_code == 200
    assert Alert.objects.get().state == "paused"


def test_unsubscribe_links_never_change(monkeypatch: pytest.MonkeyPatch) -> None:
    """A provider that knows the mail's key compares what is sent under it."""
    choice = UnsubscribeRequest(Scope.ALERT, 12, 345)
    now = unsubscribe_url(choice)
    monkeypatch.setattr("time.time", lambda: 4_000_000_000.0)
    assert unsubscribe_url(choice) == now
    assert [
        read_token(make_token(each))
        for each in (choice, UnsubscribeRequest(Scope.ALERTS, 12), UnsubscribeRequest(Scope.DIGEST, 12))
    ] == [
        choice,
        UnsubscribeRequest(Scope.ALERTS, 12),
        UnsubscribeRequest(Scope.DIGEST, 12),
    ]


def test_links_in_emails_that_were_sent_long_ago_still_work(settings: Any) -> None:
    """The salt of the signature must not change, wherever the code moves."""
    settings.SECRET_KEY = "k" * 50
    assert read_token("alerts-12.flCFdDXz64Hn8gmV7xDR9JWv0LslnzpJQyPrrotWhVY") == UnsubscribeRequest(Scope.ALERTS, 12)


def test_links_work_with_former_secret_keys(settings: Any) -> None:
    made = make_token(UnsubscribeRequest(Scope.ALERTS, 12))
    former, settings.SECRET_KEY = settings.SECRET_KEY, "n" * 50
    assert read_token(made) is None
    settings.SECRET_KEY_FALLBACKS = [former]
    assert read_token(made) == UnsubscribeRequest(Scope.ALERTS, 12)


@pytest.mark.parametrize(
    "tamper",
    [
        lambda key: key.replace("alerts-", "digest-"),
        lambda key: key[:-1],
        lambda key: key + "x",
        lambda key: key.partition(".")[0],
        lambda key: signing.dumps({"user": 1}),
        lambda key: signing.Signer(salt="another purpose", sep=".").sign(key.rpartition(".")[0]),
        lambda key: signing.Signer(salt="alerts.unsubscribe", sep=".").sign("alerts-" + "9" * 30),
        lambda key: "x\x00",
        lambda key: "%ff",
    ],
)
def test_a_forged_link_does_nothing(mailbox: Client, tamper: Any) -> None:
    key = tamper(make_token(unsubscribe_request(Scope.ALERTS)))
    for answer in (mailbox.get(f"/unsubscribe/{key}"), mailbox.post(f"/unsubscribe/{key}", **ONE_CLICK)):
        assert answer.status_code in {400, 404}
    assert "This link doesn’t work" in mailbox.get("/unsubscribe/alerts-1.cut").content.decode()
    assert not EmailPreference.objects.exists()


@pytest.mark.slow
def test_links_to_deleted_alerts_and_accounts_say_so(mailbox: Client) -> None:
    """Also an alert that is another person's by now cannot be: its id is signed with its owner's."""
    price_alert = alert("160.00")
    gone = [
        UnsubscribeRequest(Scope.ALERT, price_alert.user_id, price_alert.pk),
        UnsubscribeRequest(Scope.ALERT, person("bob").pk, price_alert.pk),
    ]
    assert mailbox.post(path(gone[1]), **ONE_CLICK).status_code == 200
    price_alert.refresh_from_db()
    assert price_alert.state == "armed"
    price_alert.delete()
    nobody = [UnsubscribeRequest(scope, 999_999, 1 if scope is Scope.ALERT else None) for scope in Scope]
    answers = [mailbox.post(path(choice), **ONE_CLICK) for choice in (*gone, *nobody)]
    assert {answer.status_code for answer in answers} == {200}
    texts = [Page(answer.content.decode()).words for answer in answers]
    assert all("This alert no longer exists, so we won’t email you about it." in words for words in texts[:2])
    assert all("This account no longer exists, so we won’t email you." in words for words in texts[2:])
    type(person())._default_manager.filter(pk=price_alert.user_id).update(is_active=False)
    closed = Page(mailbox.get(path(UnsubscribeRequest(Scope.ALERTS, price_alert.user_id))).content.decode())
    assert "This account is closed, so we won’t email you." in closed.words
    assert not EmailPreference.objects.exists()


def test_the_export_has_email_preferences_as_mail_wishes() -> None:
    owner = person()
    EmailPreference.objects.create(user=owner, frequency="daily")
    document = json.loads("".join(export(person=owner, now=timezone.now())))
    assert [row["frequency"] for row in document["mail wishes"]] == ["daily"]
