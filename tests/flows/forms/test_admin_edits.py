"""The admin's forms leave alone what has changed since their page was opened."""

import pytest
from django.contrib import admin
from django.contrib.auth.models import Group
from django.test import RequestFactory
from django.utils import timezone

from jobs.admin.base import change_url
from pricing.admin.editing import EditingAdmin
from pricing.models import CatalogueSettings, Listing, Merchant, Wine
from tests.helpers import cast
from tests.helpers.pages.forms import make_browser, open_form
from winecellar.accounts.models import User

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


@pytest.fixture
def superuser():
    return cast.with_app(User.objects.create_superuser("olga@winecellar.example"))


def test_each_table_that_operators_edit_saves_only_their_changes(superuser):
    request = RequestFactory().get("/")
    request.user = superuser
    others = {model for model, each in admin.site._registry.items() if not isinstance(each, EditingAdmin)}
    editable = {model for model in others if admin.site.get_model_admin(model).has_change_permission(request)}
    assert editable == {Listing}, "a listing's form only chooses a wine"


@pytest.mark.parametrize(
    ("make", "meanwhile", "typed"),
    [
        (cast.merchant, {"delivers_to": ["DE"], "country": "DE"}, {"name": "Other"}),
        (cast.wine, {"retired_at": timezone.now().replace(microsecond=0), "gtin": "04006381333931"}, {"region": ""}),
        (cast.person, {"is_active": False, "email": "new@winecellar.example"}, {"name": "Other"}),
        (
            lambda: CatalogueSettings.objects.create(merchant=cast.merchant(), delimiter="\t"),
            {"chosen_columns": {"": {"retail": "price"}}, "delimiter": ";", "rows": 40},
            {"currency": "EUR"},
        ),
    ],
    ids=[model.__name__ for model in (Merchant, Wine, User, CatalogueSettings)],
)
def test_a_form_saves_what_was_typed_and_keeps_what_changed_meanwhile(superuser, make, meanwhile, typed):
    row, browser = make(), make_browser(superuser)
    rows = type(row).objects.filter(pk=row.pk)
    form = open_form(browser, change_url(type(row), row.pk), "Save")
    rows.update(**meanwhile)
    assert form.send(browser, **typed).status_code == 302
    assert rows.values(*meanwhile, *typed).get() == meanwhile | typed


def test_an_open_page_gives_back_no_right_and_can_take_one_away(superuser):
    alice, browser = cast.person(), make_browser(superuser)
    group = Group.objects.create(name="Support")
    alice.groups.add(group)
    page = change_url(User, alice.pk)
    form = open_form(browser, page, "Save")
    alice.groups.clear()
    form.send(browser, name="Other")
    assert not alice.groups.exists()
    alice.groups.add(group)
    open_form(browser, page, "Save").send(browser, groups=[], is_active=[])
    assert not alice.groups.exists() and not User.objects.get(pk=alice.pk).is_active
