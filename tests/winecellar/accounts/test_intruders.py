"""A new password, or confirming the address for the first time, locks an intruder out of an account."""

import re
from typing import Any

import pytest
from allauth.account.models import EmailAddress
from django.core import mail
from django.test import Client
from django.utils import timezone

from alerts.models import AtomFeed, Channel
from tests.helpers.accounts import PASSWORD, link_in, mails
from tests.helpers.cast import person
from tests.helpers.pages.html import Page
from winecellar.accounts.models import User

pytestmark = pytest.mark.django_db(transaction=True)
EVIL = "intruder@evil.example"
NEW = "another-long-one"
SETTINGS = "/account/notifications"
FEED = re.compile(r"/alerts/feed/[\w-]{43}")


def words(response: Any) -> str:
    return Page(response.content.decode()).words


def signed_in_as(user: User) -> Client:
    client = Client()
    client.force_login(user)
    return client


def ask_for_another_address(client: Client, email: str = EVIL) -> str:
    """Returns the link that the new address gets."""
    client.post("/account/confirm-password", {"password": PASSWORD})
    client.post("/account/email", {"email": email, "action_add": "1"})
    (link,) = [link_in(message) for message in mails() if message.to == [email]]
    return link


def add_ways_out(client: Client) -> str:
    """Adds a webhook, a push service and a feed link; returns the last."""
    client.post(f"{SETTINGS}/channels", {"address": "https://hooks.evil.example/in"})
    client.post(f"{SETTINGS}/channels", {"address": "ntfy://my-wines"})
    match = FEED.search(client.post(f"{SETTINGS}/feed").content.decode())
    assert match
    return match[0]


def change_password(user: User) -> Any:
    form = {"oldpassword": PASSWORD, "password1": NEW}
    return signed_in_as(user).post("/account/password", form, follow=True)


def reset_password(user: User) -> Any:
    Client().post("/new-password", {"email": user.email})
    (link,) = [link_in(message) for message in mails() if message.subject == "Reset your password"]
    browser = Client()
    return browser.post(browser.get(link)["Location"], {"password1": NEW}, follow=True)


@pytest.mark.slow
@pytest.mark.parametrize("set_password", [change_password, reset_password])
def test_a_new_password_cancels_the_change_of_address_that_an_intruder_requested(
    alice: User, set_password: Any
) -> None:
    intruder = signed_in_as(alice)
    link = ask_for_another_address(intruder)
    set_password(alice)
    for browser in (intruder, Client(), signed_in_as(alice)):
        assert browser.post(link).status_code == 400
    alice.refresh_from_db()
    assert alice.email == "alice@winecellar.example"
    assert not EmailAddress.objects.filter(email=EVIL).exists()


@pytest.mark.slow
def test_a_reset_pauses_every_channel_and_the_feed_link_until_the_owner_turns_each_on(alice: User) -> None:
    feed = add_ways_out(signed_in_as(alice))
    assert Client().get(feed).status_code == 200
    done = reset_password(alice)
    assert "turn them on again after signing in" in words(done)
    assert not Channel.objects.filter(off_at=None).exists()
    assert Client().get(feed).status_code == 404

    owner = Client()
    signed_in = owner.post(
        "/sign-in", {"login": alice.email, "password": NEW, "next": f"{SETTINGS}/review"}, follow=True
    )
    assert words(signed_in).count("Paused for your security.") == 3
    webhook, push = Channel.objects.all()
    owner.post(f"{SETTINGS}/channels/{webhook.pk}/on")
    assert list(Channel.objects.filter(off_at=None)) == [webhook]
    assert Client().get(feed).status_code == 404
    owner.post(f"{SETTINGS}/feed/on")
    assert Client().get(feed).status_code == 200
    owner.post(f"{SETTINGS}/channels/{push.pk}/remove")
    assert "Paused" not in words(owner.get(SETTINGS))


@pytest.mark.slow
def test_a_channel_that_its_owner_turned_off_stays_off_for_that_reason(alice: User) -> None:
    add_ways_out(signed_in_as(alice))
    webhook = Channel.objects.get(kind="webhook")
    signed_in_as(alice).post(f"{SETTINGS}/channels/{webhook.pk}/off")
    reset_password(alice)
    webhook.refresh_from_db()
    assert webhook.switched_off_by_owner


@pytest.mark.slow
def test_changing_the_password_lists_channels_for_review_and_pauses_none(alice: User) -> None:
    feed = add_ways_out(signed_in_as(alice))
    response = change_password(alice)
    assert "Your password was changed." in words(response)
    assert "remove any that you did not add" in words(response)
    for shown in ("hooks.evil.example", "ntfy.sh", "The link was created"):
        assert shown in words(response)
    assert Channel.objects.filter(off_at=None).count() == 2
    assert Client().get(feed).status_code == 200


