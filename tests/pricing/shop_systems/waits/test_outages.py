"""While a followed WooCommerce shop does not answer, we offer no price that its webhooks have disproved."""

import copy
import re
from datetime import timedelta
from decimal import Decimal
from random import Random
from unittest.mock import Mock

import pytest
from django.core import mail
from django.utils import timezone

from alerts.services import AlertRequest, create_alert
from pricing.fetching.hosts import HostBusyError
from pricing.following.shops.woocommerce import single_products
from pricing.models import CatalogueSettings, Listing, ListWait, PriceSource
from pricing.shop_systems.waits import early_readings
from tests.helpers import cast
from tests.helpers.model_shops.products import ShopWine, simple, with_sizes
from tests.helpers.model_shops.woocommerce import WooCommerceShop
from tests.helpers.pictures.shop import Answer

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
BOTTLE = ShopWine(1)


def followed(site, product, **options):
    """Returns a shop whose product we know from the list and from a webhook."""
    shop = WooCommerceShop(site, [product, simple(90, 9, 50)], **options)
    shop.follow()
    CatalogueSettings.objects.update(smallest_share=1)
    shop.report_product(product)
    reprice(shop, product, product.variants[0].regular - 10)
    shop.pass_minutes(20)
    shop.check()
    return shop


def reprice(shop, product, price):
    product.variants[0].regular = Decimal(price)
    shop.report_variant(product, product.variants[0])
    shop.settle()


def pass_half_an_hour(shop):
    for _ in range(4):
        shop.pass_minutes(10)


def watch(shop, person="bob", **request):
    wine = Listing.objects.get(system_id="woocommerce/11").wine
    request = AlertRequest(currency="USD", **request)
    create_alert(user=cast.person(person), wine=wine, alert_request=request, now=timezone.now())
    shop.settle()


@pytest.mark.parametrize("status", [403, 502])
def test_a_rise_ends_the_old_offer_at_once_and_the_new_one_is_no_return_to_stock(site, status):
    shop = followed(site, wine := simple(11, 1, 40))
    watch(shop, kind="back")
    with shop.failing_list(status):
        reprice(shop, wine, 40)
        reprice(shop, wine, 45)
        watch(shop, target=Decimal(35))
        assert BOTTLE not in shop.offers()
    shop.check()
    assert (shop.offers()[BOTTLE], mail.outbox) == (45, [])


def test_a_shop_that_only_refuses_single_products_keeps_its_offers_while_its_list_answers(site):
    shop = followed(site, wine := simple(11, 1, 40))
    shop.show_pages()
    site.in_front = lambda path: Answer(status=403) if "include=" in path else site.answer(path)
    shop.sign_in_with_own_price("club")
    reprice(shop, wine, 30)
    assert shop.offers() == shop.best_prices()


@pytest.mark.parametrize(("has_pages", "minutes"), [(True, 5), (False, 15)])
@pytest.mark.parametrize("tax_factor", ["1", "1.2"])
def test_a_rise_that_a_cached_list_lacks_hides_the_offer_until_the_list_has_it(site, tax_factor, has_pages, minutes):
    shop = WooCommerceShop(site, [wine := simple(11, 1, 40), simple(90, 9, 50)], tax_factor=tax_factor)
    if has_pages:
        shop.show_pages()
    shop.follow()
    site.in_front = lambda path: Answer(status=403) if "include=" in path else site.answer(path)
    with shop.cached_list():
        reprice(shop, wine, 45)  # less than the old price with VAT
        watch(shop, target=shop.shown(Decimal(42)))
        assert shop.offers().keys() == {ShopWine(9)}
    shop.pass_minutes(minutes)
    assert (shop.offers(), mail.outbox) == (shop.best_prices(), [])


