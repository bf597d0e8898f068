"""A followed shop that fails for long gets few requests, is asked soon after its return, and its webhooks wait."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.core import mail
from django.db.models import F
from django.utils import timezone

from jobs.incidents.alarms import WARN
from jobs.models import Delivery
from pricing.following.shops.woocommerce.uncached import FAILURES_BEFORE_DOUBT
from pricing.following.sources import services
from pricing.freshness.missing_prices import find_missing_prices
from pricing.models import CatalogueSettings, FetchHost, Listing, PriceSource
from pricing.shop_systems.waits import early_readings
from tests.helpers import cast
from tests.helpers.model_shops.products import ShopWine, simple
from tests.helpers.model_shops.woocommerce import WooCommerceShop
from tests.helpers.pictures.shop import Answer

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
BOTTLE = ShopWine(1)
FAILURES = {
    "403": Answer(status=403),
    "502": Answer(status=502),
    "429": Answer(status=429),
    "503 with a short pause": Answer(status=503, headers={"Retry-After": "20"}),
    "408": Answer(status=408),
    "a firewall's page": Answer(b"<p>Blocked</p>"),
}
WHOLE_LIST_EVERY = 16


@pytest.fixture
def shop(site):
    """A shop whose bottle costs $40, while somebody waits for $37."""
    shop = WooCommerceShop(site, [simple(11, 1, 40), simple(12, 2, 50)])
    shop.follow()
    CatalogueSettings.objects.update(smallest_share=1)
    cast.alert("37", wine=Listing.objects.get(system_id="woocommerce/11").wine)
    shop.settle()
    with shop.usual_pauses():
        yield shop


def reprice(shop, price):
    shop.products[0].variants[0].regular = Decimal(price)
    shop.report_product(shop.products[0])
    shop.settle()


def count_requests(shop, minutes, *, each_minute=lambda: None):
    """Lets the minutes pass with the job's usual schedule. Returns the number of our requests in each."""
    counts = []
    for minute in range(1, minutes + 1):
        before = len(shop.site.requests)
        each_minute()
        shop.pass_minutes(1, runs_job=minute % 5 == 0)
        counts.append(len(shop.site.requests) - before)
    return counts


def find_longest_gap(counts):
    return max(map(len, "".join("x" if count else " " for count in counts).split("x"))) + 1


@pytest.mark.cases(2)
@pytest.mark.parametrize("failure", FAILURES)
def test_a_failing_shop_is_asked_every_ten_minutes_and_15_times_an_hour_at_most_and_no_club_price_counts(shop, failure):
    shop.sign_in_with_own_price("club")
    with shop.outage(FAILURES[failure]):
        counts = count_requests(shop, 90, each_minute=lambda: shop.report_product(shop.products[0]))
        assert (shop.offers(), mail.outbox) == ({ShopWine(2): 50}, [])
        reprice(shop, 35)
    assert max(sum(counts[start : start + 60]) for start in range(10, 31)) <= 15
    assert find_longest_gap(counts) < 10

    count_requests(shop, 9)
    assert (shop.offers()[BOTTLE], len(mail.outbox), shop.source.error) == (35, 1, "")
    reprice(shop, 30)
    assert shop.offers()[BOTTLE] == 30


@pytest.mark.cases(2)
@pytest.mark.parametrize("minutes", [12, 20, 125])
@pytest.mark.parametrize("failure", ["403", "502", "429"])
@pytest.mark.parametrize("status", [403, 500])
def test_one_webhook_is_enough_and_a_shop_that_fails_for_single_products_is_read_whole(shop, failure, minutes, status):
    shop.site.in_front = lambda path: Answer(status=status) if "include=" in path else shop.site.answer(path)
    with shop.outage(FAILURES[failure]):
        reprice(shop, 35)
        assert find_longest_gap(count_requests(shop, minutes)) < 10
    count_requests(shop, WHOLE_LIST_EVERY)
    assert shop.offers()[BOTTLE] == 35


def test_we_do_not_ask_for_the_address_that_a_cache_may_have_while_the_shop_is_down(shop):
    with shop.outage(FAILURES["502"]):
        reprice(shop, 45)
        count_requests(shop, 45)
    assert shop.source.failures > FAILURES_BEFORE_DOUBT
    assert all("&_=" in path or "include=" in path for path, _ in shop.site.requests if "/wc/store/" in path)


def test_a_shop_that_we_read_without_the_time_is_still_read_although_it_refuses_single_products(shop):
    def firewall(path):
        return Answer(status=500) if "include=" in path or "&_=" in path else shop.site.answer(path)

    shop.site.in_front = firewall
    for _ in range(FAILURES_BEFORE_DOUBT + 1):
        shop.check()
        count_requests(shop, 5)
    reprice(shop, 35)
    count_requests(shop, 55)  # its first list may come too early to count
    assert shop.offers()[BOTTLE] == 35


