"""What visitors pay for an entered price follows from what we know of the product and its shop."""

from decimal import Decimal

import pytest

from pricing.following.shops.woocommerce.terms import read_displayed_price
from pricing.listings.waits.shown_price_rules import ShopEvidence, pair_answer, pair_listed_price, settle_without_list
from pricing.names.listed import PricePair

UNKNOWN = ShopEvidence()
NET, GROSS = ShopEvidence(as_entered=1, with_tax=9), ShopEvidence(as_entered=9, with_tax=1)


def pair(*amounts):
    return PricePair(*(amount and Decimal(amount) for amount in amounts))


def assumed(*amounts):
    return pair(*amounts)._replace(is_assumed=True)


def discounted(prices, amount):
    return prices._replace(discounted=Decimal(amount))


@pytest.mark.parametrize("is_export", [False, True])
@pytest.mark.parametrize(
    ("sent", "known", "shop", "expected"),
    [
        pytest.param(pair(25, 30), pair(), UNKNOWN, pair(25, 30), id="both prices are sent"),
        pytest.param(pair(25), pair(), UNKNOWN, pair(25), id="nothing speaks against it"),
        pytest.param(pair(25), pair(), GROSS, pair(25), id="new in a gross shop"),
        pytest.param(pair(25), pair(25, 30), UNKNOWN, pair(25, 30), id="a purchase changes nothing"),
        pytest.param(pair(25), pair(None, 30), UNKNOWN, None, id="a purchase or a drop"),
        pytest.param(pair(25), pair(None, 30), GROSS, pair(25, 25), id="a drop in a gross shop"),
        pytest.param(pair(25), pair(30, 30), UNKNOWN, pair(25, 25), id="a drop of a gross product"),
        pytest.param(pair(20), pair(25, 30), NET, pair(20, 24), id="a net drop gets the same VAT"),
        pytest.param(pair(24), pair(30, 25), NET, pair(24, 20), id="or loses it"),
        pytest.param(pair(20), pair(25, 37), NET, None, id="but no other difference"),
        pytest.param(pair(20), assumed(25, 30), NET, None, id="nor one that may be a member's"),
        pytest.param(pair(25), assumed(25, 30), NET, assumed(25, 30), id="an assumed pair explains its own price"),
        pytest.param(pair(25), assumed(25, 150), NET, None, id="but not with a case's price"),
        pytest.param(pair(30), assumed(25, 30), GROSS, None, id="and no other price"),
        pytest.param(pair(25), assumed(25), GROSS, None, id="a dropped webhook has displayed VAT"),
    ],
)
def test_an_entered_price_counts_only_if_we_know_what_visitors_see(sent, known, shop, expected, is_export):
    assert settle_without_list(sent, known, shop, is_export=is_export) == expected


@pytest.mark.parametrize(
    ("listed", "known", "expected"),
    [
        pytest.param(pair(None, 24), pair(20), pair(20, 24), id="the entered price with VAT"),
        pytest.param(pair(None, 30), pair(40), pair(None, 30), id="an unrelated price"),
        pytest.param(pair(None, 27), pair(25, 30), pair(None, 27), id="the list knows of a change"),
        pytest.param(pair(None, 30), discounted(pair(25, 30), 24), pair(25, 30), id="a discount has ended"),
    ],
)
def test_a_lists_price_keeps_only_the_entered_price_that_belongs_to_it(listed, known, expected):
    assert pair_listed_price(listed, known) == expected


@pytest.mark.parametrize(
    ("sent", "known", "by_webhook", "by_export"),
    [(pair(25), pair(), pair(25), None), (pair(30), pair(25, 30), pair(30, 30), pair(30, 36))],
)
def test_without_a_list_we_believe_what_a_webhook_displays_sooner_than_an_export(sent, known, by_webhook, by_export):
    assert settle_without_list(sent, known, NET) == by_webhook
    assert settle_without_list(sent, known, NET, is_export=True) == by_export


@pytest.mark.parametrize("known", [pair(), discounted(pair(25, 30), 24)])
def test_without_a_list_no_discount_counts(known):
    assert settle_without_list(discounted(pair(25, 30), 24), known, UNKNOWN) == pair(25, 30)


@pytest.mark.parametrize(
    ("waiting", "listed", "known", "expected"),
    [
        pytest.param(pair(20, 24), pair(None, 24), pair(), pair(20, 24), id="as displayed"),
        pytest.param(pair(36, 30), pair(None, 30), pair(), pair(36, 30), id="also without VAT"),
        pytest.param(pair(25, "29.75"), pair(None, 30), pair(25, 30), pair(25, 30), id="as known"),
        pytest.param(pair(25, "29.75"), pair(None, 30), pair(), assumed(25, 30), id="assumed"),
        pytest.param(pair(36), pair(None, 40), pair(None, 40), assumed(36, 40), id="a member's price"),
        pytest.param(pair(30), pair(None, 30), pair(None, 30), pair(None, 30), id="an equal price proves nothing"),
        pytest.param(pair(40), pair(None, 32), pair(), pair(None, 32), id="a later drop"),
        pytest.param(pair(40), discounted(pair(None, 40), 32), pair(), discounted(pair(40, 40), 32), id="a discount"),
    ],
)
def test_the_list_proves_a_rate_of_vat_only_if_it_agrees_with_a_webhook(waiting, listed, known, expected):
    assert pair_answer(waiting, listed, known) == expected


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
        ("&pound;20.00 - &pound;25.00", "25", ""),
        ("&pound;27.00 &ndash; &pound;30.00", "30", ""),
        ("&pound;30.00 &ndash; &pound;170.00", "30", ""),
        ("From &pound;20.00", "25", ""),
        ("&pound;20.00 for members", "25", ""),
        ("&pound;20.00", "20", ""),
        ("Sign in to see the price", "25", ""),
    ],
)
def test_a_webhook_displays_the_first_current_amount_near_the_entered_one(price_html, amount, tax):
    displayed, stated, _ = read_displayed_price(Decimal(25), Decimal(25), "GBP", price_html)
    assert (displayed, stated.tax) == (Decimal(amount), tax)