@pytest.mark.parametrize("tax_factor", ["1", pytest.param("1.2", marks=pytest.mark.expensive)])
def test_no_purchase_hides_an_offer_while_the_list_answers(site, tax_factor):
    shop = followed(site, wine := simple(11, 1, 40), tax_factor=tax_factor)
    shop.show_pages()
    site.in_front = lambda path: Answer(status=403) if "include=" in path else site.answer(path)
    for plugin in ("role", "club", None):  # each buyer pays more than the last
        shop.account = None
        if plugin:
            shop.sign_in_with_own_price(plugin)
        reprice(shop, wine, 30)
        assert shop.offers() == shop.best_prices()
        shop.pass_minutes(20)


def test_a_dearer_product_of_the_same_wine_does_not_make_a_rise_a_drop(site):
    shop = followed(site, wine := simple(11, 1, 40))
    shop.products.append(simple(12, 1, 50))
    shop.check()
    with shop.failing_list():
        reprice(shop, wine, 35)
        watch(shop, kind="any")
    shop.check()
    assert (shop.offers()[BOTTLE], mail.outbox) == (35, [])


@pytest.mark.parametrize(("seconds", "is_offered"), [(5, True), (3_600, False)])
def test_a_rise_ends_the_old_offer_if_we_must_not_ask_for_a_long_time(site, monkeypatch, seconds, is_offered):
    shop = followed(site, wine := simple(11, 1, 40))
    monkeypatch.setattr(single_products, "read", Mock(side_effect=HostBusyError("shop", timedelta(seconds=seconds))))
    monkeypatch.setattr(early_readings, "ask_for_list", Mock())
    reprice(shop, wine, 45)
    assert (BOTTLE in shop.offers()) is is_offered


@pytest.mark.parametrize("price", [30, 25])
def test_a_purchase_or_a_cut_hides_only_that_offer(site, price):
    shop = followed(site, wine := simple(11, 1, 40), tax_factor="1.2")
    with shop.failing_list(403):
        reprice(shop, wine, price)
        assert shop.offers() == {ShopWine(9): 60}


def test_a_rise_ends_the_old_offer_at_once_although_our_next_request_is_minutes_away(site):
    shop = followed(site, wine := simple(11, 1, 40))
    with shop.failing_list(403):
        shop.report_product(shop.products[1])
        pass_half_an_hour(shop)
        requests = len(site.requests)
        reprice(shop, wine, 35)
        assert (BOTTLE in shop.offers(), len(site.requests)) == (False, requests)


def test_a_raised_product_does_not_take_over_an_offer_at_its_old_price(site):
    shop = followed(site, wine := simple(11, 1, 40))
    shop.products.append(twin := simple(12, 1, 50))
    shop.check()
    with shop.failing_list(403):
        shop.report_product(shop.products[1])
        pass_half_an_hour(shop)
        reprice(shop, twin, 55)
        assert shop.offers()[BOTTLE] == 30
        wine.variants[0].stock = 0
        shop.report_product(wine)
        assert BOTTLE not in shop.offers()


def test_nor_does_it_after_the_shop_is_paused(site):
    shop = followed(site, wine := simple(11, 1, 40))
    shop.products.append(twin := simple(12, 1, 50))
    shop.check()
    with shop.failing_list(403):
        reprice(shop, twin, 55)
    PriceSource.objects.update(paused_at=timezone.now())
    shop.pass_minutes(5)
    wine.variants[0].stock = 0
    shop.report_product(wine)
    assert BOTTLE not in shop.offers()


def test_a_products_webhook_does_not_publish_the_waiting_price_of_its_variation_once_the_shop_is_paused(site):
    shop = followed(site, wine := with_sizes(10, 1, 50, 90))
    with shop.failing_list(403):
        shop.sign_in_with_own_price("club")
        reprice(shop, wine, 40)
    shop.account = None
    PriceSource.objects.update(paused_at=timezone.now())
    shop.report_product(wine)
    assert BOTTLE not in shop.offers()


