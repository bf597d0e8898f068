"""A list answers a wait unless it may still show what the webhook has replaced."""

from datetime import timedelta

import pytest

from pricing.listings.waits import list_waits
from pricing.listings.waits.appearances import NOT_ON_SALE, Appearance
from pricing.models import ListWait
from tests.helpers.pricing.listed_products import PALMER, appearance, at, case, money, pair, sent, stored

CACHED = list_waits.CACHE_TIME // timedelta(minutes=1)


@pytest.mark.parametrize(
    ("replaced", "listed", "minutes", "is_answer"),
    [
        case("a new price", appearance(40), appearance(35), 1, True),
        case("read as the wait begins", appearance(40), appearance(35), 0, True),
        case("read before the wait", appearance(40), appearance(35), -1, False),
        case("the replaced price", appearance(40), appearance(40), CACHED - 1, False),
        case("the replaced price once no cache has it", appearance(40), appearance(40), CACHED, True),
        case("a replaced entered price", appearance(25, is_entered=True), appearance(25), 1, False),
        case("that price with VAT", appearance(25, is_entered=True), appearance(30), 1, False),
        case("more than its VAT", appearance(25, is_entered=True), appearance(35), 1, True),
        case("a fifth more than a shown price", appearance(25), appearance(30), 1, True),
        case("another wine at that price", appearance(25, is_entered=True), appearance(25, PALMER), 1, True),
        case("gone after an entered price", appearance(25, is_entered=True), NOT_ON_SALE, 1, True),
        case("still not on sale", NOT_ON_SALE, NOT_ON_SALE, 1, False),
    ],
)
def test_a_list_is_believed_unless_it_may_come_from_a_cache(replaced, listed, minutes, is_answer):
    wait = ListWait(began_at=at(0), replaced=[replaced.as_json()], outdated=[])
    assert list_waits.is_answer(wait, listed, read_at=at(minutes)) is is_answer


def test_only_a_whole_list_can_be_older_than_the_shops_last_answer():
    wait = ListWait(began_at=at(0), replaced=[], outdated=[appearance(40).as_json()])
    assert not list_waits.is_answer(wait, appearance(40), read_at=at(1))
    assert list_waits.is_answer(wait, appearance(40), read_at=at(1), is_whole_list=False)


def test_two_entered_prices_that_differ_as_if_by_vat_are_two_prices():
    assert not appearance(25, is_entered=True).may_appear_as(appearance(30, is_entered=True))


@pytest.mark.parametrize(
    ("price", "is_entered", "expected"),
    [
        case("without a discount", sent(25, pair=pair(25)), False, appearance(25)),
        case("with a discount", sent(24, pair=pair(25, 30, discounted=24)), False, appearance(30)),
        case("as entered", sent(25, pair=pair(25, 30, discounted=24)), True, appearance(25, is_entered=True)),
        case("sold out", sent(25, in_stock=False), False, NOT_ON_SALE),
    ],
)
def test_a_product_appears_at_the_shops_own_price(price, is_entered, expected):
    assert Appearance.of_price(price, is_entered=is_entered) == expected


@pytest.mark.parametrize(
    ("listing", "waiting", "expected"),
    [
        case("on sale", stored(30), None, appearance(30)),
        case("a price waits", stored(30), 25, appearance(25, is_entered=True)),
        case("its first price waits", stored(None), 25, appearance(25, is_entered=True)),
        case("sold out", stored(None), None, NOT_ON_SALE),
        case("unknown", None, None, NOT_ON_SALE),
    ],
)
def test_a_listing_appears_at_the_price_that_waits_or_else_at_its_own(listing, waiting, expected):
    assert Appearance.of_listing(listing, money(waiting)) == expected
