"""A row without an ID of its own gets one from what it sells, however its list writes that."""

import pytest

from tests.helpers.catalogues.small_lists import lines, read

CASE = "Wine;Size;Price | Barolo 2019;6 x 75cl;420"
BOTTLE = "Wine;Size;Price | Barolo 2019;75cl;70"


def last_id(text, **settings):
    return read(lines(text), **settings).raw[-1].source_id


SAME = {
    "the title counts the case": (CASE, "Prices per case of 6 | Wine;Size;Price | Barolo 2019;75cl;420"),
    "the cell for the unit counts the case": (CASE, "Wine;Size;Pack;Per;Price | Barolo 2019;75cl;1;6;420"),
    "the pack has the size too": (CASE, "Wine;Pack;Price per case | Barolo 2019;6 x 75cl;420"),
    "the pack has words": (CASE, "Wine;Size;Pack;Price per case | Barolo 2019;75cl;OWC 6;420"),
    "the pack repeats the size": (CASE, "Wine;Size;Pack;Price per case | Barolo 2019;75cl;6 x 750ml;420"),
    "the pack repeats the count": (CASE, "Wine;Size;Pack;Price per case | Barolo 2019;6 x 75cl;6;420"),
    "the pack has words, and there is no size": (
        "Wine;Pack;Price per case | Barolo 2019;6;420",
        "Wine;Pack;Price per case | Barolo 2019;OWC 6;420",
    ),
    "the count looks like a size": (
        "Wine;Size;Price | Barolo 2019;50 x 20cl;420",
        "Wine;Size;Case size;Price per case | Barolo 2019;20cl;50;420",
    ),
    "the name counts the case": (
        "Wine;Price | Barolo 2019 6 x 75cl;420",
        "Wine;Price per case | Barolo 2019 6 x 75cl;420",
    ),
    "the case has one bottle": (
        "Wine;Size;Price | Barolo 2019;1 x 75cl;70",
        "Wine;Size;Price per case | Barolo 2019;1 x 75cl;70",
    ),
    "the case has no count": (
        "Wine;Size;Price per case | Barolo 2019;75cl;420",
        "Wine;Size;Pack;Sold as;Price | Rioja 2019;75cl;6;Case;84 | Barolo 2019;75cl;6;;420",
    ),
    "the pack is 1": (BOTTLE, "Wine;Size;Pack;Price | Barolo 2019;75cl;1;70"),
    "the price is per bottle": (BOTTLE, "Wine;Size;Pack;Price per bottle | Barolo 2019;75cl;6;70"),
    "the price is for each": (BOTTLE, "Wine;Size;Pack;Sold as;Price | Barolo 2019;75cl;6;Each;70"),
    "the price is per bottle, and the pack is unreadable": (
        "Wine;Price | Barolo 2019;70",
        "Wine;Pack;Price per bottle | Barolo 2019;75cl, ask us;70",
    ),
    "a heading has the size": ("Wine;Size;Price | Barolo 2019;1500ml;150", "Wine;Price | Magnums; | Barolo 2019;150"),
    "the producer is in the name too": (
        "Wine;Price | Hollin Barolo 2019;70",
        "Producer;Wine;Price | Hollin;Hollin Barolo 2019;70",
    ),
    "a bar code needs no producer": ("EAN;Price | 4006381333931;70", "Producer;EAN;Price | Hollin;4006381333931;70"),
    "the own ID is taken or damaged": (
        "SKU;Wine;Price | n/a;Barolo 2019;70",
        "SKU;Wine;Price | A1;Rioja 2019;14 | A1;Barolo 2019;70",
    ),
}


@pytest.mark.parametrize(("one", "other"), SAME.values(), ids=SAME)
def test_the_same_product_has_the_same_id(one, other):
    assert last_id(one) == last_id(other)


def test_a_bottle_keeps_its_id_when_a_choice_overrules_a_title_about_cases():
    assert last_id(f"Prices per case of 6 | {BOTTLE}", chosen_columns={"": {"price": "price"}}) == last_id(BOTTLE)
