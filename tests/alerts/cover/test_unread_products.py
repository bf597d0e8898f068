"""Searches and alerts show the products that got no offer, as far as their shops show them to everybody."""

from dataclasses import replace
from datetime import timedelta
from decimal import Decimal
from importlib import import_module

import pytest
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from alerts.cover.unread import unread_of_alert, unread_of_search
from alerts.models import Alert
from alerts.saved_search import SavedSearch
from alerts.wishes import Wish
from jobs.lib.database import execute
from jobs.testing import run_job
from pricing.listings import recording
from pricing.models import AnyOffer, CatalogueFile, Listing, PriceSource, UnreadDocument, Wine
from pricing.names.listed import ListedPrice, read_listing
from pricing.search import unread, unread_index
from pricing.shopper import Shopper
from tests.helpers.alerts.market import ask, page, set_rates, shop
from tests.helpers.cast import NOW, person
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.pricing.admin import staff
from tests.helpers.searches.shops import bottle, emails, offer, watch
from tests.helpers.searches.silence import last_read, notices
from winecellar.accounts.models import User

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
DAY = timedelta(days=1)
# A Jeroboam has 3, 4.5 or 5 litres.
CONCRETO = "Zuccardi Concreto Malbec 2019 Jeroboam"
FOSIL = "Zuccardi Fósil Chardonnay 2021 Jeroboam"
TWO_MORE = "Shop GB lists 2 more products with these words that we could not read"


def send(*titles, at="GB", price=90, link="/p", days_ago=0):
    rows = [f"{title},{title},{price},GBP,{link}" for title in titles]
    hours = (timezone.now() - days_ago * DAY - NOW) / timedelta(hours=1)
    return taken(shop(at), csv(*rows, head="id,title,price,currency,link"), hours=hours)


def as_followed(file):
    source = PriceSource.objects.create(address="gb", kind="feed", merchant=file.merchant, followed_at=file.as_of)
    CatalogueFile.objects.filter(pk=file.pk).update(settings=replace(file.settings, source=source.pk))


def record(source_id, title):
    """Records a listing as a webhook does."""
    link, now = {"url": "https://gb.example/p"}, timezone.now()
    price = ListedPrice(source_id, read_listing(title), Decimal(90), "GBP", now, offer_details=link)
    recording.record_prices(merchant=shop("GB"), prices=[price], attributes={}, now=now)


def titles(text="zuccardi", shopper=None, *, days_later=0, **filters):
    now = timezone.now() + days_later * DAY
    shops = unread_of_search(SavedSearch(text, **filters), shopper or Shopper(), now=now)
    return [product.title for at_shop in shops for product in at_shop.products]


@pytest.mark.expensive
def test_the_search_the_form_and_the_alert_show_them_and_blame_no_spelling():
    set_rates()
    offer(bottle("Zuccardo Riserva"), 20)  # which the search takes “zuccardi” for
    send(CONCRETO, FOSIL, "Catena Malbec 2019 Jeroboam")
    alert = watch("zuccardi")
    emails("search-index")
    for path in ("/wines?q=zuccardi", "/alerts/search?q=zuccardi", f"/alerts/{alert.pk}", f"/alerts/{alert.pk}/edit"):
        text = page(path, user=person())
        assert f"{TWO_MORE} {CONCRETO} £90.00 {FOSIL} £90.00" in text, path
        assert ("spelling" in text, "Did you mean" in text, "Catena" in text) == (False, False, False), path
    assert '<a href="https://gb.example/p" rel="nofollow noopener">' in Client().get("/wines?q=fosil").text
    assert "Check the spelling" in page("/alerts/search?q=quillfeather")
    offer(bottle("Zuccardi Serie A"), 20)
    emails("search-index")
    for path in ("/wines?q=zuccardi+under+£30", "/alerts/search?q=zuccardi", f"/alerts/{alert.pk}"):
        assert TWO_MORE in page(path, user=person()), path


def test_they_are_found_as_wines_are():
    burgundy, glass = "Domaine Essai Bourgogne Rouge 2020 Jeroboam", "A Zuccardi wine glass"
    send(CONCRETO, FOSIL, burgundy, glass)
    assert titles() == [CONCRETO, FOSIL, glass], "wines come first"
    assert titles("FOSIL zucc") == titles(vintage=2021) == titles(colour="white") == [FOSIL]
    assert titles("zuccardi -malbec -glass") == [FOSIL]
    assert titles("burgundy") == titles("", region="France") == [burgundy]
    assert titles("") == titles("-malbec") == titles("'&!") == []


def test_an_alert_for_one_wine_looks_for_its_name_and_vintage():
    older = CONCRETO.replace("2019", "2018")
    send(CONCRETO, older, FOSIL)
    wine = bottle("Concreto Malbec", producer="Familia Zuccardi")

    def found(**options):
        shops = unread_of_alert(Alert(wine=wine, **options), country="", now=timezone.now())
        return [product.title for at_shop in shops for product in at_shop.products]

    assert found() == [CONCRETO]
    assert found(vintage_name="concreto malbec") == titles(wish=Wish("Zuccardi Concreto")) == [older, CONCRETO]
    assert found(merchant=shop("FR")) == []


def test_only_shops_that_count_for_the_reader_are_shown():
    send(CONCRETO)
    send(FOSIL, at="DE")
    shop("DE", delivers_to=["DE"])
    assert titles(shopper=Shopper(country="DE")) == [FOSIL, CONCRETO]
    assert titles(shopper=Shopper(country="FR")) == titles(shopper=Shopper(shop="p gb")) == [CONCRETO]
    assert titles(shopper=Shopper(country="FR", merchant_id="mch_de")) == [FOSIL]
    shop("DE", adds_wines=False)
    assert titles() == [CONCRETO]


