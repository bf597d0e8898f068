"""Recording decides when a listing gets its wine, whether it is new at its shop, and how its offer ends."""

import pytest

from jobs.testing import published
from pricing.listings import services
from pricing.listings.results import KeptReason
from pricing.models import Arrival, Listing, Wine
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.pricing.listed_products import (
    LAPSED,
    MONTROSE,
    PALMER,
    PRODUCT,
    SOLD_OUT,
    case,
    only_offer,
    product,
    record,
    record_rows,
    saved,
    sent,
)
from tests.helpers.pricing.listings import VAGUE

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
NEXT, MAGNUM, TITLE = "Ch. Montrose 2017 75cl", "Ch. Montrose 2016 Magnum", "Ch. Montrose 2016"
LINK = {"url": "https://shop.example/montrose"}


def list_described():
    return [message.key for message in published() if message.type == "wine.described"]


@pytest.mark.parametrize(
    ("new", "is_public", "has_wine"),
    [
        case("sold out, with a price", product(in_stock=False), True, True),
        case("in stock, without a price", product(None), True, True),
        case("only a link", product(None, in_stock=False, offer_details=LINK), True, True),
        case("a draft in an export", product(None, in_stock=False), True, False),
        case("a draft in Shopify's export", sent(None, in_stock=False, handle="montrose"), True, False),
        case("a draft in a webhook", product(None, offer_details=LINK), False, False),
        case("a row of another price list", sent(None, in_stock=False), True, True),
    ],
)
def test_a_shops_product_gets_a_wine_only_once_it_is_public(merchant, wine, new, is_public, has_wine):
    record(merchant, new, is_public=is_public)
    assert bool(Listing.objects.get().wine) is has_wine


def test_a_product_with_a_price_has_been_public_whatever_a_late_webhook_says(merchant, wine):
    saved(id_=PRODUCT, system_id=PRODUCT)
    record(merchant, product(None, minutes=-1), is_public=False)
    assert Listing.objects.get().wine == wine


def test_a_product_that_was_public_keeps_its_wine_when_it_is_reworded_as_a_draft(merchant, wine):
    record(merchant, product())
    record(merchant, product(None, "Château Montrose 2016 75cl", minutes=1), is_public=False)
    assert Listing.objects.get().wine == wine


@pytest.mark.parametrize(
    ("matched_by", "is_correction", "keeps_wine"),
    [
        case("an ordinary file", "name", False, True),
        case("a correction", "name", True, False),
        case("a correction of what a person has matched", "person", True, True),
    ],
)
def test_a_correction_forgets_the_matchers_wine_but_not_a_persons(
    merchant, wine, matched_by, is_correction, keeps_wine
):
    saved(title=VAGUE, wine=wine, matched_by=matched_by)
    record_rows(merchant, sent(title="Selection Montrose 2016 75cl", minutes=1), is_correction=is_correction)
    assert bool(Listing.objects.get().wine) is keeps_wine


@pytest.mark.parametrize(
    ("old", "new", "is_arrival"),
    [
        case("it had no price", sent(None), sent(), True),
        case("the next vintage", sent(), sent(title=NEXT), True),
        case("the first vintage that it states", sent(title="Ch. Montrose 75cl"), sent(), False),
        case("the next vintage in its field", *(sent(details={"vintage": year}) for year in ("2016", "2017")), True),
        case("the next vintage in a new field", sent(), sent(details={"vintage": "2017"}), True),
        case("its field has gone", sent(details={"vintage": "2017", "is_vintage_selected": True}), sent(), True),
        case(
            "a new title beside a stale field",
            sent(details={"vintage": "2016"}),
            sent(title=NEXT, details={"vintage": "2016"}),
            True,
        ),
        case("another size at its price", sent(id_="row/1"), sent(65, MAGNUM, id_="row/1"), True),
        case("a size that we now read better", sent(id_="row/1"), sent(30, MAGNUM, id_="row/1"), False),
        case("a new name and price", sent(30, VAGUE, id_="row/1"), sent(45, id_="row/1"), False),
        case("a vintage that has gone", sent(), sent(title="Ch. Montrose NV 75cl"), False),
    ],
)
def test_an_offer_is_an_arrival_only_if_the_shop_sells_something_new(merchant, wine, old, new, is_arrival):
    cast.wine("2017", vintage=2017)
    cast.wine("magnum", size_ml=1500)
    cast.wine("nv", vintage=None)
    record_rows(merchant, old)
    [result] = record_rows(merchant, new, has_arrivals=True)
    assert (result.kept, Arrival.objects.exists()) == (None, is_arrival)


