"""The currency and the market of a Shopify shop are those of its prices, at every read."""

import json
from datetime import timedelta

import pytest
from django.utils import timezone

from pricing.feeds.credentials import create_key
from pricing.following.sources import shop_facts
from pricing.models import AnyOffer, Merchant, PriceSource
from tests.helpers.catalogues.importing import shelf
from tests.helpers.sources.following import check, follow, found_in, preview, quoted
from tests.helpers.sources.markets import LIST, market

pytestmark = pytest.mark.django_db(transaction=True)


def about(site, **facts):
    site.shows("/meta.json", json.dumps({"name": "Quay Wines", **facts}).encode())


@pytest.fixture(autouse=True)
def _wine():
    shelf(1)


@pytest.mark.slow
@pytest.mark.parametrize("folder", ["/en-ca", "/en-world"])
def test_a_market_has_its_own_prices_currency_and_links(site, folder):
    market(site, "", "30.00", "GBP")
    about(site, currency="GBP")
    source = check(follow(market(site, folder, "52.00", "CAD")))
    assert (source.error, source.note, quoted()) == ("", "", {"wn_1": "52.00 CAD"})
    assert (AnyOffer.objects.get().url, source.stated["market"]) == (site.url(f"{folder}/products/one"), folder)

    for path in ("", f"{LIST}1", f"{LIST}2"):  # the market is closed
        site.shows(f"{folder}{path}", status=302, headers={"Location": path or "/"})
    assert f"not those of {folder}." in check(source).note
    assert quoted() == {"wn_1": "30.00 GBP"}


@pytest.mark.slow
def test_the_preview_says_if_the_entered_market_leads_to_another(site):
    market(site, "", "30.00", "GBP")
    address = site.shows("/en-world", status=302, headers={"Location": "/"})
    assert "not those of /en-world." in preview(address).note


@pytest.mark.slow
def test_a_shop_that_is_stored_with_the_list_of_another_market_says_so(site):
    source = follow(market(site, "", "30.00", "GBP"))
    PriceSource.objects.update(address=market(site, "/en-world", "43.00", "GBP"))
    assert "not those of /en-world." in check(source).note


@pytest.mark.slow
def test_a_short_address_of_a_collection_is_no_market(site):
    about(site, currency="GBP")
    market(site, "/collections/en-primeur", "30.00", "GBP")
    source = follow(site.shows("/en-primeur", status=301, headers={"Location": "/collections/en-primeur"}))
    assert (source.note, source.stated["market"], quoted()) == ("", "", {"wn_1": "30.00 GBP"})


@pytest.mark.slow
def test_a_market_without_a_currency_does_not_get_that_of_the_main_market(site):
    about(site, currency="GBP")
    found = found_in(preview(market(site, "/en-ca", "52.00", "")))
    assert (found.rows, found.needs_currency, found.counts.currency) == (1, True, "")


@pytest.mark.slow
@pytest.mark.parametrize("price", ["40.00", "30.00"])
def test_a_new_currency_counts_with_the_first_list_in_it(site, price):
    source = follow(market(site, "", "40.00", "USD"))
    market(site, "", price, "CHF")
    check(source)
    assert quoted() == {"wn_1": f"{price} CHF"}


@pytest.mark.slow
def test_a_list_is_read_again_if_the_currency_changes_meanwhile(site):
    source = follow(market(site, "", "40.00", "USD"))
    site.answers[f"{LIST}2"].before = lambda: market(site, "", "30.00", "GBP")
    check(source)
    assert quoted() == {"wn_1": "30.00 GBP"}


@pytest.mark.slow
def test_a_shop_of_an_earlier_release_gets_the_currency_of_its_list(site):
    source = follow(market(site, "", "30.00", "GBP"))
    PriceSource.objects.update(stated=None)
    Merchant.objects.update(currency="USD")
    check(source)
    assert quoted() == {"wn_1": "30.00 GBP"}


@pytest.mark.slow
def test_no_price_is_imported_while_the_currency_is_in_doubt(site):
    source = follow(market(site, "", "40.00", "USD"))
    market(site, "", "30.00", "")
    assert "no longer says which currency" in check(source).error
    market(site, "", "30.00", "USD")
    about(site, currency="GBP")
    assert "both GBP and USD" in check(source).error
    assert quoted() == {"wn_1": "40.00 USD"}
    market(site, "", "30.00", "USD", cookie="GBP")
    assert (check(source).error, quoted()) == ("", {"wn_1": "30.00 GBP"})


@pytest.mark.slow
def test_the_currency_of_a_merchant_that_sends_prices_is_not_changed(site):
    source = follow(market(site, "", "40.00", "USD"))
    create_key(merchant=source.merchant, note="", now=timezone.now() - timedelta(days=1))
    market(site, "", "30.00", "GBP")
    assert "also sends us prices in USD" in check(source).error
    assert (Merchant.objects.get().currency, quoted()) == ("USD", {"wn_1": "40.00 USD"})


@pytest.mark.expensive
def test_countries_follow_the_shop_until_an_operator_changes_them(site):
    def countries():
        return Merchant.objects.values_list("country", "delivers_to").get()

    about(site, country="GB", ships_to_countries=["IE", "GB", "??"])
    source = follow(market(site, "", "30.00", "GBP"))
    assert countries() == ("GB", ["GB", "IE"])
    about(site, country="IE", ships_to_countries=["*", "IE"])
    check(source)
    assert countries() == ("IE", [])
    Merchant.objects.update(country="FR", delivers_to=["FR"])
    about(site, country="GB", ships_to_countries=["GB"])
    check(source)
    assert countries() == ("FR", ["FR"])


def test_a_domain_hints_at_the_country():
    hints = [shop_facts.complete({}, {}, website=f"https://shop.{end}") for end in ("co.uk", "de", "io", "eu", "com")]
    assert hints == [{"country": "GB"}, {"country": "DE"}, {}, {}, {}]
    assert shop_facts.complete({"country": "AT"}, {}, website="https://shop.de") == {"country": "AT"}
