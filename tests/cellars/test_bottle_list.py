"""Bottles as a person looks at them: ready or not, chosen, sorted, grouped."""

from decimal import Decimal
from typing import Any

import pytest

from winecellar.cellars.bottle_list import (
    BottleFilter,
    DrinkWindowState,
    HeldBottles,
    Worth,
    drink_window_state,
    group_bottles,
    list_ready_bottles,
    suggest_drink_window,
    sum_worth,
)
from winecellar.cellars.labels import format_drink_window
from winecellar.cellars.valuation_rules import Source

D = Decimal
PLAIN = HeldBottles(1, "Ch. Montrose", "Château Montrose", 2016, False, 750, "red", "France", "Saint-Estèphe, Bordeaux",
             2, "Cellar", "A1", None, None, "wn_4417", D("10.00"), Source.OFFER)  # fmt: skip


def held(**fields: Any) -> HeldBottles:
    return PLAIN._replace(**fields)


@pytest.mark.parametrize(
    ("first", "last", "expected"),
    [
        (None, None, DrinkWindowState.UNKNOWN),
        (2027, None, DrinkWindowState.EARLY),
        (2026, None, DrinkWindowState.NOW),
        (2020, 2030, DrinkWindowState.NOW),
        (None, 2027, DrinkWindowState.NOW),
        (2020, 2026, DrinkWindowState.LAST_YEAR),
        (2026, 2026, DrinkWindowState.LAST_YEAR),
        (2020, 2025, DrinkWindowState.PAST),
        (None, 2025, DrinkWindowState.PAST),
        (2027, 2030, DrinkWindowState.EARLY),
    ],
)
def test_both_ends_of_a_window_are_inside_it(first: int | None, last: int | None, expected: DrinkWindowState) -> None:
    assert drink_window_state(held(drink_from=first, drink_until=last), 2026) is expected


def test_the_drink_now_list_begins_with_the_most_urgent_and_leaves_out_what_is_not_ready() -> None:
    windows = {1: (2020, 2040), 2: (2027, 2030), 3: (2010, 2020), 4: (None, None), 5: (2020, 2026), 6: (2024, None)}
    rows = [held(id=id_, drink_from=first, drink_until=last) for id_, (first, last) in windows.items()]
    assert [row.id for row in list_ready_bottles(rows, 2026)] == [3, 5, 1, 6]


ROWS = [
    held(id=1),
    held(id=2, name="Krug", producer="Krug", vintage=None, non_vintage=True, region="Champagne", unit_value=D("99.00")),
    held(
        id=3,
        name="Anon",
        vintage=None,
        region="",
        size_ml=1500,
        location="Attic",
        wine_id=None,
        unit_value=None,
        source=Source.NONE,
        quantity=5,
    ),
    held(id=4, name="Ältester", vintage=1990, drink_from=2000, drink_until=2010, unit_value=None),
]


@pytest.mark.parametrize(
    ("choice", "expected"),
    [
        (BottleFilter(), [4, 3, 1, 2]),
        (BottleFilter(search="MONTROSE estephe"), [4, 1]),
        (BottleFilter(search="krug nv"), [2]),
        (BottleFilter(region="Bordeaux"), [4, 1]),
        (BottleFilter(region="France"), [3]),
        (BottleFilter(vintage="NV"), [2]),
        (BottleFilter(vintage="1990"), [4]),
        (BottleFilter(size="1500"), [3]),
        (BottleFilter(location="Attic"), [3]),
        (BottleFilter(show="ready"), [4]),
        (BottleFilter(show="unvalued"), [3]),
        (BottleFilter(show="unlinked"), [3]),
        (BottleFilter(show="nonsense", sort="nonsense"), [4, 3, 1, 2]),
        (BottleFilter(sort="value"), [2, 1, 4, 3]),
        (BottleFilter(sort="vintage"), [4, 1, 3, 2]),
        (BottleFilter(sort="drink"), [4, 3, 1, 2]),
        (BottleFilter(sort="location"), [3, 4, 1, 2]),
    ],
)
def test_bottles_are_filtered_and_sorted(choice: BottleFilter, expected: list[int]) -> None:
    assert [row.id for row in choice.apply(ROWS, 2026)] == expected


def test_what_was_paid_is_compared_with_the_value_where_both_are_known() -> None:
    rows = [
        held(unit_value=D(30), unit_paid=D(20), quantity=3),
        held(unit_value=D(5), unit_paid=D(10), quantity=1),
        held(unit_value=D(100), quantity=2),
        held(unit_value=None, unit_paid=D(7), quantity=4),
    ]
    assert sum_worth(rows) == Worth(bottles=10, value=D(295), without_value=4, paid=D(70), compared=4, gain=D(25))
    assert round(sum_worth(rows).percent) == 36
    assert sum_worth([]) == Worth(0, D(0), 0, D(0), 0, D(0))


@pytest.mark.parametrize(
    ("colour", "vintage", "usd", "window"),
    [
        ("red", 2020, D(15), (2022, 2028)),
        ("red", 2020, None, (2022, 2028)),
        ("red", 2016, D(60), (2021, 2036)),
        ("red", 2010, D(900), (2018, 2040)),
        ("rose", 2022, D(48), (2023, 2025)),
        ("sweet", 2015, D(450), (2023, 2055)),
        ("red", None, D(15), None),
        ("", 2020, D(15), None),
    ],
)
def test_a_drinking_window_is_suggested_by_type_vintage_and_price(
    colour: str, vintage: int | None, usd: Decimal | None, window: tuple[int, int] | None
) -> None:
    assert suggest_drink_window(colour, vintage, usd) == window


@pytest.mark.parametrize(
    ("window", "year", "words"),
    [
        ((2020, 2030), 2026, "drink by 2030"),
        ((2020, None), 2026, "ready to drink"),
        ((2020, 2026), 2026, "drink this year"),
        ((2027, 2030), 2026, "drink from 2027"),
        ((2010, 2020), 2026, "past its drinking window"),
    ],
)
def test_a_suggested_window_is_marked(window: tuple[int, int], year: int, words: str) -> None:
    bottle = held(drink_from=window[0], drink_until=window[1])
    assert format_drink_window(bottle, year) == words
    suggested = "drink soon" if words.startswith("past") else words
    assert format_drink_window(bottle._replace(is_suggested=True), year) == f"{suggested} (suggested)"


def test_groups_count_what_has_no_value_and_add_nothing_for_it() -> None:
    groups = group_bottles(ROWS, lambda row: row.main_region, max_groups=8)
    assert [(one.label, one.bottles, one.without_value, one.value) for one in groups] == [
        ("Champagne", 2, 0, D("198.00")),
        ("Bordeaux", 4, 2, D("20.00")),
        ("France", 5, 5, D(0)),
    ]
    assert sum(one.percent for one in groups) == 100


def test_the_smallest_groups_are_merged() -> None:
    rows = [held(id=n, name=str(n), unit_value=D(n)) for n in range(1, 6)]
    groups = group_bottles(rows, lambda row: row.name, max_groups=3)
    assert [(one.label, one.value) for one in groups] == [("5", D(10)), ("4", D(8)), ("Other", D(12))]


def test_groups_of_a_cellar_without_value_have_zero_percent() -> None:
    (one,) = group_bottles([held(unit_value=None, source=Source.NONE)], lambda row: "x", max_groups=8)
    assert (one.value, one.percent) == (D(0), D(0))