def test_a_vintage_that_we_now_read_better_is_no_arrival(merchant, wine):
    title = "Ch. Montrose (2024 release) 75cl"
    saved(title=title, vintage=2024, years=[2024, 2016, 2024])
    [result] = record_rows(merchant, sent(title=title, details={"vintage": "2016"}), has_arrivals=True)
    assert (result.kept, Arrival.objects.exists()) == (None, False)


@pytest.mark.parametrize(
    ("arguments", "is_arrival"),
    [
        case("a later file", {"has_arrivals": True}, True),
        case("the first file", {}, False),
        case("a row that we could not read before", {"has_arrivals": True, "no_arrivals": ["1"]}, False),
    ],
)
def test_a_new_listing_is_an_arrival_unless_it_is_only_new_to_us(merchant, wine, arguments, is_arrival):
    record_rows(merchant, sent(), **arguments)
    assert Arrival.objects.exists() is is_arrival


@pytest.mark.parametrize(
    ("new", "lapses_unpriced", "offer"),
    [
        case("out of stock", sent(minutes=1, in_stock=False), True, SOLD_OUT),
        case("no price", sent(None, minutes=1), False, SOLD_OUT),
        case("a price that we could not read", sent(None, minutes=1), True, LAPSED),
        case("another wine", sent(title=PALMER, minutes=1), False, SOLD_OUT),
        case("an unclear size for a month", sent(180, f"{TITLE} OWC", minutes=30 * 24 * 60), False, LAPSED),
    ],
)
def test_an_offer_only_lapses_unless_we_know_that_it_has_gone(merchant, wine, new, lapses_unpriced, offer):
    record_rows(merchant, sent())
    record_rows(merchant, new, lapses_unpriced=lapses_unpriced)
    assert only_offer() == offer


def test_an_offer_ends_at_the_time_of_the_merchants_data_so_that_a_later_price_brings_it_back(merchant, wine):
    for price in (sent(minutes=-9), sent(minutes=-5, in_stock=False), sent(minutes=-2)):
        record(merchant, price)
    assert only_offer() == 30


def test_a_removal_without_a_time_counts_from_now(merchant, wine):
    record(merchant, product(minutes=-1))
    record(merchant, removed=PRODUCT)
    assert only_offer() == SOLD_OUT


def test_a_late_row_does_not_keep_an_offer_whose_other_listing_has_sold_out(merchant, wine):
    record_rows(merchant, sent(25, minutes=-5))
    saved(None, id_="2", minutes=1, wine=wine)
    record_rows(merchant, sent(25, in_stock=False), sent(30, id_="2"))
    assert only_offer() == SOLD_OUT


def test_a_listing_that_a_merge_has_left_with_its_wine_keeps_its_price(merchant, wine):
    record(merchant, sent())
    Wine.objects.filter(pk=wine.pk).update(retired_at=NOW, merged_into=cast.wine("other"))
    [result] = record(merchant, sent(25, minutes=1))
    assert result.kept is KeptReason.RETIRED


@pytest.mark.parametrize(
    ("old", "new", "is_described"),
    [
        case("it gains tags", {}, {"tags": "Merlot"}, True),
        case("it loses them", {"tags": "Merlot"}, {}, True),
        case("it gains a category", {}, {"category": "Bordeaux"}, True),
        case("it loses that", {"category": "Bordeaux"}, {}, True),
        case("only its price changes", {"tags": "Merlot"}, {"tags": "Merlot"}, False),
    ],
)
def test_search_learns_of_the_tags_that_a_wines_listing_gains_or_loses(merchant, wine, old, new, is_described):
    record(merchant, sent(30, MONTROSE, details=old))
    before = list_described()
    record(merchant, sent(25, MONTROSE, details=new, minutes=1))
    assert list_described() == before + [wine.pk] * is_described


@pytest.mark.parametrize("details", [{"tags": "Merlot"}, {"category": "Bordeaux"}], ids=["tags", "a category"])
def test_search_learns_that_a_wine_has_lost_the_tags_of_a_listing_that_a_person_has_moved(merchant, wine, details):
    listing = saved(details=details, wine=cast.wine("other", name="La Dame de Montrose"))
    services.match(listing_id=listing.pk, wine_id=wine.pk, by="7", now=NOW)
    assert "wn_other" in list_described()
