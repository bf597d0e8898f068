"""Authenticator apps: optional for people, required by the admin."""

import time
from typing import Any

import pytest
from allauth.mfa.models import Authenticator
from allauth.mfa.totp.internal.auth import format_hotp_value, hotp_value
from django.core.management import CommandError, call_command
from django.test import Client

from tests.helpers.accounts import PASSWORD, link_in, mail_to, mails
from tests.helpers.cast import person
from tests.helpers.pages.html import Page
from winecellar.accounts.models import User

pytestmark = pytest.mark.django_db(transaction=True)
START = 1_700_000_000.0


class Phone:
    """An authenticator app. It also controls the clock of the process."""

    def __init__(self, patch: pytest.MonkeyPatch) -> None:
        self.now = START
        patch.setattr(time, "time", lambda: self.now)
        self.secret = ""

    def code(self, steps: int = 0) -> str:
        return format_hotp_value(hotp_value(self.secret, int(self.now) // 30 + steps))

    def wait(self, seconds: float = 30) -> None:
        self.now += seconds


@pytest.fixture
def phone(monkeypatch: pytest.MonkeyPatch) -> Phone:
    return Phone(monkeypatch)


def page(response: Any) -> Page:
    return Page(response.content.decode())


def words(response: Any) -> str:
    return page(response).words


def add_app(client: Client, phone: Phone) -> Any:
    client.post("/account/confirm-password", {"password": PASSWORD})
    client.get("/account/two-step/turn-on")
    phone.secret = client.session["mfa.totp.secret"]
    return client.post("/account/two-step/turn-on", {"code": phone.code()}, follow=True)


def sign_in(code: str | None = None) -> tuple[Client, Any]:
    client = Client()
    response = client.post("/sign-in", {"login": "alice@winecellar.example", "password": PASSWORD})
    if code is not None:
        assert response["Location"] == "/sign-in/code"
        response = client.post("/sign-in/code", {"code": code})
    return client, response


def signed_in(client: Client) -> bool:
    return "_auth_user_id" in client.session


@pytest.mark.slow
def test_after_adding_an_app_signing_in_asks_for_a_code(as_alice: Client, phone: Phone) -> None:
    response = add_app(as_alice, phone)
    assert "Recovery codes" in words(response)
    assert len(page(response).all("code")) == 10
    assert [notice.subject for notice in mails()] == ["Two-step sign-in is on"]
    phone.wait()
    client, response = sign_in()
    assert not signed_in(client)
    client, response = sign_in("000000")
    assert "Wrong code." in words(response)
    assert not signed_in(client)
    client, response = sign_in(phone.code())
    assert response["Location"] == "/"
    assert signed_in(client)


@pytest.mark.slow
def test_a_code_works_once(as_alice: Client, phone: Phone) -> None:
    add_app(as_alice, phone)
    phone.wait()
    assert signed_in(sign_in(phone.code())[0])
    again, response = sign_in(phone.code())
    assert "Wrong code." in words(response)
    assert not signed_in(again)


@pytest.mark.cases(2)
@pytest.mark.slow
@pytest.mark.parametrize(("steps", "good"), [(-2, False), (-1, True), (0, True), (1, True), (2, False)])
def test_a_phones_clock_may_be_half_a_minute_off(as_alice: Client, phone: Phone, steps: int, good: bool) -> None:
    add_app(as_alice, phone)
    phone.wait(300)
    assert signed_in(sign_in(phone.code(steps))[0]) is good


@pytest.mark.slow
def test_a_recovery_code_signs_in_once(as_alice: Client, phone: Phone) -> None:
    response = add_app(as_alice, phone)
    code = Authenticator.objects.get(type="recovery_codes").wrap().get_unused_codes()[0]
    assert code in words(response)
    assert signed_in(sign_in(code)[0])
    again, response = sign_in(code)
    assert not signed_in(again)
    assert "or a recovery code that you haven’t used yet." in words(response)


@pytest.mark.slow
def test_a_wrong_first_code_mentions_no_recovery_code(as_alice: Client, phone: Phone) -> None:
    as_alice.post("/account/confirm-password", {"password": PASSWORD})
    as_alice.get("/account/two-step/turn-on")
    response = as_alice.post("/account/two-step/turn-on", {"code": "wrong"})
    assert "Wrong code. Enter the one your app shows now." in words(response)


@pytest.mark.slow
def test_back_after_turning_it_on_says_that_it_is_on(as_alice: Client, phone: Phone) -> None:
    add_app(as_alice, phone)
    for send in (as_alice.get, as_alice.post):
        assert "Two-step sign-in is on. You need" in words(send("/account/two-step/turn-on", follow=True))


@pytest.mark.slow
def test_guessing_codes_ends_soon(as_alice: Client, phone: Phone) -> None:
    add_app(as_alice, phone)
    phone.wait()
    client, _ = sign_in("000000")
    for _ in range(5):
        response = client.post("/sign-in/code", {"code": "000000"})
    assert "Too many failed attempts." in words(response)
    assert not signed_in(client)
    client.post("/sign-in/code", {"code": phone.code()})
    assert not signed_in(client)


@pytest.mark.slow
def test_the_page_shows_a_qr_code_and_the_key_as_text(as_alice: Client, phone: Phone) -> None:
    as_alice.post("/account/confirm-password", {"password": PASSWORD})
    html = page(as_alice.get("/account/two-step/turn-on"))
    assert html.faults == []
    (image,) = [tag for tag in html.all("img") if tag["class"] == "qr"]
    assert image["src"].startswith("data:image/svg+xml;base64,")
    assert image["alt"]
    assert as_alice.session["mfa.totp.secret"] in html.words


@pytest.mark.slow
def test_adding_and_removing_ask_for_the_password_first(as_alice: Client, phone: Phone) -> None:
    assert as_alice.get("/account/two-step/turn-on")["Location"].startswith("/account/confirm-password?")
    add_app(as_alice, phone)
    phone.wait(301)  # confirming the password is valid for five minutes
    assert as_alice.post("/account/two-step/turn-off")["Location"].startswith("/account/confirm-password?")
    assert Authenticator.objects.filter(type="totp").exists()
    as_alice.post("/account/confirm-password", {"password": PASSWORD})
    as_alice.post("/account/two-step/turn-off")
    assert not Authenticator.objects.exists()
    assert signed_in(sign_in()[0])


@pytest.mark.slow
def test_an_address_that_is_not_confirmed_gets_no_second_factor(phone: Phone) -> None:
    """It may belong to somebody else, who could then never recover the account by email."""
    dora = person("dora", confirmed=False)
    dora.set_password(PASSWORD)
    dora.save()
    client = Client()
    client.force_login(dora)
    assert "Please confirm your email address first." in words(add_app(client, phone))
    assert not Authenticator.objects.exists()


@pytest.mark.slow
def test_people_with_an_app_can_change_their_address(as_alice: Client, phone: Phone) -> None:
    add_app(as_alice, phone)
    mails()
    as_alice.post("/account/email", {"email": "alice@new.example", "action_add": "1"})
    assert link_in(mail_to("alice@new.example")).startswith("/confirm-address/")


@pytest.mark.slow
def test_secrets_are_encrypted_and_can_be_resealed_with_a_new_secret_key(
    as_alice: Client, phone: Phone, settings: Any
) -> None:
    add_app(as_alice, phone)
    for row in Authenticator.objects.all():
        assert phone.secret not in str(row.data)
    old = settings.SECRET_KEY
    settings.SECRET_KEY, settings.SECRET_KEY_FALLBACKS = "n" * 50, [old]
    call_command("reseal_second_factors")
    settings.SECRET_KEY_FALLBACKS = []
    phone.wait()
    assert signed_in(sign_in(phone.code())[0])


@pytest.mark.slow
def test_a_secret_that_no_key_decrypts_shows_an_error_and_is_counted(
    as_alice: Client, phone: Phone, settings: Any
) -> None:
    add_app(as_alice, phone)
    settings.SECRET_KEY = "n" * 50
    phone.wait()
    client, response = sign_in(phone.code())
    assert response.status_code == 200
    assert "We can’t read your two-step sign-in settings." in words(response)
    assert not signed_in(client)
    client.force_login(User.objects.get())
    for path in ("", "/new", "/download"):
        client.post("/account/confirm-password", {"password": PASSWORD})
        response = client.get(f"/account/recovery-codes{path}", follow=True)
        assert response.redirect_chain[-1][0] == "/account/two-step"
        assert "We can’t read your two-step sign-in settings." in words(response)
    with pytest.raises(CommandError, match="2 could not be decrypted"):
        call_command("reseal_second_factors")


# --- The admin ---------------------------------------------------------------------------------------------------


@pytest.fixture
def operator(alice: User) -> User:
    alice.is_staff = alice.is_superuser = True
    alice.save()
    return alice


@pytest.mark.slow
def test_the_admin_sends_an_operator_without_an_app_to_set_one_up(
    operator: User, as_alice: Client, phone: Phone
) -> None:
    for path in ("/admin/", "/admin/accounts/user/", f"/admin/accounts/user/{operator.pk}/change/"):
        response = as_alice.get(path, follow=True)
        assert response.redirect_chain[-1][0] == "/account/two-step"
        assert "Set up two-step sign-in to open the pages for operators." in words(response)
    add_app(as_alice, phone)
    assert as_alice.get("/admin/accounts/user/").status_code == 200
    as_alice.post("/account/two-step/turn-off")
    assert as_alice.get("/admin/").status_code == 302


def test_the_admin_has_no_sign_in_of_its_own(operator: User, phone: Phone) -> None:
    client = Client()
    response = client.get("/admin/accounts/user/", follow=True)
    assert response.redirect_chain[-1][0] == "/sign-in?next=%2Fadmin%2Faccounts%2Fuser%2F"
    posted = client.post("/admin/login/", {"username": operator.email, "password": PASSWORD, "next": "/admin/"})
    assert posted["Location"].startswith("/sign-in")
    assert not signed_in(client)


def test_the_admin_is_closed_to_customers(as_alice: Client) -> None:
    assert as_alice.get("/admin/", follow=True).status_code == 403


@pytest.mark.parametrize("next_url", ["https://evil.example/", "//evil.example", "/\\evil.example"])
def test_the_admin_redirects_only_within_the_site(
    operator: User, as_alice: Client, next_url: str, settings: Any
) -> None:
    settings.STAFF_NEED_SECOND_FACTOR = False
    assert as_alice.get("/admin/login/", {"next": next_url})["Location"] == "/admin/"


@pytest.mark.slow
def test_an_operator_removes_a_lost_second_factor_and_sees_no_secret(
    operator: User, as_alice: Client, phone: Phone
) -> None:
    add_app(as_alice, phone)
    bobs = Authenticator.objects.create(user=person("bob"), type="totp", data={"secret": "sealed-secret-of-bob"})
    html = as_alice.get(f"/admin/mfa/authenticator/{bobs.pk}/change/").content.decode()
    assert "sealed-secret-of-bob" not in html
    assert as_alice.post(f"/admin/mfa/authenticator/{bobs.pk}/delete/", {"post": "yes"}).status_code == 302
    assert not Authenticator.objects.filter(pk=bobs.pk).exists()


def test_turning_it_on_signs_the_other_browsers_out(alice: User, as_alice: Client, phone: Phone) -> None:
    other = Client()
    other.force_login(alice)
    add_app(as_alice, phone)
    assert (as_alice.get("/account").status_code, other.get("/account").status_code) == (200, 302)
