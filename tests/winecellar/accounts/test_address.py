"""Changing the address: the old one stays until the new one is confirmed."""

import re
from typing import Any
from urllib.parse import urlsplit

import pytest
from allauth.account.models import EmailAddress
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from alerts.models import Alert
from tests.helpers.accounts import PASSWORD, link_in, mail_to, mails, with_password
from tests.helpers.cast import alert, person, price, wine
from tests.helpers.pages.html import Page
from winecellar.accounts.models import User

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
NEW = "alice@new.example"


def page(response: Any) -> Page:
    return Page(response.content.decode())


def change_to(client: Client, email: str = NEW) -> Any:
    client.post("/account/confirm-password", {"password": PASSWORD})
    return client.post("/account/email", {"email": email, "action_add": "1"}, follow=True)


def test_the_old_address_stays_until_the_new_one_is_confirmed_and_is_then_notified(
    alice: User, as_alice: Client
) -> None:
    old = alice.email
    assert f"Click the link in our email to {NEW}" in page(change_to(as_alice)).words
    alert("160.00")
    price("150.00")
    recipients = {message.subject: message.to for message in mails()}
    assert recipients.pop("Confirm your email address") == [NEW]
    assert recipients.pop("Your email address is about to change") == [old]
    assert list(recipients.values()) == [[old]]  # the alert's email
    link = "/confirm-address/" + confirmation_key(NEW)
    response = as_alice.post(link, follow=True)
    assert f"{NEW} is confirmed." in page(response).words
    alice.refresh_from_db()
    assert alice.email == NEW
    assert list(EmailAddress.objects.values_list("email", "primary", "verified")) == [(NEW, True, True)]
    assert [(message.to, message.subject) for message in mails()] == [([old], "Your email address was changed")]


def confirmation_key(email: str) -> str:
    from allauth.account.models import EmailConfirmationHMAC

    return EmailConfirmationHMAC(EmailAddress.objects.get(email=email)).key


def test_changing_the_address_asks_for_the_password_and_keeps_the_form(as_alice: Client) -> None:
    response = as_alice.post("/account/email", {"email": NEW, "action_add": "1"})
    assert response["Location"] == "/account/confirm-password?next=%2Faccount%2Femail"
    assert not EmailAddress.objects.filter(email=NEW).exists()
    as_alice.post(response["Location"], {"password": PASSWORD, "next": "/account/email"})
    assert EmailAddress.objects.filter(email=NEW, verified=False, primary=False).exists()


def test_a_second_request_replaces_the_first_and_its_link(alice: User, as_alice: Client) -> None:
    change_to(as_alice, "mistyped@new.example")
    change_to(as_alice, NEW)
    links = {message.to[0]: link_in(message) for message in mails()}
    assert as_alice.post(links["mistyped@new.example"]).status_code == 400
    as_alice.post(links[NEW])
    alice.refresh_from_db()
    assert alice.email == NEW


def test_a_requested_change_can_be_canceled(alice: User, as_alice: Client) -> None:
    change_to(as_alice)
    message = mail_to(NEW)
    as_alice.post("/account/email", {"email": NEW, "action_remove": "1"})
    assert as_alice.post(link_in(message)).status_code == 400
    alice.refresh_from_db()
    assert alice.email == "alice@winecellar.example"


def test_an_address_mistyped_at_sign_up_can_be_changed(stranger: Client) -> None:
    stranger.post("/sign-up", {"email": "dora@mistyped.example", "password1": PASSWORD})
    User.objects.update(last_login=timezone.now())  # before the site sent emails
    stranger.post("/sign-in", {"login": "dora@mistyped.example", "password": PASSWORD})
    change_to(stranger, "dora@winecellar.example")
    link = {message.to[0]: link_in(message) for message in mails()}
    dora = User.objects.get()
    assert dora.email == "dora@mistyped.example"
    stranger.post(link["dora@winecellar.example"])
    dora = User.objects.get()
    assert (dora.email, dora.address_is_confirmed) == ("dora@winecellar.example", True)
    assert Client().post(link["dora@mistyped.example"]).status_code == 400


def test_requesting_a_taken_address_changes_and_reveals_nothing(alice: User, as_alice: Client) -> None:
    person("bob")
    response = change_to(as_alice, "bob@winecellar.example")
    assert "We’re sending a link to bob@winecellar.example." in page(response).words
    message = mail_to("bob@winecellar.example")
    response = as_alice.get(link_in(message))
    assert "This email address is taken" in page(response).words
    as_alice.post(link_in(message), follow=True)
    alice.refresh_from_db()
    assert alice.email == "alice@winecellar.example"


