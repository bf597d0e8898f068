"""A price from WooCommerce is published as visitors see it, or not at all."""

import pytest

from pricing.listings.waits import shown_prices
from pricing.models import ListWait, Merchant
from tests.helpers.pricing.listed_products import (
    PALMER,
    PRODUCT,
    at,
    case,
    entered,
    follow,
    listed,
    pair,
    product,
    saved,
    stored,
)

SHOP = Merchant(id="mch_082")
DOUBTED = "doubted"
NET = {"tax": "excluded"}


def by_id(listing):
    return {PRODUCT: listing} if listing else {}


def describe(settled):
    return settled.prices[0].price if settled.prices else DOUBTED


@pytest.mark.parametrize(
    ("price", "known", "expected"),
    [
        case("a displayed price", entered(20, shown=24), pair(25, 30), pair(20, 24)),
        case("a bare new amount", product(20), pair(25, 30), pair(20)),
        case("the shown amount", product(30), pair(25, 30), pair(25)),
        case("the shown amount, entered we know not how", product(30), pair(None, 30), pair(30)),
        case("the discounted amount", product(24), pair(25, 30, discounted=24), pair(25, discounted=24)),
    ],
)
def test_a_doubted_price_waits_as_it_was_entered(price, known, expected):
    [doubted] = shown_prices.doubt_all([price], by_id(stored(pair=known))).doubted
    assert (doubted.price, doubted.pair) == (expected.entered, expected)


@pytest.mark.parametrize(
    ("known", "expected"), [case("a known product", pair(25, 30), pair(25, 30)), case("a new one", pair(), pair(20))]
)
def test_what_a_sold_out_product_displays_is_not_taken_for_the_price_of_visitors(known, expected):
    [price] = shown_prices.doubt_all([entered(20, shown=18, in_stock=False)], by_id(stored(pair=known))).prices
    assert price.pair == expected


@pytest.mark.parametrize(
    ("price", "listing", "amount", "tax"),
    [
        case("displayed with VAT", entered(25, shown=30), None, 30, "included"),
        case("displayed without VAT", entered(30, shown=25), None, 25, "excluded"),
        case("displayed as entered", entered(30, shown=30, tax="included"), None, 30, "included"),
        case("a known rate", entered(20), stored(pair=pair(25, 30)), 24, "included"),
        case("an assumed pair is no evidence of VAT", entered(25), stored(pair=pair(25, 30, assumed=True)), 30, ""),
        case("a list had converted it", entered(25), stored(currency="EUR", pair=pair(25, 30, assumed=True)), 25, ""),
        case("a known rate in a new currency", entered(20), stored(currency="EUR", pair=pair(25, 30)), 24, "included"),
        case("not on sale", product(None, pair=pair(25)), stored(pair=pair(25, 30)), None, "included"),
    ],
)
def test_without_a_list_a_webhook_gives_the_price_that_visitors_see(price, listing, amount, tax):
    [settled] = shown_prices.settle_without_list(SHOP, [price], by_id(listing)).prices
    assert (settled.price, settled.tax) == (amount, tax)


@pytest.mark.parametrize(
    ("price", "tax"),
    [
        case("we add the VAT", entered(25, details=NET), ""),
        case("it is displayed so", entered(25, shown=25, details=NET), "excluded"),
        case("nothing speaks against it", entered(20, details=NET, id_="woocommerce/2"), "excluded"),
    ],
)
def test_the_words_without_vat_stay_only_with_the_amount_that_they_came_with(price, tax):
    listings = {PRODUCT: stored(pair=pair(25, 30)), "woocommerce/2": stored(pair=pair(25))}
    [settled] = shown_prices.settle_without_list(SHOP, [price], listings).prices
    assert settled.listed.tax == tax


def test_a_price_that_is_first_displayed_without_its_vat_is_only_restated():
    [settled] = shown_prices.settle_without_list(SHOP, [entered(30, shown=25)], by_id(stored(pair=pair(30)))).prices
    assert settled.is_restated


