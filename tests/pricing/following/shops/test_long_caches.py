"""A cache does not answer for a WooCommerce shop, and a shop that refuses our parameter is still read."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.utils import timezone

from pricing.following import labels
from pricing.following.shops import downloader
from pricing.following.sources.checks import check_source
from pricing.models import FetchHost, PriceSource
from tests.helpers.model_shops.products import ShopWine, simple, with_sizes
from tests.helpers.model_shops.woocommerce import LIST, WooCommerceShop
from tests.helpers.pictures.shop import TIME_PARAMETER, Answer

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
PRODUCTS = f"{LIST}&catalog_visibility=catalog"
VARIATIONS = f"{LIST}&type=variation"


@pytest.fixture
def shop(site):
    return WooCommerceShop(site, [simple(11, 1, 30), with_sizes(20, 2, 40, 80)])


def refuse_parameter(site, refusal):
    def answer(path):
        if TIME_PARAMETER.search(path):
            return refusal
        return site.answer(path)

    site.in_front = answer


def list_requests(site):
    """Returns each request for the list: its path, and whether it had the time."""
    requests = []
    for path, _ in site.requests:
        if path.startswith(LIST):
            requests.append((TIME_PARAMETER.sub("", path), bool(TIME_PARAMETER.search(path))))
    return requests


def test_a_long_cache_neither_undoes_a_webhook_nor_hides_a_change(shop):
    sold, reduced = shop.products
    shop.add_long_cache()
    shop.follow()
    sold.variants[0].stock = 0
    shop.report_product(sold)
    reduced.variants[0].sale = Decimal(35)
    shop.pass_minutes(16)
    shop.check()
    assert shop.offers() == {ShopWine(2): 35, ShopWine(2, 1500): 80}
    assert shop.source.note == ""


@pytest.mark.parametrize("refusal", [Answer(status=403), Answer(status=400), Answer(b"<h1>Request blocked</h1>")])
@pytest.mark.cases(1)
def test_a_shop_that_refuses_the_parameter_is_read_without_it(site, shop, refusal):
    refuse_parameter(site, refusal)
    shop.follow()
    assert shop.offers() == shop.best_prices()
    assert list_requests(site) == [(PRODUCTS, True), (PRODUCTS, False), (VARIATIONS, False)]
    assert shop.source.note == labels.LIST_MAY_BE_CACHED


@pytest.mark.parametrize("status", [429, 502])
def test_the_cache_is_not_asked_while_the_shop_is_busy_or_down(site, shop, status):
    shop.follow()
    refuse_parameter(site, Answer(status=status))
    site.requests.clear()
    check_source(shop.source.pk)
    assert list_requests(site) == [(PRODUCTS, True)]


def continue_check(shop):
    """Checks the shop, and continues once if it has to wait."""
    for _ in range(2):
        FetchHost.objects.update(free_at=timezone.now(), next_start_at=timezone.now())
        if check_source(shop.source.pk) is None:
            return


@pytest.mark.parametrize("status", [503, 500])
def test_a_shop_that_keeps_failing_is_tried_without_the_parameter(site, shop, status):
    shop.follow()
    refuse_parameter(site, Answer(status=status))
    PriceSource.objects.update(failures=2)
    site.requests.clear()
    continue_check(shop)
    assert list_requests(site) == [(PRODUCTS, True), (PRODUCTS, False), (VARIATIONS, False)]
    assert shop.source.note == labels.LIST_MAY_BE_CACHED


def test_a_shop_that_was_down_is_read_with_the_parameter_again(site, shop):
    shop.follow()
    PriceSource.objects.update(failures=2)
    site.in_front = lambda path: Answer(status=503)
    continue_check(shop)
    site.in_front = site.answer
    site.requests.clear()
    continue_check(shop)
    assert list_requests(site) == [(PRODUCTS, True), (VARIATIONS, True)]


@pytest.mark.parametrize(
    ("rule", "expected"), [("/*&_=", [(PRODUCTS, False), (VARIATIONS, False)]), ("/*=catalog$", [])]
)
def test_robots_txt_counts_for_the_address_with_the_parameter_and_without(site, shop, rule, expected):
    shop.follow()
    FetchHost.objects.update(robots=f"User-agent: *\nDisallow: {rule}")
    site.requests.clear()
    shop.check()
    assert list_requests(site) == expected


@pytest.mark.parametrize("is_refused", [False, True])
def test_a_check_that_pauses_after_each_request_repeats_none(site, shop, monkeypatch, is_refused):
    shop.follow()
    expected = [(PRODUCTS, True), (VARIATIONS, True)]
    if is_refused:
        refuse_parameter(site, Answer(status=403))
        expected = [(PRODUCTS, True), (PRODUCTS, False), (VARIATIONS, False)]
    site.requests.clear()
    monkeypatch.setattr(downloader, "TURN", timedelta(0))

    assert check_source(shop.source.pk) is not None
    assert any(check_source(shop.source.pk) is None for _ in range(4))
    assert list_requests(site) == expected
    assert len(set(site.paths)) == len(site.paths) - is_refused


def test_a_page_keeps_its_etag_although_its_address_changes(site, shop):
    shop.follow()
    site.answers[PRODUCTS].headers = {"X-WP-TotalPages": "1", "ETag": '"one"'}
    check_source(shop.source.pk)
    site.shows(PRODUCTS, status=304)
    site.requests.clear()
    check_source(shop.source.pk)
    assert site.requests[0][1]["If-None-Match"] == '"one"'
    assert (list_requests(site), shop.source.error) == ([(PRODUCTS, True), (VARIATIONS, True)], "")
