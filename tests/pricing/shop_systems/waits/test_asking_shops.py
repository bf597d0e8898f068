"""Doubts share one request for products or one reading of the list, and a busy shop is asked at a steady pace."""

from datetime import timedelta

import pytest
from django.db import transaction

from jobs.models import Delivery
from jobs.testing import published
from pricing.constants import PAGE_PREFIX
from pricing.events import CHECK_PRODUCTS, CHECK_SOURCE
from pricing.models import CatalogueSettings, Listing, ListWait, PriceSource
from pricing.shop_systems.waits import early_readings, list_waits, product_requests
from pricing.shop_systems.waits.list_waits import NO_ANSWER
from tests.helpers.cast import NOW, alert
from tests.helpers.pricing.listed_products import PRODUCT, at, case, follow

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


@pytest.fixture(autouse=True)
def _in_transaction(db):
    with transaction.atomic():
        yield


def list_commands():
    return [message.type for message in published()]


@pytest.mark.parametrize(
    ("due_at", "commands"),
    [
        case("none is queued", None, [CHECK_PRODUCTS]),
        case("one is queued", at(0), []),
        case("one is five minutes late", at(-5), []),
        case("one may be lost", at(-6), [CHECK_PRODUCTS]),
    ],
)
def test_a_shop_has_one_queued_check_of_its_products(merchant, due_at, commands):
    follow(merchant, products_due_at=due_at)
    product_requests.ask(merchant, now=NOW)
    assert list_commands() == commands


@pytest.mark.parametrize(("asked_at", "commands"), [(NOW, [CHECK_PRODUCTS]), (None, [])], ids=["waits", "answered"])
def test_a_check_is_followed_by_another_while_a_product_waits_for_one(merchant, asked_at, commands):
    follow(merchant)
    ListWait.objects.create(merchant=merchant, system_id=PRODUCT, began_at=NOW, asked_at=asked_at)
    product_requests.continue_asking(merchant, now=NOW)
    assert list_commands() == commands


def test_requests_add_up_to_a_pause_once_they_have_used_the_burst(merchant, settings):
    settings.FETCH_DAILY_BUDGET = 24 / product_requests.BUDGET_SHARE  # one an hour
    follow(merchant)
    for requests in (2, 1):
        product_requests.count_requests(merchant, requests, now=NOW)
    product_requests.ask(merchant, now=NOW)
    assert PriceSource.objects.get().products_due_at == NOW + timedelta(hours=3) - product_requests.BURST


def test_nothing_is_asked_of_a_shop_that_has_been_deleted(merchant):
    ListWait.objects.create(merchant=merchant, system_id=PRODUCT, began_at=NOW, asked_at=NOW)
    product_requests.ask(merchant, now=NOW)
    product_requests.count_requests(merchant, 1, now=NOW)
    product_requests.continue_asking(merchant, now=NOW)
    early_readings.ask_for_list(merchant, now=NOW)
    assert list_commands() == []


@pytest.mark.parametrize(("kind", "command"), [("woocommerce", CHECK_PRODUCTS), ("shopify", CHECK_SOURCE)])
def test_a_shop_is_asked_again_in_the_way_that_its_system_allows(merchant, kind, command):
    follow(merchant, kind)
    ListWait.objects.create(merchant=merchant, system_id=PRODUCT, began_at=NOW)
    list_waits.ask_again(merchant, now=NOW)
    assert list_commands() == [command]


@pytest.mark.parametrize(
    ("doubts", "readings"),
    [
        case("two doubts before the reading", [0, 1], 1),
        case("a doubt during the reading", [0, 3], 2),
        case("the same, in another order", [3, 0], 2),
    ],
)
def test_doubts_share_a_reading_of_the_list_that_begins_after_them(merchant, doubts, readings):
    shop = follow(merchant)
    for minutes in doubts:
        early_readings.ask_for_list(merchant, now=at(minutes))
    early_readings.note_reading(shop, read_at=at(2), now=at(4))
    assert list_commands() == [CHECK_SOURCE] * readings


@pytest.mark.parametrize(
    ("rows", "checked_at", "minutes"),
    [
        case("a short list", 99, at(0), 0),
        case("a long list that we have just read", 1200, at(0), 2),
        case("a minute later", 1200, at(-1), 1),
    ],
)
def test_a_long_list_is_not_read_again_at_once(merchant, rows, checked_at, minutes):
    follow(merchant, checked_at=checked_at)
    CatalogueSettings.objects.create(merchant=merchant, rows=rows)
    early_readings.ask_for_list(merchant, now=NOW)
    delivery = Delivery.objects.get()
    assert round((delivery.visible_at - delivery.published_at) / timedelta(minutes=1)) == minutes


def wait_behind_others(merchant, system_id, /, **listing):
    """Lets 600 products wait, and then one whose wine has an alert. Returns the last wait."""
    follow(merchant)
    others = {f"woocommerce/{number}": NO_ANSWER for number in range(1_000, 1_600)}
    list_waits.begin(merchant, others, unanswered=others, now=at(-1))
    Listing.objects.create(merchant=merchant, wine=alert().wine, matched_by="name", **listing)
    list_waits.begin(merchant, {system_id: NO_ANSWER}, unanswered=[system_id], now=NOW)
    return ListWait.objects.get(system_id=system_id)


def test_a_watched_wine_is_in_the_first_request_behind_600_other_products(merchant):
    wait = wait_behind_others(merchant, PRODUCT, source_id="sku", system_id=PRODUCT)
    assert list_waits.list_asked(merchant, limit=100)[0] == wait


def test_a_watched_wines_page_is_read_first_but_holds_up_no_other_if_it_fails(merchant):
    page = f"{PAGE_PREFIX}0123456789abcdef"
    wait = wait_behind_others(merchant, page, source_id=f"{page}/1")
    assert list_waits.list_asked(merchant, limit=100)[0] == wait
    list_waits.ask_last(wait, now=at(1))
    assert wait not in list_waits.list_asked(merchant, limit=100)
