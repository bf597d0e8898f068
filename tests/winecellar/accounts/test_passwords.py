"""Resetting and changing the password."""

from typing import Any

import pytest
from django.contrib.auth import tokens
from django.core import mail
from django.test import Client

from tests.helpers.accounts import PASSWORD, link_in, mails
from tests.helpers.cast import person
from tests.helpers.pages.html import Page
from winecellar.accounts.models import AccountMail, User

pytestmark = pytest.mark.django_db(transaction=True)
NEW = "another-long-one"


def page(response: Any) -> Page:
    return Page(response.content.decode())


def ask(email: str) -> Any:
    return Client().post("/new-password", {"email": email})


def form_behind(client: Client, link: str) -> str:
    """Follows the redirect to an address without the token, which keeps the token out of Referer headers."""
    response = client.get(link)
    assert response.status_code == 302
    assert response["Location"].endswith("-set-password")
    return str(response["Location"])


@pytest.mark.slow
def test_an_emailed_link_resets_the_password_and_the_owner_is_notified(alice: User) -> None:
    signed_in = Client()
    signed_in.force_login(alice)
    assert ask(alice.email)["Location"] == "/new-password/check-your-email"
    assert not mail.outbox
    (message,) = mails()
    assert (message.to, message.subject) == ([alice.email], "Reset your password")
    browser = Client()
    response = browser.post(form_behind(browser, link_in(message)), {"password1": NEW}, follow=True)
    assert "You’re signed out on all devices." in page(response).words
    assert page(response).words.count("You’re signed out") == 1
    assert "a link to your cellar, turn them on again" in page(response).words
    alice.refresh_from_db()
    assert alice.check_password(NEW)
    assert signed_in.get("/account").status_code == 302  # signed out everywhere
    assert [notice.subject for notice in mails()] == ["Your password was changed"]


@pytest.mark.slow
def test_an_unknown_address_gets_the_same_answer(alice: User) -> None:
    known, unknown = ask(alice.email), ask("nobody@winecellar.example")
    assert (known.status_code, known["Location"], known.content) == (
        unknown.status_code,
        unknown["Location"],
        unknown.content,
    )
    pages = [Client().get(response["Location"]).content for response in (known, unknown)]
    assert pages[0] == pages[1]
    assert {message.to[0]: message.subject for message in mails()} == {
        alice.email: "Reset your password",
        "nobody@winecellar.example": "There is no account with this email address",
    }


@pytest.mark.slow
def test_a_link_works_once(alice: User) -> None:
    ask(alice.email)
    (message,) = mails()
    browser = Client()
    browser.post(form_behind(browser, link_in(message)), {"password1": NEW})
    again = Client().get(link_in(message))
    assert again.status_code == 400
    assert "This link no longer works" in page(again).words


def test_a_reset_link_expires_when_the_email_says(alice: User, settings: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    ask(alice.email)
    (message,) = mails()
    assert "within 60 minutes" in str(message.body)
    real = tokens.PasswordResetTokenGenerator._now

    def later(self: Any) -> Any:
        from datetime import timedelta

        return real(self) + timedelta(seconds=settings.PASSWORD_RESET_TIMEOUT + 1)

    monkeypatch.setattr(tokens.PasswordResetTokenGenerator, "_now", later)
    assert Client().get(link_in(message)).status_code == 400


@pytest.mark.parametrize("key", ["1-x", "zzzzzzzzzzzzz-x", "1-set-password", "1-" + "a" * 3_000, "0-%00"])
def test_a_link_that_was_never_sent_is_refused(alice: User, key: str) -> None:
    assert Client().get(f"/new-password/{key}").status_code == 400
    assert Client().post(f"/new-password/{key}", {"password1": NEW}).status_code == 400


def test_a_link_that_expired_in_the_queue_is_not_sent(alice: User) -> None:
    ask(alice.email)
    AccountMail.objects.update(wanted_until="2026-01-01T00:00:00Z")
    assert mails() == []
    assert not AccountMail.objects.exists()


def test_a_closed_account_gets_no_link(alice: User) -> None:
    User.objects.update(is_active=False)
    ask(alice.email)
    assert [message.subject for message in mails()] == ["There is no account with this email address"]


@pytest.mark.slow
def test_an_unconfirmed_new_address_cannot_reset_the_password(as_alice: Client) -> None:
    as_alice.post("/account/confirm-password", {"password": PASSWORD})
    as_alice.post("/account/email", {"email": "mistyped@winecellar.example", "action_add": "1"})
    assert "mistyped@winecellar.example" in [message.to[0] for message in mails()]
    ask("mistyped@winecellar.example")
    assert [message.subject for message in mails()] == ["There is no account with this email address"]


@pytest.mark.slow
def test_changing_the_password_signs_out_other_browsers_and_notifies_the_owner(alice: User, as_alice: Client) -> None:
    other = Client()
    other.force_login(alice)
    response = as_alice.post("/account/password", {"oldpassword": PASSWORD, "password1": NEW}, follow=True)
    assert "Your password was changed." in page(response).words
    assert as_alice.get("/account").status_code == 200
    assert other.get("/account").status_code == 302
    assert [notice.subject for notice in mails()] == ["Your password was changed"]


@pytest.mark.parametrize(
    ("old", "new", "advice"),
    [("wrong", NEW, "Wrong password."), (PASSWORD, "short", "at least 10 characters")],
)
def test_a_wrong_or_weak_password_changes_nothing(
    alice: User, as_alice: Client, old: str, new: str, advice: str
) -> None:
    response = as_alice.post("/account/password", {"oldpassword": old, "password1": new})
    assert response.status_code == 200
    assert advice in page(response).words
    alice.refresh_from_db()
    assert alice.check_password(PASSWORD)


def test_people_without_a_password_set_one_through_an_email() -> None:
    client = Client()
    client.force_login(person("dora"))
    assert client.get("/account/password")["Location"] == "/account/password/first"
    assert 'action="/new-password"' in client.get("/account/password/first").text
