"""The link that `serve` prints creates the first operator, once. tests/browser/test_first_run.py has the whole way."""

import logging
import re
from datetime import timedelta

import pytest
from django.test import Client

from jobs.models import Delivery
from pricing.following.sources import rates
from pricing.models import PriceSource, RatesFile
from tests.helpers import cast
from winecellar.accounts.models import CacheEntry, User
from winecellar.operators.greeting import greet
from winecellar.operators.setup_links import issue_link

pytestmark = pytest.mark.django_db(transaction=True)
CONFIRM = "/account/confirm-password"
OLGA = {"email": "Olga@winecellar.example", "password": "a long and new password"}


def new_code():
    return issue_link().partition("#")[2]


@pytest.mark.parametrize("agrees", [True, False])
def test_the_site_downloads_exchange_rates_unless_its_first_operator_declines(client, agrees):
    assert re.search(r'name="downloads_rates"[^>]* checked', client.get("/setup").text)
    answer = {"downloads_rates": "on"} if agrees else {}
    client.post("/setup", {"code": "wrong", **OLGA, **answer})
    assert not rates.subscriptions().exists()

    assert client.post("/setup", {"code": new_code(), **OLGA, **answer}).status_code == 302
    is_queued = Delivery.objects.filter(subscription__name="source-checking").exists()
    assert (rates.subscriptions().exists(), is_queued) == (agrees, agrees)
    assert RatesFile.objects.filter(stopped_at__isnull=False).exists() is not agrees  # it will not subscribe by itself


def test_the_link_works_once_even_if_its_operator_is_gone(client):
    code = new_code()
    assert code not in str(list(CacheEntry.objects.values()))
    client.post("/setup", {"code": code, **OLGA})
    operator = User.objects.get(email="olga@winecellar.example", is_superuser=True)
    assert operator.address_is_confirmed and operator.check_password(OLGA["password"])
    assert issue_link() is None
    other = {"code": code, **OLGA, "email": "mallory@winecellar.example"}
    assert Client().post("/setup", other).status_code == 410
    User.objects.update(is_staff=False, is_superuser=False)
    assert "has expired" in Client().post("/setup", other).text
    assert User.objects.count() == 1


def test_an_operator_from_the_command_line_ends_the_link(client):
    code = new_code()
    User.objects.create_superuser("first@winecellar.example")
    assert client.post("/setup", {"code": code, **OLGA}).status_code == 410
    assert User.objects.count() == 1


def test_only_the_newest_link_works_and_only_for_its_time(client, settings):
    assert "has expired" in client.post("/setup", {"code": "none was issued", **OLGA}).text
    replaced = new_code()
    settings.SETUP_LINK_LIFETIME = timedelta(0)
    for code in (replaced, new_code(), "ü"):
        assert "has expired" in client.post("/setup", {"code": code, **OLGA}).text
    assert not User.objects.exists()


def test_a_mistake_in_the_form_does_not_use_up_the_link(client):
    taken, link = cast.person().email, issue_link()
    assert "already has an account" not in client.post("/setup", {"code": "wrong", **OLGA, "email": taken}).text
    assert "already has an account" in client.post("/setup", {"code": link, **OLGA, "email": taken}).text
    assert "too short" in client.post("/setup", {"code": link, **OLGA, "password": "short"}).text
    assert client.post("/setup", {"code": link, **OLGA}).status_code == 302


def test_a_public_site_asks_for_the_second_factor_and_then_leads_back(client):
    assert client.post("/setup", {"code": new_code(), **OLGA}).url == "/account/two-step/turn-on"
    assert client.get("/setup/shop", follow=True).request["PATH_INFO"] == "/account/two-step"
    cast.with_app(User.objects.get())
    assert "Continue setup" in client.get("/account").text
    assert "Skip this step" in client.get("/setup", follow=True).text
    shop = PriceSource.objects.create(address="https://shop.example", kind="feed", followed_at=cast.NOW)
    assert client.get("/setup").url == f"/setup/shop/{shop.pk}/email"


@pytest.mark.slow
def test_the_new_password_is_asked_for_again_only_later_or_for_other_changes(client, settings):
    client.post("/setup", {"code": new_code(), **OLGA})
    assert client.get("/account/two-step/turn-on").status_code == 200
    assert client.post("/account/email", {"action_add": "", "email": "o@cellar.example"}).url.startswith(CONFIRM)
    settings.ACCOUNT_REAUTHENTICATION_TIMEOUT = 0
    assert client.get("/account/two-step/turn-on").url.startswith(CONFIRM)


@pytest.mark.slow
def test_both_steps_can_be_skipped(client, settings):
    settings.LOCAL_STAFF_NEED_SECOND_FACTOR = False
    assert client.post("/setup", {"code": new_code(), **OLGA}).url == "/setup/shop"
    assert client.post("/setup/email", {"skip": "1"}).url == "/shops"
    home = client.get("/").text
    assert "Add a merchant" in home and "Continue setup" not in home


def test_a_site_with_an_operator_prints_its_address_and_where_its_emails_are(settings, capsys, operator, no_provider):
    settings.SITE_URL = "http://127.0.0.1:8123"
    greet()
    assert re.findall(r"http\S+\w", capsys.readouterr().out) == [settings.SITE_URL, f"{settings.SITE_URL}/mailbox"]


def test_a_log_in_json_gets_the_link_at_any_level_and_no_plain_text(settings, capsys, caplog):
    settings.LOG_JSON, settings.SITE_URL = True, "https://cellar.example"
    caplog.set_level(logging.ERROR)
    caplog.handler.setLevel(logging.NOTSET)
    greet()
    (record,) = caplog.records
    assert record.msg["url"].startswith("https://cellar.example/setup#")
    assert capsys.readouterr().out == ""
