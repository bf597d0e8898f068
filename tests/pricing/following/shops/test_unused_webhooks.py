"""A webhook from a copy of a shop, or for another market, changes no offer. It asks for the list instead."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.core import mail
from django.db import transaction
from django.utils import timezone

from jobs.models import DeadLetter
from jobs.testing import published, run_job
from pricing.events import CHECK_SOURCE
from pricing.following.shops.woocommerce.addresses import SENDER, find_other_sender
from pricing.following.sources import services
from pricing.freshness.missing_prices import find_missing_prices
from pricing.hooks import reprocess_webhook
from pricing.models import AnyOffer, CatalogueSettings, Merchant, PriceSource, RawBody, ShopRhythm, Wine
from tests.helpers import cast
from tests.helpers.model_shops.products import ShopWine, simple
from tests.helpers.model_shops.shopify import MAIN_MARKET, Market, ShopifyShop
from tests.helpers.model_shops.woocommerce import WooCommerceShop
from tests.helpers.pricing.admin import staff

BOTTLE = ShopWine(1)
ROUTE = "/wc/store/v1/products"
BRITISH = MAIN_MARKET.about | {"currency": "GBP"}


def with_database(test):
    return pytest.mark.slow(pytest.mark.django_db(transaction=True)(test))


def followed(site, system=WooCommerceShop, **options):
    shop = system(site, [simple(11, 1, 30)], **options)
    shop.follow()
    return shop


def reprice(shop, price):
    """Returns our answer to the webhook."""
    [product] = shop.products
    product.variants[0].regular = Decimal(price)
    return shop.report_product(product)


def count_readings():
    return len(published(CHECK_SOURCE))


@pytest.mark.parametrize(
    ("api", "sender", "expected"),
    [
        ("https://shop.example/wp-json", "https://shop.example/", ""),
        ("https://shop.example/wp-json", "http://WWW.shop.example:80", ""),
        ("http://www.shop.example/wp-json", "https://shop.example/", ""),
        ("https://shop.example/wp-json", "", ""),
        ("https://shop.example/api", "https://shop.example/", ""),
        ("https://shop.example/wine/wp-json", "https://shop.example/wine/", ""),
        ("https://shop.example/wine/index.php/wp-json", "https://shop.example/wine/", ""),
        ("https://shop.example/wine/index.php?rest_route=", "https://shop.example/wine/", ""),
        ("https://shop.example/wine/?rest_route=", "https://shop.example/wine/", ""),
        ("https://xn--sd-xka.example/wp-json", "https://süd.example/".encode().decode("latin-1"), ""),
        ("https://shop.example/wp-json", "https://staging.shop.example/", "staging.shop.example"),
        ("https://shop.example/wp-json", "https://shop.example/qa/", "shop.example/qa"),
        ("https://shop.example/wp-json", "https://shop.example:8443/", "shop.example:8443"),
        ("https://shop.example/wine/wp-json", "https://shop.example/", "shop.example"),
        ("https://shop.example/wp-json", "https://user:password@copy.example/", "copy.example"),
        ("https://shop.example/wp-json", "https://[copy\0", "https://[copy\ufffd"),
    ],
)
def test_a_sender_is_the_shop_if_it_has_the_host_and_folder_of_its_list(api, sender, expected):
    assert find_other_sender({SENDER: sender}, list_url=api + ROUTE) == expected


@with_database
def test_a_copy_changes_no_offer_and_its_address_is_on_the_shops_page(site, client):
    shop = followed(site, tax_factor="1.2")
    cast.alert(35, wine=Wine.objects.get())
    shop.settle()
    copy = shop.make_copy("https://staging.example/wine/")
    mail.outbox = []

    answer = reprice(copy, 9)
    assert (answer["ignored"], shop.offers()) == ("other prices", {BOTTLE: 36})
    copy.report_deletion(copy.products[0])
    copy.report_creation(simple(12, 2, 20))
    copy.send("product.updated", {"id": "unreadable"})
    assert shop.offers() == {BOTTLE: 36}
    shop.settle()
    assert (mail.outbox, Wine.objects.count(), DeadLetter.objects.count()) == ([], 1, 0)

    staff(client, "view_pricesource")
    page = f"/shops/merchants/{shop.merchant.pk}"
    assert "<strong>staging.example/wine</strong>" in client.get(page).text
    PriceSource.objects.update(unused_webhook_at=timezone.now() - timedelta(days=7))
    assert "staging.example" not in client.get(page).text


@with_database
def test_a_webhook_counts_if_it_names_the_shop_or_nobody_or_we_no_longer_follow_the_shop(site):
    shop = followed(site, tax_factor="1.2")
    reprice(shop, 20)
    shop.settle()
    assert shop.offers() == {BOTTLE: 24}

    shop.address = None
    reprice(shop, 25)
    shop.settle()
    assert shop.offers() == {BOTTLE: 30}

    shop.address = "https://moved.example/"
    services.pause(source=shop.source, now=timezone.now())
    reprice(shop, 15)
    assert shop.offers() == {BOTTLE: 30}

    services.remove(source=shop.source, now=timezone.now())
    assert reprice(shop, 10)["results"][0]["reason"] == "shop not followed"


@with_database
def test_a_shop_with_a_second_name_loses_no_change_even_to_a_cache(site):
    shop = followed(site)
    shop.address = "https://second-name.example/"
    reprice(shop, 25)
    shop.settle()
    assert shop.offers() == {BOTTLE: 25}

    shop.pass_minutes(25)
    with shop.cached_list():
        reprice(shop, 20)
        shop.pass_minutes(5)
    assert shop.offers() == {BOTTLE: 25}
    shop.pass_minutes(30)
    assert shop.offers() == {BOTTLE: 20}

    readings = count_readings()
    shop.pass_minutes(60)
    assert count_readings() == readings


@with_database
def test_a_busy_copy_causes_few_readings_and_delays_none_that_the_shop_needs(site):
    shop = followed(site, tax_factor="1.2")
    copy = shop.make_copy()
    before = count_readings()
    for price in (10, 11, 12):
        reprice(copy, price)
        shop.pass_minutes(9)
    assert count_readings() == before + 1

    shop.has_location = False
    reprice(shop, 20)
    shop.settle()
    assert (shop.offers(), count_readings()) == ({BOTTLE: 24}, before + 1)

    CatalogueSettings.objects.update(rows=1_200)
    shop.pass_minutes(30)
    assert count_readings() == before + 1
    shop.pass_minutes(5)
    assert count_readings() == before + 2


@with_database
def test_unused_webhooks_raise_no_alarm_and_keep_no_offer_from_lapsing(site):
    shop = followed(site)
    reprice(shop, 25)
    long_ago = timezone.now() - timedelta(days=8)
    ShopRhythm.objects.update(since=long_ago - timedelta(days=60), last_at=long_ago)
    assert len(find_missing_prices(timezone.now())) == 1

    reprice(shop.make_copy(), 9)
    assert find_missing_prices(timezone.now()) == []

    PriceSource.objects.update(failures=20, succeeded_at=long_ago)
    AnyOffer.objects.update(seen_at=long_ago)
    run_job("unconfirmed-offers")
    assert shop.offers() == {}


@with_database
def test_one_webhook_of_a_copy_does_not_hide_for_good_that_those_of_the_shop_have_stopped(site):
    shop = followed(site)
    reprice(shop, 25)
    reprice(shop.make_copy(), 9)
    long_ago = timezone.now() - timedelta(days=8)
    ShopRhythm.objects.update(since=long_ago - timedelta(days=60), last_at=long_ago)
    PriceSource.objects.update(unused_webhook_at=long_ago + timedelta(days=5))
    [condition] = find_missing_prices(timezone.now())
    assert "3 d" in condition.summary


@with_database
def test_a_stored_webhook_of_a_copy_changes_no_offer_when_it_is_processed_again(site):
    shop = followed(site, tax_factor="1.2")
    reprice(shop.make_copy(), 9)
    dead_letter = DeadLetter(attributes={"raw_body": str(RawBody.objects.get().pk)})
    with transaction.atomic():
        reprocess_webhook(dead_letter, timezone.now())
    assert shop.offers() == {BOTTLE: 36}


@with_database
@pytest.mark.parametrize(
    ("market", "name"),
    [
        (Market(folder="/en-ca", surcharge=13), "/en-ca"),
        (Market(country="EC", surcharge=13), "EC"),
        (Market(surcharge=13, about=BRITISH), "USD"),
        (Market(surcharge=13, about={"domain": "main.example"}), "127.0.0.1"),
    ],
)
def test_another_market_gets_its_prices_from_its_list(site, client, market, name):
    shop = followed(site, ShopifyShop, market=market)
    reprice(shop, 20)
    assert shop.offers() == {BOTTLE: 43}
    shop.settle()
    assert shop.offers() == {BOTTLE: 33}

    staff(client, "view_pricesource")
    assert f"list is for <strong>{name}</strong>" in client.get(f"/shops/merchants/{shop.merchant.pk}").text


@with_database
@pytest.mark.parametrize("market", [MAIN_MARKET, Market(country=""), Market(folder="/fr"), Market(about={})])
@pytest.mark.cases(2)
def test_the_main_market_gets_its_prices_from_webhooks(site, market):
    shop = followed(site, ShopifyShop, market=market)
    reprice(shop, 20)
    assert shop.offers() == {BOTTLE: 20}


@with_database
def test_another_market_keeps_its_currency_if_the_merchant_gets_that_of_the_main_market(site):
    shop = followed(site, ShopifyShop, market=Market(folder="/en-us", about=BRITISH))
    Merchant.objects.update(currency="GBP")
    shop.market = shop.market._replace(about={})  # /meta.json may fail
    reprice(shop, 20)
    shop.settle()
    assert shop.offers() == {BOTTLE: 20}


@with_database
@pytest.mark.parametrize(
    ("market", "before_check", "after_check"),
    [(MAIN_MARKET, True, True), (Market(folder="/en-ca"), False, False), (Market(about=BRITISH), True, False)],
)
@pytest.mark.cases(1)
def test_the_upgrade_finds_the_market_of_a_shop_that_was_followed_before(site, market, before_check, after_check):
    shop = followed(site, ShopifyShop, market=market)
    PriceSource.objects.update(stated={"currency": "USD"})
    assert ("ignored" not in reprice(shop, 25)) == before_check
    run_job("shopify-markets")
    shop.settle()
    assert ("ignored" not in reprice(shop, 20)) == after_check
