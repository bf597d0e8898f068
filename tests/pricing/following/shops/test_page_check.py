"""A list counts only if the shop's pages agree with it, and our server's country changes no price."""

from decimal import Decimal

import pytest
from django.core import mail
from django.utils import timezone

from pricing.following.sources import services
from pricing.freshness.missing_prices import find_missing_prices
from pricing.models import Merchant, PriceSource, Wine
from tests.helpers import cast
from tests.helpers.model_shops.products import ShopWine, simple
from tests.helpers.model_shops.shopify import Market, ShopifyShop
from tests.helpers.model_shops.woocommerce import WooCommerceShop
from tests.helpers.pictures.shop import Answer

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
BRITISH = {"country": "GB", "currency": "USD", "domain": "127.0.0.1", "ships_to_countries": ["GB", "US"]}


def open_shop(site, system=WooCommerceShop, *, has_markup=True, **options):
    shop = system(site, [simple(11, 1, 55), simple(12, 2, 40), simple(13, 3, 30)], **options)
    shop.show_pages(has_markup=has_markup)
    return shop


def reprice(shop, entered):
    product = shop.products[0]
    product.variants[0].regular = Decimal(entered)
    answer = shop.report_product(product)
    shop.settle()
    return answer


def watch_all(shop):
    for wine in Wine.objects.all():
        cast.alert(None, kind="back", owner="carol", wine=wine)
        cast.alert(min(shop.offers().values()) - 1, wine=wine)
    shop.settle()
    mail.outbox.clear()


def warnings():
    return [condition.summary for condition in find_missing_prices(timezone.now())]


def change_pages(shop, answer):
    """Lets `answer` answer for the product pages, given the path."""
    shop.site.in_front = lambda path: answer(path) if path.startswith("/product/") else shop.site.answer(path)


def test_a_shop_whose_list_lacks_the_vat_is_read_page_by_page_and_a_webhook_makes_us_read_its_page(site):
    shop = open_shop(site, tax_factor="1.2")
    shop.locates_visitors = True
    shop.follow()
    assert shop.offers() == shop.best_prices()
    assert (shop.source.kind, warnings()) == ("sitemap", [])

    site.requests.clear()
    [result] = reprice(shop, 50)["results"]
    assert (result["reason"], shop.offers()[ShopWine(1)]) == ("asking the shop", 60)
    assert site.paths == ["/product/cuvee-1-11/"]

    shop.send_export()
    shop.check()
    assert (shop.offers(), shop.source.stopped_at) == (shop.best_prices(), None)


@pytest.mark.parametrize("silence", ["outage", "pause"])
def test_a_changed_page_has_no_offer_while_its_shop_is_silent(site, silence):
    shop = open_shop(site, tax_factor="1.2")
    shop.locates_visitors = True
    shop.follow()
    if silence == "pause":
        services.pause(source=shop.source, now=timezone.now())
    with shop.outage(Answer(status=503)):
        reprice(shop, 60)
    assert shop.offers() == {ShopWine(2): 48, ShopWine(3): 36}

    services.resume(source=shop.source)
    shop.check()
    assert shop.offers() == shop.best_prices()


def test_a_shopify_theme_that_adds_vat_is_read_page_by_page_also_after_a_webhook(site):
    shop = open_shop(site, ShopifyShop)
    shop.page_factor = Decimal("1.25")
    shop.follow()
    assert shop.offers() == shop.best_prices()
    reprice(shop, 48)
    assert shop.offers()[ShopWine(1)] == 60


@pytest.mark.parametrize("first", ["list", "webhook"])
def test_a_followed_shop_that_begins_to_locate_visitors_is_hidden_until_its_pages_agree_again(site, first):
    shop = open_shop(site, tax_factor="1.2")
    shop.follow()
    watch_all(shop)
    shop.locates_visitors = True
    if first == "list":
        shop.check()
    reprice(shop, 55)
    assert shop.offers() == {}
    [warning] = warnings()
    assert "pages show higher prices" in warning

    change_pages(shop, lambda _: Answer(status=403))  # pages that tell nothing do not clear the list
    shop.check()
    assert shop.offers() == {}

    site.in_front, shop.locates_visitors = site.answer, False
    shop.pass_minutes(15)
    shop.check()
    assert (shop.offers(), warnings(), mail.outbox) == (shop.best_prices(), [], [])