@pytest.mark.parametrize("change", ["title", "suffix"])
def test_a_new_price_with_new_details_does_not_count_for_the_old_ones(site, change):
    shop = followed(site, wine := simple(11, 1, 50))
    watch(shop, target=Decimal(35))
    with shop.failing_list(403):
        if change == "title":
            wine.draft_name = "Domaine Essai Cuvée 1 2019 (damaged label)"
        else:
            shop.suffix = "ex VAT"
        reprice(shop, wine, 30)
        pass_half_an_hour(shop)
    assert (BOTTLE in shop.offers(), mail.outbox) == (False, [])


def test_a_discounted_wine_does_not_return_without_its_discount(site):
    shop = followed(site, wine := simple(11, 1, 50))
    shop.discount = 20
    shop.check()
    with shop.failing_list(403):
        for stock in (0, 3):
            wine.variants[0].stock = stock
            shop.report_product(wine)
        pass_half_an_hour(shop)
    assert BOTTLE not in shop.offers()


def test_a_cached_list_does_not_give_a_restored_wine_its_price_from_before_a_rise(site):
    shop = followed(site, wine := simple(11, 1, 30))
    site.in_front = lambda path: Answer(status=403) if "include=" in path else site.answer(path)
    with shop.cached_list():
        reprice(shop, wine, 40)
        shop.report_deletion(wine)
        shop.report_restoring(wine)
        shop.check()
        assert BOTTLE not in shop.offers()


@pytest.mark.parametrize("stock_meanwhile", [3, 0])
def test_a_cached_list_does_not_bring_back_a_discount_that_has_ended(site, stock_meanwhile):
    shop = followed(site, wine := simple(11, 1, 50))
    shop.discount = 20
    shop.check()
    cached = copy.deepcopy(site.answers)
    site.in_front = lambda path: cached.get(re.sub(r"&_=\d+", "", path)) or site.answer(path)
    for discount, stock in ((20, stock_meanwhile), (0, 3)):
        shop.discount, wine.variants[0].stock = discount, stock
        shop.report_product(wine)
        shop.settle()
    watch(shop, kind="any")
    for _ in range(2):
        shop.check()
        assert (shop.offers()[BOTTLE], mail.outbox) == (40, [])


@pytest.mark.parametrize(("price", "is_emailed"), [(25, True), (50, False)])
def test_another_product_of_the_same_wine_counts_again_when_the_shop_has_answered(site, price, is_emailed):
    shop = followed(site, wine := simple(11, 1, 40))
    shop.products.append(twin := simple(12, 1, 50))
    shop.check()
    watch(shop, target=Decimal(28))
    with shop.failing_list(403):
        reprice(shop, wine, 60)
    reprice(shop, twin, price)
    shop.pass_minutes(5)
    assert (shop.offers()[BOTTLE], bool(mail.outbox)) == (price, is_emailed)


def test_the_rise_of_a_dearer_product_leaves_the_offer(site):
    shop = followed(site, simple(11, 1, 40))
    shop.products.append(twin := simple(12, 1, 50))
    shop.check()
    with shop.failing_list(403):
        reprice(shop, twin, 55)
        pass_half_an_hour(shop)
        assert shop.offers()[BOTTLE] == 30
    shop.check()
    assert shop.offers()[BOTTLE] == 30


def test_a_wine_does_not_sell_out_while_we_cannot_tell_the_raised_price_of_one_of_its_products(site):
    shop = WooCommerceShop(site, [wine := simple(11, 1, 30), twin := simple(12, 1, 50), simple(90, 9, 50)])
    shop.follow()
    watch(shop, kind="back")
    with shop.failing_list(403):
        reprice(shop, wine, 35)
        pass_half_an_hour(shop)
        twin.variants[0].stock = 0
        shop.report_product(twin)
        shop.settle()
    shop.check()
    assert (shop.offers()[BOTTLE], mail.outbox, ListWait.objects.filter(is_unanswered=True).count()) == (35, [], 0)


