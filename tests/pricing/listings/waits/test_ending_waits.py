"""The shop's answer for a product quietens its wait, and its whole list ends it."""

import pytest

from pricing.listings.waits import list_waits
from pricing.listings.waits.appearances import NOT_ON_SALE
from pricing.models import CatalogueFile, ListWait
from tests.helpers.pricing.listed_products import PRODUCT, appearance, at, case, listed, pair, product, saved, stored

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
OLD = appearance(40)
SHOPS_LIST = {"source": 1, "file": {"format": "woocommerce-json"}}
EXPORT = {"file": {"format": "csv"}}
ENDED, URGENT, QUIET = "ended", "urgent", "quiet"


def begin_wait(merchant, replaced=OLD, **columns):
    ListWait.objects.create(
        merchant=merchant, system_id=PRODUCT, began_at=at(0), replaced=[replaced.as_json()], **columns
    )


def describe_wait():
    wait = ListWait.objects.first()
    if wait is None:
        return ENDED
    return URGENT if wait.is_urgent else QUIET


def make_file(merchant, minutes=1, settings=SHOPS_LIST):
    return CatalogueFile(merchant=merchant, as_of=at(minutes), settings=settings)


@pytest.mark.parametrize(
    ("rows", "listings", "expected"),
    [
        case("the new price", [listed(35, minutes=1)], {PRODUCT: stored(40)}, QUIET),
        case("the first price", [listed(35, minutes=1)], {}, QUIET),
        case("it has gone", [], {}, QUIET),
        case("the replaced price", [listed(40, minutes=1)], {PRODUCT: stored(40)}, URGENT),
        case("its listing has newer data", [listed(35, minutes=1)], {PRODUCT: stored(40, minutes=2)}, URGENT),
    ],
)
def test_we_keep_asking_for_a_product_until_its_answer_counts(merchant, rows, listings, expected):
    begin_wait(merchant)
    list_waits.finish_request(merchant, [PRODUCT], rows=rows, listings=listings, left_to_list=(), read_at=at(1))
    assert describe_wait() == expected


@pytest.mark.parametrize(
    ("asked_at", "is_asked_again"),
    [
        case("before the request", at(0), False),
        case("as the request began", at(1), False),
        case("during the request", at(2), True),
        case("another request has answered", None, False),
    ],
)
def test_a_webhook_during_a_request_needs_another_request(merchant, asked_at, is_asked_again):
    begin_wait(merchant, asked_at=asked_at)
    list_waits.finish_request(merchant, [PRODUCT], rows=[listed(35)], listings={}, left_to_list=(), read_at=at(1))
    assert bool(list_waits.list_asked(merchant, limit=1)) is is_asked_again


@pytest.mark.parametrize(
    ("answer", "is_believed"),
    [case("it has ended", listed(30), False), case("it goes on", listed(30, discounted=24), True)],
)
def test_a_cached_list_does_not_bring_back_a_discount_that_an_answer_has_ended(merchant, answer, is_believed):
    begin_wait(merchant)
    listings = {PRODUCT: stored(24, pair=pair(25, 30, discounted=24))}
    list_waits.finish_request(merchant, [PRODUCT], rows=[answer], listings=listings, left_to_list=(), read_at=at(1))
    assert bool(list_waits.drop_lagging_rows(make_file(merchant, 2), [listed(30, discounted=24)])) is is_believed


@pytest.mark.parametrize(
    ("row", "in_answer", "in_list"),
    [
        case("the new price", listed(35), True, True),
        case("the replaced price", listed(40), False, False),
        case("sold out at that price", listed(40, in_stock=False), True, True),
        case("a product that does not wait", product(40, id_="woocommerce/2"), False, True),
    ],
)
def test_a_row_counts_unless_it_lags_or_we_have_not_asked_for_it(merchant, row, in_answer, in_list):
    begin_wait(merchant)
    assert bool(list_waits.drop_lagging_answers(merchant, [row], read_at=at(1))) is in_answer
    assert bool(list_waits.drop_lagging_rows(make_file(merchant), [row])) is in_list


@pytest.mark.parametrize(
    ("settings", "counts"), [case("the shop's list", SHOPS_LIST, False), case("an export", EXPORT, True)]
)
def test_only_the_shops_list_can_lag_behind_a_webhook(merchant, settings, counts):
    file = make_file(merchant, settings=settings)
    saved(id_=PRODUCT, system_id=PRODUCT)
    begin_wait(merchant)
    assert bool(list_waits.drop_lagging_rows(file, [listed(40)])) is counts
    ListWait.objects.update(replaced=[NOT_ON_SALE.as_json()])
    assert bool(list_waits.drop_awaited(file, [PRODUCT])) is counts


@pytest.mark.parametrize(
    ("settings", "listing", "expected"),
    [
        case("the shop's list", SHOPS_LIST, stored(), ENDED),
        case("its listing has newer data", SHOPS_LIST, stored(minutes=2), QUIET),
        case("an export", EXPORT, stored(), QUIET),
    ],
)
def test_a_recorded_row_of_the_shops_list_ends_its_wait(merchant, settings, listing, expected):
    begin_wait(merchant)
    list_waits.end_answered(make_file(merchant, settings=settings), [listed(35, minutes=1)], {PRODUCT: listing})
    assert describe_wait() == expected


@pytest.mark.parametrize(
    ("replaced", "in_list", "minutes", "is_whole_shop", "expected"),
    [
        case("it has gone", OLD, [], 1, True, ENDED),
        case("a new product is still missing", NOT_ON_SALE, [], 1, True, URGENT),
        case("it is missing from a part of the shop", NOT_ON_SALE, [], 1, False, QUIET),
        case("that part has a lagging row", OLD, [PRODUCT], 1, False, URGENT),
        case("no cache is as old as the wait", OLD, [PRODUCT], 15, True, ENDED),
    ],
)
def test_a_list_without_a_usable_row_ends_a_wait_unless_it_may_lag(
    merchant, replaced, in_list, minutes, is_whole_shop, expected
):
    begin_wait(merchant, replaced)
    list_waits.finish_list(make_file(merchant, minutes), lambda _: in_list, is_whole_shop=is_whole_shop)
    assert describe_wait() == expected
