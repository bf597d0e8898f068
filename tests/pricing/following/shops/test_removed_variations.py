"""A product's webhook ends the offers of its removed variations, although only the list has named them."""

from dataclasses import replace
from decimal import Decimal

import pytest
from django.core import mail

from pricing.following.sources import services
from pricing.models import CatalogueSettings, Merchant, VariableProduct, Wine
from tests.helpers import cast
from tests.helpers.model_shops.products import BOTTLE, HALF, Variant, simple, with_sizes
from tests.helpers.model_shops.woocommerce import WooCommerceShop

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


@pytest.fixture
def shop(site):
    shop = WooCommerceShop(site, [with_sizes(20, 1, 63, 141), simple(90, 9, 50)])
    shop.follow()
    CatalogueSettings.objects.update(smallest_share=1)
    return shop


def make_simple(shop, product):
    product.variants = [Variant(product.id, Decimal(72))]


def add_the_bottle_again(shop, product):
    product.variants[0] = Variant(42, Decimal(81), size=BOTTLE)
    shop.report_variant(product, product.variants[0])


def remove_the_last(shop, product):
    product.variants.pop()


def remove_the_last_and_raise_the_first(shop, product):
    product.variants.pop()
    product.variants[0].regular += 10
    shop.report_variant(product, product.variants[0])


def save_product(shop, change):
    """Changes the first product, and checks the offers that follow without a reading of the whole list."""
    shop.site.requests.clear()
    change(shop, shop.products[0])
    shop.report_product(shop.products[0])
    shop.settle()
    assert shop.offers() == shop.best_prices()
    assert all("include=" in path for path in shop.site.paths)


@pytest.mark.parametrize(
    "change", [make_simple, add_the_bottle_again, remove_the_last, remove_the_last_and_raise_the_first]
)
def test_the_first_change_of_a_product_removes_a_variation(shop, change):
    save_product(shop, change)


def watch_stock(shop):
    """Gives each wine an alert for its return."""
    for wine in Wine.objects.all():
        cast.alert(None, kind="back", wine=wine)
    shop.settle()


@pytest.mark.parametrize("change", [make_simple, add_the_bottle_again])
def test_a_bottle_that_only_has_a_new_id_is_not_back_in_stock(shop, change):
    watch_stock(shop)
    save_product(shop, change)
    assert mail.outbox == []


def test_a_removed_variation_is_back_in_stock_after_two_lists_without_it(shop):
    watch_stock(shop)
    magnum = shop.products[0].variants[-1]
    save_product(shop, remove_the_last)
    shop.pass_minutes(15)
    shop.check()
    shop.check()

    shop.products[0].variants.append(replace(magnum, id=23))
    shop.report_variant(shop.products[0], shop.products[0].variants[-1])
    save_product(shop, lambda *_: None)
    [email] = mail.outbox
    assert "$141.00 at Harbour Wines, back in stock" in email.subject


def test_a_product_that_has_become_simple_and_sold_out_is_back_in_stock_later(shop):
    watch_stock(shop)
    product = shop.products[0]
    product.variants = [Variant(product.id, Decimal(72), 0)]
    save_product(shop, lambda *_: None)
    save_product(shop, make_simple)
    [email] = mail.outbox
    assert "$72.00 at Harbour Wines, back in stock" in email.subject


def test_a_variation_that_only_a_later_list_has_brought_is_removed_too(shop):
    shop.report_product(product := shop.products[0])
    product.variants.append(Variant(23, Decimal(35), size=HALF))
    shop.check()
    save_product(shop, remove_the_last)


@pytest.mark.parametrize("stored", [None, {"woocommerce/21": None}])
def test_an_unchanged_list_completes_what_an_earlier_release_has_stored(shop, stored):
    if stored:
        VariableProduct.objects.update(variations=stored)
    else:
        VariableProduct.objects.all().delete()
    shop.check()
    save_product(shop, remove_the_last)


def test_a_webhook_that_names_its_variations_in_another_form_ends_none(shop):
    product = shop.products[0]
    variable = {"id": product.id, "type": "variable", "variations": [{"id": 21}, {"id": 22}]}
    shop.send("product.updated", shop.document(product, product.variants[0]) | variable)
    assert shop.offers() == shop.best_prices()


def test_the_prices_and_texts_that_were_stored_with_a_product_do_not_count(shop):
    VariableProduct.objects.update(variations={"woocommerce/21": "13.00", "woocommerce/22": None, "texts": {}})
    save_product(shop, remove_the_last)


def test_a_discarded_preview_leaves_neither_variations_nor_its_merchant(site):
    shop = WooCommerceShop(site, [with_sizes(20, 1, 63, 141)])
    Merchant.objects.update(website="")
    source = services.read_for_preview(address=site.url("/"))
    shop.settle()
    source.refresh_from_db()
    assert VariableProduct.objects.filter(merchant=source.merchant).exists()
    services.discard(source=source)
    assert (list(Merchant.objects.all()), VariableProduct.objects.count()) == ([shop.merchant], 0)


@pytest.mark.parametrize("way", ["draft", "private", "bin"])
def test_variations_end_at_once_with_their_product_and_return_with_the_shops_answer(site, way):
    shop = WooCommerceShop(site, [wine := with_sizes(20, 1, 30, 64)])
    shop.follow()
    if way == "bin":
        shop.send("product.deleted", {"id": wine.id})
    else:
        wine.status = way
        shop.report_product(wine)
    assert shop.offers() == {}

    wine.status = "publish"
    shop.report_product(wine)
    assert shop.offers() == {}
    shop.settle()
    assert shop.offers() == shop.best_prices()
