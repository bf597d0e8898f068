"""Tries the admin and the setup of a site that has no data yet."""

import pytest

from tests.helpers.accounts import PASSWORD
from tests.helpers.cast import with_app
from tests.helpers.pages.forms import make_browser, open_form
from tests.helpers.whole_site.operators import find_faults_of_staff, find_faults_of_superuser, list_admin_addresses
from tests.helpers.whole_site.walking import count_writes, open_pages
from winecellar.accounts.models import User
from winecellar.operators.setup_links import issue_link

pytestmark = [pytest.mark.slow, pytest.mark.django_db]


@pytest.fixture
def superuser():
    return make_browser(with_app(User.objects.create_superuser("olga@winecellar.example", PASSWORD)))


def test_no_page_of_the_admin_fails_for_any_operator(superuser):
    pages = list(open_pages(superuser, ["/admin/"], follows_links=True))
    assert [*find_faults_of_superuser(pages), *find_faults_of_staff(list_admin_addresses(pages))] == []


def test_a_reload_adds_the_starter_wines_once(superuser):
    form = open_form(superuser, "/wines", "", action="/admin/pricing/wine/starter/")
    form.send(superuser)
    writes = count_writes()
    assert writes["pricing_wine", "added"]
    form.send(superuser)
    assert count_writes() == writes


def test_a_reload_makes_no_second_operator():
    browser, code = make_browser(), issue_link().partition("#")[2]
    form = open_form(browser, "/setup", "", action="/setup")
    for _ in range(2):
        form.send(browser, code=code, email="olga@winecellar.example", password=PASSWORD)
    assert User.objects.count() == 1
