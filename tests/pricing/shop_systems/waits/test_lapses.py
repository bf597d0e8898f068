"""An offer stays while we ask for its product, and lapses if the shop does not answer."""

import pytest

from pricing.following.shops.webhook_fields import NamedProduct
from pricing.following.webhooks import named_products
from pricing.models import Listing, PriceSource
from pricing.shop_systems.waits import lapses
from tests.helpers.pricing.listed_products import (
    LAPSED,
    PRODUCT,
    SOLD_OUT,
    at,
    case,
    follow,
    only_offer,
    product,
    record,
)

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
KNOWN = product(30, minutes=-1, quantity=6)


@pytest.fixture(autouse=True)
def _follow_shop(merchant, wine):
    follow(merchant, unanswered_since=at(0))


def send_webhook(merchant, *, minutes=0, **fields):
    named_products.record(merchant, NamedProduct(PRODUCT, at(minutes), **fields), {}, at(max(minutes, 0)))
    lapses.lapse_if_silent(merchant, now=at(minutes + 1))


@pytest.mark.parametrize(
    ("fields", "offer"),
    [
        case("for sale", {}, LAPSED),
        case("sold out", {"in_stock": False}, SOLD_OUT),
        case("a draft", {"is_public": False}, SOLD_OUT),
        case("with variations now", {"is_variable": True}, LAPSED),
        case("sold out before our last data", {"in_stock": False, "minutes": -2}, LAPSED),
    ],
)
def test_an_unanswered_webhook_ends_its_offer(merchant, fields, offer):
    record(merchant, KNOWN)
    send_webhook(merchant, **fields)
    assert only_offer() == offer


def test_a_lapsed_offer_does_not_sell_out_by_a_further_webhook(merchant):
    record(merchant, KNOWN)
    for minutes in (0, 2):
        send_webhook(merchant, minutes=minutes)
    assert only_offer() == LAPSED


def test_no_offer_lapses_while_the_shop_answers(merchant):
    PriceSource.objects.update(unanswered_since=None)
    record(merchant, KNOWN)
    send_webhook(merchant)
    assert only_offer() == 30


@pytest.mark.parametrize(("other", "offer"), [case("cheaper", 28, 28), case("dearer", 32, LAPSED)])
def test_an_offer_stays_only_if_it_is_that_of_another_product(merchant, other, offer):
    record(merchant, KNOWN, product(other, id_="woocommerce/2", minutes=-1))
    send_webhook(merchant)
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
    send_webhook(merchant, quantity=quantity, minutes=minutes)
    assert Listing.objects.get().quantity == expected
