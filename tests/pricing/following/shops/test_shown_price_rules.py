"""What visitors pay for an entered price follows from what we know of the product and its shop."""

from decimal import Decimal

import pytest

from pricing.following.shops.woocommerce.terms import read_displayed_price
from pricing.listings.shown_price_rules import ShopEvidence, settle
from pricing.names.listed import PricePair

FOLLOWED, UNKNOWN = ShopEvidence(has_list=True), ShopEvidence(has_list=False)
NET, GROSS = ShopEvidence(False, as_entered=1, with_tax=9), ShopEvidence(False, as_entered=9, with_tax=1)


def pair(*amounts):
    return PricePair(*(amount and Decimal(amount) for amount in amounts))


@pytest.mark.parametrize("is_export", [False, True])
@pytest.mark.parametrize(
    ("sent", "known", "shop", "expected"),
    [
        pytest.param(pair(25, 30), pair(), FOLLOWED, pair(25, 30), id="both prices are sent"),
        pytest.param(pair(25), pair(), UNKNOWN, pair(25), id="nothing speaks against it"),
        pytest.param(pair(25), pair(), GROSS, pair(25), id="new in a gross shop"),
        pytest.param(pair(25), pair(), FOLLOWED, None, id="new in a followed shop"),
        pytest.param(pair(25), pair(25, 30), FOLLOWED, pair(25, 30), id="a purchase changes nothing"),
        pytest.param(pair(30), pair(None, 30), FOLLOWED, pair(None, 30), id="and an equal price proves nothing"),
        pytest.param(pair(25), pair(None, 30), FOLLOWED, None, id="a purchase or a drop"),
        pytest.param(pair(25), pair(None, 30), UNKNOWN, None, id="the same without a list"),
        pytest.param(pair(25), pair(None, 30), GROSS, pair(25, 25), id="a drop in a gross shop"),
        pytest.param(pair(25), pair(30, 30), FOLLOWED, pair(25, 25), id="a drop of a gross product"),
        pytest.param(pair(20), pair(25, 30), FOLLOWED, None, id="a net drop is read from the list"),
        pytest.param(pair(30), pair(25, 30), FOLLOWED, None, id="and so is a rise by the VAT"),
        pytest.param(pair(20), pair(25, 30), NET, pair(20, 24), id="without a list it gets the same VAT"),
        pytest.param(pair(24), pair(30, 25), NET, pair(24, 20), id="or loses it"),
        pytest.param(pair(20), pair(25, 37), NET, None, id="but no other difference"),
        pytest.param(pair(None, 24), pair(20), FOLLOWED, pair(20, 24), id="the list answers"),
        pytest.param(pair(None, 30), pair(40), FOLLOWED, pair(None, 30), id="with an unrelated price"),
        pytest.param(pair(None, 27), pair(25, 30), FOLLOWED, pair(None, 27), id="the list knows of a change"),
    ],
)
def test_an_entered_price_counts_only_if_we_know_what_visitors_see(sent, known, shop, expected, is_export):
    assert settle(sent, known, shop, is_export=is_export) == expected


@pytest.mark.parametrize(
    ("sent", "known", "by_webhook", "by_export"),
    [(pair(25), pair(), pair(25), None), (pair(30), pair(25, 30), pair(30, 30), pair(30, 36))],
)
def test_without_a_list_we_believe_what_a_webhook_displays_sooner_than_an_export(sent, known, by_webhook, by_export):
    assert settle(sent, known, NET) == by_webhook
    assert settle(sent, known, NET, is_export=True) == by_export


@pytest.mark.parametrize(
    ("price_html", "amount", "tax"),
    [
        ("<span>&pound;</span>30.00", "30", ""),
        ("<del>&pound;31.20</del> <ins>&pound;30.00</ins>", "30", ""),
        ("&pound;25.00 <small>ex VAT (&pound;30.00 inc VAT)</small>", "30", "included"),
        ("&pound;30.00 <small>(trade: &pound;25.00)</small>", "30", ""),
        ("&pound;25.00 <small>ex VAT</small>", "25", "excluded"),
        ("&pound;4.50 a glass, &pound;30.00", "30", ""),
        ("&pound;29.7550", "29.76", ""),
        ("29,7550&nbsp;&pound;", "29.76", ""),
        ("&pound;29.755", "25", ""),
        ("&pound;29.7", "29.7", ""),
        ("&pound;30", "30", ""),
        ("29,00&nbsp;&euro;", "25", ""),
        ("Sign in to see the price", "25", ""),
    ],
)
def test_a_webhook_displays_the_first_current_amount_near_the_entered_one(price_html, amount, tax):
    displayed, stated = read_displayed_price(Decimal(25), "GBP", price_html)
    assert (displayed, stated.tax) == (Decimal(amount), tax)