def test_an_unconfirmed_address_of_another_account_is_refused(alice: User, as_alice: Client) -> None:
    person("squatter", confirmed=False)
    change_to(as_alice, "squatter@winecellar.example")
    message = mail_to("squatter@winecellar.example")
    response = as_alice.post(link_in(message), follow=True)
    assert response.status_code == 200
    assert "belongs to another account" in page(response).words
    alice.refresh_from_db()
    assert alice.email == "alice@winecellar.example"
    assert alice.address_is_confirmed


def test_a_requested_address_can_still_sign_up(as_alice: Client) -> None:
    change_to(as_alice, "dora@winecellar.example")
    mails()
    from django.core.cache import cache

    cache.clear()  # otherwise the link just sent there would delay the next one
    Client().post("/sign-up", {"email": "dora@winecellar.example", "password1": PASSWORD})
    (message,) = mails()
    Client().post(link_in(message))
    assert User.objects.get(email="dora@winecellar.example").address_is_confirmed


@pytest.mark.parametrize("form", ["/sign-up", "/new-password"])
def test_a_link_for_another_account_asks_before_it_signs_anybody_out(as_alice: Client, form: str) -> None:
    address = person("bob").email if form == "/new-password" else "dora@winecellar.example"
    Client().post(form, {"email": address, "password1": PASSWORD})
    link = link_in(mail_to(address))
    for response in (as_alice.get(link), as_alice.post(link)):
        assert "This link is for another account You’re signed in as alice@" in page(response).words
        assert f'name="next" value="{link}"' in response.content.decode()
    assert as_alice.get("/account").status_code == 200
    continued = page(as_alice.post("/sign-out", {"next": link}, follow=True)).words
    assert ("Choose a new password" if form == "/new-password" else "Confirm your email address") in continued


def test_an_operators_change_of_address_is_immediate_but_unconfirmed(alice: User) -> None:
    from tests.helpers.cast import with_app

    charlie = Client()
    charlie.force_login(with_app(User.objects.create_superuser("charlie@winecellar.example")))
    form = {"email": "alice@new.example", "name": "Alice", "is_active": "on"}
    assert charlie.post(f"/admin/accounts/user/{alice.pk}/change/", form).status_code == 302
    alice = User.objects.get(pk=alice.pk)
    assert (alice.email, alice.address_is_confirmed) == (NEW, False)
    message = mail_to(NEW)
    Client().post(link_in(message))
    assert User.objects.get(pk=alice.pk).address_is_confirmed


def test_a_person_created_in_the_admin_confirms_their_address() -> None:
    from tests.helpers.cast import with_app

    charlie = Client()
    charlie.force_login(with_app(User.objects.create_superuser("charlie@winecellar.example")))
    form = {"email": "dora@winecellar.example", "usable_password": "true"}
    charlie.post("/admin/accounts/user/add/", form | {"password1": "claret-and-port", "password2": "claret-and-port"})
    assert not User.objects.get(email="dora@winecellar.example").address_is_confirmed
    assert [message.to for message in mails()] == [["dora@winecellar.example"]]


def test_only_the_link_makes_an_address_primary() -> None:
    """allauth's own action to do so is turned off."""
    dora = with_password(person("dora", confirmed=False))
    client = Client()
    client.force_login(dora)
    change_to(client, NEW)
    client.post("/account/email", {"email": NEW, "action_primary": "1"})
    dora.refresh_from_db()
    assert dora.email == "dora@winecellar.example"


def test_a_new_address_signs_the_other_browsers_out_and_ends_the_links_to_the_old_one(
    alice: User, as_alice: Client
) -> None:
    other = Client()
    other.force_login(alice)
    Client().post(reverse("visitor-alert", args=[wine().pk]), {"target": "160", "email": alice.email})
    link = urlsplit(re.findall(r"https?://\S+", str(mail_to(alice.email).body))[0]).path
    assert Client().get(link).status_code == 200
    change_to(as_alice)
    assert other.get("/account").status_code == 200

    as_alice.post("/confirm-address/" + confirmation_key(NEW))
    assert (as_alice.get("/account").status_code, other.get("/account").status_code) == (200, 302)
    Client().post(link)
    assert (User.objects.count(), Alert.objects.count()) == (1, 0)