def test_a_hidden_shopify_shop_gets_no_offer_from_its_webhooks(site):
    shop = open_shop(site, ShopifyShop)
    shop.follow()
    shop.page_factor = Decimal("1.25")
    shop.check()
    reprice(shop, 48)
    assert shop.offers() == {}


def test_a_hidden_shop_is_read_page_by_page_once_it_is_added_again(site):
    shop = open_shop(site, tax_factor="1.2")
    shop.follow()
    shop.locates_visitors = True
    reprice(shop, 55)
    services.remove(source=shop.source, now=timezone.now())
    shop.settle()
    shop.follow()
    assert (shop.offers(), warnings()) == (shop.best_prices(), [])


def test_a_true_cut_of_exactly_the_vat_comes_with_the_list(site):
    shop = open_shop(site)
    shop.follow()
    reprice(shop, 44)
    assert shop.offers() == shop.best_prices()


def test_a_list_without_vat_is_refused_if_the_pages_have_no_markup_either(site):
    shop = open_shop(site, tax_factor="1.2", has_markup=False)
    shop.locates_visitors = True
    services.read_for_preview(address=site.url("/"))
    shop.settle()
    source = PriceSource.objects.get()
    assert source.kind == ""
    assert "pages show higher prices" in source.error


@pytest.mark.parametrize("pages", ["discount", "no markup", "closed", "cheaper", "one dearer"])
def test_other_shops_keep_their_list(site, pages):
    shop = open_shop(site, tax_factor="1.2", has_markup=pages != "no markup")
    shop.discount = 15 if pages == "discount" else 0
    shop.page_factor = Decimal("0.9") if pages == "cheaper" else Decimal(1)
    if pages == "closed":
        change_pages(shop, lambda _: Answer(status=403))
    if pages == "one dearer":
        change_pages(shop, lambda path: Answer(site.answer(path).body.replace(b"66.00", b"70.00")))
    shop.follow()
    assert (shop.source.kind, shop.source.error, len(shop.offers())) == ("woocommerce", "", 3)


@pytest.mark.parametrize("change", ["sale", "discount", "cut"])
def test_pages_from_a_cache_that_ignores_the_time_hide_nothing(site, change):
    shop = open_shop(site)
    shop.follow()
    cached = dict(site.answers)
    change_pages(shop, lambda path: cached[path.partition("?")[0]])
    for [variant] in (product.variants for product in shop.products):
        if change == "sale":
            variant.sale = variant.regular * Decimal("0.8")
        if change == "cut":
            variant.regular *= Decimal("0.9")
    shop.discount = 20 if change == "discount" else 0
    for _ in range(2):
        shop.check()
        assert shop.offers() == shop.best_prices()


@pytest.mark.parametrize("our_vat", [0, 19])
def test_woocommerce_shows_a_server_abroad_the_prices_of_its_own_country(site, our_vat):
    shop = open_shop(site)
    shop.locates_visitors, shop.our_vat = True, our_vat
    shop.follow()
    assert shop.offers() == shop.best_prices()


def test_shopify_is_asked_for_the_prices_of_its_own_country(site):
    shop = open_shop(site, ShopifyShop, market=Market(country="US", surcharge=-5, about=BRITISH))
    shop.home_market = Market(country="GB", about=BRITISH)
    shop.follow()
    assert shop.offers() == shop.best_prices()
    shop.check()
    assert (shop.offers(), shop.source.note) == (shop.best_prices(), "")
    assert Merchant.objects.get().delivers_to == ["GB", "US"]


def test_a_market_that_the_operator_has_entered_is_asked_for_no_country(site):
    shop = open_shop(site, ShopifyShop, market=Market("/en-us", about=BRITISH))
    shop.follow()
    shop.check()
    assert not [path for path in site.paths if "country=" in path]


def test_prices_for_another_country_count_only_there_and_the_preview_says_so(site):
    shop = open_shop(site, ShopifyShop, market=Market(country="US", surcharge=-5, about=BRITISH))
    services.read_for_preview(address=site.url("/"))
    shop.settle()
    assert "United States" in shop.source.note
    services.follow(source=shop.source, now=timezone.now())
    assert Merchant.objects.get().delivers_to == ["US"]
