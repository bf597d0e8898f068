"""An erased account, or a page that nobody follows, leaves no pasted address and no typed name in the database."""

import pytest
from django.db import connection
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from alerts.models import Alert
from jobs.testing import run_job
from pricing import labels
from pricing.following.pasted import checks, publishing
from pricing.models import AnyOffer, FollowedBottle, PastedPage, Wine
from pricing.offers import store
from tests.helpers import cast
from tests.helpers.pasted.markup import offer, show
from tests.helpers.pasted.sharing import trust
from tests.helpers.pasted.user import follow_page, next_day, paste, signed_in, text_of, work
from winecellar.accounts.personal_data.erasing import erase_account

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
MARKER = "zqxmarker"
TYPED = {"name": f"Birthday {MARKER}", "producer": f"Uncle {MARKER}"}
COLUMNS = """
SELECT table_name, column_name, data_type FROM information_schema.columns
JOIN information_schema.tables USING (table_schema, table_name)
WHERE table_schema = 'public' AND table_type = 'BASE TABLE'
  AND data_type !~ 'int|numeric|timestamp|boolean|date|double|real'
"""


def columns_with_marker():
    with connection.cursor() as cursor:
        cursor.execute(COLUMNS)
        searches = []
        for table, column, data_type in cursor.fetchall():
            text = f"""encode("{column}", 'escape')""" if data_type == "bytea" else f'"{column}"::text'
            searches.append(f"""SELECT '{table}.{column}' FROM "{table}" WHERE {text} ~* '{MARKER}'""")
        cursor.execute(" UNION ".join(searches))
        return {name for (name,) in cursor.fetchall()}


def personal_link(site, price="154.00", *, path="/figeac"):
    return show(site, offer(price), path=f"{path}?customer={MARKER}")


@pytest.fixture
def _personal_links_are_published(monkeypatch):
    """As in 0.2.0, and on a page whose personal address is its canonical one."""
    monkeypatch.setattr(publishing, "is_personal", lambda followed: False)


def erase(name="alice"):
    erase_account(user=cast.person(name))
    run_job("pasted-pages")
    work()


def link_for_visitors(site):
    [wine] = Wine.objects.filter(visibility="public")
    return Client().get(f"/wines/{wine.pk}/shop", {"at": site.host})["Location"]


def test_erasure_removes_the_addresses_and_names_of_private_bottles(site):
    alice = signed_in()
    follow_page(alice, personal_link(site), target="120", **TYPED)
    follow_page(alice, personal_link(site), target="120", name=f"Corrected {MARKER}")
    paste(alice, personal_link(site, path="/never-confirmed"))
    personal_link(site, "110.00")
    assert len(next_day()) == 1
    site.shows(f"/figeac?customer={MARKER}", b"<h1>Gone</h1>")
    next_day()
    assert {"pricing_pricesource.address", "pricing_wine.name", "pricing_wine.producer"} <= columns_with_marker()
    erase()
    assert columns_with_marker() == set()


@pytest.mark.cases(1)
@pytest.mark.parametrize("is_trusted_first", [True, False])
@pytest.mark.usefixtures("_personal_links_are_published")
def test_erasure_removes_the_address_of_a_public_listing(site, is_trusted_first):
    alice, url = signed_in(), personal_link(site)
    if is_trusted_first:
        paste(alice, url)
        trust()
    follow_page(alice, url)
    trust()
    assert link_for_visitors(site) == url
    assert {"pricing_listing.url", "pricing_rawbody.body"} <= columns_with_marker()
    erase()
    assert columns_with_marker() == set()
    assert link_for_visitors(site) == site.url("")


def test_another_user_of_the_same_page_keeps_it(site):
    url = show(site, offer())
    follow_page(signed_in(), url, **TYPED)
    follow_page(signed_in("bob"), url, target="120", name="Bob’s own")
    erase()
    assert columns_with_marker() == set()
    show(site, offer("110"))
    [email] = next_day()
    assert email.startswith("bob: ")
    assert "Bob’s own" in email