def test_a_webhook_that_has_lost_the_words_beside_its_price_has_ordinary_terms():
    listing = stored(details={"terms": "in bond"}, pair=pair(30, 30))
    [settled] = shown_prices.settle_without_list(SHOP, [entered(30)], by_id(listing)).prices
    assert settled.listed.basis == ""


@pytest.mark.slow
def test_an_export_keeps_the_words_beside_the_price_since_it_lacks_them(merchant):
    listing = stored(details={"terms": "in bond"}, pair=pair(30, 30))
    [settled] = shown_prices.settle_rows(merchant, [entered(30)], by_id(listing), is_export=True).prices
    assert settled.listed.basis == "in_bond"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("row", "listing", "expected"),
    [
        case("the same price", entered(25), stored(pair=pair(25, 30)), 30),
        case("the same price with a discount", entered(25), stored(24, pair=pair(25, 30, discounted=24)), 24),
        case("another price", entered(20), stored(pair=pair(25, 30)), DOUBTED),
        case("another wine", entered(25, PALMER), stored(pair=pair(25, 30)), DOUBTED),
        case("a new product", entered(25), None, DOUBTED),
        case("it was sold out", entered(25), stored(None, pair=pair(25, 30)), DOUBTED),
        case("its price is not from the list", entered(25), stored(28, pair=pair(25, 30)), DOUBTED),
        case("a row without a price", product(None), stored(pair=pair(25, 30)), None),
    ],
)
def test_the_export_of_a_followed_shop_can_only_repeat_an_offer(merchant, row, listing, expected):
    follow(merchant)
    assert describe(shown_prices.settle_rows(merchant, [row], by_id(listing), is_export=True)) == expected


@pytest.mark.slow
@pytest.mark.parametrize(
    ("row", "tax_of_merchant", "expected"),
    [
        case("unlabelled", entered(25), "", DOUBTED),
        case("the row says that it lacks VAT", entered(25, details=NET), "", 25),
        case("the file says so", entered(25, tax="excluded"), "", 25),
        case("the merchant says so", entered(25), "excluded", 25),
    ],
)
def test_an_exported_price_of_a_shop_that_adds_vat_counts_only_with_a_label(merchant, row, tax_of_merchant, expected):
    saved(pair=pair(25, 30))
    merchant.tax = tax_of_merchant
    assert describe(shown_prices.settle_rows(merchant, [row], {}, is_export=True)) == expected


@pytest.mark.slow
@pytest.mark.parametrize("tax", ["", "excluded"])
def test_a_product_that_only_a_list_has_shown_follows_the_shops_other_products(merchant, tax):
    saved(pair=pair(30, 30))
    listings = by_id(stored(pair=pair(None, 30)))
    assert describe(shown_prices.settle_without_list(merchant, [entered(25, tax=tax)], listings)) == 25


@pytest.mark.slow
@pytest.mark.parametrize(
    ("listing", "waiting", "expected"),
    [
        case("a price has waited", stored(40, pair=pair(None, 40)), 25, pair(25, 30, assumed=True)),
        case("the price of a draft", stored(None, pair=pair(25)), None, pair(25, 30, assumed=True)),
        case("a price that was offered as entered", stored(25, pair=pair(25)), None, pair(25, 30)),
        case("a change without a webhook", stored(24, pair=pair(20, 24)), None, pair(None, 30)),
        case("a new product", None, None, pair(None, 30)),
    ],
)
def test_a_row_of_the_list_gets_the_entered_price_that_belongs_to_it(merchant, listing, waiting, expected):
    ListWait.objects.create(merchant=merchant, system_id=PRODUCT, began_at=at(0), entered_price=waiting)
    [settled] = shown_prices.settle_rows(merchant, [listed(30)], by_id(listing)).prices
    assert (settled.price, settled.pair) == (30, expected)


@pytest.mark.slow
def test_a_row_of_the_list_without_a_price_ends_the_offer_of_a_known_product(merchant):
    assert describe(shown_prices.settle_rows(merchant, [product(None)], by_id(stored(pair=pair(25, 30))))) is None
