"""A set is no large bottle, a field blend is no mixed case, and a brand keeps the place in its name."""

import pytest

from pricing.names.bottle_sizes import MAY_BE_SET
from pricing.names.likeness import Likeness, compare
from pricing.names.listed import read_listing
from pricing.names.products import is_mixed_case
from pricing.names.wine_names import read_wine


@pytest.mark.parametrize(
    ("title", "size", "is_set"),
    [
        ("Calmot Magnum Set 2017", "300cl", True),
        ("Calmot Assortment 2017", "450cl", True),
        ("Calmot Barolo Vertical", "2.25 l", True),
        ("Calmot (1 x Syrah, 1 x Grenache) 2017", "150cl", True),
        ("Calmot (1 × Syrah, 1 × Grenache) 2017", "75cl", True),
        ("1 x Calmot Syrah 2017", "150cl", False),
        ("Calmot Set Vinyes 2017", "75cl", False),
        ("Calmot Sunset Trio Collection 2017", "150cl", False),
        ("Calmot Syrah Set 2017", "3 x 150cl", False),
    ],
)
def test_a_set_has_no_size(title, size, is_set):
    listed = read_listing(title, size=size)
    assert (listed.packing is None, MAY_BE_SET in listed.unclear) == (is_set, is_set)


@pytest.mark.parametrize(
    ("title", "category", "is_mixed"),
    [
        ("Falk Wiener Gemischter Satz 2024", "", False),
        ("Falk Nussberg 2024", "Gemischter Satz", False),
        ("Hollin Mixed Blacks 2021", "", False),
        ("Falk Gemischte Kiste 2024", "", True),
        ("Falk Gemischter Satz Probierpaket", "", True),
        ("Calmot Extra Brut deg 03/25", "", False),
        ("Calmot Brut (dégorgé: 03/25)", "", False),
        ("Calmot Brut 09/10", "", True),
    ],
)
def test_a_field_blend_or_a_month_of_disgorgement_makes_no_mixed_case(title, category, is_mixed):
    assert is_mixed_case(read_listing(title, size="6 x 75cl", category=category)) is is_mixed


@pytest.mark.parametrize(
    ("one", "other", "may_be_joined"),
    [
        ("Oakville Ranch|", "Hollin Ranch|Hollin Marten", False),
        ("Merlot|Oakville Ranch", "Hollin Ranch Merlot|Hollin Marten", False),
        ("Sonoma Brook Merlot|", "Brook Merlot|", False),
        ("Oakville Ranch|", "Château Hollin Ranch|Château Hollin", False),
        ("Oakville Ranch|", "Oakville Ranch|Hollin Marten", True),
        ("Merlot|Oakville Ranch", "Oakville Ranch Merlot|", True),
        ("Solenne Toscana|", "Solenne|Aldaro", True),
        ("Mendoza Malbec Solenne|", "Solenne Malbec|", True),
        ("Toscana, Solenne|", "Solenne|Aldaro", True),
        ("Toscana Aldaro Solenne|", "Solenne|Aldaro", True),
        ("Sonoma Brook Merlot|Brook", "Brook Merlot|", True),
        ("Champagne Calmot Brut|", "Calmot Brut|", True),
    ],
)
def test_a_brand_of_a_place_and_one_word_needs_both(one, other, may_be_joined):
    names = [read_wine(text.partition("|")[0], producer=text.partition("|")[2]) for text in (one, other)]
    assert (compare(*names) >= Likeness.LIKELY) is may_be_joined
