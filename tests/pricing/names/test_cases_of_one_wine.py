"""An “&” in the title of a case may join two wines, or be part of one producer's name."""

import pytest

from pricing.names.listed import read_listing
from pricing.names.matching import describe_listing
from pricing.names.products import names_one_wine


def is_one_wine(line):
    title, _, producer = line.partition(" | ")
    listed = read_listing(title, size="6 x 75cl", vintage="2020", producer=producer)
    return names_one_wine(listed, describe_listing(listed, shop="Corner Cellars", default_size_ml=750))


@pytest.mark.parametrize(
    "line",
    [
        "Chablis Vaillons 1er Cru, Ambrecourt Père & Fils",
        "Ambrecourt Pere et Fils Chablis",
        "Chablis, Domaine Ambrecourt et ses Filles",
        "Ambrecourt Frère & Sœur Chablis",
        "Falk & Söhne Riesling",
        "Hollin &amp; Co. Shiraz",
        "Anne & Hubert Ambrecourt Chablis",
        "W. & J. Hollin Vintage Port",
        "Hollin & Marsh Shiraz | Hollin and Marsh",
    ],
)
def test_one_producer(line):
    assert is_one_wine(line)


@pytest.mark.parametrize(
    "line",
    [
        "Rivetto Barolo & Barbaresco",
        "Rivetto Barolo + Barbaresco",
        "Falk Riesling und Silvaner",
        "Château Lestage et La Combe",
        "Château Pape Clément & Château Lestage",
        "Hollin Shiraz & Cot",
        "Ambrecourt Père & Fils Chablis & Meursault",
        "Hollin & Marsh Shiraz & Merlot | Hollin & Marsh",
    ],
)
def test_perhaps_two_wines(line):
    assert not is_one_wine(line)
