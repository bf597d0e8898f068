"""An entered and a shown price tell whether a price has risen, and how much VAT a shop adds."""

import pytest

from pricing.listings.waits import doubted_prices
from pricing.listings.waits import shown_price_rules as rules
from pricing.listings.waits.shown_price_rules import ShopEvidence
from tests.helpers.pricing.listed_products import (
    LAPSED,
    MONTROSE,
    at,
    case,
    follow,
    money,
    only_offer,
    pair,
    product,
    record,
    send_webhook,
)

UNKNOWN = ShopEvidence()
STAYS = "stays"


@pytest.mark.slow
@pytest.mark.django_db
@pytest.mark.parametrize(
    ("sent", "known", "offer", "offer_if_renamed"),
    [
        case("the same entered price", pair(25, 31), pair(25, 30), STAYS, STAYS),
        case("a higher entered price", pair(26), pair(25, 30), LAPSED, LAPSED),
        case("a lower one, displayed with more VAT", pair("24.90", 31), pair(25, 30), STAYS, LAPSED),
        case("the list's price, entered", pair(30), pair(None, 30), STAYS, STAYS),
        case("the list's price, entered and displayed without VAT", pair(30, 25), pair(None, 30), STAYS, STAYS),
        case("the list's price, entered and displayed with more VAT", pair(30, 36), pair(None, 30), LAPSED, LAPSED),
        case("the list's price, displayed without VAT", pair(36, 30), pair(None, 30), STAYS, STAYS),
        case("the list's price, displayed", pair(25, 30), pair(None, 30), STAYS, STAYS),
        case("entered above the list", pair(31), pair(None, 30), LAPSED, LAPSED),
        case("displayed above the list", pair(26, "31.20"), pair(None, 30), LAPSED, LAPSED),
        case("below the list", pair(20), pair(None, 30), STAYS, LAPSED),
        case("above what may be the price without VAT", pair(28), pair(25, 30, assumed=True), LAPSED, LAPSED),
        case("below it", pair(24), pair(25, 30, assumed=True), STAYS, LAPSED),
        case("a lower one, displayed above the list", pair(24, 31), pair(25, 30, assumed=True), LAPSED, LAPSED),
        case("above a member's price", pair(28), pair(27, 30, assumed=True), STAYS, LAPSED),
        case("from a member's price to the list's", pair(30), pair(27, 30, assumed=True), STAYS, LAPSED),
        case("from a member's price to above the list's", pair(31), pair(27, 30, assumed=True), LAPSED, LAPSED),
        case("visitors have seen no price", pair(25), pair(25), STAYS, LAPSED),
    ],
)
def test_an_unanswered_webhook_hides_the_offer_if_its_price_may_be_higher_or_differs_under_a_new_name(
    merchant, wine, sent, known, offer, offer_if_renamed
):
    old_price = known.shown or known.entered
    follow(merchant)
    record(merchant, product(old_price, pair=known, minutes=-1))

    for minutes, (title, expected) in enumerate([(MONTROSE, offer), ("Montrose Ch. 2016 75cl", offer_if_renamed)]):
        send_webhook(merchant, product(sent.shown or sent.entered, title, pair=sent, minutes=minutes))
        doubted_prices.lapse_unconfirmed(merchant, now=at(minutes + 1))
        assert only_offer() == (old_price if expected == STAYS else expected)


@pytest.mark.parametrize(
    ("sent", "known", "expected"),
    [
        case("the same entered price", pair(25, 31), pair(25, 30), False),
        case("a lower one", pair(24), pair(25, 30), True),
        case("a new product", pair(25, 30), pair(), True),
        case("the list's price", pair(30), pair(None, 30), False),
        case("the list's price without VAT, or a cut", pair(25), pair(None, 30), True),
        case("another price", pair(29), pair(None, 30), True),
        case("the list's price, displayed", pair(25, 30), pair(None, 30), False),
        case("the list's price, displayed without VAT", pair(30, 25), pair(None, 30), False),
        case("the list's price, displayed with more VAT", pair(30, 36), pair(None, 30), True),
        case("a cut, displayed with VAT", pair(20, 24), pair(None, 30), True),
    ],
)
def test_a_webhook_that_the_shop_will_not_answer_looks_like_a_change(sent, known, expected):
    assert rules.looks_changed(sent, known) == expected


@pytest.mark.parametrize(
    ("listed", "known", "expected"),
    [
        case("shown as entered", pair(None, 25), pair(25), pair(25, 25)),
        case("shown without VAT", pair(None, 25), pair(30), pair(30, 25)),
        case("a row without a price", pair(), pair(25), pair()),
        case("no entered price is known", pair(None, 30), pair(), pair(None, 30)),
        case("a drop to the entered price", pair(None, 25), pair(25, 30), pair(None, 25)),
    ],
)
def test_an_entered_price_gets_only_its_first_shown_price_from_a_list(listed, known, expected):
    assert rules.pair_listed_price(listed, known) == expected


@pytest.mark.parametrize(
    ("waiting", "known", "expected"),
    [
        case("a rise to the list's price", pair(30), pair(None, 25), pair(30, 30)),
        case("the end of a member's price", pair(30), pair(25, 30, assumed=True), pair(30, 30)),
    ],
)
def test_a_list_that_answers_a_change_with_the_entered_price_shows_that_no_vat_is_added(waiting, known, expected):
    assert rules.pair_answer(waiting, pair(None, 30), known) == expected


@pytest.mark.parametrize(
    ("entered", "known", "shop", "expected"),
    [
        case("the list's price again", 30, pair(None, 30), UNKNOWN, pair(30, 30)),
        case("an assumed pair with VAT", 25, pair(25, 30, assumed=True), UNKNOWN, pair(25, 30, assumed=True)),
        case("an assumed pair of a bottle and a case", 25, pair(25, 150, assumed=True), UNKNOWN, None),
        case("a displayed pair of a bottle and a case", 25, pair(25, 150), UNKNOWN, pair(25, 150)),
        case("shown for less, but not by a rate of VAT", 40, pair(37, 25), UNKNOWN, None),
        case("as many products with VAT as without", 25, pair(), ShopEvidence(3, 3), pair(25)),
    ],
)
def test_an_exported_price_counts_only_if_its_known_pair_explains_it(entered, known, shop, expected):
    assert rules.settle_without_list(pair(entered), known, shop, is_export=True) == expected


@pytest.mark.parametrize(
    ("old_price", "known", "settled", "is_restated"),
    [
        case("we learn that it is shown without VAT", 30, pair(30), pair(30, 25), True),
        case("we had known what is shown", 30, pair(30, 30), pair(30, 25), False),
        case("the merchant has cut the price", 30, pair(30), pair(25, 25), False),
        case("it falls by more than VAT", 30, pair(30), pair(30, 20), False),
        case("nothing is displayed", 30, pair(30), pair(30), False),
        case("it was not on sale", None, pair(30), pair(None, 25), False),
    ],
)
def test_a_price_that_only_loses_its_vat_is_no_drop(old_price, known, settled, is_restated):
    assert rules.is_restated(money(old_price), known, settled) is is_restated
