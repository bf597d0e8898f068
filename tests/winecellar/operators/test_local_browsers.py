"""On a site for this computer alone, only a browser that has opened a link of `serve` needs no second factor."""

import re
from datetime import timedelta

import pytest
from django.test import Client

from winecellar.accounts import local_browsers
from winecellar.accounts.models import User
from winecellar.config.published_key import PUBLISHED_KEY
from winecellar.operators.greeting import greet

pytestmark = pytest.mark.django_db
SECOND_FACTOR = "/account/two-step"


@pytest.fixture
def browser(settings) -> Client:
    settings.SECRET_KEY, settings.LOCAL_STAFF_NEED_SECOND_FACTOR = "own-" * 13, False
    client = Client()
    client.force_login(User.objects.create_superuser("vera@winecellar.example"))
    return client


@pytest.fixture
def link(browser, capsys) -> str:
    greet()
    (path,) = re.findall(r"/setup/browser\S+", capsys.readouterr().out)
    return path


def page_for(browser: Client, path: str = "/mailbox", **request_facts: str) -> str:
    return browser.get(path, follow=True, **request_facts).request["PATH_INFO"]


@pytest.mark.parametrize(
    "request_facts",
    [{}, {"SERVER_PROTOCOL": "HTTP/1.0"}, {"HTTP_X_FORWARDED_FOR": "127.0.0.1"}, {"REMOTE_ADDR": "::1"}],
    ids=str,
)
def test_the_link_decides_and_not_how_a_request_looks(browser, link, request_facts):
    assert page_for(browser, **request_facts) == SECOND_FACTOR
    assert page_for(browser, link, **request_facts) == "/shops"
    assert page_for(browser, **request_facts) == "/mailbox"


def test_the_page_for_the_second_factor_names_the_link(browser):
    assert "you can instead open the link" in browser.get("/mailbox", follow=True).text


def test_the_link_signs_nobody_in(link):
    assert page_for(Client(), link) == "/sign-in"


def test_the_cookie_counts_only_on_this_computer_and_on_a_local_site(browser, link, settings, capsys):
    browser.get(link)
    assert page_for(browser, REMOTE_ADDR="192.0.2.7") == SECOND_FACTOR
    settings.LOCAL_STAFF_NEED_SECOND_FACTOR = True
    assert page_for(browser) == SECOND_FACTOR
    greet()
    assert "/setup/browser" not in capsys.readouterr().out


def test_an_incomplete_or_old_link_is_refused(browser, link, settings):
    assert "expired or is incomplete" in browser.get(link[:-1], follow=True).text
    settings.SETUP_LINK_LIFETIME = timedelta(seconds=-1)
    assert "expired or is incomplete" in browser.get(link, follow=True).text
    assert page_for(browser) == SECOND_FACTOR


def test_a_link_of_the_published_key_is_refused_while_that_is_a_fallback(browser, settings):
    own_key, settings.SECRET_KEY = settings.SECRET_KEY, PUBLISHED_KEY
    key = local_browsers.make_link_key()
    settings.SECRET_KEY, settings.SECRET_KEY_FALLBACKS = own_key, [PUBLISHED_KEY]
    browser.get("/setup/browser", {"key": key})
    assert page_for(browser) == SECOND_FACTOR