@pytest.mark.slow
def test_without_channels_there_is_nothing_to_review(alice: User) -> None:
    assert change_password(alice).redirect_chain[-1][0] == "/account"


@pytest.mark.slow
def test_confirming_an_address_for_the_first_time_locks_out_who_signed_up_with_it() -> None:
    """Anybody can sign up with an address that is not theirs, and prepare the account before its owner confirms it."""
    intruder, dora = Client(), "dora@winecellar.example"
    intruder.post("/sign-up", {"email": dora, "password1": PASSWORD})
    (message,) = mails()
    User.objects.update(last_login=timezone.now())  # before the site sent emails
    intruder.post("/sign-in", {"login": dora, "password": PASSWORD})
    feed = add_ways_out(intruder)
    evil_link = ask_for_another_address(intruder)

    owner = Client()
    owner.post("/sign-in", {"login": dora, "password": PASSWORD})
    assert owner.post(link_in(message), follow=True).status_code == 200
    assert owner.get("/account").status_code == 200  # the browser in which it was confirmed stays signed in
    assert intruder.get("/account").status_code == 302
    assert owner.post(evil_link).status_code == 400
    assert not Channel.objects.filter(off_at=None).exists()
    assert AtomFeed.objects.get().paused_at
    assert Client().get(feed).status_code == 404
    assert User.objects.get().email == dora


@pytest.mark.slow
def test_confirming_another_address_later_pauses_nothing(alice: User, as_alice: Client) -> None:
    feed = add_ways_out(as_alice)
    elsewhere = signed_in_as(alice)
    as_alice.post(ask_for_another_address(as_alice, "alice@new.example"))
    alice.refresh_from_db()
    assert alice.email == "alice@new.example"
    assert Channel.objects.filter(off_at=None).count() == 2
    assert Client().get(feed).status_code == 200
    assert elsewhere.get("/account").status_code == 302


# --- A link that changes the address -----------------------------------------------------------------------------


@pytest.mark.slow
def test_a_changed_address_is_confirmed_only_while_signed_in_to_the_account(alice: User, as_alice: Client) -> None:
    link = ask_for_another_address(as_alice, "alice@new.example")
    browser = Client()
    for response in (browser.post(link), browser.get(link)):
        assert response["Location"].startswith("/sign-in?next=/confirm-address/")
    alice.refresh_from_db()
    assert alice.email == "alice@winecellar.example"

    response = browser.get(link, follow=True)
    assert "Sign in to confirm your new email address." in words(response)
    form = {"login": alice.email, "password": PASSWORD, "next": link}
    assert "We’ll send your alerts to alice@new.example" in words(browser.post("/sign-in", form, follow=True))
    browser.post(link)
    alice.refresh_from_db()
    assert alice.email == "alice@new.example"


@pytest.mark.slow
def test_a_link_for_another_account_is_refused_and_keeps_the_user_signed_in(alice: User, as_alice: Client) -> None:
    link = ask_for_another_address(as_alice, "alice@new.example")
    bob = signed_in_as(person("bob"))
    for response in (bob.get(link), bob.post(link)):
        assert response.status_code == 403
        assert "You’re signed in as bob@winecellar.example." in words(response)
        assert "alice" not in words(response)
    assert bob.get("/account").status_code == 200
    alice.refresh_from_db()
    assert alice.email == "alice@winecellar.example"


# --- Notices to the owner ----------------------------------------------------------------------------------------


@pytest.mark.slow
def test_the_present_address_is_notified_of_a_requested_change(alice: User, as_alice: Client) -> None:
    as_alice.post("/account/confirm-password", {"password": PASSWORD})
    as_alice.post("/account/email", {"email": EVIL, "action_add": "1"})
    (notice,) = [message for message in mails() if message.to == [alice.email]]
    assert notice.subject == "Your email address is about to change"
    assert EVIL in str(notice.body)
    assert link_in(notice) == "/new-password"


@pytest.mark.slow
def test_each_new_channel_and_feed_link_is_emailed_to_the_owner(alice: User, as_alice: Client) -> None:
    add_ways_out(as_alice)
    notices = mails()
    assert {tuple(message.to) for message in notices} == {(alice.email,)}
    assert sorted(message.subject for message in notices) == [
        "New channel for your alerts",
        "New channel for your alerts",
        "You have a new feed link",
    ]
    text = " ".join(str(message.body) for message in notices)
    assert "The webhook hooks.evil.example now receives" in text
    assert "ntfy.sh now receives" in text
    assert "my-wines" not in text
    assert not FEED.search(text)


@pytest.mark.slow
def test_an_unconfirmed_address_gets_no_such_notices() -> None:
    """It may be a stranger's, and our first email promises that no other follows."""
    client = signed_in_as(person("dora", confirmed=False))
    add_ways_out(client)
    assert mails() == []
    assert not mail.outbox
