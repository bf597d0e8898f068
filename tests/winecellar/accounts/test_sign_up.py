"""Signing up and confirming the address."""

import re
from datetime import timedelta
from typing import Any

import pytest
from allauth.account.models import EmailAddress
from django.contrib.auth import hashers
from django.core import mail, signing
from django.core.cache import cache
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from alerts import labels
from alerts.models import Alert
from jobs.models import Delivery, LoggedMessage
from jobs.worker.process.draining import drain
from tests.helpers.accounts import PASSWORD, link_in, mails
from tests.helpers.cast import alert, person, price, wine
from tests.helpers.pages.html import Page
from winecellar.accounts.models import AccountMail, User

pytestmark = pytest.mark.django_db(transaction=True)
DORA = "dora@winecellar.example"


def sign_up(client: Client, email: str = DORA, **extra: Any) -> Any:
    return client.post("/sign-up", {"email": email, "password1": "claret-and-port"}, **extra)


def page(response: Any) -> Page:
    return Page(response.content.decode())


@pytest.mark.slow
def test_the_link_signs_in_the_browser_that_signed_up(stranger: Client) -> None:
    response = sign_up(stranger)
    assert response["Location"] == "/sign-up/check-your-email"
    assert not mail.outbox  # nothing was sent inside the request
    assert not User.objects.get().address_is_confirmed
    (message,) = mails()
    assert (message.to, message.subject) == ([DORA], "Confirm your email address")
    checked = stranger.get(link_in(message))
    assert f"We’ll send your alerts to {DORA}." in page(checked).words
    assert not User.objects.get().address_is_confirmed  # mailbox scanners open links too
    confirmed = stranger.post(link_in(message), follow=True)
    assert f"{DORA} is confirmed." in page(confirmed).words
    assert "_auth_user_id" in stranger.session
    assert User.objects.get().address_is_confirmed


@pytest.mark.slow
def test_in_another_browser_the_link_only_confirms(stranger: Client) -> None:
    sign_up(stranger)
    (message,) = mails()
    elsewhere = Client()
    confirmed = elsewhere.post(link_in(message), follow=True)
    assert confirmed.redirect_chain[-1][0] == "/sign-in?next=/alerts"
    assert [shown.level_tag for shown in confirmed.context["messages"]] == ["success"]
    assert "_auth_user_id" not in elsewhere.session
    assert User.objects.get().address_is_confirmed


@pytest.mark.slow
def test_a_link_works_once(stranger: Client) -> None:
    sign_up(stranger)
    (message,) = mails()
    stranger.post(link_in(message))
    for response in (Client().get(link_in(message)), Client().post(link_in(message))):
        assert response.status_code == 400
        assert "This link no longer works" in page(response).words


