"""A listing takes what its merchant sends, unless that is older or has become unclear."""

from copy import copy

import pytest

from pricing.listings import state
from pricing.sale_states import EndReason
from tests.helpers.pricing.listed_products import MONTROSE, PALMER, at, case, sent, stored

UNCLEAR = "Ch. Montrose 2016 OWC"


def matched(*arguments, **columns):
    return stored(*arguments, wine_id="wn_4417", **columns)


def confirmed(listing, minutes):
    """Returns the listing of a merchant whose last complete file has this time."""
    listing.confirmed_at = at(minutes)
    return listing


def update(listing, new, digests=None):
    updated = copy(listing)
    state.update_listing(updated, new, digests, website="")
    return updated


@pytest.mark.parametrize(
    ("listing", "price"),
    [
        case("older data", stored(minutes=4), 25),
        case("data of the same time", stored(minutes=5), 25),
        case("newer data", stored(minutes=6), 30),
        case("no data yet", confirmed(stored(minutes=None, price_digest=1), 6), 25),
        case("a newer file has confirmed it", confirmed(stored(price_digest=1), 6), 30),
        case("a newer file has lacked it", confirmed(stored(), 6), 25),
        case("no file was complete", stored(price_digest=1), 25),
    ],
)
def test_a_price_replaces_all_but_newer_data(listing, price):
    assert update(listing, sent(25, minutes=5)).price == price


@pytest.mark.parametrize(
    ("listing", "price", "has_ended"),
    [
        case("older data", stored(minutes=4), None, True),
        case("data of the same time", stored(minutes=5), None, True),
        case("newer data", stored(minutes=6), 30, False),
        case("no data yet", stored(None, minutes=None), None, True),
    ],
)
def test_a_removal_replaces_all_but_newer_data(listing, price, has_ended):
    removed = copy(listing)
    assert (state.end(removed, EndReason.DELETED, at=at(5), now=at(9)), removed.price) == (has_ended, price)


@pytest.mark.parametrize(
    ("old", "new", "minutes", "expected"),
    [
        case("a new handle", "old", "new", 1, "new"),
        case("data without one", "old", "", 1, "old"),
        case("an older handle", "new", "old", -1, "new"),
        case("older data with the first handle", "", "old", -1, "old"),
    ],
)
def test_a_listing_has_the_newest_handle_that_we_know(old, new, minutes, expected):
    assert update(stored(handle=old), sent(handle=new, minutes=minutes)).handle == expected


@pytest.mark.parametrize(("old", "new"), [("woocommerce/1", ""), ("", "woocommerce/1")])
def test_a_listing_keeps_its_system_id_whichever_source_has_told_it(old, new):
    assert update(stored(system_id=old), sent(system_id=new)).system_id == "woocommerce/1"


@pytest.mark.parametrize(
    ("listing", "new", "price", "wine_id"),
    [
        case("another price", matched(), sent(180, UNCLEAR, minutes=1), None, "wn_4417"),
        case("the same price", matched(), sent(30, UNCLEAR, minutes=1), None, "wn_4417"),
        case("sold out", matched(), sent(30, UNCLEAR, in_stock=False), None, "wn_4417"),
        case("no price", matched(), sent(None, UNCLEAR), None, "wn_4417"),
        case("no data yet", matched(None, minutes=None), sent(180, UNCLEAR), None, "wn_4417"),
        case("it was unclear when a person matched it", matched(30, UNCLEAR), sent(25, UNCLEAR), 25, "wn_4417"),
        case("it has no wine", stored(), sent(180, UNCLEAR), 180, None),
        case("clear new details are matched again", matched(), sent(180, PALMER), 180, None),
    ],
)
def test_a_wine_never_gets_the_price_of_a_size_that_has_become_unclear(listing, new, price, wine_id):
    updated = update(listing, new)
    assert (updated.price, updated.wine_id) == (price, wine_id)


@pytest.mark.parametrize(
    ("listing", "new", "keeps_wine"),
    [
        case("it has become unclear", matched(), sent(title=UNCLEAR), False),
        case("it is clear", matched(), sent(), True),
        case("it was unclear before", matched(title=UNCLEAR), sent(title=UNCLEAR), True),
        case("a person has matched it", matched(matched_by="person"), sent(title=UNCLEAR), True),
        case("the row is older", matched(), sent(title=UNCLEAR, minutes=-1), True),
    ],
)
def test_a_row_that_is_unclear_by_new_rules_loses_its_wine(listing, new, keeps_wine):
    read_anew = copy(listing)
    state.unmatch_if_unclear(read_anew, new)
    assert bool(read_anew.wine_id) is keeps_wine


@pytest.mark.parametrize(
    ("new", "digests"),
    [
        case("nothing has changed", sent(), (1, 2)),
        case("the price", sent(25), (1, None)),
        case("the title", sent(title=PALMER), (None, 2)),
        case("the tags", sent(details={"tags": "Merlot"}), (None, 2)),
    ],
)
def test_the_next_file_reads_again_what_another_source_has_changed(new, digests):
    listing = update(stored(details_digest=1, price_digest=2), new)
    assert (listing.details_digest, listing.price_digest) == digests


def test_a_row_of_a_file_shows_that_its_listing_is_not_missing():
    listing = update(stored(missing_since=at(0)), sent(), state.RowDigests(details=1, price=2, n=1))
    assert (listing.missing_since, listing.in_file, listing.price_digest) == (None, True, 2)


@pytest.mark.parametrize(
    ("new", "quantity", "minutes"),
    [
        case("the same number", sent(quantity=6, minutes=1), 6, 0),
        case("another number", sent(quantity=5, minutes=1), 5, 1),
        case("sold out", sent(quantity=6, minutes=1, in_stock=False), None, 1),
        case("no price", sent(None, quantity=6, minutes=1), None, 1),
    ],
)
def test_the_bottles_on_sale_count_from_when_their_number_was_first_sent(new, quantity, minutes):
    listing = update(stored(quantity=6, counted_at=at(0)), new)
    assert (listing.quantity, listing.counted_at) == (quantity, at(minutes))


@pytest.mark.parametrize("title", [MONTROSE, "Krug Grande Cuvée NV", "Ch. Montrose", "Ch. Montrose 2016 6x75cl"])
def test_a_listing_returns_the_details_that_it_was_given(title):
    assert state.listing_details(stored(title=title)) == sent(title=title).listed
