"""Each wait for a shop's list ends, and a list from the shop's cache undoes no webhook."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.core.management import call_command
from django.utils import timezone

from jobs.testing import published
from pricing.events import CHECK_SOURCE
from pricing.feeds import arrivals
from pricing.following.sources import services
from pricing.models import AnyOffer, CatalogueSettings, Listing, ListWait, Merchant
from tests.helpers import cast
from tests.helpers.model_shops.products import ShopWine, simple, with_sizes
from tests.helpers.model_shops.shopify import ShopifyShop
from tests.helpers.model_shops.woocommerce import WooCommerceShop
from tests.helpers.released.upgraded_site import send_price

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
BOTTLE = ShopWine(1)


def followed(site, *products, system=WooCommerceShop, **options):
    shop = system(site, list(products), **options)
    shop.follow()
    shop.has_location = False
    CatalogueSettings.objects.update(smallest_share=1)
    return shop


def reprice(shop, product, price):
    product.variants[0].regular = Decimal(price)
    shop.report_variant(product, product.variants[0])


def count_unanswered():
    return ListWait.objects.filter(is_unanswered=True).count()


def test_a_failed_reading_is_repeated_within_minutes(site):
    shop = followed(site, wine := simple(11, 1, 30))
    with shop.failing_list():
        reprice(shop, wine, 22)
        shop.settle()
        for _ in range(2):
            shop.pass_minutes(3)
    assert (shop.offers(), shop.source.failures) == ({}, 2)
    shop.pass_minutes(5)
    assert (shop.offers(), count_unanswered()) == (shop.best_prices(), 0)


def test_the_waits_of_a_shop_outlast_a_pause_and_end_when_it_is_removed(site):
    shop = followed(site, wine := simple(11, 1, 30))
    services.pause(source=shop.source, now=timezone.now())
    reprice(shop, wine, 25)
    shop.pass_minutes(0)
    assert count_unanswered() == 1

    services.remove(source=shop.source, now=timezone.now())
    shop.pass_minutes(0)
    assert not ListWait.objects.exists()


@pytest.mark.expensive
def test_a_doubt_is_answered_although_the_list_before_it_was_the_same(site):
    shop = followed(site, simple(12, 2, 40))
    shop.products.append(new := simple(11, 1, 30))
    with shop.reading():
        shop.report_product(new)
    assert shop.offers() == shop.best_prices()


@pytest.mark.parametrize("system", [WooCommerceShop, pytest.param(ShopifyShop, marks=pytest.mark.expensive)])
def test_a_cached_list_undoes_no_webhook_and_is_read_again(site, system):
    cut, sold, deleted, unreported = (simple(10 + number, number, 30) for number in range(1, 5))
    shop = followed(site, cut, sold, deleted, unreported, system=system)
    unreported.variants[0].regular = Decimal(35)
    with shop.cached_list():
        reprice(shop, cut, 25)  # $30 looks like this price with VAT
        sold.variants[0].stock = 0
        shop.report_product(sold)
        shop.products.remove(deleted)
        shop.report_deletion(deleted)
        shop.check()
    assert (shop.offers().keys(), shop.offers()[ShopWine(4)]) == ({BOTTLE, ShopWine(4)}, 35)
    shop.pass_minutes(5)
    assert (shop.offers(), count_unanswered()) == (shop.best_prices(), 0)


@pytest.mark.expensive
def test_after_a_quarter_of_an_hour_we_believe_the_list_and_stop_reading_it(site):
    shop = followed(site, wine := simple(11, 1, 30))
    shop.report_deletion(wine)
    shop.check()
    shop.pass_minutes(10)
    assert shop.offers() == {}
    shop.pass_minutes(5)
    requests = len(site.requests)
    shop.pass_minutes(5)
    assert (shop.offers(), len(site.requests)) == ({BOTTLE: 30}, requests)


@pytest.mark.parametrize("listed", ["61.20", pytest.param("85.20", marks=pytest.mark.expensive)])
def test_a_waiting_price_is_no_evidence_of_vat(site, listed):
    shop = followed(site, wine := simple(11, 1, 68))
    reprice(shop, wine, 71)
    wine.variants[0].regular = Decimal(listed)
    shop.settle()
    assert AnyOffer.objects.values_list("price_usd", "tax").get() == (Decimal(listed), "")


@pytest.mark.expensive
def test_a_draft_does_not_return_at_the_price_that_a_waiting_one_has_replaced(site):
    shop = followed(site, wine := with_sizes(20, 1, 30, 60))
    reprice(shop, wine, 37)
    for wine.status in ("draft", "publish"):
        shop.report_product(wine)
    assert BOTTLE not in shop.offers()
    shop.settle()
    shop.pass_minutes(15)
    assert shop.offers() == shop.best_prices()


def test_a_complete_list_ends_an_offer_that_has_outlived_its_listing_but_none_from_the_api(site):
    shop = followed(site, wine := simple(11, 1, 30))
    sent = cast.price("50", at=shop.merchant, of=cast.wine("9", name="Cuvée 9", vintage=2019))
    with shop.late_webhooks():
        wine.year = 2020
        shop.report_product(wine)
        AnyOffer.objects.exclude(wine=sent.wine_id).update(seen_at=timezone.now())  # as an import confirms it
    assert BOTTLE in shop.offers()
    shop.check()
    assert shop.offers() == {ShopWine(1, year=2020): 30, ShopWine(9): 50}


def test_a_doubt_that_is_stored_without_a_wait_is_settled_by_the_next_list(site):
    shop = followed(site, wine := simple(11, 1, 45), tax_factor="1.2")
    wine.variants[0].regular = Decimal(35)
    Listing.objects.update(shown_price=None, price_digest=None)
    shop.check()
    assert shop.offers() == {BOTTLE: 42}


def test_a_product_that_was_restored_before_its_deletion_reached_us_stays(site):
    shop = followed(site, wine := simple(11, 1, 30))
    with shop.late_webhooks():
        shop.report_deletion(wine)
        shop.report_restoring(wine)
    shop.settle()
    assert shop.offers() == {BOTTLE: 30}


def test_a_webhook_that_only_another_has_overtaken_causes_no_reading(site):
    shop = followed(site, wine := simple(11, 1, 30), system=ShopifyShop)
    earlier = shop.document(wine)
    sent_at = {"X-Shopify-Triggered-At": timezone.now().isoformat()}
    reprice(shop, wine, 25)
    readings = len(published(CHECK_SOURCE))
    shop.send("products/update", earlier, **sent_at)
    shop.pass_minutes(5)
    assert (shop.offers(), len(published(CHECK_SOURCE))) == ({BOTTLE: 25}, readings)


def test_a_waiting_price_does_not_bring_back_what_a_newer_export_has_sold_out(site):
    shop = followed(site, simple(12, 2, 40))
    with shop.failing_list(403):
        shop.products.append(wine := simple(11, 1, 30))
        shop.report_product(wine)
        wine.variants[0].stock = 0
        shop.send_export()
        shop.pass_minutes(30)
        assert BOTTLE not in shop.offers()
    shop.pass_minutes(10)
    assert (shop.offers(), ListWait.objects.count()) == (shop.best_prices(), 0)


@pytest.mark.parametrize(("days_ago", "stays"), [(0, True), pytest.param(2, False, marks=pytest.mark.expensive)])
def test_an_upgrade_ends_the_last_vintage_of_a_product_unless_the_api_may_have_sent_it(site, days_ago, stays):
    shop = followed(site, wine := simple(11, 1, 30))
    last_vintage = Listing.objects.get().wine_id
    wine.year = 2020
    shop.check()
    send_price(shop.merchant.pk, last_vintage, 35)
    arrivals.record_arrival(merchant=shop.merchant, system=arrivals.API, now=timezone.now() - timedelta(days=days_ago))
    call_command("run_job", "outlived-offers")
    assert (BOTTLE in shop.offers()) == stays


@pytest.mark.parametrize(
    ("options", "stated_in"),
    [({"suffix": "ex VAT"}, None), ({}, Merchant), ({}, CatalogueSettings)],
)
def test_a_list_leaves_a_true_without_vat(site, options, stated_in):
    shop = WooCommerceShop(site, [wine := simple(11, 1, 30), simple(12, 2, 48)], **options)
    CatalogueSettings.objects.create(merchant=shop.merchant)
    if stated_in:
        stated_in.objects.update(tax="excluded")
    shop.follow()
    reprice(shop, wine, 36)
    shop.check()
    assert AnyOffer.objects.get(price_usd=shop.shown(Decimal(36))).tax == "excluded"


def test_a_product_that_is_restored_without_its_vat_returns_with_the_next_list(site):
    shop = followed(site, wine := simple(11, 1, 25), tax_factor="1.2")
    shop.report_deletion(wine)
    shop.report_restoring(wine)
    shop.settle()
    assert shop.offers() == {BOTTLE: 30}


def test_so_do_the_variations_of_a_restored_product_whose_webhooks_our_list_has_overtaken(site):
    shop = followed(site, wine := with_sizes(20, 1, 25, 50, shared_stock=2), tax_factor="1.2")
    shop.report_product(wine)
    shop.pass_minutes(15)
    with shop.late_webhooks():
        shop.report_deletion(wine)
        shop.report_restoring(wine)
        shop.check()
    shop.settle()
    assert shop.offers() == {BOTTLE: 30, ShopWine(1, 1500): 60}
