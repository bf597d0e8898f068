"""Titles taken apart: name, vintage, bottle."""

import pytest

from pricing.names.bottle_sizes import Packing, UnclearSizeError
from pricing.names.details import Title, UnclearVintageError, Vintage, comparable, read_title, read_vintage


@pytest.mark.parametrize(
    ("text", "vintage"),
    [
        ("2016", Vintage(2016)),
        (" 1945 ", Vintage(1945)),
        ("2016.0", Vintage(2016)),
        ("2016,00", Vintage(2016)),
        ("2,016", Vintage(2016)),
        ("2.016", Vintage(2016)),
        ("2 016", Vintage(2016)),
        ("2\u202f016", Vintage(2016)),
        ("'2016", Vintage(2016)),
        ("’2016", Vintage(2016)),
        ("2016er", Vintage(2016)),
        ("2016 er", Vintage(2016)),
        ("2016 年", Vintage(2016)),
        ("2016 г.", Vintage(2016)),
        ("Jg. 2016", Vintage(2016)),
        ("2016-01-01", Vintage(2016)),
        ("2016-01-01 00:00:00", Vintage(2016)),
        ("1001.0", Vintage(None)),
        ("9999.0", None),
        ("NaN", None),
        ("NV", Vintage(None)),
        ("nv", Vintage(None)),
        ("N.V.", Vintage(None)),
        ("Non-Vintage", Vintage(None)),
        ("sans année", Vintage(None)),
        ("1001", Vintage(None)),
        ("", None),
        ("9999", None),
        ("Unknown", None),
        ("(n/a)", None),
    ],
)
def test_vintages_are_read(text, vintage):
    assert read_vintage(text) == vintage


@pytest.mark.parametrize(
    "text",
    [
        "16",
        "'16",
        "2016.5",
        "2016-05-01",
        "20.16",
        "2016/17",
        "2016-2017",
        "1799",
        "2100",
        "20165",
        "٢٠١٦",
        "vintage",
        "0",
    ],
)
def test_invalid_vintages_are_refused(text):
    with pytest.raises(UnclearVintageError):
        read_vintage(text)


TITLES = [
    ("Ch. Montrose 2016", "chateau montrose", Vintage(2016), None),
    ("Château Montrose 2016", "chateau montrose", Vintage(2016), None),
    ("2016 CHÂTEAU MONTROSE (750ml)", "chateau montrose", Vintage(2016), Packing(1, 750)),
    ("Ch. Montrose, 2016, 6x75cl OWC", "chateau montrose", Vintage(2016), Packing(6, 750)),
    ("Ch. Montrose 2016 - Saint-Estèphe", "chateau montrose saint estephe", Vintage(2016), None),
    ("Krug Grande Cuvée NV Magnum", "krug grande cuvee", Vintage(None), Packing(1, 1500)),
    ("Krug Grande Cuvée Non-Vintage", "krug grande cuvee", Vintage(None), None),
    ("Krug Grande Cuvée", "krug grande cuvee", None, None),
    ("Penfolds Bin 389 2018", "penfolds bin 389", Vintage(2018), None),
    ("St. Julien & Fils 2000 2000 ml", "saint julien et fils", Vintage(2000), Packing(1, 2000)),
    ("Montrose 2016 Montrose 2016", "montrose montrose", Vintage(2016), None),
    ("Réserve R2016", "reserve r2016", None, None),
    ("Envy 2016", "envy", Vintage(2016), None),
    ("L'Évangile 2009", "l'evangile", Vintage(2009), None),
    ("Ch. Montrose * 2016", "chateau montrose", Vintage(2016), None),
    ("Ch. Montrose¹ 2016†", "chateau montrose", Vintage(2016), None),
    ("Ch. Montrose 2016 (95 pts)", "chateau montrose", Vintage(2016), None),
    ("Ch. Montrose 2016 WA 96-98+", "chateau montrose", Vintage(2016), None),
    ("Ch. Montrose 2016 95/100 Parker", "chateau montrose", Vintage(2016), None),
    ("Ch. Montrose 2016 [17.5/20]", "chateau montrose", Vintage(2016), None),
    ("Ch. Montrose 2016 99 Punkte", "chateau montrose", Vintage(2016), None),
    ("Penfolds Bin 95 2016", "penfolds bin 95", Vintage(2016), None),
    ("Bodega Parker 2016", "bodega parker", Vintage(2016), None),
    ("Volnay 1er Cru Clos des Chênes 2018", "volnay 1er cru clos des chenes", Vintage(2018), None),
    ("", "", None, None),
]


@pytest.mark.parametrize(("text", "name", "vintage", "packing"), TITLES)
def test_titles_are_split(text, name, vintage, packing):
    assert read_title(text) == Title(name, vintage, packing)


@pytest.mark.parametrize(
    ("text", "name", "year"),
    [
        ("Cuvée 1865 2019", "cuvee 1865", 2019),
        ("Alvarez Solera 1847", "alvarez solera 1847", None),
        ("Santa Inés 1865 Syrah", "santa ines 1865 syrah", None),
        ("Château Lestage 1893", "chateau lestage", 1893),
        ("2019er Kerner", "kerner", 2019),
        ("Rivetto Toscana IGT ’21", "rivetto toscana igt", 2021),
        ("Lestage '96", "lestage", 1996),
        ("Rivetto Franciacorta '61", "rivetto franciacorta 61", None),
        ("Lestage (Recorked 1996) 1873", "lestage recorked 1996", 1873),
        ("Duval 2008, disgorged 2019", "duval disgorged 2019", 2008),
        ("Krug 2004 NV", "krug 2004 nv", None),
        ("Lestage 2015 2016", "lestage 2015 2016", None),
        ("Lestage 2015/2016", "lestage 2015 2016", None),
    ],
)
def test_the_year_of_a_brand_is_no_vintage_and_several_vintages_are_none(text, name, year):
    assert read_title(text) == Title(name, Vintage(year) if year else None, None)


def test_the_base_year_of_a_non_vintage_wine_is_no_vintage():
    assert read_title("Duval Brut NV [2019]") == Title("duval brut", Vintage(None), None)


def test_a_title_with_an_unclear_size_is_refused():
    with pytest.raises(UnclearSizeError):
        read_title("Ch. Montrose 2016 OWC")


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("Ch. Montrose", "CHÂTEAU  MONTROSE"),
        ("Dom. Leflaive", "Domaine Leflaive"),
        ("St-Julien", "Saint Julien"),
        ("Joh. Jos. Prüm", "joh jos prum"),
        ("Bichot & Fils", "Bichot et Fils"),
        ("L’Évangile", "l'evangile"),
    ],
)
def test_spellings_of_one_name_are_equal(one, other):
    assert comparable(one) == comparable(other)


@pytest.mark.parametrize(
    ("one", "other"), [("Montrose", "La Dame de Montrose"), ("Bin 389", "Bin 28"), ("Krug", "Krug Rosé")]
)
def test_different_names_stay_different(one, other):
    assert comparable(one) != comparable(other)
