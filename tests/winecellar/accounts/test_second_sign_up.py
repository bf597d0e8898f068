"""A second sign-up gets a new link. Whoever signs up, only a password of the address's owner comes to work."""

import pytest
from django.core.cache import cache
from django.test import Client

from tests.helpers.accounts import PASSWORD, link_in, mails
from winecellar.accounts import labels
from winecellar.accounts.models import User

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
DORA = "dora@winecellar.example"
FIRST, SECOND = "claret-and-port", "sherry-and-madeira"


def sign_up(browser, password):
    """Signs up a while after any earlier attempt, and returns the emailed link."""
    cache.clear()
    assert browser.post("/sign-up", {"email": DORA, "password1": password}).url == "/sign-up/check-your-email"
    (message,) = mails()
    assert message.subject == "Confirm your email address"
    return link_in(message)


def working_passwords():
    user = User.objects.get()
    return [password for password in (FIRST, SECOND) if user.check_password(password)]


def test_the_same_password_works_wherever_the_new_link_is_opened():
    sign_up(Client(), FIRST)
    Client().post(sign_up(Client(), FIRST))
    assert working_passwords() == [FIRST]
    assert Client().post("/sign-in", {"login": DORA, "password": FIRST}).status_code == 302


def test_the_first_link_signs_in_with_the_password_that_was_typed_last():
    browser = Client()
    link = sign_up(browser, FIRST)
    browser.post("/sign-up", {"email": DORA, "password1": SECOND})
    browser.post(link)
    assert (browser.get("/account").status_code, working_passwords()) == (200, [SECOND])


@pytest.mark.parametrize("is_owner_first", [True, False])
def test_a_strangers_password_never_works(is_owner_first):
    owner, stranger = Client(), Client()
    sign_ups = [(owner, FIRST), (stranger, SECOND)]
    for browser, password in sign_ups if is_owner_first else reversed(sign_ups):
        sign_up(browser, password)
    owner.post(sign_up(stranger, SECOND))
    assert working_passwords() == [FIRST]
    assert stranger.get("/account").status_code == 302


def test_a_third_browser_learns_that_a_password_has_to_be_set():
    sign_up(Client(), FIRST)
    confirmed = Client().post(sign_up(Client(), SECOND), follow=True)
    assert working_passwords() == []
    assert labels.PASSWORD_NEEDED in confirmed.text


def test_an_account_that_was_used_keeps_its_password(alice):
    alice.emailaddress_set.update(verified=False)
    Client().force_login(alice)
    Client().post("/sign-up", {"email": alice.email, "password1": SECOND})
    assert [message.subject for message in mails()] == ["You already have an account"]
    assert User.objects.get().check_password(PASSWORD)
