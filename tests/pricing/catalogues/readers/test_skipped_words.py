"""A size at the end of a name, and a tax in a header without spaces, are not overlooked."""

import pytest

from tests.helpers.catalogues.small_lists import lines, read_offers


@pytest.mark.parametrize(
    "ending",
    [
        *(" MAG", " Mag. 2019", " 2019 Mag Aldaro", " MG-", " DM", " Dbl Mag", " 1/2", " (1/2)", " LT.3", " L. 5"),
        *("0.375", " 0,357", " 0375", "1,5", " Jerobom"),
    ],
)
def test_a_name_that_may_end_in_a_size_is_no_standard_bottle(ending):
    assert read_offers(lines(f"Wine;Price | ROSSO DEL COLLE{ending};70")) in (["waits: size"], ["70 for 1500 ml"])


@pytest.mark.parametrize(
    "name",
    [
        "Feudo di Mezzo Etna",
        "Rosso Magno",
        "Aldaro 2015 Grand Cru Cl. 1855",
        "Amarone Cl. 15% 2017",
        "Mag Aldaro Rosso",
        "Vouvray 2019 1/2 sec",
        "Cidre 2019 1/2 doux",
        "Rosso0,75",
        "Rosso CL 2019",
        "Rosso 0,25%",
    ],
)
def test_other_names_stay_standard_bottles(name):
    assert read_offers(lines(f"Wine;Price | {name};70")) == ["70 for 750 ml"]


def test_a_column_settles_the_size():
    assert read_offers(lines("Wine;Size;Price | Rosso del Colle MAG;150cl;70")) == ["70 for 1500 ml"]


@pytest.mark.parametrize(
    ("header", "expected"),
    [
        *((name, "70 for 750 ml, tax excluded") for name in ("PrixHTEUR", "PRIXHT", "PUHT", "PrixHTBouteille")),
        *((name, "70 for 750 ml, tax excluded") for name in ("PrezzoIVAesclusa", "Price EXW", "Ex-cellars price")),
        ("PRICEEXVATGBP", "70 GBP for 750 ml, tax excluded"),
        ("PrixTTCEUR", "70 for 750 ml, tax included"),
        ("Price tonight", "70 for 750 ml"),
    ],
)
def test_a_header_says_whether_tax_is_included_in_any_spelling(header, expected):
    assert read_offers(lines(f"Wine;{header} | Barolo 2019;70")) == [expected]


def test_a_provenance_says_nothing_about_tax():
    assert read_offers(lines("Wine;Price;Provenance | Barolo 2019;70;ex-cellars")) == ["70 for 750 ml"]