@pytest.mark.parametrize("prices_of_others", [(), (60,)])
def test_an_offer_waits_for_an_unconfirmed_product_when_the_one_that_had_it_sells_out(site, prices_of_others):
    wine, twin = simple(11, 1, 50), simple(12, 1, 30)
    others = [simple(13, 1, price) for price in prices_of_others]
    shop = WooCommerceShop(site, [wine, twin, *others, simple(90, 9, 50)])
    shop.follow()
    watch(shop, kind="any")
    watch(shop, kind="back", person="alice")
    with shop.failing_list(403):
        reprice(shop, wine, 55)
        assert shop.offers()[BOTTLE] == 30
        twin.variants[0].stock = 0
        shop.report_product(twin)
        shop.settle()
        assert BOTTLE not in shop.offers()
    shop.check()
    assert (shop.offers()[BOTTLE], mail.outbox) == (55, [])


def reprice_behind_a_cache(site, shop, wine, twin, price):
    """The list has the twin's new price, but not yet the rise that a webhook reports of the wine."""
    twin.variants[0].regular = Decimal(price)
    site.in_front = lambda path: Answer(status=403) if "include=" in path else site.answer(path)
    with shop.cached_list():
        reprice(shop, wine, 55)
        shop.check()


@pytest.mark.parametrize(
    ("price", "fate", "offer"), [(70, "stays", 55), (40, "stays", 40), (70, "sells out", 70), (70, "is deleted", 70)]
)
def test_an_offer_waits_for_an_unconfirmed_product_when_the_one_that_had_it_rises(site, price, fate, offer):
    shop = WooCommerceShop(site, [wine := simple(11, 1, 50), twin := simple(12, 1, 30), simple(90, 9, 50)])
    shop.follow()
    watch(shop, kind="back")
    reprice_behind_a_cache(site, shop, wine, twin, price)
    watch(shop, kind="any", person="alice")
    offered_meanwhile = shop.offers().get(BOTTLE)

    if fate == "sells out":
        wine.variants[0].stock = 0
    elif fate == "is deleted":
        shop.products.remove(wine)
    shop.pass_minutes(20)
    shop.check()
    assert (offered_meanwhile, shop.offers().get(BOTTLE), mail.outbox) == (None, offer, [])


def test_a_drop_does_not_wait_for_an_unconfirmed_product(site):
    shop = WooCommerceShop(site, [wine := simple(11, 1, 50), twin := simple(12, 1, 30), simple(90, 9, 50)])
    shop.follow()
    watch(shop, kind="any")
    reprice_behind_a_cache(site, shop, wine, twin, 25)
    assert (shop.offers()[BOTTLE], len(mail.outbox)) == (25, 1)


@pytest.mark.parametrize("seed", [1, 2, *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(3, 25))])
def test_rises_and_purchases_send_no_email_however_the_shop_fails(site, seed):
    chance = Random(seed)
    shop = followed(site, wine := simple(11, 1, 40))
    twins = [simple(12, 1, chance.choice((30, 50))), simple(13, 1, 60)]
    shop.products += twins
    shop.check()
    watch(shop, kind="any")
    watch(shop, kind="back", person="alice")

    def refuse_products(path):
        return Answer(status=403) if "include=" in path else site.answer(path)

    for _ in range(3):
        site.in_front = refuse_products
        outage = chance.choice((shop.cached_list, shop.failing_list))
        with outage():
            for product in chance.sample([wine, *twins], 2):
                if product is not wine and chance.random() < 0.4:
                    product.variants[0].stock = 0
                reprice(shop, product, product.variants[0].regular + chance.choice((0, 5, 5, 25)))
                shop.check()
                if outage == shop.failing_list and chance.random() < 0.5:
                    pass_half_an_hour(shop)
                assert shop.offers().get(BOTTLE) in (None, shop.best_prices()[BOTTLE])
        if chance.random() < 0.5:
            site.in_front = site.answer
            shop.report_product(chance.choice(twins))
            shop.settle()
        shop.pass_minutes(20)
        shop.check()
        assert (shop.offers(), mail.outbox) == (shop.best_prices(), [])
