"""A webhook makes us ask for its product or page, and only a fresh answer gives it an offer."""

from decimal import Decimal
from unittest import mock

import pytest
from django.core import mail
from django.db import connection

from pricing.models import CatalogueSettings, SitemapPage, Wine
from tests.helpers import cast
from tests.helpers.model_shops.products import ShopWine, Variant, simple, with_sizes
from tests.helpers.model_shops.shop import watch_stock
from tests.helpers.model_shops.shopify import ShopifyShop
from tests.helpers.model_shops.woocommerce import WooCommerceShop
from tests.helpers.pictures.shop import Answer

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
BOTTLE = ShopWine(1)


def followed(site, way):
    shop = WooCommerceShop(site, [simple(11, 1, 70), simple(12, 2, 40), with_sizes(20, 3, 30, 60)], tax_factor="1.2")
    shop.locates_visitors, shop.ignores_include = way == "pages", way == "whole list"
    shop.show_pages()
    shop.follow()
    CatalogueSettings.objects.update(smallest_share=1)
    site.requests.clear()
    return shop


def reprice(shop, product, price):
    product.variants[0].regular = Decimal(price)
    shop.report_variant(product, product.variants[0])


def count_lists(site):
    return sum("catalog_visibility" in path and "include=" not in path for path in site.paths)


def test_the_pages_of_a_draft_and_a_deleted_product_are_found_by_their_ids(site):
    shop = followed(site, "pages")
    draft, _, deleted = shop.products
    draft.status = "draft"
    shop.report_product(draft)
    shop.products.remove(deleted)
    shop.send("product.deleted", {"id": deleted.id})
    assert shop.offers() == {ShopWine(2): 48}
    shop.settle()
    assert sorted(site.paths) == ["/product/cuvee-1-11/", "/product/cuvee-3-20/"]


def test_a_page_whose_id_we_have_not_read_is_found_by_its_link(site):
    shop = followed(site, "pages")
    SitemapPage.objects.update(system_id=None)
    reprice(shop, shop.products[0], 80)
    shop.settle()
    assert shop.offers()[BOTTLE] == 96


def test_webhooks_that_arrive_together_cause_one_request_for_each_page_and_pass_its_cache(site):
    shop = followed(site, "pages")
    kept = dict(site.answers)
    site.in_front = lambda path: kept.get(path) or site.answer(path)
    for product in shop.products:
        reprice(shop, product, 35)
        shop.report_creation(product)
    shop.settle()
    assert (len(site.paths), shop.offers()) == (3, shop.best_prices())


@pytest.mark.parametrize("way", ["pages", "list"])
def test_after_one_failed_request_a_rise_has_no_offer_until_the_next(site, way):
    shop = followed(site, way)
    shop.fail_once()
    reprice(shop, shop.products[0], 80)
    shop.settle()
    cast.alert("90", wine=Wine.objects.get(name__endswith=" 1"))
    assert BOTTLE not in shop.offers()
    shop.pass_minutes(1, runs_job=False)
    assert (shop.offers(), mail.outbox) == (shop.best_prices(), [])


def test_a_page_that_always_fails_holds_up_no_other_and_its_old_price_does_not_return(site):
    shop = followed(site, "pages")
    site.in_front = lambda path: Answer(status=502) if "cuvee-1" in path else site.answer(path)
    for product in shop.products[:2]:
        reprice(shop, product, 80)
    for minutes in (0, 1, 20):
        shop.pass_minutes(minutes)
    shop.check()
    assert (BOTTLE in shop.offers(), shop.offers()[ShopWine(2)]) == (False, 96)


def test_a_page_that_the_sitemap_reports_as_changed_has_no_offer_while_the_shop_fails(site):
    shop = followed(site, "pages")
    SitemapPage.objects.filter(system_id="woocommerce/11").update(is_changed=True)
    with shop.outage(Answer(status=502)):
        shop.check()
    assert shop.offers().keys() == shop.best_prices().keys() - {BOTTLE}
    shop.pass_minutes(15)
    shop.check()
    assert shop.offers() == shop.best_prices()


@pytest.mark.parametrize("way", ["pages", "list"])
def test_a_webhook_that_comes_during_an_answer_gets_another(site, way):
    shop = followed(site, way)

    def change_meanwhile(path):
        site.in_front, outdated = site.answer, site.answer(path)
        reprice(shop, shop.products[0], 80)
        shop.publish_list()
        connection.close()
        return outdated

    site.in_front = change_meanwhile
    shop.report_product(shop.products[0])
    shop.settle()
    assert shop.offers()[BOTTLE] == 96


def test_a_purchase_makes_us_read_a_whole_list_once_and_hides_nothing(site):
    shop = followed(site, "whole list")
    shop.report_product(shop.products[0])
    for minutes in (0, 5, 5, 5, 5):
        shop.pass_minutes(minutes)
        assert shop.offers() == shop.best_prices()
    assert count_lists(site) == 1


@pytest.mark.parametrize("pages", ["fresh", "closed"])
def test_a_cached_whole_list_keeps_no_old_price_online_and_is_read_twice(site, pages):
    shop = followed(site, "whole list")
    shop.products[2] = simple(13, 3, 30)  # its page agrees with the list, and the model's variations link to none
    shop.check()
    site.requests.clear()
    kept = {path: answer for path, answer in site.answers.items() if "/wc/store/" in path}

    def cache(path):
        if pages == "closed" and "/wc/store/" not in path:
            return Answer(status=403)
        return kept.get(path.partition("&_=")[0].partition("&include=")[0]) or site.answer(path)

    site.in_front = cache
    reprice(shop, shop.products[0], 80)
    for minutes in (0, 5, 5):
        shop.pass_minutes(minutes)
        assert BOTTLE not in shop.offers()
    kept.clear()
    for _ in range(2):
        shop.pass_minutes(5)
    assert (shop.offers(), count_lists(site)) == (shop.best_prices(), 2)


