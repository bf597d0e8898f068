"""The wine of a label is found among similar ones, although its text was read badly."""

import pytest

from tests.helpers.cast import wine
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.photos.cast import indexed, lines, listed
from winecellar.cellars.photos.candidates import find_matches

pytestmark = pytest.mark.django_db
WINES = (
    "Château Belcastel: Château Belcastel",
    "Château Belcastel: Le Petit Belcastel",
    "Compagnie des Grands Crus: Tourvieille Saint-Émilion Grand Cru",
    "Baron Aubrac: Cheval Cadet Rouge",
    "Baron Aubrac: Cheval Cadet Blanc",
    "Domaine de Cassagnol: Margaux",
    "Wattle Ridge: Grange Block Shiraz",
    "Wattle Ridge: Grande Réserve",
    "Wattle Ridge: Bin 150 Merlot",
)


def first(label):
    return find_matches(lines(label), "").candidates[0]


@pytest.mark.slow
def test_each_label_finds_its_wine():
    listed(*WINES)
    expected = {
        "*CHATEAU BELCASTEL|Saint-Émilion Grand Cru|-Premier grand cru classé": "Château Belcastel",
        "*LE PETIT BELCASTEL|-Mis en bouteille au Château Belcastel": "Le Petit Belcastel",
        "*CHEVALCADET|BLANC": "Cheval Cadet Blanc",  # a lost space
        "*CHEVAL CADET|-red wine": "Cheval Cadet Rouge",  # another language
        "*CASSAGN|DOMAINE DE|MARGAU": "Margaux",  # cut, and in another order
        "*B E L C A S T E L": "Château Belcastel",
        "*TOURVIEILIE": "Tourvieille Saint-Émilion Grand Cru",  # a wrong letter
        "*WATTLE RIDGE|GRANDE|-150 cl": "Grande Réserve",  # neither Grange nor Bin 150
        "*WATTLE RIDGE|Syrah": "Grange Block Shiraz",
    }
    assert {label: first(label).name for label in expected} == expected


@pytest.mark.slow
def test_we_are_sure_only_if_the_label_has_the_name():
    listed(*WINES)
    assert find_matches(lines("*CHEVAL CADET|Rouge|-Baron Aubrac"), "").is_sure
    assert not find_matches(lines("*CHATEAU LARRIVET|Margaux"), "").is_sure
    assert not find_matches(lines("*WATTLE RIDGE|Chardonnay"), "").is_sure


@pytest.mark.expensive
@pytest.mark.parametrize("label", ["", "*天|-%", "*QXZWVK", "*O'Neil \\ & ! (a|b):*"])
def test_a_label_without_known_words_finds_nothing(label):
    listed(*WINES)
    matches = find_matches(lines(label), "")
    assert (matches.candidates, matches.is_sure) == ([], False)


@pytest.mark.slow
def test_a_part_of_a_word_names_a_wine_only_if_a_space_was_lost():
    listed("Hollin: Occhio di Pernice")
    assert find_matches(lines("*FENOCCHIO|Barolo"), "").candidates == []
    for label in ("*OCCHIODIPERNICE", "*TENUTAHOLLIN", "*HOLLIN2016"):
        assert first(label).name == "Occhio di Pernice"


@pytest.mark.slow
def test_a_headline_does_not_bring_up_every_name_that_ends_with_it():
    listed("Hollin: Gullfeather Zwirbel Aubrac Negro", "Negro: Nicolon Cassagnol")
    assert [found.name for found in find_matches(lines("*NEGRO"), "").candidates] == ["Nicolon Cassagnol"]


def test_five_families_are_found_and_not_five_vintages():
    vintages = [wine(f"v{year}", vintage=year) for year in range(2010, 2017)]
    others = [wine(f"o{name}", name=f"{name} de Montrose") for name in ("Dame", "Tertio", "Quarto", "Rival", "Ombre")]
    indexed(*vintages, *others)
    names = [candidate.name for candidate in find_matches(lines("*CHATEAU MONTROSE"), "").candidates]
    assert names[0] == "Ch. Montrose"
    assert len(set(names)) == len(names) == 5


def test_a_barcode_wins_against_the_words():
    indexed(wine(), wine("2", name="Pommard", producer="Lejeune", gtin="04006381333931"))
    matches = find_matches(lines("*CHATEAU MONTROSE"), "4006381333931")
    assert [candidate.wine_id for candidate in matches.candidates] == ["wn_2", "wn_4417"]
    assert matches.is_by_barcode
    assert not find_matches(lines("*CHATEAU MONTROSE"), "5901234123457").is_by_barcode


def test_only_my_own_bottles_are_found_beside_the_catalogue():
    mine = bottle(name="Hügelglück Spätlese", producer="Zwirbel")
    bottle(name="Hügelglück Spätlese", producer="Zwirbel", vintage=2019)
    bottle(name="Hügelglück Auslese", producer="Zwirbel", inside=cellar("bob"))
    matches = find_matches(lines("*ZWIRBEL|Hugelgluck"), "", cellar_id=cellar().pk)
    assert [candidate.bottle_id for candidate in matches.candidates] == [mine.pk]
