"""Alerts of visitors: they wait until the link in the email is opened and its button pressed, on any device."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta
from types import SimpleNamespace
from typing import Any

import pytest
from allauth.mfa.totp.internal.auth import TOTP, generate_totp_secret
from django.core.cache import cache
from django.db import transaction
from django.test import Client
from django.utils import timezone

from alerts.models import Alert, EmailPreference, PendingAlert
from alerts.scheduled_jobs import purge_deleted
from jobs.models import LoggedMessage
from tests.helpers.accounts import PASSWORD, link_in, mail_to, mails
from tests.helpers.cast import alert, merchant, person, price, wine
from tests.helpers.pages.html import Page
from winecellar.accounts.models import User
from winecellar.web import visitor_alerts

pytestmark = pytest.mark.django_db(transaction=True)
NORA = "nora@winecellar.example"
PROMISE = "Alert active. We check prices continuously; alerts arrive within 5 minutes of a price change."


@pytest.fixture(autouse=True)
def _nothing_counted() -> Iterator[None]:
    yield
    cache.clear()


def ask(client: Client | None = None, *, email: str = NORA, wine_id: str = "", **fields: str) -> Any:
    """Fills in the form on a wine's page, as a visitor."""
    path = f"/wines/{wine_id or wine().pk}/alert"
    return (client or Client()).post(path, {"target": "150", "email": email, **fields})


def link_for(email: str = NORA, **fields: str) -> str:
    """Returns the link that the visitor gets by email."""
    assert ask(email=email, **fields).status_code == 200
    return link_in(mail_to(email))


def words(response: Any) -> str:
    return Page(response.content.decode()).words


def test_a_visitors_alert_waits_until_the_link_is_used() -> None:
    response = ask()
    assert "Check your email We’re sending a link to nora@winecellar.example." in words(response)
    assert not Alert.objects.exists()
    assert not User.objects.exists()
    message = mail_to(NORA)
    assert message.subject == "Activate your alert for Ch. Montrose 2016"
    assert link_in(message).startswith("/alerts/activate/")


@pytest.mark.slow
def test_opening_the_link_changes_nothing() -> None:
    link, scanner = link_for(), Client()
    for _ in range(2):
        response = scanner.get(link)
        assert "Activate your alert Ch. Montrose 2016 Activate alert" in words(response)
        assert "no-store" in response["Cache-Control"]
    assert scanner.head(link).status_code == 200
    assert not scanner.cookies.get("winecellar-session")
    assert not Alert.objects.exists()
    assert not User.objects.exists()


@pytest.mark.slow
def test_the_button_creates_the_account_and_the_alert_and_signs_in_on_another_device() -> None:
    at_home, phone = Client(), Client()
    at_home.cookies["winecellar-timezone"] = "Europe/Berlin"
    ask(at_home, target="149,50", name="Birthday")
    response = phone.post(link_in(mail_to(NORA)), follow=True)
    made, nora = Alert.objects.get(), User.objects.get()
    assert response.redirect_chain == [(f"/alerts/{made.pk}", 302)]
    assert "Alert created — we'll check prices within a minute." in words(response)
    assert (made.user, made.wine_id, str(made.target), made.name) == (nora, "wn_4417", "149.50", "Birthday")
    assert (nora.email, nora.address_is_confirmed, nora.time_zone) == (NORA, True, "Europe/Berlin")
    assert LoggedMessage.objects.get(type="alert.created").body == {"alert_id": made.pk, "wine_id": "wn_4417"}
    assert "Ch. Montrose 2016" in words(phone.get("/alerts"))
    assert at_home.get("/alerts").status_code == 302  # that browser proved nothing
    assert not PendingAlert.objects.exists()


@pytest.mark.slow
def test_the_alert_of_a_visitor_sends_an_email() -> None:
    Client().post(link_for())
    mails()
    price("149.00", at=merchant())
    assert "Ch. Montrose 2016 was $149.00 on 14 Mar at Merchant X" in mail_to(NORA).subject


@pytest.mark.slow
def test_the_activation_page_says_that_the_owners_emails_are_off() -> None:
    alice = person()
    alice.set_password(PASSWORD)
    alice.save()
    EmailPreference.objects.create(user=alice, alerts_off_at=timezone.now())
    assert "You’ve turned off alert emails" in Client().post(link_for(alice.email)).content.decode()


