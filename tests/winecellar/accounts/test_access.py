"""Accounts without a password, a closed sign-up, and a lost second factor."""

import re
from typing import Any

import pytest
from allauth.mfa.models import Authenticator
from django.core import mail
from django.core.management import CommandError, call_command
from django.test import Client

from jobs.models.dead_letters import AuditEntry
from jobs.worker.process.draining import drain
from tests.helpers import cast
from winecellar.accounts.models import User

pytestmark = pytest.mark.django_db(transaction=True)
ADDRESS, PASSWORD = "vera@winecellar.example", "a long and new password"
NEED_A_PASSWORD = ("data", "delete", "two-step/turn-on", "password", "confirm-password")


def emailed_link() -> str:
    drain(["account-mail"])
    return re.findall(r"https?://[^/]+(/\S+)", str(mail.outbox[-1].body))[0]


@pytest.mark.slow
def test_a_person_without_a_password_is_led_to_setting_one_and_can_then_do_everything(client: Client) -> None:
    client.force_login(User.objects.create_user(ADDRESS, confirmed=True))
    answers = [client.get(f"/account/{page}", follow=True) for page in NEED_A_PASSWORD]
    answers.append(client.post("/account/email", {"action_add": "1", "email": "new@winecellar.example"}, follow=True))
    assert [answer.request["PATH_INFO"] for answer in answers] == ["/account/password/first"] * 6
    assert "link to set your password" in client.post("/new-password", {"email": ADDRESS}, follow=True).text
    client.post(client.get(emailed_link()).url, {"password1": PASSWORD})
    client.post("/sign-in", {"login": ADDRESS, "password": PASSWORD})
    client.post("/account/confirm-password", {"password": PASSWORD})
    assert ADDRESS.encode() in client.get("/account/data").getvalue()
    assert client.get("/account/password/first").url == "/account/password"
    client.post("/account/delete", {"password": PASSWORD})
    assert not User.objects.exists()


@pytest.mark.slow
def test_a_closed_sign_up_creates_no_account_in_any_way(client: Client, settings: Any) -> None:
    wine, alert = cast.wine(), {"email": ADDRESS, "target": "100"}
    form = re.search(r'class="alert-form" method="post"[^>]* action="([^"#]+)', client.get(f"/wines/{wine.pk}").text)[1]
    client.post(form, alert)
    link = emailed_link()
    settings.SIGN_UP_OPEN = False
    assert "isn’t accepting new accounts" in client.post(link).text
    assert "Sign in to create an alert" in client.post(form, alert, follow=True).text
    assert client.post("/sign-up", {"email": ADDRESS, "password1": PASSWORD}).status_code == 403
    assert "/sign-up" not in client.get("/sign-in").text
    assert not User.objects.exists()
    client.force_login(cast.person())
    assert "alert-form" in client.get(f"/wines/{wine.pk}").text


@pytest.mark.slow
def test_the_audit_log_names_whose_second_factor_was_reset_while_the_account_exists(client: Client) -> None:
    user = cast.with_app(cast.person())
    call_command("reset_second_factor", user.email)
    client.force_login(cast.with_app(User.objects.create_superuser(ADDRESS, PASSWORD)))
    subject = f"user {user.pk}"
    entry = AuditEntry.objects.filter(selection=subject).latest("pk")  # the log outlasts other tests
    pages = [f"/admin/jobs/auditentry/?id={entry.pk}", f"/admin/jobs/auditentry/{entry.pk}/change/"]
    for page in pages:
        text = client.get(page).text
        assert user.email in text and subject not in text
    user.delete()
    for page in pages:
        text = client.get(page).text
        assert subject in text and user.email not in text


def test_the_only_superuser_gets_back_in_after_a_command(client: Client) -> None:
    user = cast.with_app(User.objects.create_superuser(ADDRESS, PASSWORD))
    cast.with_app(cast.person())
    client.force_login(user)
    call_command("reset_second_factor", ADDRESS.title())
    assert client.get("/account").status_code == 302, "the lost phone is signed out"
    assert user.pk not in Authenticator.objects.values_list("user", flat=True) and Authenticator.objects.exists()
    assert AuditEntry.objects.filter(action="reset-second-factor", selection=f"user {user.pk}").exists()
    drain(["account-mail"])
    assert "second factor" in mail.outbox[-1].body
    client.post("/sign-in", {"login": ADDRESS, "password": PASSWORD})
    assert client.get("/admin/", follow=True).request["PATH_INFO"] == "/account/two-step"
    with pytest.raises(CommandError, match="no account"):
        call_command("reset_second_factor", "nobody@winecellar.example")
