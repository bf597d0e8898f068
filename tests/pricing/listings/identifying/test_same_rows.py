"""A row of a price list is recognised by its cells and its price, whichever ID and name it had before."""

from decimal import Decimal

import pytest

from pricing.listings.identifying.same_rows import (
    Alias,
    AliasSource,
    ListedRow,
    RowName,
    may_be_other_lot,
    may_be_other_size,
)
from pricing.names.details import Vintage
from pricing.names.matching import Description, KnownWine, SoughtWine

US, OTHER_SHOP, CATALOGUE = "mch_a", "mch_b", ""
SWAN, SANCERRE = "Hollin Swan", "Orvane Sancerre"


def described(title, **fields):
    return Description(title, Vintage(2020), 750, **fields)


def row(short, cells="", *, id_="row/1", price=50, **fields):
    product = SoughtWine(described(f"{short} {cells}".strip(), **fields), id_, prices={"USD": price})
    return ListedRow(RowName(short, cells), product, US)


def alias(title, shop=US, *, id_="row/2"):
    return Alias(AliasSource(shop, id_), described(title))


def wine(title=SWAN, *, price=None):
    own = described(title)
    return KnownWine("wn_1", own.facts, 2020, False, 750, descriptions=[own], prices={"USD": [price] if price else []})


@pytest.mark.parametrize(
    ("now", "before", "is_same"),
    [
        pytest.param(row(SWAN, "Merlot"), described(SWAN), True, id="its grape has joined the name"),
        pytest.param(row(SWAN, lwin="1012361"), described(SWAN, lwin="1012362"), False, id="another LWIN"),
        pytest.param(
            row(SWAN, "Merlot Malbec"), described(f"{SWAN} Merlot"), True, id="a second grape has joined the name"
        ),
        pytest.param(
            row(SANCERRE, "Pinot Noir"),
            described(f"{SANCERRE} Pinot Noir"),
            True,
            id="only its grape shows that it is red",
        ),
        pytest.param(
            row(SWAN, category="Red wine"), described(SWAN, category="White wine"), False, id="another colour"
        ),
    ],
)
def test_a_row_is_the_same_if_only_its_cells_are_read_otherwise(now, before, is_same):
    assert now.may_have_given(before) is is_same


@pytest.mark.parametrize(
    ("now", "aliases", "is_remembered"),
    [
        pytest.param(row(SWAN, "Merlot", id_="7"), [alias(SWAN, id_="7")], True, id="under the merchant's same ID"),
        pytest.param(row(SWAN, "Merlot", id_="7"), [alias(SWAN, id_="8")], False, id="the merchant gave it another ID"),
        pytest.param(row(SWAN, "Merlot"), [alias(SWAN, id_="8")], True, id="it has lost its ID"),
        pytest.param(row(SWAN, "Merlot"), [alias("Hollin Heron")], False, id="another name"),
        pytest.param(
            row(SWAN, "Merlot"), [alias(SWAN), alias(f"{SWAN} Malbec")], False, id="another grape has taken it"
        ),
        pytest.param(
            row(SWAN, "Merlot"),
            [alias(SWAN), Alias(AliasSource(US, "row/3"), described(SWAN, producer="Hollin"))],
            True,
            id="a second lot names the producer",
        ),
    ],
)
def test_a_wine_remembers_a_row_that_has_gained_a_grape(now, aliases, is_remembered):
    assert now.is_remembered(aliases, exactly=False) is is_remembered


@pytest.mark.parametrize(
    ("now", "name", "aliases", "is_misplaced"),
    [
        pytest.param(row(SWAN, "Merlot"), f"{SWAN} Malbec", [], True, id="the wine has another grape"),
        pytest.param(row(SWAN, "Merlot"), f"{SWAN} Merlot Malbec", [], False, id="the main grape of a blend"),
        pytest.param(
            row(SANCERRE, "Pinot Noir"), SANCERRE, [alias(SANCERRE, OTHER_SHOP)], True, id="a shop had the white"
        ),
        pytest.param(row(SANCERRE, "Pinot Noir"), SANCERRE, [alias(SANCERRE)], False, id="we only took it for white"),
        pytest.param(row(SWAN, "Merlot"), SWAN, [alias(SWAN, OTHER_SHOP)], False, id="a shop had it without a colour"),
        pytest.param(
            row(SANCERRE), SANCERRE, [alias(f"{SANCERRE} Rouge", OTHER_SHOP)], False, id="its cells say nothing"
        ),
    ],
)
def test_a_grape_in_its_cells_can_show_that_a_row_has_the_wrong_wine(now, name, aliases, is_misplaced):
    assert now.is_misplaced(wine(name), aliases) is is_misplaced


def test_a_grape_shows_up_the_listings_of_other_shops_and_never_the_names_in_our_catalogue():
    of_shop, of_catalogue = alias(f"{SWAN} Malbec", OTHER_SHOP), alias(f"{SWAN} Malbec", CATALOGUE)
    assert row(SWAN, "Merlot").find_misplaced_others([of_shop, of_catalogue]) == [of_shop]


@pytest.mark.parametrize(
    ("id_", "before", "is_in_doubt"),
    [
        pytest.param("row/1", 24, True, id="more than twice the price"),
        pytest.param("row/1", 25, False, id="twice the price"),
        pytest.param("7", 24, False, id="the merchant's own ID"),
    ],
)
def test_a_row_without_an_id_may_be_another_lot_at_a_very_different_price(id_, before, is_in_doubt):
    assert may_be_other_lot(id_, Decimal(50), Decimal(before)) is is_in_doubt
    assert row(SWAN, id_=id_, price=50).may_be_other_lot_than(wine(price=before)) is is_in_doubt


def test_a_missing_price_raises_no_doubt():
    assert not may_be_other_lot("row/1", None, Decimal(50))
    assert not may_be_other_size("row/1", None, Decimal(50))
    assert not row(SWAN).may_be_other_lot_than(wine(price=None))


@pytest.mark.parametrize(
    ("id_", "price", "is_in_doubt"),
    [
        pytest.param("row/1", 100, True, id="a magnum's price"),
        pytest.param("row/1", 60, False, id="a fifth more"),
        pytest.param("7", 100, False, id="the merchant's own ID"),
    ],
)
def test_a_row_without_an_id_may_be_another_size_at_a_different_price(id_, price, is_in_doubt):
    assert may_be_other_size(id_, Decimal(price), Decimal(50)) is is_in_doubt


def test_of_equal_wines_a_row_takes_the_one_with_the_nearest_price():
    wines = [wine(price=None), wine(price=20), wine(price=45)]
    assert row(SWAN, price=50).choose_by_price(wines) is wines[2]
