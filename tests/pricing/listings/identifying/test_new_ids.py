"""A product under a new ID takes the wine that its shop sold before, if title and price show that it is the same."""

import pytest

from pricing.models import Wine
from tests.helpers.cast import NOW
from tests.helpers.pricing.identified import product, sell, sell_list

pytestmark = [pytest.mark.django_db, pytest.mark.slow]

# Any producer could have the first name, so that it finds no wine by itself.
BAROLO, SWAN, PROMOTED = "Barolo 2018", "Hollin Swan 2020", "Hollin Swan 2020 Bargain"
SAME, OTHER, NONE = "the same wine", "another wine", "no wine"


def compare(new_id, old_id):
    assert old_id
    return {old_id: SAME, None: NONE}.get(new_id, OTHER)


def successor(title, price=50, **fields):
    return product(title, price, id_="2", **fields)


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        pytest.param(product(BAROLO), successor(BAROLO, 100), SAME, id="twice the price"),
        pytest.param(product(BAROLO), successor(BAROLO, 101), OTHER, id="more than twice the price"),
        pytest.param(product(BAROLO), successor(BAROLO, 300, size="6x75cl"), SAME, id="a case"),
        pytest.param(
            product(SWAN), successor(SWAN, 300, size="6x75cl", category="Discovery wines"), NONE, id="a mixed case"
        ),
        pytest.param(product(BAROLO), successor(BAROLO, category="Discovery wines"), SAME, id="one bottle"),
        pytest.param(product(SWAN), successor(SWAN, size="OWC"), NONE, id="an unknown number of bottles"),
        pytest.param(product(SWAN), successor(SWAN, category="Glassware"), NONE, id="a glass"),
        pytest.param(product(SWAN), successor(SWAN, 55, size="gift box"), SAME, id="in a box"),
        pytest.param(product(SWAN), successor(SWAN, 28, size="gift box"), NONE, id="perhaps the box alone"),
        pytest.param(
            product(SWAN, category="Red wine"), successor(SWAN, category="White wine"), OTHER, id="another colour"
        ),
        pytest.param(product(SWAN, lwin="1012361"), successor(SWAN, lwin="1012362"), OTHER, id="another LWIN"),
        pytest.param(product("Douro 2018"), successor("Douro 2018", category="Port"), OTHER, id="a port"),
    ],
)
def test_a_row_that_follows_one_with_its_title(before, after, expected):
    [old_id], [new_id] = sell_list(before), sell_list(after)
    assert compare(new_id, old_id) == expected


@pytest.mark.parametrize(
    ("ids", "is_whole", "expected"),
    [
        pytest.param(("row/1", "row/2"), True, SAME, id="a list without IDs"),
        pytest.param(("row/1", "row/2"), False, OTHER, id="only a part of the list"),
        pytest.param(("1", "2"), True, OTHER, id="the merchant gives it another ID"),
    ],
)
def test_a_row_that_rewords_a_missing_one_at_its_price(ids, is_whole, expected):
    [old_id] = sell_list(product(SWAN, id_=ids[0]))
    [new_id] = sell_list(product(PROMOTED, id_=ids[1]), is_whole=is_whole)
    assert compare(new_id, old_id) == expected


def test_a_row_rewords_no_wine_that_the_list_still_has_under_its_old_name():
    staying = product(SWAN, id_="row/1")
    swan, _ = sell_list(staying, product(SWAN, id_="row/2"))
    _, new_id = sell_list(staying, product("Hollin Swan Orvane 2020", id_="row/3"))
    assert compare(new_id, swan) == OTHER


def test_the_name_of_a_row_counts_for_more_than_the_price_of_a_missing_one():
    _, orvane = sell_list(product(SWAN, 50, id_="row/1"), product("Hollin Swan Orvane 2020", 55, id_="row/2"))
    assert sell_list(product("Hollin Swan Orvane Barossa 2020", 50, id_="row/3")) == [orvane]


def test_a_row_without_an_id_keeps_its_wine_when_it_gains_a_cell_and_another_price():
    before = sell_list(product(BAROLO, 50, id_="row/1"))
    assert sell_list(product(BAROLO, 60, id_="row/2", cells="Brunate")) == before


def test_a_row_prefers_the_wine_that_had_all_its_cells_to_one_with_a_nearer_price():
    _, brunate = sell_list(product(BAROLO, 30, id_="row/1"), product(BAROLO, 50, id_="row/2", cells="Brunate"))
    assert sell_list(product(BAROLO, 32, id_="row/3", cells="Brunate")) == [brunate]


def test_of_several_wines_with_its_title_a_row_takes_the_one_with_the_nearest_price():
    earlier = sell_list(*(product(BAROLO, price, id_=f"at {price}") for price in (30, 50, 80)))
    assert len(set(earlier)) == 3
    assert sell_list(successor(BAROLO, 48)) == [earlier[1]]


def test_a_wine_without_a_price_comes_after_one_with_a_near_price():
    _, priced = sell_list(product(BAROLO, None, id_="7"), product(BAROLO, 50))
    assert sell_list(successor(BAROLO, 48)) == [priced]


@pytest.mark.parametrize(
    ("in_stock", "expected"),
    [pytest.param(False, SAME, id="it has sold out"), pytest.param(True, OTHER, id="both are on sale")],
)
def test_a_product_beside_one_with_its_title_and_another_price(in_stock, expected):
    [old_id] = sell(product(BAROLO, 50))
    sell(product(BAROLO, 50, in_stock=in_stock))
    assert compare(*sell(successor(BAROLO, 55)), old_id) == expected


def test_the_title_of_another_shop_is_no_evidence():
    [wine_id] = sell(product(BAROLO), at="b")
    sell(product("Rivetto Barolo 2018", wine_id=wine_id))
    assert compare(*sell(successor(BAROLO)), wine_id) == OTHER


def test_a_title_is_no_evidence_once_the_shop_has_given_that_wine_another_colour():
    [wine_id] = sell(product("Monthelie 2019"))
    assert sell(product("Monthelie 2019", category="White wine")) == [wine_id]
    assert compare(*sell(successor("Monthelie 2019")), wine_id) == OTHER


def test_a_row_does_not_take_over_a_wine_that_its_grape_contradicts():
    [malbec] = sell(product("Mendoza Malbec 2020"), at="b")
    sell_list(product("Mendoza 2020", cells="Merlot", wine_id=malbec))
    assert compare(*sell_list(successor("Mendoza 2020", cells="Merlot")), malbec) == OTHER


def test_a_wine_id_counts_for_more_than_the_title_of_a_missing_row():
    sell_list(product(BAROLO))
    [rivetto] = sell(product("Rivetto Barolo 2018"), at="b")
    with_id, _ = sell_list(successor(BAROLO, wine_id=rivetto), product(BAROLO, 500, id_="3"))
    assert with_id == rivetto


def test_a_row_does_not_take_over_a_retired_wine():
    [wine_id] = sell_list(product(SWAN))
    Wine.objects.update(retired_at=NOW)
    assert compare(*sell_list(successor(SWAN)), wine_id) == NONE