@pytest.mark.parametrize("has_quantity_field", [True, False])
def test_a_cached_page_does_not_confirm_the_price_before_a_rise(site, has_quantity_field):
    shop = followed(site, "whole list")
    shop.has_quantity_field = has_quantity_field
    with shop.cached_list():
        reprice(shop, shop.products[0], 80)
        shop.settle()
        cast.alert("90", wine=Wine.objects.get(name__endswith=" 1"))
        for minutes in (0, 5, 5):
            shop.pass_minutes(minutes)
            assert (BOTTLE in shop.offers(), mail.outbox) == (False, [])
    shop.pass_minutes(5)
    assert (shop.offers(), mail.outbox, count_lists(site)) == (shop.best_prices(), [], 2)


def test_a_page_from_before_its_webhook_is_no_answer_in_a_shop_that_we_read_page_by_page(site):
    shop = followed(site, "pages")
    with shop.cached_list():
        reprice(shop, shop.products[0], 80)
        shop.settle()
        cast.alert("90", wine=Wine.objects.get(name__endswith=" 1"))
        for minutes in (0, 5):
            shop.pass_minutes(minutes)
            assert (BOTTLE in shop.offers(), ShopWine(3) in shop.offers(), mail.outbox) == (False, True, [])
    shop.pass_minutes(10)
    assert (shop.offers(), mail.outbox) == (shop.best_prices(), [])


def test_a_shop_with_a_slow_clock_gets_its_offer_back_when_no_cache_can_be_the_cause(site):
    shop = followed(site, "pages")
    with mock.patch("pricing.following.shops.sitemap.visits.find_written_at", return_value=cast.NOW):
        reprice(shop, shop.products[0], 80)
        shop.settle()
        assert BOTTLE not in shop.offers()
        shop.pass_minutes(15)
    assert shop.offers() == shop.best_prices()


def test_a_waiting_page_is_asked_again_at_once_if_its_turn_shows_another_price(site):
    shop = followed(site, "pages")
    shop.report_product(shop.products[0])
    shop.settle()
    shop.products[0].variants[0].regular += 5
    shop.check()
    assert shop.offers() == shop.best_prices()


def test_a_cached_page_does_not_confirm_the_first_of_two_changes(site):
    shop = followed(site, "whole list")
    reprice(shop, shop.products[0], 60)
    shop.settle()
    assert shop.offers()[BOTTLE] == 72
    with shop.cached_list():
        for _ in range(2):
            reprice(shop, shop.products[0], 80)
            shop.settle()
            assert BOTTLE not in shop.offers()


def test_a_page_that_is_cached_after_its_fresh_answer_hides_nothing(site):
    shop = followed(site, "whole list")
    shop.report_product(shop.products[0])
    shop.settle()
    with shop.cached_list():
        shop.pass_minutes(5)
        assert shop.offers() == shop.best_prices()


def test_another_size_at_the_same_price_does_not_confirm_the_price_before_a_rise(site):
    shop = followed(site, "whole list")
    sized = shop.products[2]
    reprice(shop, sized, 60)
    shop.settle()
    assert shop.offers() == shop.best_prices()
    kept = {path: answer for path, answer in site.answers.items() if "/wc/store/" in path}
    site.in_front = lambda path: kept.get(path.partition("&_=")[0].partition("&include=")[0]) or site.answer(path)
    reprice(shop, sized, 65)
    shop.settle()
    assert (ShopWine(3) in shop.offers(), shop.offers()[ShopWine(3, 1500)]) == (False, 72)


def test_a_product_that_has_lost_its_variations_is_on_sale_as_soon_as_its_page_and_the_list_agree(site):
    shop = followed(site, "whole list")
    sized = shop.products[2]
    with shop.cached_list(), shop.late_webhooks():
        sized.variants = [Variant(sized.id, Decimal(70))]
        shop.report_product(sized)
        shop.check()
    shop.pass_minutes(5)
    assert shop.offers() == shop.best_prices()


def test_a_shopify_wine_whose_stock_is_not_tracked_does_not_sell_out_and_its_cut_is_emailed(site):
    shop = ShopifyShop(site, [wine := simple(11, 1, 72)])
    shop.follow()
    watch_stock(Wine.objects.get())
    cast.alert("60", wine=Wine.objects.get())
    for price in (58, 58):
        wine.variants[0].regular = Decimal(price)
        document = shop.document(wine)
        document["variants"][0]["inventory_quantity"] = 0
        assert shop.send_now("products/update", document)["results"][0]["reason"] == "asking the shop"
        shop.settle()
        assert ["$58.00" in email.subject for email in mail.outbox] == [True]
        shop.pass_minutes(15)
        assert shop.offers() == {BOTTLE: 58}
    assert len(mail.outbox) == 1


def test_a_shopify_wine_that_has_really_sold_out_is_hidden_at_once_and_its_return_is_emailed(site):
    shop = ShopifyShop(site, [wine := simple(11, 1, 72)])
    shop.follow()
    watch_stock(Wine.objects.get())
    for stock, offers in ((0, {}), (3, {BOTTLE: 72})):
        wine.variants[0].stock = stock
        shop.report_product(wine)
        assert shop.offers() == offers
        shop.settle()
    assert ["back in stock" in email.subject for email in mail.outbox] == [True]
