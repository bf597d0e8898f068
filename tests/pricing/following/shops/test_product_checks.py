"""After a webhook we ask a followed WooCommerce shop for that product, and read its whole list only if we must."""

from datetime import timedelta
from decimal import Decimal
from urllib.parse import parse_qsl, urlsplit

import pytest
from django.utils import timezone

from pricing.following.sources import product_checks, services
from pricing.models import Arrival, CatalogueFile, CatalogueSettings, FetchHost, Listing, ListWait, PriceSource
from pricing.offers.arrivals import BULK_OFFERS
from pricing.shop_systems.waits import early_readings, product_requests
from tests.helpers.model_shops.products import ShopWine, simple, with_sizes
from tests.helpers.model_shops.woocommerce import WooCommerceShop
from tests.helpers.pictures.shop import Answer

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
BOTTLE = ShopWine(1)
WHOLE_LIST = ""


def followed(site, *products, **options):
    shop = WooCommerceShop(site, [*products, simple(90, 9, 50)], **options)
    shop.follow()
    CatalogueSettings.objects.update(smallest_share=1)
    site.requests.clear()
    return shop


def reprice(shop, product, price):
    product.variants[0].regular = Decimal(price)
    shop.report_variant(product, product.variants[0])


def asked(site):
    """Returns the IDs of each request to the Store API."""
    queries = [dict(parse_qsl(urlsplit(path).query)) for path in site.paths if "/wc/store/" in path]
    return [query.get("include", WHOLE_LIST).partition(",")[2] for query in queries]  # the first is the time


def answer_products_with(site, answer):
    site.in_front = lambda path: answer if "include=" in path else site.answer(path)


def test_waiting_products_share_a_request_whose_answer_is_no_list_and_changes_no_other_offer(site):
    first, second, gone, unreported = (simple(10 + number, number, 30) for number in range(1, 5))
    shop = followed(site, first, second, gone, unreported, sized := with_sizes(20, 5, 30, 60), tax_factor="1.2")
    before = (CatalogueFile.objects.count(), shop.source.succeeded_at, shop.source.due_at)
    expected = shop.offers() | {BOTTLE: 24, ShopWine(2): 24, ShopWine(5): 24}
    shop.products.remove(gone)
    unreported.variants[0].regular = sized.variants[1].regular = Decimal(99)
    for product in (first, second, sized):
        reprice(shop, product, 20)
    shop.settle()
    assert (asked(site), shop.offers()) == (["11,12,20", "21"], expected)
    assert (CatalogueFile.objects.count(), shop.source.succeeded_at, shop.source.due_at) == before


def test_more_products_than_fit_into_a_request_are_asked_for_in_turn(site, monkeypatch):
    monkeypatch.setattr(product_checks, "WOOCOMMERCE_PAGE", 2)
    shop = followed(site, *(simple(10 + number, number, 30) for number in range(1, 4)))
    for product in shop.products[:2]:
        shop.report_product(product)
    reprice(shop, shop.products[2], 20)
    shop.settle()
    assert (asked(site), shop.offers()) == (["11,12", "13"], shop.best_prices())


def test_a_new_product_is_an_arrival_and_counts_as_listed(site):
    shop = followed(site)
    shop.products.append(new := with_sizes(20, 1, 30, 60))
    shop.report_creation(new)
    shop.settle()
    assert (shop.offers(), Arrival.objects.count(), WHOLE_LIST in asked(site)) == (shop.best_prices(), 2, False)
    assert not Listing.objects.filter(in_file=False).exists()


def test_many_new_products_that_share_a_request_are_no_first_import(site):
    shop = followed(site)
    for number in range(100, 100 + BULK_OFFERS):
        shop.products.append(new := simple(number, number, 30))
        shop.report_creation(new)
    shop.settle()
    assert Arrival.objects.count() == BULK_OFFERS


@pytest.mark.parametrize("hidden", [{"status": "private"}, {"has_password": True}])
def test_a_variation_is_no_offer_if_visitors_cannot_find_its_product(site, hidden):
    shop = followed(site, wine := with_sizes(20, 1, 30, 60))
    wine.variants[0].stock = 0
    shop.report_variant(wine, wine.variants[0])
    shop.settle()
    vars(wine).update(hidden)
    wine.variants[0].stock = 5
    shop.report_variant(wine, wine.variants[0])
    shop.settle()
    assert BOTTLE not in shop.offers()