def test_a_link_expires(stranger: Client, settings: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    sign_up(stranger)
    (message,) = mails()
    later = timezone.now() + timedelta(days=settings.ACCOUNT_EMAIL_CONFIRMATION_EXPIRE_DAYS, seconds=1)
    monkeypatch.setattr(signing.time, "time", later.timestamp)
    assert Client().post(link_in(message)).status_code == 400
    assert not User.objects.get().address_is_confirmed


@pytest.mark.parametrize("key", ["x", "MQ:1abc:def", "%00", "a" * 3_000])
def test_a_link_that_was_never_sent_is_refused(stranger: Client, key: str) -> None:
    assert stranger.get(f"/confirm-address/{key}").status_code == 400
    assert stranger.post(f"/confirm-address/{key}").status_code == 400


def test_an_address_with_an_account_gets_the_same_answer_and_another_email(alice: User) -> None:
    known, new = sign_up(Client(), alice.email), sign_up(Client())
    assert (known.status_code, known["Location"]) == (new.status_code, new["Location"])
    assert known.content == new.content
    assert set(known.cookies) == set(new.cookies)
    subjects = {message.to[0]: message.subject for message in mails()}
    assert subjects == {alice.email: "You already have an account", DORA: "Confirm your email address"}
    alice.refresh_from_db()
    assert alice.check_password(PASSWORD)  # the new password is ignored


def test_both_answers_take_the_time_of_one_hash(alice: User, monkeypatch: pytest.MonkeyPatch) -> None:
    hashed: list[str] = []
    real = hashers.make_password
    monkeypatch.setattr(
        "django.contrib.auth.base_user.make_password", lambda *a, **k: hashed.append(a[0]) or real(*a, **k)
    )
    for email in (alice.email, DORA):
        hashed.clear()
        sign_up(Client(), email)
        assert hashed.count("claret-and-port") == 1, email


def test_concurrent_sign_ups_with_one_address_create_one_account(monkeypatch: pytest.MonkeyPatch) -> None:
    """Creates the other request's account between the check and the insert."""
    from winecellar.accounts.forms import SignUpForm

    real = SignUpForm.validate_unique_email

    def look_then_lose(self: Any, value: str) -> str:
        result = real(self, value)
        User.objects.create_user(value)
        return result

    monkeypatch.setattr(SignUpForm, "validate_unique_email", look_then_lose)
    assert sign_up(Client())["Location"] == "/sign-up/check-your-email"
    assert User.objects.count() == 1
    assert [message.subject for message in mails()] == ["Confirm your email address"]


@pytest.mark.parametrize(
    ("email", "advice"),
    [
        ("a@b.example\nBcc: x@y.example", "Enter a valid email address"),
        ("a@b.example, c@d.example", "Enter a valid email address"),
        ("a" * 250 + "@b.example", "at most 254 characters"),
        ("a@b.example\x00", "Null characters are not allowed"),
        ("anna@müller.example", "without accents"),
        ("änna@b.example", "Enter a valid email address"),
        ("", "Enter your email address."),
    ],
)
def test_an_invalid_address_is_explained_beside_its_field(stranger: Client, email: str, advice: str) -> None:
    response = sign_up(stranger, email)
    assert response.status_code == 200
    assert advice in page(response).words
    assert not User.objects.exists()
    assert not AccountMail.objects.exists()


@pytest.mark.parametrize(
    ("password", "advice"),
    [
        ("short", "at least 10 characters"),
        ("password123", "too common"),
        ("1234509876123", "entirely numeric"),
        ("dora@winecellar", "too similar"),
        ("", "Enter a password."),
        ("x" * 100_000, "at most 4096 characters"),
    ],
)
def test_a_password_that_others_would_guess_is_refused(stranger: Client, password: str, advice: str) -> None:
    response = stranger.post("/sign-up", {"email": DORA, "password1": password})
    assert response.status_code == 200
    assert advice in page(response).words
    assert not User.objects.exists()


@pytest.mark.slow
def test_no_email_contains_the_requests_host(settings: Any) -> None:
    settings.ALLOWED_HOSTS = ["*"]
    settings.SITE_URL = "https://cellar.example"
    alice = person("alice")
    evil = {"HTTP_HOST": "evil.example", "HTTP_X_FORWARDED_HOST": "evil.example"}
    sign_up(Client(), **evil)
    sign_up(Client(), alice.email, **evil)
    Client().post("/new-password", {"email": "nobody@winecellar.example"}, **evil)
    Client().post("/new-password", {"email": alice.email}, **evil)
    sent = mails()
    assert len(sent) == 4
    for message in sent:
        whole = message.message().as_string()
        assert "evil.example" not in whole
        assert "https://cellar.example/" in str(message.body)


def test_the_message_log_holds_neither_the_address_nor_the_link(stranger: Client) -> None:
    sign_up(stranger)
    (command,) = LoggedMessage.objects.filter(type="send_account_email")
    assert set(command.body) == {"account_mail_id"}
    row = AccountMail.objects.get()
    (message,) = mails()
    assert link_in(message) not in row.sealed_text + row.sealed_html
    assert not AccountMail.objects.exists()  # deleted after sending


def test_an_account_and_its_email_are_committed_together(monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_: Any, **__: Any) -> None:
        raise RuntimeError("the queue cannot be written")

    monkeypatch.setattr("winecellar.accounts.services.publish", fail)
    with pytest.raises(RuntimeError):
        sign_up(Client())
    assert not User.objects.exists()
    assert not AccountMail.objects.exists()


# --- Before the address is confirmed -----------------------------------------------------------------------------


def sign_in(email: str = DORA, password: str = "claret-and-port") -> Any:
    return Client().post("/sign-in", {"login": email, "password": password})


@pytest.mark.slow
def test_signing_up_and_then_in_does_not_tell_who_has_an_account(alice: User) -> None:
    answers = []
    for email in (alice.email, DORA):
        cache.clear()  # of the attempts from this computer
        sign_up(Client(), email)
        answers.append([(each.status_code, page(each).words) for each in [sign_in(email) for _ in range(7)]])
    assert answers[0] == answers[1]
    assert "Wrong email or password." in answers[0][0][1]
    assert "Too many failed attempts" in answers[0][-1][1]


@pytest.mark.slow
@pytest.mark.parametrize("way", ["confirmed", "signed in before", "no provider", "reset"])
def test_the_password_of_a_new_account_comes_to_work(way: str, settings: Any) -> None:
    sign_up(Client())
    (message,) = mails()
    if way == "confirmed":
        Client().post(link_in(message))
    elif way == "signed in before":
        User.objects.update(last_login=timezone.now())
    elif way == "no provider":
        settings.EMAIL_URL = ""
    else:
        browser = Client()
        browser.post("/new-password", {"email": DORA})
        (reset,) = mails()
        browser.post(browser.get(link_in(reset)).url, {"password1": "claret-and-port"})
    assert sign_in().status_code == 302


@pytest.mark.slow
@pytest.mark.parametrize("is_same_browser", [True, False])
def test_activating_an_alert_ends_only_a_password_from_another_browser_and_says_so(is_same_browser: bool) -> None:
    wine()
    browser = Client()
    sign_up(browser if is_same_browser else Client())
    mails()
    browser.post(reverse("visitor-alert", args=["wn_4417"]), {"target": "160", "email": DORA})
    (message,) = mails()
    activated = browser.post(re.search(r"https?://[^/\s]+(/\S+)", str(message.body))[1], follow=True)
    assert Alert.objects.exists()
    assert ("it no longer works" in page(activated).words) is not is_same_browser
    assert (sign_in().status_code == 302) is is_same_browser


@pytest.mark.slow
def test_alerts_wait_until_the_address_is_confirmed(stranger: Client) -> None:
    wine()
    price("150.00")
    sign_up(stranger)
    (message,) = mails()
    stranger.force_login(User.objects.get())
    response = stranger.post("/wines/wn_4417", {"target": "160"}, follow=True)
    words, chip = page(response).words, f">{labels.UNCONFIRMED}</span>"
    assert "Alert created. Confirm your email address to activate it." in words
    assert chip in response.content.decode()
    assert f"Confirm your email address to turn on your alerts. Look for our link at {DORA}." in words
    assert chip in stranger.get("/alerts").content.decode()
    assert mails() == []
    price("140.00", minutes=1)
    assert mails() == []
    assert Alert.objects.get().state == "pending"

    stranger.post(link_in(message))
    (notice,) = mails()
    assert notice.subject == "Ch. Montrose 2016 was $140.00 on 14 Mar at Merchant X, below your $160.00"
    assert Alert.objects.get().state == "fired"
    assert chip not in stranger.get("/alerts").content.decode()


@pytest.mark.slow
def test_an_alert_created_during_the_confirmation_is_checked(stranger: Client) -> None:
    """Its first check comes before the confirmation, which therefore triggers another one."""
    wine()
    price("150.00")
    sign_up(stranger)
    (message,) = mails()
    alert("160.00", state="pending", owner="dora")
    drain(["alert-matching"])
    stranger.post(link_in(message))
    assert len(mails()) == 1


@pytest.mark.slow
def test_confirming_activates_pending_alerts_only() -> None:
    dora = person("dora", confirmed=False)
    states = {state: alert("100.00", state=state, owner="dora") for state in ("pending", "armed", "fired", "paused")}
    others = alert("100.00", state="pending", owner="alice")
    client = Client()
    client.force_login(dora)
    client.post("/account/email", {"email": DORA, "action_send": "1"})
    (message,) = mails()
    client.post(link_in(message))
    drain(["alert-waking"])
    checked = {m.body["alert_id"] for m in LoggedMessage.objects.filter(type="alert.created")}
    assert checked == {states["pending"].pk, states["armed"].pk}
    drain()
    now = {name: Alert.objects.get(pk=one.pk).state for name, one in states.items()}
    assert now == {"pending": "armed", "armed": "armed", "fired": "fired", "paused": "paused"}
    assert Alert.objects.get(pk=others.pk).state == "pending"


def test_no_email_goes_to_an_address_that_is_no_longer_confirmed() -> None:
    alert("160.00")
    price("150.00")
    drain(["alert-matching"])
    EmailAddress.objects.update(verified=False)
    assert mails() == []
    assert not Delivery.objects.exists()


@pytest.mark.slow
def test_the_link_can_be_sent_again_after_a_while() -> None:
    client = Client()
    client.force_login(person("dora", confirmed=False))
    first = client.post("/account/email", {"email": DORA, "action_send": "1"}, follow=True)
    again = client.post("/account/email", {"email": DORA, "action_send": "1"}, follow=True)
    assert f"We’re sending a link to {DORA}. Click it" in page(first).words
    assert "You just asked for a link" in page(again).words
    assert len(mails()) == 1


def test_the_link_is_sent_to_ones_own_address_only(alice: User) -> None:
    person("dora", confirmed=False)
    client = Client()
    client.force_login(alice)
    client.post("/account/email", {"email": DORA, "action_send": "1"})
    assert mails() == []