@pytest.mark.slow
@pytest.mark.parametrize("secret", ["password", "authenticator app"])
def test_an_account_with_a_password_or_a_second_factor_gets_the_alert_but_is_not_signed_in(secret: str) -> None:
    alice, browser = person(), Client()
    if secret == "password":
        alice.set_password(PASSWORD)
        alice.save()
    else:
        TOTP.activate(alice, generate_totp_secret())
    response = browser.post(link_for(alice.email))
    made = Alert.objects.get()
    assert made.user == alice
    seen = Page(response.content.decode())
    assert f"Your alert is active {PROMISE} Sign in to manage it" in seen.words
    assert f"/alerts/{made.pk}" in [link["href"] for link in seen.all("a")]
    assert browser.get("/alerts")["Location"] == "/sign-in?next=/alerts"


@pytest.mark.slow
def test_an_account_without_a_password_is_signed_in_again() -> None:
    Client().post(link_for())
    browser = Client()
    browser.post(link_for(target="140"))
    assert "$140.00" in words(browser.get("/alerts"))
    assert User.objects.count() == 1


@pytest.mark.slow
def test_an_unconfirmed_account_becomes_confirmed_and_its_creator_is_locked_out() -> None:
    intruder = Client()
    intruder.post("/sign-up", {"email": NORA, "password1": PASSWORD})
    intruder.force_login(User.objects.get())  # as before the site sent emails
    assert intruder.get("/alerts").status_code == 200
    assert not User.objects.get().address_is_confirmed
    mails()
    nora = Client()
    nora.post(link_for())
    assert User.objects.get().address_is_confirmed
    assert Alert.objects.get().user == User.objects.get()
    assert nora.get("/alerts").status_code == 200
    assert intruder.get("/alerts").status_code == 302
    assert intruder.post("/sign-in", {"login": NORA, "password": PASSWORD}).status_code == 200
    assert intruder.get("/alerts").status_code == 302


@pytest.mark.slow
def test_confirming_your_own_account_by_an_alert_keeps_your_password_and_session() -> None:
    alice, browser = person(confirmed=False), Client()
    alice.set_password(PASSWORD)
    alice.save()
    browser.force_login(alice)
    response = browser.post(link_for(alice.email), follow=True)
    assert "Alert created" in words(response)
    alice = User.objects.get()
    assert alice.address_is_confirmed
    assert alice.check_password(PASSWORD)


@pytest.mark.slow
def test_someone_signed_in_to_another_account_stays_there() -> None:
    alice, bobs = person(), Client()
    alice.set_password(PASSWORD)
    alice.save()
    bobs.force_login(person("bob"))
    assert "Your alert is active" in words(bobs.post(link_for(alice.email)))
    assert Alert.objects.get().user == alice
    assert "You don’t have any alerts yet." in words(bobs.get("/alerts"))


@pytest.mark.slow
@pytest.mark.parametrize(("pressed", "signed_in"), [({}, "bob@winecellar.example"), ({"switch": ""}, NORA)])
def test_the_link_switches_the_account_only_if_asked_to(pressed: dict[str, str], signed_in: str) -> None:
    link, bobs = link_for(), Client()
    bobs.force_login(person("bob"))
    assert f"is for {NORA}, but you’re signed in as bob@winecellar.example. Activate and stay" in words(bobs.get(link))
    bobs.post(link, pressed)
    assert Alert.objects.get().user.email == NORA
    assert User.objects.get(pk=bobs.session["_auth_user_id"]).email == signed_in


@pytest.mark.slow
@pytest.mark.parametrize("how", ["alert", "confirmation", "reset", "confirmation in their own browser"])
def test_the_owner_of_an_address_does_not_inherit_a_delivery_address(how: str) -> None:
    first, nora = Client(), Client()
    first.post("/sign-up", {"email": NORA, "password1": PASSWORD})
    first.force_login(User.objects.get())  # as before the site sent emails
    confirmation = link_in(mail_to(NORA))
    User.objects.update(delivery_address={"city": "Dublin"})
    if how == "alert":
        nora.post(link_for())
    elif how == "reset":
        nora.post("/new-password", {"email": NORA})
        nora.post(nora.get(link_in(mail_to(NORA)))["Location"], {"password1": "another-long-one"})
    else:
        (nora if how == "confirmation" else first).post(confirmation)
    assert User.objects.get().delivery_address == ({"city": "Dublin"} if "own" in how else {})


@pytest.mark.slow
def test_a_wrong_a_used_and_an_old_link_do_nothing() -> None:
    used, old = link_for(), link_for(target="140")
    Client().post(used)
    PendingAlert.objects.update(created_at=timezone.now() - timedelta(days=30))
    key = old.rpartition("/")[2]
    wrong = [f"/alerts/activate/{text}" for text in (key[:-1], f"1{key}", "x", "1:x", "%00", "9" * 40)]
    for link in (used, old, *wrong):
        for response in (Client().get(link), Client().post(link)):
            assert response.status_code in {400, 404}, link
    assert "This link no longer works It has expired or was already used." in words(Client().get(used))
    assert Alert.objects.count() == 1


