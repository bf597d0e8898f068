"""If a title and a field state two years, what the shop stated before and beside them decides the vintage."""

from dataclasses import replace

import pytest

from pricing.listings.years import settle_years
from pricing.models import Merchant
from tests.helpers.pricing.listed_products import case, saved, sent, stored

TITLE, BARE, RELEASED = "Ch. Montrose 2016", "Ch. Montrose", "Ch. Montrose (2024 release)"
SHOP = Merchant(id="mch_082")


def row(field, title=TITLE, *, id_="1", **details):
    return sent(title=title, id_=id_, details={"vintage": str(field or ""), **details})


def without_years(price):
    """Returns a row whose details are taken from its listing, since they have not changed."""
    return replace(price, listed=replace(price.listed, years=None))


def earlier(in_title, in_field, taken, title=TITLE):
    return stored(title=title, years=[in_title, in_field, taken], vintage=taken)


@pytest.mark.parametrize(
    ("listing", "new", "year"),
    [
        case("the field has moved on", earlier(2016, 2016, 2016), row(2017), 2017),
        case("the field is still stale", earlier(2016, 2015, 2016), row(2015), 2016),
        case("the title has moved on", earlier(2015, 2015, 2015, "Ch. Montrose 2015"), row(2015), 2016),
        case("a stale field outlasts the title's year", earlier(2016, 2015, 2016), row(2015, BARE), 2016),
        case("the field has gone", earlier(2016, 2017, 2017), row(None), 2016),
        case("a new field has a later year", stored(title=TITLE), row(2017), 2017),
        case("we had taken a year of release", earlier(2024, 2016, 2024, RELEASED), row(2016, RELEASED), 2016),
        case("the title has never had a year since", earlier(None, 2015, 2016, BARE), row(2015, BARE), 2016),
        case("unchanged details", earlier(2016, 2015, 2016), without_years(row(2015)), 2016),
    ],
)
def test_a_listing_takes_the_year_that_its_shop_keeps_up_to_date(listing, new, year):
    [settled] = settle_years(SHOP, [new], {"1": listing})
    assert settled.listed.vintage.year == year


@pytest.mark.parametrize(
    ("other", "year"),
    [
        case("the same bottle of another year", row(2016, id_="2"), 2015),
        case("the same year", row(2015, id_="2"), 2016),
        case("no year in its field", row(None, id_="2"), 2016),
        case("a magnum", row(2016, id_="2", size="Magnum"), 2016),
        case("another producer's", row(2016, id_="2", producer="Tronquoy"), 2016),
        case("unchanged details", without_years(row(2016, id_="2")), 2016),
    ],
)
def test_the_field_decides_if_it_alone_tells_two_rows_with_one_title_apart(other, year):
    listings = {"1": stored(title=TITLE), "2": stored(title=TITLE)}
    settled, _ = settle_years(SHOP, [row(2015), other], listings)
    assert settled.listed.vintage.year == year


def test_a_selected_year_counts_beside_a_variant_of_any_size():
    bottle, magnum = row(2015, is_vintage_selected=True), row(2016, id_="2", size="Magnum", is_vintage_selected=True)
    settled, _ = settle_years(SHOP, [bottle, magnum], {"1": earlier(2016, 2015, 2016), "2": stored(title=TITLE)})
    assert settled.listed.vintage.year == 2015


@pytest.mark.slow
@pytest.mark.parametrize(
    ("namesakes", "field", "year"),
    [
        case("none", [], 2017, 2016),
        case("the field has moved on", [{"years": [2016, 2016, 2016]}], 2017, 2017),
        case("a magnum", [{"years": [2016, 2016, 2016], "details": {"size": "Magnum"}}], 2017, 2016),
        case("another producer's", [{"years": [2016, 2016, 2016], "producer": "Tronquoy"}], 2017, 2016),
        case("one had this stale field", [{"years": [2016, 2015, 2016]}, {"years": [2016, 2017, 2017]}], 2015, 2016),
    ],
)
def test_a_row_with_a_new_id_continues_the_years_of_the_same_bottle(merchant, namesakes, field, year):
    for number, columns in enumerate(namesakes):
        saved(title=TITLE, id_=f"old-{number}", **columns)
    [settled] = settle_years(merchant, [row(field)], {"1": stored(None, "", minutes=None)})
    assert settled.listed.vintage.year == year
