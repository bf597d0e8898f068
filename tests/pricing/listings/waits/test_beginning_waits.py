"""A webhook begins a wait, which remembers the price that waits and the ones that a cached list may still show."""

import pytest

from jobs.testing import published
from pricing.events import CHECK_PRODUCTS, CHECK_SOURCE
from pricing.listings.waits import list_waits
from pricing.listings.waits.appearances import NOT_ON_SALE
from pricing.models import ListWait, PriceSource
from tests.helpers.pricing.listed_products import (
    PRODUCT,
    appearance,
    at,
    case,
    entered,
    follow,
    listed,
    pair,
    product,
    record,
    send_webhook,
)

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
SHOPIFY = PriceSource.Kind.SHOPIFY
KNOWN = product(30, minutes=-60, pair=pair(25, 30))


def believes(shown, *, is_whole_list=True):
    """Returns whether a list that is read now and shows this price, or none, answers the wait."""
    wait = ListWait.objects.get()
    seen = appearance(shown) if shown else NOT_ON_SALE
    return list_waits.is_answer(wait, seen, read_at=wait.began_at, is_whole_list=is_whole_list)


def count_commands(name):
    return sum(message.type == name for message in published())


@pytest.mark.parametrize(
    ("webhooks", "shown", "is_believed"),
    [
        case("the price before a cut", [entered(20)], 30, False),
        case("the cut", [entered(20)], 24, True),
        case("the price before two cuts", [entered(20), entered(18, minutes=1)], 30, False),
        case("the first of two cuts", [entered(20), entered(18, minutes=1)], 24, False),
        case("the price of long before", [entered(20), entered(18, minutes=16)], 30, True),
        case("the second price looks like the first with VAT", [entered(20), entered(24, minutes=1)], 24, True),
        case("the second price displays the first", [entered(18), entered(15, shown=18, minutes=1)], 18, True),
        case("a rise to the amount that was shown with VAT", [entered(30)], 30, False),
        case("a sale changes no price", [entered(25, quantity=5)], 30, True),
        case("a cut is taken back", [entered(20), entered(25, minutes=1)], 30, True),
        case("the cut that was taken back", [entered(15), entered(25, minutes=1)], 18, False),
        case("a sale, and then a rise", [entered(25), entered(26, minutes=1)], 25, False),
    ],
)
def test_a_list_is_not_believed_while_it_shows_what_a_webhook_has_replaced(
    merchant, wine, webhooks, shown, is_believed
):
    follow(merchant)
    record(merchant, KNOWN)
    for price in webhooks:
        send_webhook(merchant, price)
    assert believes(shown) is is_believed


def test_an_entered_price_that_may_be_the_lists_without_vat_is_not_expected_with_another_rate(merchant, wine):
    follow(merchant)
    record(merchant, listed(30, minutes=-60))
    send_webhook(merchant, entered(25))
    send_webhook(merchant, entered(22, minutes=1))
    assert (believes(30), believes(25), believes("26.40"), believes("27.50")) == (False, False, True, True)


def test_a_price_that_the_shop_did_not_show_when_asked_only_counts_against_a_whole_list(merchant, wine):
    follow(merchant)
    record(merchant, KNOWN)
    send_webhook(merchant, entered(20))
    list_waits.finish_request(merchant, [PRODUCT], rows=[listed(30)], listings={}, left_to_list=(), read_at=at(1))
    send_webhook(merchant, entered(18, minutes=2))
    assert (believes(24), believes(24, is_whole_list=False)) == (False, True)


def test_a_whole_list_does_not_bring_a_product_back_at_the_price_before_an_unanswered_one(merchant, wine):
    follow(merchant)
    record(merchant, KNOWN)
    for price in (entered(28), entered(28, minutes=1, in_stock=False), entered(25, minutes=2)):
        send_webhook(merchant, price)
    assert (believes(30), believes(30, is_whole_list=False)) == (False, True)


@pytest.mark.parametrize("is_restored", [False, True])
def test_only_a_product_from_the_bin_may_be_back_at_its_old_price_whatever_it_sends(merchant, wine, is_restored):
    follow(merchant)
    record(merchant, listed(30, minutes=-60))
    send_webhook(merchant, entered(25, in_stock=False))
    send_webhook(merchant, entered(25, minutes=1), is_restored=is_restored)
    assert believes(30) is is_restored


def test_a_price_that_comes_again_from_the_bin_is_answered_by_the_old_one(merchant, wine):
    follow(merchant)
    record(merchant, listed(30, minutes=-60))
    send_webhook(merchant, entered(25))
    send_webhook(merchant, entered(25, minutes=1), is_restored=True)
    assert believes(30)


def test_a_price_that_comes_again_asks_the_shop_again(merchant, wine):
    follow(merchant)
    send_webhook(merchant, entered(20, shown=24))
    ListWait.objects.update(asked_at=None)
    send_webhook(merchant, entered(20, shown=24, discounted=22, minutes=1))
    assert ListWait.objects.values_list("began_at", "asked_at").get() == (at(0), at(1))


def test_a_late_webhook_makes_us_ask_but_its_price_does_not_wait(merchant, wine):
    follow(merchant, checked_at=at(-90))
    record(merchant, KNOWN)
    send_webhook(merchant, entered(20, shown=24, minutes=-61))
    assert ListWait.objects.values_list("is_urgent", "entered_price").get() == (True, None)
    assert count_commands(CHECK_PRODUCTS) == 1


def test_a_variation_that_only_the_list_knows_is_asked_for_until_it_appears(merchant, wine):
    follow(merchant)
    send_webhook(merchant, product(None), awaited=frozenset([PRODUCT]))
    assert (ListWait.objects.get().is_urgent, believes(None), believes(30)) == (True, False, True)


@pytest.mark.parametrize(
    ("minutes", "list_read_at", "waits", "readings"),
    [
        case("in time", 1, at(-5), 1, 0),
        case("overtaken by another webhook", -1, at(-5), 0, 0),
        case("perhaps overtaken by a list", -6, at(-5), 1, 1),
        case("perhaps overtaken by a list of the same time", -5, at(-5), 1, 1),
        case("perhaps overtaken by the list of the preview", -1, None, 1, 1),
    ],
)
def test_shopifys_list_is_read_early_only_if_it_may_have_overtaken_a_webhook(
    merchant, wine, minutes, list_read_at, waits, readings
):
    follow(merchant, SHOPIFY, checked_at=list_read_at)
    record(merchant, product(30, id_="shopify/1/11"))
    send_webhook(merchant, product(25, id_="shopify/1/11", minutes=minutes))
    assert (ListWait.objects.count(), count_commands(CHECK_SOURCE)) == (waits, readings)
    assert count_commands(CHECK_PRODUCTS) == 0


def test_shopifys_list_is_believed_once_a_webhook_has_brought_its_price_back(merchant, wine):
    follow(merchant, SHOPIFY)
    record(merchant, product(30, id_="shopify/1/11"))
    for minutes, price in enumerate([25, None, 30], 1):
        send_webhook(merchant, product(price, id_="shopify/1/11", minutes=minutes))
    assert (believes(30), believes(25)) == (True, False)


def test_a_webhook_that_changes_nothing_asks_for_nothing(merchant, wine):
    follow(merchant)
    send_webhook(merchant, entered(25, in_stock=False))
    assert (ListWait.objects.count(), count_commands(CHECK_PRODUCTS)) == (0, 0)