def test_readings_do_not_pile_up_while_the_requests_for_products_come_first(shop, monkeypatch):
    settle = shop.settle
    monkeypatch.setattr(shop, "settle", lambda: (settle("product-checking"), settle()))
    with shop.outage(Answer(status=503, headers={"Retry-After": "1200"})):
        shop.check()
        reprice(shop, 35)
        for _ in range(24):
            shop.pass_minutes(5)
    assert Delivery.objects.filter(subscription__name="source-checking").count() <= 2


def test_a_product_that_the_answer_lacks_makes_us_try_a_failed_list_again_after_a_pause(shop):
    shop.products += [simple(13, 3, 50), simple(14, 4, 50)]
    shop.check()
    with shop.outage(FAILURES["403"]):
        reprice(shop, 39)
        count_requests(shop, 35)
        shop.site.in_front = lambda path: shop.site.answer(path) if "include=" in path else Answer(status=403)
        count_requests(shop, 20)
        gone = shop.products.pop()
        failures = shop.source.failures
        count_requests(shop, 3, each_minute=lambda: shop.report_product(gone))
        assert shop.source.failures == failures
    PriceSource.objects.update(checked_at=F("checked_at") - early_readings.PAUSE_AFTER_FAILURE)
    shop.report_product(gone)
    shop.settle()
    assert shop.offers() == shop.best_prices()


def test_a_large_shop_is_not_left_alone_for_the_pages_that_it_has_refused(shop, monkeypatch):
    monkeypatch.setattr(early_readings, "count_pages", lambda source: 300)
    monkeypatch.setattr(early_readings, "PAUSE_PER_PAGE", timedelta(0))
    with shop.outage(FAILURES["403"]):
        reprice(shop, 35)
        assert find_longest_gap(count_requests(shop, 40)) < 10


def test_a_second_outage_brings_no_second_series_of_requests(shop):
    with shop.outage(FAILURES["403"]):
        reprice(shop, 36)
        count_requests(shop, 16)
    shop.check()
    with shop.outage(FAILURES["403"]):
        reprice(shop, 35)
        assert sum(count_requests(shop, 70)[10:]) <= 15


def test_a_shop_that_asks_for_a_long_pause_gets_it(shop):
    with shop.outage(Answer(status=429, headers={"Retry-After": "1800"})):
        reprice(shop, 35)
    assert (sum(count_requests(shop, 29)), shop.offers().get(BOTTLE)) == (0, None)
    count_requests(shop, 6)
    assert shop.offers()[BOTTLE] == 35


def test_a_long_pause_after_failures_lasts_until_a_product_waits(shop):
    FetchHost.objects.update(failures=20)
    with shop.outage(FAILURES["502"]):
        shop.check()
    services.check_now(source=shop.source)
    assert sum(count_requests(shop, 15)) == 0
    reprice(shop, 35)
    assert shop.offers()[BOTTLE] == 35


def test_after_three_days_without_a_list_we_stop_asking_and_still_publish_no_webhook(shop, settings):
    with shop.outage(FAILURES["502"]):
        reprice(shop, 35)
        PriceSource.objects.update(succeeded_at=F("succeeded_at") - settings.SOURCE_ALARM_AFTER)
        assert sum(count_requests(shop, 10)) == 0
        shop.report_product(shop.products[1])
    assert shop.offers() == {}


def find_warnings():
    return [(each.subject, each.severity, each.summary) for each in find_missing_prices(timezone.now())]


@pytest.mark.parametrize("remedy", ["let us in", "pause"])
def test_operators_are_warned_after_two_hours_of_waiting_although_webhooks_renew_the_wait(shop, remedy):
    with shop.outage(FAILURES["403"]):
        reprice(shop, 36)
        shop.pass_minutes(119)
        reprice(shop, 35)
        assert find_warnings() == []
        shop.pass_minutes(2)
        [(subject, severity, summary)] = find_warnings()
    assert (subject, severity) == (f"source {shop.source.pk}", WARN)
    assert "has not answered us for 2 h 1 min" in summary
    assert "403" in summary

    if remedy == "pause":
        services.pause(source=shop.source, now=timezone.now())
    else:
        shop.check()
    assert find_warnings() == []


def test_a_failing_shop_without_a_waiting_price_brings_no_early_warning(shop):
    with shop.outage(FAILURES["403"]):
        shop.products[0].variants[0].stock = 0
        shop.report_product(shop.products[0])
        shop.check()
        shop.pass_minutes(121)
        assert (find_warnings(), bool(shop.source.error)) == ([], True)
