"""Offers and the right to see them survive the step to one model. We add staff with such rights to the dumps."""

import pytest
from django.contrib.admin.models import CHANGE, LogEntry
from django.contrib.auth.models import Group, Permission
from django.core.management import call_command
from django.db import connection
from django.test import Client
from django.urls import reverse

from jobs.admin.base import change_url
from jobs.lib.database import fetch_tuples
from pricing.models import AnyOffer
from tests.helpers import cast
from tests.released import dumps
from winecellar.accounts.models import User

pytestmark = [pytest.mark.django_db, pytest.mark.promise, pytest.mark.slow]
TWO_TABLES = "df7fc0de"  # each counted its IDs for itself
TWO_PAGES = "0402a33b"  # the last release with a page for each partition
OPENED_A_PAGE = ["view_offer", "change_offer", "view_specialoffer", "change_specialoffer"]
OPENED_NO_PAGE = ["add_offer", "delete_specialoffer", "view_wine"]
OFFERS = """
SELECT wine_id, merchant_id, '', price_usd, event_id FROM pricing_offer
UNION ALL SELECT wine_id, merchant_id, terms, price_usd, event_id FROM pricing_specialoffer
"""
SHARE_AN_ID = """
UPDATE pricing_specialoffer SET id = (SELECT min(id) FROM pricing_offer)
WHERE id = (SELECT min(id) FROM pricing_specialoffer)
"""
ADD_GROUPS = """
WITH added AS (INSERT INTO auth_group (name) SELECT unnest(%s::text[]) RETURNING id, name)
INSERT INTO auth_group_permissions (group_id, permission_id)
SELECT added.id, permission.id FROM added JOIN auth_permission permission ON codename = added.name
"""
GRANT_TO_FIRST_USER = """
INSERT INTO accounts_user_user_permissions (user_id, permission_id)
SELECT (SELECT min(id) FROM accounts_user), id FROM auth_permission WHERE codename = 'view_specialoffer'
"""
ADD_LOG_ENTRY = f"""
INSERT INTO django_admin_log
    (action_time, object_id, object_repr, action_flag, change_message, content_type_id, user_id)
SELECT now(), '1', 'an offer', {CHANGE}, '', id, (SELECT min(id) FROM accounts_user)
FROM django_content_type WHERE model = 'offer'
"""


@pytest.fixture(scope="module", params=[TWO_TABLES, TWO_PAGES], autouse=True)
def offers_before(request, django_db_setup, django_db_blocker):
    with django_db_blocker.unblock(), dumps.connect_to(request.param):
        with connection.cursor() as cursor:
            assert cursor.execute(SHARE_AN_ID).rowcount == 1
            cursor.execute(ADD_GROUPS, [OPENED_A_PAGE + OPENED_NO_PAGE])
            cursor.execute(GRANT_TO_FIRST_USER)
            cursor.execute(ADD_LOG_ENTRY)
        before = fetch_tuples(OFFERS)
        call_command("migrate", verbosity=0)
        yield before


def member_of(group):
    charlie = cast.with_app(cast.person("charlie"))
    charlie.is_staff = True
    charlie.save()
    charlie.groups.add(Group.objects.get(name=group))
    return charlie


def open_as(person, address):
    client = Client()
    client.force_login(person)
    return client.get(address)


def test_each_offer_survives_with_an_id_of_its_own(offers_before):
    offers = AnyOffer.objects.values_list("wine", "merchant", "terms", "price_usd", "event_id")
    assert sorted(offers) == sorted(offers_before)
    assert AnyOffer.objects.values("pk").distinct().count() == len(offers_before)


def test_offers_that_had_the_same_id_have_a_page_each():
    charlie = member_of("view_offer")
    plain = AnyOffer.objects.filter(terms="").earliest("pk")
    renumbered = AnyOffer.objects.exclude(terms="").latest("pk")
    for offer in (plain, renumbered):
        page = open_as(charlie, change_url(AnyOffer, offer.pk))
        assert page.context["original"].terms == offer.terms


@pytest.mark.parametrize("group", OPENED_A_PAGE)
def test_a_group_that_saw_either_page_sees_all_offers(offers_before, group):
    page = open_as(member_of(group), reverse("admin:pricing_anyoffer_changelist"))
    assert page.context["cl"].result_count == len(offers_before)


@pytest.mark.parametrize("group", OPENED_NO_PAGE)
def test_a_group_that_saw_neither_page_sees_no_offers(group):
    assert open_as(member_of(group), reverse("admin:pricing_anyoffer_changelist")).status_code == 403


def test_a_user_who_saw_only_special_offers_may_view_offers():
    user = User.objects.earliest("pk")
    assert user.user_permissions.filter(codename="view_offer").exists()


@pytest.mark.parametrize("group", OPENED_A_PAGE + OPENED_NO_PAGE)
def test_a_group_has_only_permissions_that_a_new_database_has(group):
    """Otherwise `loaddata` would refuse the site's fixtures."""
    held = Permission.objects.filter(group__name=group).values_list("content_type__model", "codename")
    kept = {"view_wine": [("wine", "view_wine")], **{name: [("anyoffer", "view_offer")] for name in OPENED_A_PAGE}}
    assert list(held) == kept.get(group, [])


def test_the_admins_log_keeps_an_entry_about_an_offer():
    assert LogEntry.objects.filter(object_repr="an offer").exists()
