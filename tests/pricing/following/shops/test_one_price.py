"""A shop's product is one listing, at the price that visitors see, whether a list, a webhook or an export brings it."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.core import mail
from django.db import connection
from django.db.models import F

from jobs.testing import published
from pricing.catalogues.reports import report
from pricing.events import CHECK_PRODUCTS
from pricing.models import AnyOffer, CatalogueSettings, Listing, Merchant, Wine
from tests.helpers import cast
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.model_shops.products import ShopWine, simple, with_sizes
from tests.helpers.model_shops.shopify import ShopifyShop
from tests.helpers.model_shops.woocommerce import WooCommerceShop

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
BOTTLE, MAGNUM = ShopWine(1, 750), ShopWine(1, 1500)
both_systems = pytest.mark.parametrize("system", [WooCommerceShop, ShopifyShop])


def watch(shop, target, **fields):
    shop.settle()
    cast.alert(target, wine=Wine.objects.get(name__endswith=" 1", size_ml=750), **fields)


def subjects(shop):
    shop.settle()
    return [email.subject for email in mail.outbox]


def put_on_sale(shop, product, price):
    product.variants[0].sale = price and Decimal(price)
    return shop.report_variant(product, product.variants[0])


def sell_out(shop, product):
    product.variants[0].stock = 0
    return shop.report_product(product)


@both_systems
def test_no_copy_from_an_export_takes_over_but_another_product_of_the_wine_does(site, system):
    wine, other = simple(11, 1, 45), simple(12, 1, 50)
    wine.variants[0].sale = Decimal(35)
    shop = system(site, [wine, other])
    shop.send_export()
    if system is WooCommerceShop:
        shop.follow()
    put_on_sale(shop, wine, None)
    watch(shop, "38")
    [result] = sell_out(shop, wine)["results"]
    assert result["listing"] in ("woocommerce/11", "shopify/11/111")
    assert (shop.offers(), subjects(shop), Listing.objects.count()) == ({BOTTLE: 50}, [], 2)


@both_systems
def test_a_report_names_a_joined_listing_by_the_id_of_the_export(site, system):
    shop = system(site, [simple(11, 1, 45), simple(13, 2, 50)])
    CatalogueSettings.objects.create(merchant=shop.merchant, smallest_share=1)
    shop.report_product(shop.products[0])
    shop.send_export()
    shop.report_product(shop.products.pop(0))
    assert report.as_json(shop.send_export())["absent_listings"] in (["11"], ["sku-11"])


def test_no_row_of_another_price_list_takes_over_from_a_webhook(site):
    shop = ShopifyShop(site, [wine := simple(11, 1, 45)])
    taken(shop.merchant, csv(f"A1,{wine.name},75cl,2019,35,USD"))
    shop.report_product(wine)
    sell_out(shop, wine)
    assert shop.offers() == {}


def test_a_purchase_of_the_dearer_product_leaves_the_cheaper_one_on_offer(site):
    shop = ShopifyShop(site, [simple(11, 1, 30), simple(12, 1, 40)])
    for product in shop.products:
        shop.report_product(product)
    assert shop.offers() == {BOTTLE: 30}


def test_a_product_that_was_deleted_without_a_webhook_stops_setting_the_price(site):
    shop = ShopifyShop(site, [simple(11, 1, 30), simple(13, 2, 20)])
    shop.report_product(shop.products[0])
    shop.products[0] = again = simple(12, 1, 45)
    shop.send_export()
    shop.report_product(again)
    assert shop.offers()[BOTTLE] == 45


def test_a_product_of_which_we_have_not_heard_for_a_week_does_not_set_the_price(site):
    shop = ShopifyShop(site, [old := simple(11, 1, 30), new := simple(12, 1, 45)])
    shop.report_product(old)
    Listing.objects.update(occurred_at=F("occurred_at") - timedelta(days=8))
    shop.report_product(new)
    assert shop.offers() == {BOTTLE: 45}


def test_a_held_price_of_one_product_does_not_replace_that_of_another(site):
    shop = ShopifyShop(site, [mistyped := simple(11, 1, 40), wine := simple(12, 1, 40)])
    shop.report_product(mistyped)
    assert put_on_sale(shop, mistyped, 3)["results"][0]["reason"] == "held"
    put_on_sale(shop, wine, 35)
    assert shop.offers() == {BOTTLE: 35}


def test_shopify_variants_that_swap_their_skus_keep_their_listings(site):
    shop = ShopifyShop(site, [first := simple(11, 1, 30), second := simple(13, 2, 20)])
    shop.send_export()
    for product in shop.products:
        shop.report_product(product)
    header, *rows = shop.export_rows()
    rows[0][6], rows[1][6] = rows[1][6], rows[0][6]
    shop.export_rows = lambda: [header, *rows]
    shop.send_export()
    shop.report_deletion(first)
    assert (shop.offers(), Listing.objects.count()) == ({ShopWine(second.cuvee, 750): 20}, 2)


def test_an_exported_shopify_variant_follows_a_new_handle_and_ends_when_it_is_removed(site):
    shop = ShopifyShop(site, [wine := simple(11, 1, 35), sized := with_sizes(20, 2, 30, 60)])
    shop.send_export()
    wine.variants[0].regular = Decimal(45)
    shop.send_now("products/update", shop.document(wine) | {"handle": "renamed"})
    sized.variants.pop()
    shop.report_product(sized)
    assert (shop.offers(), Listing.objects.count()) == ({BOTTLE: 45, ShopWine(2, 750): 30}, 3)


def test_a_shopify_product_with_the_handle_and_sku_of_a_deleted_one_is_one_listing(site):
    shop = ShopifyShop(site, [old := simple(11, 1, 45)])
    shop.send_export()
    shop.report_product(old)
    shop.report_deletion(old)
    again = shop.document(old) | {"id": 77}
    shop.send_now("products/create", again)
    shop.send_export()
    assert list(Listing.objects.values_list("source_id", "system_id")) == [("sku-11", "shopify/77/111")]


def test_a_webhook_without_vat_makes_us_ask_once_and_a_real_drop_arrives(site):
    shop = WooCommerceShop(site, [wine := simple(11, 1, 25), other := simple(12, 2, 10)], tax_factor="1.2")
    shop.follow()
    shop.has_location = False
    watch(shop, "28")
    answers = [shop.report_product(product)["results"][0]["reason"] for product in (wine, other, wine)]
    assert answers == ["asking the shop"] * 3
    assert (subjects(shop), len(published(CHECK_PRODUCTS))) == ([], 1)
    shop.pass_minutes(15)  # until then, the list’s $30 may be from before a cut to $25
    assert (shop.offers(), subjects(shop)) == (shop.best_prices(), [])

    put_on_sale(shop, wine, 20)
    [subject] = subjects(shop)
    assert "$24.00" in subject


def test_a_doubt_that_arises_during_a_check_gets_another(site):
    shop = WooCommerceShop(site, [wine := simple(11, 1, 25)], tax_factor="1.2")
    shop.follow()
    shop.has_location = False
    [page] = [path for path in site.answers if "catalog" in path]
    stale = site.answers[page]
    stale.before = lambda: run_and_disconnect(put_on_sale, shop, wine, 20)
    site.first[page] = [stale]
    shop.publish_list = lambda: None
    wine.variants[0].sale = Decimal(20)
    WooCommerceShop.publish_list(shop)
    shop.check()
    assert (shop.offers(), shop.source.asked_at) == ({BOTTLE: 24}, None)


def run_and_disconnect(function, *arguments):
    try:
        function(*arguments)
    finally:
        connection.close()


def test_webhooks_and_exports_keep_the_terms_that_the_shop_shows_beside_its_prices(site):
    shop = WooCommerceShop(site, [with_sizes(20, 1, 30, 60)], suffix="in bond")
    shop.follow()
    shop.report_creation(shop.products[0])
    shop.send_export()
    assert list(AnyOffer.objects.values_list("terms", "withdrawn_at")) == [("in_bond", None)] * 2


def test_a_shop_that_has_sent_exports_can_be_followed_and_stays_so_after_the_next(site):
    shop = WooCommerceShop(site, [simple(11, 1, 25), simple(12, 2, 10, has_password=True)], tax_factor="1.2")
    CatalogueSettings.objects.create(merchant=shop.merchant, smallest_share=1)
    shop.send_export()
    shop.follow()
    assert "We follow your shop" in report.notes(shop.send_export())[0]
    assert (shop.offers(), shop.source.stopped_at) == ({BOTTLE: 30}, None)


@pytest.mark.parametrize("hidden", [{"status": "draft"}, {"has_password": True}, {"status": "private"}])
def test_a_variation_that_the_list_lacks_waits_for_its_product(site, hidden):
    shop = WooCommerceShop(site, [simple(11, 2, 25), club := with_sizes(20, 1, 15, 30, **hidden)], tax_factor="1.2")
    shop.follow()
    shop.report_variant(club, club.variants[0])
    assert BOTTLE not in shop.offers()
    club.status, club.has_password = "publish", False
    shop.report_product(club)
    shop.settle()
    assert shop.offers()[BOTTLE] == 18


def test_a_price_that_was_held_without_vat_is_not_released_as_it_is(site):
    shop = WooCommerceShop(
        site, [simple(11, 2, 25), draft := with_sizes(20, 1, 15, 30, status="draft")], tax_factor="1.2"
    )
    shop.has_location = False
    shop.report_creation(draft)
    shop.follow()
    draft.status = "publish"
    shop.report_product(draft)
    assert BOTTLE not in shop.offers()
    shop.settle()
    assert shop.offers()[BOTTLE] == 18


def test_a_variation_of_a_scheduled_product_stays_once_the_list_has_it(site):
    shop = WooCommerceShop(site, [simple(11, 2, 25), later := with_sizes(20, 1, 15, 30, status="draft")])
    shop.follow()
    shop.report_creation(later)
    shop.pass_minutes(15)
    later.status = "publish"
    shop.check()
    put_on_sale(shop, later, 12)
    assert shop.offers()[BOTTLE] == 15
    shop.settle()
    assert shop.offers()[BOTTLE] == 12


def test_variations_end_and_return_with_their_shared_stock_unless_they_have_their_own(site):
    shop = WooCommerceShop(site, [wine := with_sizes(20, 1, 24, 50, shared_stock=1)])
    wine.variants[1].stock = 3
    shop.follow()
    shop.report_creation(wine)
    shop.settle()
    wine.shared_stock = 0
    shop.report_product(wine)
    assert shop.offers() == {MAGNUM: 50}
    put_on_sale(shop, wine, 22)
    wine.shared_stock = 5
    shop.report_product(wine)
    shop.settle()
    assert shop.offers() == {BOTTLE: 22, MAGNUM: 50}


@pytest.mark.parametrize(("address", "merchants"), [("http://{}/", 1), ("http://shop.example/{}/", 2)])
def test_following_finds_a_merchant_without_a_website_by_the_sender_of_its_webhooks(site, address, merchants):
    shop = WooCommerceShop(site, [wine := simple(11, 1, 25)])
    Merchant.objects.update(website="")
    shop.address = address.format(site.host)
    shop.report_product(wine)
    shop.follow()
    assert (Merchant.objects.count(), Merchant.objects.filter(website=site.url("")).count()) == (merchants, 1)


def test_a_shopify_export_without_quantities_leaves_a_wine_sold_out_and_has_barcodes(site):
    shop = ShopifyShop(site, [simple(11, 1, 30), simple(12, 2, 20), simple(13, 3, 25), simple(14, 4, 40)])
    for product in shop.products[:3]:
        shop.report_product(product)
    for product in shop.products[:2]:
        sell_out(shop, product)
    shop.products[2].variants[0].sale = Decimal(21)
    rows = shop.export_rows()
    quantity, policy = rows[0].index("Variant Inventory Qty"), rows[0].index("Variant Inventory Policy")
    for row, cell in zip(rows, ["Variant Barcodes", "", "", "asin:B00X4WHP5E; ean:4006381333931", ""], strict=True):
        row[quantity] = cell
    rows[2][policy] = "continue"
    shop.export_rows = lambda: rows
    shop.send_export()
    assert shop.offers() == {ShopWine(2): 20, ShopWine(3): 21}
    assert Listing.objects.exclude(gtin="").get().gtin == "04006381333931"


def test_without_webhooks_an_earlier_list_does_not_say_what_such_an_export_has_in_stock(site):
    shop = ShopifyShop(site, [simple(11, 1, 30)])
    shop.follow()
    header, row = shop.export_rows()
    row[header.index("Variant Inventory Qty")] = ""
    shop.export_rows = lambda: [header, row]
    shop.send_export()
    assert shop.offers() == {}
