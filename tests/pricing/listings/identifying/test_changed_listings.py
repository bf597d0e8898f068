"""A product that its shop changes under the same ID keeps its wine, unless it has become another one."""

import pytest

from pricing.listings.identifying.identify import find_other_wine
from pricing.models import Listing, Wine, WineAlias
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.pricing.identified import BARCODE, match_by_hand, product, sell, sell_list

pytestmark = [pytest.mark.django_db, pytest.mark.slow]

SWAN, PROMOTED = "Hollin Swan 2020", "Hollin Swan 2020, our Christmas pick"


@pytest.mark.parametrize(
    ("before", "after"),
    [
        pytest.param(product("Barolo 2018"), product("Barolo 2018 75cl"), id="a bottle gains its size"),
        pytest.param(product(SWAN, 300, size="6x75cl"), product(PROMOTED, 300, size="6x75cl"), id="a case is reworded"),
        pytest.param(
            product(SWAN, gtin=BARCODE), product("Orvane Heron 2020", gtin=BARCODE), id="only the barcode stays"
        ),
    ],
)
def test_a_changed_product_keeps_its_wine(before, after):
    [wine_id] = sell(before)
    assert wine_id
    assert sell(after) == [wine_id]


def test_a_barcode_that_the_shop_gives_to_several_wines_keeps_none():
    swan, _ = sell(product(SWAN, gtin=BARCODE), product("Falk Riesling 2020", id_="2", gtin=BARCODE))
    assert sell(product("Orvane Heron 2020", gtin=BARCODE)) not in ([swan], [None])


def test_a_product_follows_the_wine_id_that_its_merchant_corrects():
    cast.wine("1")
    cast.wine("2", name="La Dame de Montrose")
    assert sell(product("Montrose 2016", wine_id="wn_1")) == ["wn_1"]
    assert sell(product("Montrose 2016", wine_id="wn_2")) == ["wn_2"]


def test_a_product_without_a_size_keeps_the_magnum_that_a_person_has_chosen():
    cast.wine("1", name="Hollin Swan", producer="", vintage=2020, size_ml=1500)
    sell(product(SWAN))
    match_by_hand("wn_1")
    assert sell(product(PROMOTED)) == ["wn_1"]


def test_a_row_keeps_the_wine_that_a_person_has_chosen_when_it_gains_the_cell_of_an_earlier_row():
    cast.wine("1", name="Barolo Brunate", producer="Rivetto", vintage=2018)
    sell_list(product("Barolo 2018", id_="row/2", cells="Brunate"))
    sell_list(product("Barolo 2018"))
    match_by_hand("wn_1")
    assert sell_list(product("Barolo 2018", cells="Brunate")) == ["wn_1"]


def test_a_row_keeps_a_wine_that_lacks_its_title_although_an_equal_row_has_another():
    equal = product("Barolo 2018", 50, id_="row/2")
    before = sell_list(product("Barolo 2018", 30), equal)
    WineAlias.objects.filter(source_id="1").delete()
    assert sell_list(product("Barolo 2018", 30, category="Wine"), equal) == before


def test_a_row_with_an_id_keeps_its_wine_at_nearly_the_price_of_an_equal_row():
    cheap, costly = sell_list(product("Barolo 2018", 30), product("Barolo 2018", 50, id_="row/2"))
    assert cheap != costly
    assert sell_list(product("BAROLO 2018", 48), product("Barolo 2018", 50, id_="row/2")) == [cheap, costly]


@pytest.mark.parametrize(
    ("retired_at", "expected"), [pytest.param(None, "wn_1", id="listed"), pytest.param(NOW, None, id="retired")]
)
def test_only_a_listed_wine_is_proposed_instead_of_the_one_that_a_product_has(retired_at, expected):
    sell(product("Château Montrose 2016"))
    cast.wine("1")
    Wine.objects.filter(pk="wn_1").update(retired_at=retired_at)
    other = find_other_wine(Listing.objects.get(), now=NOW)
    assert (other and other.id) == expected