@pytest.mark.usefixtures("_personal_links_are_published")
def test_a_public_offer_gets_the_link_of_another_user(site):
    plain_url = show(site, offer())
    follow_page(signed_in("bob"), plain_url, target="120")
    trust()
    follow_page(signed_in(), personal_link(site, "150.00"))
    assert MARKER in link_for_visitors(site)
    erase()
    assert columns_with_marker() == set()
    assert link_for_visitors(site) == plain_url
    assert AnyOffer.objects.get(withdrawn_at=None).price_usd == 154
    show(site, offer("110"))
    assert "$110.00" in next_day()[-1]


def test_a_page_that_another_user_has_yet_to_confirm_stays(site):
    url = show(site, offer())
    follow_page(signed_in(), url)
    bob = signed_in("bob")
    address = paste(bob, url)
    erase()
    assert bob.get(address).status_code == 200
    follow_page(bob, url)


def test_a_page_that_nobody_follows_is_removed_too(site, settings):
    follow_page(signed_in(), personal_link(site), **TYPED)
    run_job("pasted-pages")
    assert FollowedBottle.objects.get().private_wine.name == TYPED["name"]
    Alert.objects.update(deleted_at=timezone.now() - 2 * settings.ALERT_UNDO)
    run_job("deleted-alerts")
    assert columns_with_marker() == set()


def test_a_page_that_an_operator_has_removed_stays_blocked_without_its_parameters(site, client):
    plain_url = show(site, offer())
    follow_page(signed_in(), personal_link(site))
    operator = cast.with_app(cast.person("olivia"))
    operator.is_staff = operator.is_superuser = True
    operator.save()
    client.force_login(operator)
    page_url = reverse("followed-shop", args=[PastedPage.objects.get().pk])
    client.post(page_url, {"act": "remove"})
    erase()
    assert columns_with_marker() == set()
    assert labels.PAGE_BLOCKED in text_of(signed_in("bob").post("/alerts/add", {"url": plain_url}))
    client.post(page_url, {"act": "follow"})
    work()
    follow_page(signed_in("bob"), plain_url)


@pytest.mark.expensive
@pytest.mark.all_rights("the account is erased from within the worker’s reading")
def test_a_page_that_is_deleted_while_it_is_read_leaves_no_dead_letter(site, monkeypatch):
    follow_page(signed_in(), personal_link(site))
    read_product = checks.read_product

    def erase_meanwhile(*arguments, **options):
        erase_account(user=cast.person())
        run_job("pasted-pages")
        return read_product(*arguments, **options)

    monkeypatch.setattr(checks, "read_product", erase_meanwhile)
    next_day()
    assert columns_with_marker() == set()


@pytest.mark.usefixtures("_personal_links_are_published")
def test_what_an_earlier_release_has_left_of_an_erased_account_is_removed(site, monkeypatch):
    """That release put the names into events. After an erasure, it only stopped the pages and retired the wines."""

    def lock_with_names(merchant, wine_ids, *, private):
        locked = store.lock_offers(merchant, wine_ids, private=private)
        names = Wine.objects.filter(pk__in=locked.wine_names).values_list("pk", "name")
        return store.LockedOffers(dict(names), locked.offers)

    with monkeypatch.context() as released:
        released.setattr("pricing.offers.services.lock_offers", lock_with_names)
        follow_page(signed_in(), personal_link(site), **TYPED)
    follow_page(signed_in(), personal_link(site, path="/public"))
    trust()
    with connection.cursor() as cursor:
        cursor.execute(
            "INSERT INTO jobs_deadletter (subscription_name, message_id, event_id, message_type, key, body, attributes,"
            " cause, error_class, reason, traceback, failures, receive_count, published_at)"
            " SELECT 'price-history', id, event_id, type, key, body, attributes, 'permanent', 'E', 'r', '', '[]', 1,"
            " published_at FROM jobs_message WHERE body::text ~ %s",
            [MARKER],
        )
    erase_account(user=cast.person())
    now = timezone.now()
    PastedPage.objects.update(stopped_at=now, error=labels.NOBODY_FOLLOWS)
    Wine.objects.filter(visibility="private").update(retired_at=now)
    assert {"jobs_message.body", "jobs_deadletter.body", "pricing_listing.url"} <= columns_with_marker()
    run_job("private-names")
    run_job("pasted-pages")
    assert columns_with_marker() == set()