@pytest.mark.parametrize("link", ["", "javascript://gb.example/%0Aalert(1)"])
def test_a_row_without_a_page_is_shown_only_if_we_have_downloaded_it(link):
    file = send(CONCRETO, link=link)
    assert titles() == []
    as_followed(file)
    [at_shop] = unread_of_search(SavedSearch("zuccardi"), Shopper(), now=timezone.now())
    assert [(product.title, product.url) for product in at_shop.products] == [(CONCRETO, "")]
    send(CONCRETO, FOSIL, link=link)  # before we notice, and stop following the shop
    assert titles() == []


def test_a_row_goes_when_it_sells_out_is_renamed_or_is_no_longer_confirmed():
    send(CONCRETO, FOSIL, days_ago=50)
    file = send(CONCRETO, FOSIL, days_ago=5)
    [at_shop] = unread_of_search(SavedSearch("fosil"), Shopper(), now=timezone.now())
    assert at_shop.products[0].note.startswith("last seen")
    assert (len(titles(days_later=54)), titles(days_later=56)) == (2, [])
    as_followed(file)
    assert (len(titles(days_later=1)), titles(days_later=3)) == (2, [])
    Listing.objects.filter(title=CONCRETO).update(price=None)
    record(FOSIL, "Catena Chardonnay 2021 Jeroboam")
    assert titles() == []


def test_the_job_adds_the_rows_of_webhooks_but_no_pasted_page_or_retired_wine(monkeypatch):
    monkeypatch.setattr(unread_index, "LISTINGS_AT_ONCE", 2)
    set_rates()
    record("shopify/0", "Zuccardi Aluvional Malbec 2019")
    Wine.objects.update(retired_at=timezone.now())
    record("shopify/1", "Zuccardi Aluvional Malbec 2019")
    record("page/7/a1", FOSIL)
    record("shopify/2", CONCRETO)
    run_job("unread-listings")
    assert (titles(), UnreadDocument.objects.count()) == ([CONCRETO], 3)
    Listing.objects.filter(title=CONCRETO).delete()
    run_job("unread-listings")
    assert UnreadDocument.objects.count() == 2


@pytest.mark.expensive
def test_an_operator_hides_a_row_also_in_an_earlier_release(client):
    glass = "Zuccardi wine glass"  # which we have set aside ourselves
    send(CONCRETO, FOSIL, glass)
    hidden = Listing.objects.exclude(title=FOSIL).values_list("pk", flat=True)
    staff(client, "view_listing", "change_listing")
    client.post(reverse("admin:pricing_listing_changelist"), {"action": "set_aside", "_selected_action": hidden})
    send(CONCRETO, FOSIL, glass, price=80)
    assert titles() == [FOSIL]
    Listing.objects.update(hidden_at=None)
    execute(import_module("pricing.migrations.0075_seventh_release").KEEP_HIDDEN)
    assert titles() == [FOSIL]


def test_an_import_indexes_all_its_rows_and_a_search_stops_counting(monkeypatch):
    monkeypatch.setattr(unread_index, "LISTINGS_AT_ONCE", 2)
    send(*(f"Zuccardi Malbec {year} Jeroboam" for year in range(2010, 2015)))
    monkeypatch.setattr(unread, "PRODUCTS_SHOWN", 2)
    [at_shop] = unread_of_search(SavedSearch("zuccardi"), Shopper(), now=timezone.now())
    assert (at_shop.summary.startswith("Shop GB lists 5 more"), len(at_shop.products)) == (True, 2)
    monkeypatch.setattr(unread, "MAX_COUNTED", 4)
    [at_shop] = unread_of_search(SavedSearch("zuccardi"), Shopper(), now=timezone.now())
    assert at_shop.summary.startswith("Shop GB lists at least 4 more")


@pytest.mark.expensive
def test_an_alert_that_covers_nothing_else_is_in_one_email_about_silence_and_in_none_about_prices():
    set_rates()
    offer(bottle("Catena Malbec"), 20, at="FR")
    offer(bottle("Massolino Barolo"), 50, at="DE")
    only_unread = [watch("zuccardi", 100), ask(100, of=bottle("Zuccardi Concreto Malbec"))]
    for text, owner in (("malbec", "alice"), ("quillfeather", "alice"), ("zuccardi", "bob")):
        watch(text, owner=owner)
    cut_off = watch("massolino")
    User.objects.filter(pk=person("bob").pk).update(country="US")
    emails()
    send(CONCRETO, FOSIL)
    send(CONCRETO, FOSIL, price=50)
    shop("GB", delivers_to=["GB"])
    assert (emails(), AnyOffer.objects.filter(merchant="mch_gb").exists()) == ([], False)

    last_read("DE", days_ago=13, failures=15)
    [email] = notices()
    assert email.subject == "3 of your alerts are getting no prices"
    for text in (email.body, email.alternatives[0].content):
        first, _, second = text.partition("These alerts find only products that we could not read")
        assert ("We can’t read Shop DE" in first, TWO_MORE in second, "£50" in text) == (True, True, False)
    told = set(Alert.objects.exclude(silence_emailed_at=None))
    assert told == {*only_unread, cut_off}
    assert notices() == []

    watch("fosil")
    emails()
    [email] = notices()
    assert "This alert finds only products" in email.body
    assert "no other shop" not in email.body