@pytest.mark.parametrize(
    "answer",
    [
        pytest.param(Answer(status=400), id="refused"),
        pytest.param(Answer(status=403), id="denied"),
        pytest.param(Answer(b"<p>Blocked</p>"), id="a firewall's page"),
        pytest.param(Answer(b"[]"), id="always empty"),
        pytest.param(None, id="ignored"),
    ],
)
def test_a_shop_that_does_not_answer_for_single_products_is_read_whole(site, answer):
    shop = followed(site, wine := simple(11, 1, 30))
    shop.show_pages()
    shop.ignores_include = True
    if answer:
        answer_products_with(site, answer)
    reprice(shop, wine, 20)
    shop.settle()
    assert (asked(site), shop.offers(), shop.source.error) == (["11", WHOLE_LIST], shop.best_prices(), "")


def test_robots_txt_can_forbid_the_request_for_single_products(site):
    site.shows("/robots.txt", b"User-agent: *\nDisallow: /*include=")
    shop = followed(site, wine := simple(11, 1, 30))
    shop.show_pages()
    reprice(shop, wine, 20)
    shop.settle()
    assert (asked(site), shop.offers()) == ([WHOLE_LIST], shop.best_prices())


@pytest.mark.parametrize("status", [429, 502])
def test_a_shop_that_fails_for_a_moment_is_asked_again_for_the_product_alone(site, status):
    shop = followed(site, wine := simple(11, 1, 30))
    with shop.failing_list(status):
        reprice(shop, wine, 20)
        shop.settle()
    assert asked(site) == ["11"]
    shop.pass_minutes(1)
    assert (asked(site), shop.offers()) == (["11", "11"], shop.best_prices())


def test_a_failing_shop_gets_longer_pauses_and_its_whole_list_delays_no_later_cut(site, monkeypatch):
    monkeypatch.setattr(early_readings, "count_pages", lambda source: 500)
    monkeypatch.setattr(early_readings, "PAUSE_PER_PAGE", timedelta(0))
    shop = followed(site, wine := simple(11, 1, 30))
    answer_products_with(site, Answer(status=502))
    reprice(shop, wine, 25)
    shop.settle()
    requests = []
    for minutes in (1, 0.5, 1):
        shop.pass_minutes(minutes)
        requests.append(asked(site))
    assert requests == [["11", "11"], ["11", "11"], ["11", "11", "11", WHOLE_LIST, "11"]]

    site.in_front = site.answer
    reprice(shop, wine, 20)
    shop.pass_minutes(0.5, runs_job=False)
    assert shop.offers()[BOTTLE] == 20


def test_a_members_price_does_not_count_while_only_the_whole_list_fails(site):
    shop = followed(site, wine := simple(11, 1, 30))
    reprice(shop, wine, 40)
    shop.pass_minutes(15)
    site.in_front = lambda path: site.answer(path) if "include=" in path else Answer(status=500)
    shop.send_export()
    shop.sign_in_with_own_price("club")
    shop.report_product(wine)
    for _ in range(4):
        shop.pass_minutes(10)
    assert (shop.offers()[BOTTLE], bool(shop.source.error)) == (40, True)


def test_a_cached_whole_list_undoes_no_answer(site):
    shop = followed(site, raised := simple(11, 1, 30), sold := simple(12, 2, 30))
    cached = dict(site.answers)
    site.in_front = lambda path: site.answer(path) if "include=" in path else cached[path.partition("&_=")[0]]
    reprice(shop, raised, 35)
    sold.variants[0].stock = 0
    shop.report_product(sold)
    shop.settle()
    shop.check()
    assert (asked(site), shop.offers()) == (["11,12", WHOLE_LIST, "11"], shop.best_prices())


def test_a_cache_that_ignores_the_time_has_no_answer_for_a_product(site):
    shop = followed(site, wine := simple(11, 1, 30))
    kept = {}
    site.in_front = lambda path: kept.setdefault(path.partition("&_=")[0], site.answer(path))
    for price in (20, 25, 35):
        reprice(shop, wine, price)
        shop.settle()
        assert shop.offers()[BOTTLE] == price


def test_a_cache_that_tells_requests_apart_only_by_their_products_brings_no_price_back(site):
    shop = followed(site, wine := simple(11, 1, 50), other := simple(12, 2, 30))
    kept = {}
    site.in_front = lambda path: kept.setdefault(dict(parse_qsl(path)).get("include", path), site.answer(path))
    reprice(shop, wine, 20)
    shop.settle()
    reprice(shop, wine, 35)
    shop.report_product(other)
    shop.settle()
    shop.report_product(wine)
    shop.settle()
    assert shop.offers()[BOTTLE] == 35


