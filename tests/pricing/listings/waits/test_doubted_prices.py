"""An offer stays while a webhook's price waits, and lapses if the shop does not answer."""

import pytest

from pricing.listings.waits import doubted_prices
from pricing.models import Listing, PriceSource
from tests.helpers.pricing.listed_products import (
    LAPSED,
    PALMER,
    SOLD_OUT,
    at,
    case,
    entered,
    follow,
    listed,
    only_offer,
    pair,
    product,
    record,
    send_webhook,
)

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
KNOWN = product(30, pair=pair(25, 30), minutes=-1, quantity=6)
DISCOUNTED = product(24, pair=pair(25, 30, discounted=24), minutes=-1)


@pytest.fixture(autouse=True)
def _follow_shop(merchant, wine):
    follow(merchant, unanswered_since=at(0))


@pytest.mark.parametrize(
    ("known", "new", "offer"),
    [
        case("a cut", KNOWN, entered(20), LAPSED),
        case("a rise", KNOWN, entered(26), LAPSED),
        case("the same price", KNOWN, entered(25, shown=30), LAPSED),
        case("the same discount", DISCOUNTED, entered(25, shown=24), LAPSED),
        case("another wine", KNOWN, entered(25, PALMER), SOLD_OUT),
        case("a late webhook for another wine", KNOWN, entered(25, PALMER, minutes=-2), 30),
    ],
)
def test_an_unanswered_webhook_hides_its_offer_whatever_its_price(merchant, known, new, offer):
    record(merchant, known)
    send_webhook(merchant, new)
    doubted_prices.lapse_unconfirmed(merchant, now=at(1))
    assert only_offer() == offer


def test_a_lapsed_offer_does_not_sell_out_by_a_further_price(merchant):
    record(merchant, KNOWN)
    send_webhook(merchant, entered(26))
    doubted_prices.lapse_unconfirmed(merchant, now=at(1))
    send_webhook(merchant, entered(27, minutes=2))
    assert only_offer() == LAPSED


def test_a_draft_gets_its_wine_when_its_first_price_begins_to_wait(merchant, wine):
    send_webhook(merchant, product(None), is_public=False)
    send_webhook(merchant, entered(25, minutes=1, offer_details={"url": "https://shop.example/1"}))
    assert Listing.objects.values_list("wine", "price").get() == (wine.pk, None)


def test_a_repeated_webhook_does_not_make_the_answer_to_the_first_look_old(merchant):
    record(merchant, KNOWN)
    for minutes in (0, 2):
        send_webhook(merchant, entered(20, minutes=minutes))
    record(merchant, listed(24, minutes=1))
    assert Listing.objects.get().price == 24


def test_a_late_webhook_does_not_let_an_old_list_look_new(merchant):
    record(merchant, KNOWN)
    send_webhook(merchant, entered(20, minutes=-5))
    record(merchant, listed(24, minutes=-3))
    assert Listing.objects.get().price == 30


def test_no_offer_lapses_while_the_shop_answers(merchant):
    PriceSource.objects.update(unanswered_since=None)
    record(merchant, KNOWN)
    send_webhook(merchant, entered(26))
    doubted_prices.lapse_unconfirmed(merchant, now=at(1))
    assert only_offer() == 30


def test_only_the_offers_of_the_given_wines_lapse(merchant):
    record(merchant, KNOWN)
    send_webhook(merchant, entered(26))
    doubted_prices.lapse_unconfirmed(merchant, ["wn_other"], now=at(1))
    assert only_offer() == 30


@pytest.mark.parametrize(
    ("minutes", "offer"),
    [
        case("while a list may lag", 14, 28),
        case("once no list can", 15, LAPSED),
    ],
)
def test_the_offer_of_a_cheaper_product_outlasts_an_unanswered_rise_for_a_while(merchant, minutes, offer):
    cheaper = product(28, id_="woocommerce/2", minutes=-1, offer_details={"url": "https://shop.example/2"})
    record(merchant, KNOWN, cheaper)
    send_webhook(merchant, entered(26))
    doubted_prices.lapse_unconfirmed(merchant, now=at(minutes))
    assert only_offer() == offer


@pytest.mark.parametrize(
    ("quantity", "minutes", "expected"),
    [
        case("more bottles", 12, 6, 12),
        case("fewer, overtaken by a list", 5, 1, 5),
        case("more, overtaken by a list", 12, 1, 6),
        case("no number, overtaken by a list", None, 1, None),
    ],
)
def test_a_webhook_that_a_list_has_overtaken_can_only_lower_the_stock(merchant, quantity, minutes, expected):
    record(merchant, KNOWN)
    record(merchant, product(30, quantity=6, minutes=5))
    send_webhook(merchant, entered(25, quantity=quantity, minutes=minutes))
    assert Listing.objects.get().quantity == expected
