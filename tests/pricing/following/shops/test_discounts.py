"""We publish a plugin's discount for all visitors, but no discount or VAT that only a webhook's account gets."""

import re
from decimal import Decimal

import pytest
from django.core import mail

from pricing.models import Listing, ListWait, Wine
from tests.helpers import cast
from tests.helpers.model_shops.products import ShopWine, simple, with_sizes
from tests.helpers.model_shops.woocommerce import OWN_PRICES, Viewer, WooCommerceShop

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
BOTTLE = ShopWine(1, 750)
gross_and_net = pytest.mark.parametrize(("entered", "tax_factor"), [(48, "1"), (40, "1.2")])


def followed(site, product, **options):
    """Returns a shop whose bottle costs visitors $48, and has an alert for any lower price."""
    shop = WooCommerceShop(site, [product], **options)
    shop.follow()
    cast.alert("47.99", wine=Wine.objects.get(size_ml=750))
    shop.settle()
    return shop


def emailed(shop):
    shop.settle()
    return [re.search(r"\$([0-9.]+\d)", email.subject)[1] for email in mail.outbox]


def reprice(shop, product, entered):
    product.variants[0].regular = Decimal(entered)
    return shop.report_variant(product, product.variants[0])["results"][0]


@gross_and_net
def test_a_rule_for_all_is_emailed_and_lasts_until_the_list_shows_its_end(site, entered, tax_factor):
    shop = followed(site, wine := simple(11, 1, entered), tax_factor=tax_factor)
    shop.discount = 20
    shop.check()
    assert emailed(shop) == ["38.40"]

    shop.report_product(wine)
    shop.settle()
    assert shop.send_export().rejected == 0
    assert (shop.offers(), ListWait.objects.filter(is_unanswered=True).count()) == ({BOTTLE: Decimal("38.40")}, 0)

    shop.discount = 0
    shop.check()
    assert (shop.offers(), emailed(shop)) == ({BOTTLE: 48}, ["38.40"])


@gross_and_net
@pytest.mark.parametrize(("for_all", "emails"), [(20, ["38.40"]), (0, [])])
def test_the_list_tells_at_once_whether_a_webhooks_discount_is_for_all(site, entered, tax_factor, for_all, emails):
    shop = followed(site, wine := simple(11, 1, entered), tax_factor=tax_factor)
    shop.discount, shop.account = for_all, Viewer(shop.tax_factor, 20)
    shop.report_product(wine)
    assert shop.offers() == {BOTTLE: 48}
    assert (emailed(shop), ListWait.objects.get().is_unanswered) == (emails, False)


@gross_and_net
@pytest.mark.parametrize("vat", [0, 19])
def test_from_abroad_a_change_of_stock_is_no_drop_and_a_real_one_arrives_at_once(site, entered, tax_factor, vat):
    shop = followed(site, wine := simple(11, 1, entered), tax_factor=tax_factor)
    shop.sign_in_abroad(vat)
    shop.report_product(wine)
    assert emailed(shop) == []
    reprice(shop, wine, entered * Decimal("0.9"))
    assert emailed(shop) == ["43.20"]


@gross_and_net
@pytest.mark.parametrize("plugin", OWN_PRICES)
@pytest.mark.cases(3)
def test_an_accounts_own_price_is_no_drop_and_a_real_one_arrives_at_once(site, entered, tax_factor, plugin):
    shop = followed(site, wine := simple(11, 1, entered + 5), tax_factor=tax_factor)
    reprice(shop, wine, entered)
    shop.pass_minutes(15)
    shop.sign_in_with_own_price(plugin)
    shop.report_product(wine)
    assert (emailed(shop), shop.offers()) == ([], {BOTTLE: 48})

    assert reprice(shop, wine, entered * Decimal("0.75"))["reason"] == "asking the shop"
    assert emailed(shop) == ["36.00"]


def test_a_discount_that_cron_does_not_see_outlasts_a_purchase_and_a_cut(site):
    shop = followed(site, wine := simple(11, 1, 48))
    shop.visitors_factor = Decimal("0.85")
    shop.check()
    shop.report_product(wine)
    assert (emailed(shop), shop.offers()) == (["40.80"], {BOTTLE: Decimal("40.80")})
    reprice(shop, wine, 40)
    assert emailed(shop) == ["40.80", "34.00"]


def test_a_cached_list_with_a_new_discount_does_not_bring_back_a_sold_out_wine(site):
    shop = followed(site, wine := simple(11, 1, 48))
    shop.discount = 20
    with shop.cached_list():
        wine.variants[0].stock = 0
        shop.report_product(wine)
        shop.check()
    assert (shop.offers(), emailed(shop)) == ({}, [])


def test_the_webhook_of_a_product_does_not_end_the_doubt_about_its_variation(site):
    shop = followed(site, wine := with_sizes(20, 1, 50, 100))
    reprice(shop, wine, 48)
    shop.settle()
    shop.discount = 20
    reprice(shop, wine, 45)
    shop.report_product(wine)
    assert shop.offers()[BOTTLE] == 48
    assert emailed(shop) == ["36.00"]


def sell_out_shared_stock(site, *, discount):
    """Returns a shop whose variation has sold out, and whose own price of $60 we know as entered."""
    shop = followed(site, wine := with_sizes(20, 1, 50, 100, shared_stock=1))
    shop.discount = discount
    reprice(shop, wine, 60)
    shop.settle()
    wine.shared_stock = 0
    shop.report_product(wine)
    return shop


def restock(shop):
    """Returns the variation's price right after its product's webhook, and after any reading of the list."""
    shop.pass_minutes(15)
    shop.products[0].shared_stock = 5
    shop.report_product(shop.products[0])
    at_once = shop.offers().get(BOTTLE)
    shop.settle()
    return at_once, shop.offers()[BOTTLE]


def test_a_variation_returns_with_its_discount(site):
    shop = sell_out_shared_stock(site, discount=10)
    assert restock(shop) == (None, 54)


def test_a_variation_does_not_return_with_a_discount_that_has_ended(site):
    shop = sell_out_shared_stock(site, discount=10)
    shop.discount = 0
    shop.check()
    assert restock(shop) == (None, 60)


def test_a_variation_does_not_return_with_another_countrys_vat(site):
    shop = sell_out_shared_stock(site, discount=0)
    shop.sign_in_abroad(19)
    shop.report_variant(shop.products[0], shop.products[0].variants[0])
    assert restock(shop) == (None, 60)


def test_a_discount_ends_although_the_shops_own_price_has_taken_its_amount(site):
    shop = followed(site, wine := simple(11, 1, 48))
    shop.discount = 20
    shop.check()

    shop.discount, wine.variants[0].regular = 0, Decimal("38.40")
    shop.check()
    assert Listing.objects.values_list("shown_price", "price").get() == (Decimal("38.40"), Decimal("38.40"))


@pytest.mark.parametrize(("entered", "vat", "price"), [(35, "1.2", 42), (50, "1.2", 60), (40, "1.19", 48)])
def test_in_an_outage_a_net_shops_first_change_waits_for_the_shops_answer(site, entered, vat, price):
    shop = followed(site, wine := simple(11, 1, 40), tax_factor="1.2")
    shop.account = Viewer(Decimal(vat), 0)
    with shop.failing_list(403):
        reprice(shop, wine, entered)
        for minutes in (0, 16, 16):
            shop.pass_minutes(minutes)
            assert shop.offers() == {}
    shop.pass_minutes(10)
    assert shop.offers() == {BOTTLE: price}
