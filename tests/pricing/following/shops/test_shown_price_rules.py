"""What visitors pay for an entered price follows from what we know of the product and its shop."""

from decimal import Decimal

import pytest

from pricing.following.shops.woocommerce.terms import read_displayed_price
from pricing.listings.shown_price_rules import ShopEvidence, pair_answer, settle
from pricing.names.listed import PricePair

FOLLOWED, UNKNOWN = ShopEvidence(has_list=True), ShopEvidence(has_list=False)
NET, GROSS = ShopEvidence(False, as_entered=1, with_tax=9), ShopEvidence(False, as_entered=9, with_tax=1)


def pair(*amounts):
    return PricePair(*(amount and Decimal(amount) for amount in amounts))


def discounted(prices, amount):
    return prices._replace(discounted=Decimal(amount))


@pytest.mark.parametrize("is_export", [False, True])
@pytest.mark.parametrize(
    ("sent", "known", "shop", "expected"),
    [
        pytest.param(pair(25, 30), pair(), UNKNOWN, pair(25, 30), id="both prices are sent"),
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
    ("sent", "known", "counts"),
    [
        pytest.param(pair(25, 30), pair(), False, id="a new product"),
        pytest.param(pair(25, 30), pair(None, 30), True, id="the list's price"),
        pytest.param(pair(20, 24), pair(None, 30), False, id="the first change in a net shop"),
        pytest.param(pair(20, 24), pair(25, 30), True, id="the known rate"),
        pytest.param(pair(20, "21.78"), pair(40, "43.55"), True, id="also an unusual one"),
        pytest.param(pair(24, 20), pair(30, 25), True, id="or one that is taken off"),
        pytest.param(pair(20, "23.80"), pair(25, 30), False, id="another rate"),
        pytest.param(pair(40, "39.66"), pair(40, 40), False, id="the same in a gross shop"),
        pytest.param(pair(36, 30), pair(30, 30), False, id="a rise that looks like the old price from abroad"),
        pytest.param(pair(36, 30), pair(None, 30), False, id="the same after only a list"),
        pytest.param(pair(25, 25), pair(), True, id="a product without tax"),
        pytest.param(discounted(pair(25, 30), 24), pair(25, 30), False, id="a new discount"),
        pytest.param(discounted(pair(25, 30), 24), discounted(pair(None, 30), 24), True, id="the list's discount"),
        pytest.param(discounted(pair(25, 30), 21), discounted(pair(25, 30), 24), False, id="another discount"),
        pytest.param(pair(25, 30), discounted(pair(25, 30), 24), False, id="a missing discount"),
    ],
)
def test_in_a_followed_shop_a_displayed_price_counts_only_if_what_we_know_explains_it(sent, known, counts):
    assert settle(sent, known, FOLLOWED) == (sent if counts else None)


@pytest.mark.parametrize("known", [pair(), discounted(pair(25, 30), 24)])
def test_without_a_list_no_discount_counts(known):
    assert settle(discounted(pair(25, 30), 24), known, UNKNOWN) == pair(25, 30)


@pytest.mark.parametrize(
    ("waiting", "listed", "known", "expected"),
    [
        pytest.param(pair(20, 24), pair(None, 24), pair(), pair(20, 24), id="as displayed"),
        pytest.param(pair(36, 30), pair(None, 30), pair(), pair(36, 30), id="also without VAT"),
        pytest.param(pair(25, "29.75"), pair(None, 30), pair(25, 30), pair(25, 30), id="as known"),
        pytest.param(pair(25, "29.75"), pair(None, 30), pair(), pair(25, 30)._replace(is_assumed=True), id="assumed"),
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