@pytest.mark.slow
def test_unused_requests_are_deleted_once_their_links_are_too_old() -> None:
    old, new = link_for(), link_for(target="140")
    PendingAlert.objects.filter(fields__target="150").update(created_at=timezone.now() - timedelta(days=30))
    run: Any = SimpleNamespace(fenced=transaction.atomic, progress=lambda *_, **__: None)
    purge_deleted(run)
    assert (Client().get(old).status_code, Client().get(new).status_code) == (404, 200)
    assert PendingAlert.objects.count() == 1


@pytest.mark.slow
def test_the_same_alert_twice_is_one_alert() -> None:
    first, second = link_for(), link_for()
    Client().post(first)
    browser = Client()
    response = browser.post(second)
    assert response["Location"] == f"/alerts/{Alert.objects.get().pk}"


def test_pressing_the_button_twice_creates_one_alert(monkeypatch: pytest.MonkeyPatch) -> None:
    link, pending = link_for(), PendingAlert.objects.select_related("wine").get()
    Client().post(link)
    monkeypatch.setattr(visitor_alerts, "_find", lambda _: pending)  # as the second request read it
    assert "You already have this alert." in words(Client().post(link))
    assert Alert.objects.count() == User.objects.count() == 1


def test_one_alert_too_many_is_refused_with_the_reason(settings: Any) -> None:
    alert("100")
    settings.ALERTS_PER_USER = 1
    link, browser = link_for(person().email), Client()
    response = browser.post(link)
    assert "You have 1 alerts, which is the maximum. Delete one first." in words(response)
    assert Alert.objects.count() == 1
    assert browser.get("/alerts").status_code == 302
    settings.ALERTS_PER_USER = 2
    browser.post(link)  # it still works
    assert Alert.objects.count() == 2


def test_a_wine_that_is_gone_by_then_is_refused_with_the_reason() -> None:
    link = link_for()
    type(wine()).objects.update(retired_at=timezone.now())
    assert "no longer listed" in words(Client().post(link))
    assert not Alert.objects.exists()
    assert not User.objects.exists()


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"email": ""}, "Enter your email address."),
        ({"email": "nora"}, "Enter a valid email address."),
        ({"email": "a@b.example\r\nBcc: c@d.example"}, "Enter a valid email address."),
        ({"email": "n" * 300 + "@b.example"}, "at most 254 characters"),
        ({"email": "nora@château.example"}, "without accents"),
        ({"kind": "threshold", "target": ""}, "Enter the price you want to pay"),
        ({"kind": "sell"}, "Select a valid choice"),
    ],
)
def test_an_invalid_form_is_shown_again_and_sends_nothing(fields: dict[str, str], expected: str) -> None:
    response = ask(**fields)
    assert response.status_code == 200
    assert expected in words(response)
    assert Page(response.content.decode()).faults == []
    assert not PendingAlert.objects.exists()
    assert mails() == []


@pytest.mark.slow
def test_nobody_can_fill_a_mailbox(settings: Any) -> None:
    settings.ACTION_RATES = {"visitor-alert": "10/h/ip,2/h/key"}
    statuses = [ask(target=str(100 + number), email=NORA.title()).status_code for number in range(4)]
    assert statuses == [200, 200, 429, 429]
    assert ask(email="other@winecellar.example").status_code == 200
    assert len([message for message in mails() if message.to == [NORA]]) == 2


def test_the_email_of_a_wine_with_a_long_or_strange_name_arrives() -> None:
    for number, name in enumerate(("C" * 200, "Evil\r\nBcc: all@example.org")):
        ask(wine_id=wine(str(number), name=name).pk)
    sent = mails()
    assert sorted(len(message.subject) < 160 for message in sent) == [True, True]
    assert all(message.recipients() == [NORA] and "\n" not in message.subject for message in sent)


def test_a_signed_in_person_uses_the_form_of_their_own() -> None:
    client = Client()
    client.force_login(person())
    assert ask(client)["Location"] == "/wines/wn_4417"
    assert not PendingAlert.objects.exists()
    assert 'name="email"' not in client.get("/wines/wn_4417").content.decode()


def test_the_form_needs_its_token() -> None:
    assert ask(Client(enforce_csrf_checks=True)).status_code == 403
    link = link_for()
    assert Client(enforce_csrf_checks=True).post(link).status_code == 403
    assert not Alert.objects.exists()
