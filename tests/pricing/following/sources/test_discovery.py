"""Which list an address has, whose shop it is, and how often it is read."""

import json
from datetime import timedelta
from io import StringIO

import pytest
from django.core.management import CommandError, call_command
from django.db import transaction
from django.utils import timezone

from alerts.models import Alert
from jobs.testing import run_pending
from pricing.following.shops.price_lists import alert_interval
from pricing.following.sources import services
from pricing.following.sources.scheduled_jobs import SEARCH_DELAY
from pricing.listings.identifying.wines import describe
from pricing.models import Merchant, PriceSource, Wine
from tests.helpers import cast
from tests.helpers.catalogues.importing import shelf
from tests.helpers.searches.shops import watch
from tests.helpers.sources.following import check, follow, found_in, preview, quoted, run_schedule
from tests.helpers.sources.markets import LIST, market

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.mark.parametrize(
    ("page", "status", "reason"),
    [(1, 429, "is busy"), (1, 430, "is busy"), (1, 403, "denied us"), (2, 403, "denied us"), (2, 404, "not found")],
)
def test_a_shop_that_is_busy_or_refuses_us_gets_no_further_request(site, page, status, reason):
    address = market(site, "", "20.00", "USD")
    site.shows(f"{LIST}{page}", status=status)
    assert reason in preview(address).error
    assert site.paths[-1] == f"{LIST}{page}"


def test_a_shop_that_denies_us_access_is_reported_with_the_next_step(site):
    error = preview(site.shows("/", status=403)).error
    assert error.startswith("The site denied us access (HTTP 403). Ask the shop to let us through")


def test_the_command_does_not_wait_for_hours(site):
    address = site.shows("/", status=429, headers={"Retry-After": "7200"})
    for reason in ("is busy", "read it again in 1 hour 59 minutes|read it again in 2 hours"):
        with pytest.raises(CommandError, match=reason):
            call_command("follow_shop", address, "--yes", stdout=StringIO())
    assert site.paths == ["/robots.txt", "/"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "start", ["\ufeff<!doctype html>", '<?xml version="1.0"?><html>', '<html><a href="/blog/wp-content/a.png">']
)
def test_a_shopify_shop_is_found_behind_an_odd_home_page_and_without_its_meta_file(site, start):
    market(site, "", "20.00", "")
    page = f'{start}<script>Shopify.currency = {{"active":"EUR"}}</script>'
    site.shows("/robots.txt", b"User-agent: *\nDisallow: /meta.json")
    source = preview(site.shows("/", page.encode(), headers={"Content-Type": "text/html"}))
    assert (source.error, found_in(source).counts.currency) == ("", "EUR")
    assert "/meta.json" not in site.paths


@pytest.mark.slow
@pytest.mark.parametrize(
    ("encoding", "charset"), [("cp1250", "; charset=windows-1250"), ("utf-8", ""), ("utf-16", "; charset=utf-8")]
)
def test_a_home_page_is_read_in_the_encoding_of_its_byte_order_mark_or_header(site, encoding, charset):
    market(site, "", "20.00", "USD")
    page = '<html><title>Vinotéka U Dvořáků</title><script>Shopify.currency = {"active":"USD"}</script>'
    follow(site.shows("/", page.encode(encoding), headers={"Content-Type": f"text/html{charset}"}))
    assert Merchant.objects.get().name == "Vinotéka U Dvořáků"


def woocommerce(site, folder, api):
    product = {"id": 1, "name": "Cuvée 1 2019", "prices": {"price": "2000", "currency_code": "EUR"}}
    product["is_password_protected"] = False
    query = "per_page=100&page=1&orderby=id&order=asc&catalog_visibility=catalog"
    path = f"{api}wc/store/v1/products{'&' if '?' in api else '?'}{query}"
    site.shows(path, json.dumps([product]).encode(), headers={"X-WP-TotalPages": "1"})
    return site.shows(folder, f'<html><link href="{api}" rel="https://api.w.org/">'.encode())