def test_a_wine_returns_to_an_earlier_price_and_stock_at_once_whatever_its_webhooks_display(site):
    shop = followed(site, wine := simple(11, 1, 30))
    shop.sign_in_with_own_price("role")
    for price, stock in ((20, 5), (30, 5), (30, 0), (30, 5)):
        wine.variants[0].stock = stock
        reprice(shop, wine, price)
        shop.settle()
        assert shop.offers() == shop.best_prices()


def test_a_cut_arrives_although_the_account_keeps_a_price_of_its_own(site):
    shop = followed(site, wine := simple(11, 1, 40))
    shop.document = lambda *arguments: WooCommerceShop.document(shop, *arguments) | {"price": "32", "price_html": "$32"}
    for price in (40, 35):
        reprice(shop, wine, price)
        shop.settle()
    assert shop.offers()[BOTTLE] == 35


def test_the_quantity_of_a_webhook_outlasts_the_answer_and_the_next_list(site):
    shop = followed(site, wine := simple(11, 1, 30))
    for stock in (4, 0, 7):
        wine.variants[0].stock = stock
        shop.report_product(wine)
        shop.settle()
        shop.check()
        assert Listing.objects.get(system_id="woocommerce/11").quantity == (stock or None)


def test_the_quantity_of_a_webhook_counts_although_our_request_has_overtaken_it(site):
    shop = followed(site, wine := simple(11, 1, 30))
    outdated = shop.document(wine, wine.variants[0])
    shop.report_product(wine)
    with shop.late_webhooks():
        wine.variants[0].stock = 1
        shop.report_product(wine)
        shop.settle()
    shop.send("product.updated", outdated)
    shop.settle()
    assert Listing.objects.get(system_id="woocommerce/11").quantity == 1


def test_a_late_webhook_raises_no_quantity(site):
    shop = followed(site, wine := simple(11, 1, 30))
    shop.report_product(wine)
    restocked = shop.document(wine, wine.variants[0]) | {"stock_quantity": 12}
    shop.settle()
    shop.send("product.updated", restocked)
    assert Listing.objects.get(system_id="woocommerce/11").quantity == wine.variants[0].stock


@pytest.mark.parametrize("ignores_include", [False, True])
def test_a_shop_that_saves_its_products_all_day_keeps_a_part_of_its_budget_for_the_list(
    site, settings, ignores_include
):
    settings.FETCH_DAILY_BUDGET = 24
    shop = followed(site, wine := simple(11, 1, 30))
    shop.ignores_include = ignores_include
    FetchHost.objects.update(requests=0)
    for hour in range(24):
        reprice(shop, wine, 31 + hour)
        shop.settle()
        shop.report_product(wine)
        shop.pass_minutes(59)
    assert 12 < len(site.requests) <= 21
    assert shop.offers()[BOTTLE] > (45 if ignores_include else 50)  # a whole list also takes its pages


def test_a_check_that_was_lost_is_queued_again(site):
    shop = followed(site, wine := simple(11, 1, 30))
    PriceSource.objects.update(products_due_at=timezone.now())
    reprice(shop, wine, 20)
    shop.settle()
    assert shop.offers()[BOTTLE] == 30
    shop.pass_minutes(product_requests.LOST_AFTER // timedelta(minutes=1))
    assert shop.offers()[BOTTLE] == 20


def test_a_wait_that_was_stored_without_a_request_is_answered(site):
    shop = followed(site, wine := simple(11, 1, 30), tax_factor="1.2")
    wine.variants[0].regular = Decimal(20)
    ListWait.objects.create(merchant=shop.merchant, system_id="woocommerce/11", began_at=timezone.now())
    shop.pass_minutes(0)
    assert (asked(site), shop.offers()[BOTTLE]) == (["11"], 24)


def test_a_paused_shop_is_not_asked(site):
    shop = followed(site, wine := simple(11, 1, 30))
    reprice(shop, wine, 20)
    services.pause(source=shop.source, now=timezone.now())
    shop.settle()
    assert (site.requests, shop.source.products_due_at) == ([], None)


def test_an_export_changes_no_price_and_no_wine(site):
    shop = followed(site, cut := simple(11, 1, 30), renamed := simple(12, 2, 30))
    reprice(shop, cut, 28)
    shop.pass_minutes(15)
    before = shop.offers()
    with shop.cached_list():
        cut.variants[0].regular, renamed.year = Decimal(20), 2020
        assert shop.send_export().kept == 3
    assert shop.offers() == before
