"""A price from WooCommerce is published as visitors see it, or not at all."""

import pytest

from pricing.listings.waits import shown_prices
from pricing.models import ListWait
from tests.helpers.pricing.listed_products import (
    PRODUCT,
    at,
    case,
    entered,
    listed,
    pair,
    product,
    stored,
)

DOUBTED = "doubted"


def by_id(listing):
    return {PRODUCT: listing} if listing else {}


def describe(settled):
    return settled.prices[0].price if settled.prices else DOUBTED


@pytest.mark.slow
def test_a_row_of_the_list_without_a_price_ends_the_offer_of_a_known_product(merchant):
    assert describe(shown_prices.settle_rows(merchant, [product(None)], by_id(stored(pair=pair(25, 30))))) is None


@pytest.mark.parametrize("price", [entered(25), entered(25, shown=30), product(30)])
def test_each_price_of_a_webhook_is_doubted(price):
    assert describe(shown_prices.doubt_all([price], by_id(stored(pair=pair(25, 30))))) == DOUBTED


def test_a_sold_out_product_ends_its_offer_on_the_terms_that_the_shop_shows_and_leaves_the_known_prices():
    listing = stored(details={"terms": "in bond"}, pair=pair(25, 30))
    [price] = shown_prices.doubt_all([entered(20, shown=18, in_stock=False)], by_id(listing)).prices
    assert (price.in_stock, price.listed.basis, price.pair) == (False, "in_bond", None)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("listing", "waiting", "expected"),
    [
        case("a price has waited", stored(40, pair=pair(None, 40)), 25, pair(25, 30)),
        case("nothing has changed", stored(30, pair=pair(25, 30)), None, pair(25, 30)),
        case("a change without a webhook", stored(24, pair=pair(20, 24)), None, pair(None, 30)),
        case("a new product", None, None, pair(None, 30)),
    ],
)
def test_a_row_of_the_list_gets_the_entered_price_that_belongs_to_it_and_no_tax(merchant, listing, waiting, expected):
    ListWait.objects.create(merchant=merchant, system_id=PRODUCT, began_at=at(0), entered_price=waiting)
    [settled] = shown_prices.settle_rows(merchant, [listed(30)], by_id(listing)).prices
    assert (settled.price, settled.pair, settled.tax) == (30, expected, "")