def test_woocommerce_is_found_with_plain_permalinks_and_without_asking_for_shopify(site):
    assert preview(woocommerce(site, "/", "/index.php?rest_route=/")).kind == "woocommerce"
    assert len(site.paths) == 3


@pytest.mark.slow
def test_shops_in_folders_of_one_host_are_separate_but_languages_are_not(site):
    for folder in ("/north", "/south"):
        follow(woocommerce(site, folder, f"{folder}/wp-json/"))
    assert Merchant.objects.count() == 2
    assert "already follow" in preview(woocommerce(site, "/de/north", "/de/north/wp-json/")).error


@pytest.mark.slow
def test_a_stopped_shop_that_is_added_again_may_have_another_system(site):
    shelf(1)
    old = follow(woocommerce(site, "/", "/wp-json/"))
    services.stop(source=old, now=timezone.now())
    check(old)
    new = follow(market(site, "", "30.00", "GBP"))
    assert (new.kind, new.merchant, quoted()) == ("shopify", old.merchant, {"wn_1": "30.00 GBP"})


@pytest.mark.expensive
def test_feeds_on_one_host_are_separate_shops_unless_they_have_the_same_links(site):
    def feed(path, shop):
        return site.shows(path, f"id,name,price,link\n1,Cuvée 1 2019,20.00 EUR,{site.url(shop)}/1\n".encode())

    shelf(1)
    sources = [follow(feed(f"/{shop}/feed.csv", f"/{shop}")) for shop in "abc"]
    assert len({source.merchant.name for source in sources}) == 3
    assert preview(feed("/b/other.csv", "/b")).error == f"You already follow this shop as {sources[1]}."


def test_an_international_address_is_stored_in_ascii():
    assert services.read_address("müller.example/rosé") == "https://xn--mller-kva.example/ros%C3%A9"


@pytest.mark.expensive
def test_a_shop_is_read_early_only_while_one_of_its_wines_has_an_alert(site):
    shelf(2)
    source = follow(market(site, "", "20.00", "USD"))
    assert source.early_at == source.checked_at + timedelta(hours=2)
    market(site, "", "18.00", "USD")
    cast.alert(wine=Wine.objects.get(pk="wn_2"))
    alert = cast.alert(wine=Wine.objects.get(pk="wn_1"))
    run_schedule()
    assert quoted() == {"wn_1": "20.00 USD"}, "it is too soon"
    PriceSource.objects.update(early_at=timezone.now())
    Alert.objects.filter(pk=alert.pk).update(state=Alert.State.PAUSED)
    run_schedule()
    assert quoted() == {"wn_1": "20.00 USD"}
    Alert.objects.update(state=Alert.State.ARMED)
    run_schedule()
    assert quoted() == {"wn_1": "18.00 USD"}


@pytest.mark.expensive
def test_a_search_has_its_shop_read_early_but_later_than_an_alert_for_a_wine(site):
    def read_if_early_since(delay):
        run_pending()
        PriceSource.objects.update(early_at=timezone.now() - delay)
        run_schedule()
        return quoted()["wn_1"]

    shelf(1)
    with transaction.atomic():
        describe(wines=Wine.objects.all(), now=timezone.now())
    follow(market(site, "", "20.00", "USD"))
    market(site, "", "18.00", "USD")
    watch("barolo")
    assert read_if_early_since(SEARCH_DELAY) == "20.00 USD"
    assert PriceSource.objects.get().early_at > timezone.now() - SEARCH_DELAY, "other shops are compared first"
    watch(Wine.objects.get().name, 5)
    assert read_if_early_since(timedelta(0)) == "20.00 USD"
    assert read_if_early_since(SEARCH_DELAY) == "18.00 USD"


def test_a_long_list_is_read_less_often():
    assert alert_interval(100) == timedelta(hours=8)
