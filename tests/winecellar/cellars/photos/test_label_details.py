"""A label fills the form for a new bottle."""

import pytest

from tests.helpers.cellars.photos.cast import lines
from winecellar.cellars.photos.label_details import LabelDetails, find_size, find_vintage, read_details


@pytest.mark.parametrize(
    ("label", "vintage"),
    [
        ("2 0 1 0", 2010),
        ("RIESLING 2019", 2019),
        ("SINCE 1985|2015", 2015),
        ("SEIT|1971", None),
        ("Fondée en 1962", None),
        ("Grand cru classé en 1959", None),
        ("VINTAGE 2015 BOTTLED 2016", 2015),
        ("Viña 1924", None),
        ("Médaille d'or Paris 2021|2019", 2019),
        ("2018|2019", None),
        ("L201607|2031", None),
    ],
)
def test_only_a_clear_year_is_the_vintage(label, vintage):
    assert find_vintage(lines(label), this_year=2026) == vintage


@pytest.mark.parametrize(
    ("label", "size_ml"),
    [("150 cl", 1500), ("13% vol 375ml", 375), ("1,5 L", 1500), ("50ml", 750), ("137 cl", 750), ("Margaux", 750)],
)
def test_the_size_is_the_labels_if_there_are_such_bottles(label, size_ml):
    assert find_size(lines(label)) == size_ml


def test_name_and_origin_are_taken_from_the_tall_lines():
    label = (
        "GRAND VIN DE BORDEAUX|*CHATEAU|*D'ARBELLE|2019|PAUILLAC|Appellation Pauillac Contrôlée|FRANCE|"
        "-Vin rouge|-Merlot|-Négociant à Beaune|-150 cl"
    )
    assert read_details(lines(label), this_year=2026) == LabelDetails(
        name="Château D'Arbelle Pauillac",
        producer="Château D'Arbelle",
        vintage=2019,
        size_ml=1500,
        colour="red",
        country="France",
        region="Pauillac, Bordeaux",
        grapes="Merlot",
    )


def test_a_photo_without_text_fills_nothing():
    assert read_details([], this_year=2026) == LabelDetails("", "", None, 750, "", "", "", "")
