"""The vintages and sizes of shops and of a household are joined, and none takes another's price."""

import pytest

from pricing.models import Wine
from pricing.selectors import ListedWine
from winecellar.cellars.models import Bottle
from winecellar.cellars.wine_page.bottlings import find_nearest_for_sale, fold, join_bottlings


def listed(vintage, size_ml=750, *, pk="", is_for_sale=True, **fields):
    wine = Wine(
        pk=pk or f"wn_{vintage}_{size_ml}", vintage=vintage, size_ml=size_ml, **{"vintage_unknown": False, **fields}
    )
    return ListedWine(wine, best="an offer" if is_for_sale else None)


def held(vintage, size_ml=750, *, non_vintage=False, **fields):
    return Bottle(vintage=vintage, size_ml=size_ml, non_vintage=non_vintage, quantity=2, **fields)


def test_each_vintage_and_size_stands_once_with_the_newest_first():
    shops = [listed(2015), listed(2018, 375), listed(2018)]
    joined = join_bottlings(shops, [held(2015), held(2016), held(2016), held(2015, 1500)])
    assert [(each.year, each.size_ml, each.has_price, each.quantity) for each in joined] == [
        (2018, 750, True, 0),
        (2018, 375, True, 0),
        (2016, 750, False, 4),
        (2015, 750, True, 2),
        (2015, 1500, False, 2),
    ]


@pytest.mark.parametrize(
    ("shops", "mine", "has_price"),
    [
        (listed(2018), held(2018), True),
        (listed(2018), held(None), True),
        (listed(None), held(None), True),
        (listed(None, vintage_unknown=True), held(None, non_vintage=True), True),
        (listed(2018), held(1986), False),
        (listed(2018), held(2018, 1500), False),
        (listed(2018), held(None, non_vintage=True), False),
        (listed(None), held(1986), False),
        (listed(None, vintage_unknown=True), held(1986), False),
    ],
)
def test_a_linked_bottle_has_the_price_unless_it_states_another_year_or_size(shops, mine, has_price):
    mine.wine_id = shops.wine.pk
    assert [each.has_price for each in join_bottlings([shops], [mine]) if each.bottles] == [has_price]


def test_two_listed_wines_of_one_vintage_both_keep_their_offers():
    joined = join_bottlings([listed(2018), listed(2018, pk="wn_2"), listed(2017)], [held(2018, wine_id="wn_2")])
    assert [(each.has_namesake, each.quantity) for each in joined] == [(True, 0), (True, 2), (False, 0)]


def test_the_open_vintage_mine_and_those_for_sale_are_not_folded_away():
    joined = join_bottlings([listed(year, is_for_sale=year < 2019) for year in range(2000, 2021)], [held(2003)])
    shown, folded = fold(joined, opened=joined[-1])
    assert [each.year for each in shown] == [2018, 2017, 2016, 2015, 2014, 2013, 2003, 2000]
    assert len(folded) == 13


def test_the_nearest_vintage_for_sale_has_the_same_size():
    shops = [listed(2018), listed(1995), listed(1988, 375), listed(1987, is_for_sale=False)]
    joined = join_bottlings(shops, [held(1986)])
    assert find_nearest_for_sale(joined, joined[-1]).year == 1995
