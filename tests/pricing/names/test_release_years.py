"""A year in a remark is not taken for the vintage, and tells two releases of a non-vintage wine apart."""

import pytest

from pricing.names.likeness import Likeness, compare
from pricing.names.listed import read_listing
from pricing.names.matching import describe_listing


@pytest.mark.parametrize(
    ("title", "field", "year", "name"),
    [
        ("Château Lestage (2024 release)", "2016", 2016, "Château Lestage"),
        ("Château Lestage (2024 ex-château release)", "2016", 2016, "Château Lestage"),
        ("Château Lestage, released in May 2024", "2016", 2016, "Château Lestage"),
        ("Château Lestage 2016 (Release 2024)", "", 2016, "Château Lestage"),
        ("Château Lestage 2016 released 2024", "", 2016, "Château Lestage"),
        ("Château Lestage (Ex Chateau 2023)", "2016", 2016, "Château Lestage (Ex Chateau)"),
        ("Château Lestage [dispo mai 2025]", "2024", 2024, "Château Lestage [dispo mai]"),
        ("Duval Brut (2021 Disgorged)", "2007", 2007, "Duval Brut (Disgorged)"),
        ("Duval Brut NV (2024 release)", "", None, "Duval Brut (2024 release)"),
        ("Duval Brut (Disgorged Apr 2022)", "2015", 2015, "Duval Brut (Disgorged Apr 2022)"),
        ("Duval Brut (2022 disgorgement)", "2015", 2015, "Duval Brut (2022 disgorgement)"),
        ("Duval Brut (Disgorged 4 April 2019, Released Dec 2019)", "2005", 2005, "Duval Brut (Disgorged 4 April 2019)"),
        ("Château Lestage 2016 release date 2024", "", 2016, "Château Lestage"),
        # These years are vintages.
        ("Château Lestage (2017)", "2016", 2017, "Château Lestage"),
        ("Château Lestage (Jahrgang 2017)", "2016", 2017, "Château Lestage (Jahrgang)"),
        ("Château Lestage (2017 Vintage)", "2016", 2017, "Château Lestage (Vintage)"),
        ("Château Lestage 2017 (ex château)", "2016", 2017, "Château Lestage (ex château)"),
        ("Château Lestage (rouge 2017)", "", 2017, "Château Lestage (rouge)"),
        ("Duval 2004 disgorgement date 2019", "", 2004, "Duval disgorgement date 2019"),
        ("Duval 2014 Disgorgement: March 2020", "", 2014, "Duval Disgorgement: March 2020"),
        ("Duval 2009 Disgorgement Tardif", "", 2009, "Duval Disgorgement Tardif"),
        ("Recorked Margaux 1961", "", 1961, "Recorked Margaux"),
        ("Hollin Shiraz 2014 Library Release", "2013", 2014, "Hollin Shiraz Library Release"),
        ("Hollin Shiraz 2019 Release", "", 2019, "Hollin Shiraz"),
        ("Hollin Shiraz New Release 2019", "2018", 2019, "Hollin Shiraz"),
        ("Hollin Shiraz Museum Release 2012", "2011", 2012, "Hollin Shiraz Museum Release"),
        ("Hollin Shiraz 2019 (2024 release)", "2018", 2019, "Hollin Shiraz"),
    ],
)
def test_a_later_year_counts_only_if_nothing_else_states_the_vintage(title, field, year, name):
    listed = read_listing(title, vintage=field)
    described = describe_listing(listed, shop="Cave Essai", default_size_ml=750)
    assert (listed.vintage.year, described.clean_title) == (year, name)


def name_of(title, field):
    return describe_listing(read_listing(title, vintage=field), shop="Cave Essai", default_size_ml=750).name


@pytest.mark.parametrize(
    ("title", "field"),
    [
        ("Duval Brut NV ({} Release)", ""),
        ("Duval Brut NV {} Release", ""),
        ("NV Duval Brut (Release {})", ""),
        ("Duval Brut ({} Release)", "NV"),
        ("Duval Brut {} Release", "NV"),
        ("Duval Brut Release {}", "NV"),
        ("Duval Brut ({} Release, gift box)", "NV"),
        ("Duval Tawny Port (bottled {})", "NV"),
    ],
)
def test_two_releases_of_a_non_vintage_wine_are_two_wines(title, field):
    early, late = name_of(title.format(2012), field), name_of(title.format(2024), field)
    assert compare(early, late) is Likeness.DIFFERENT


def test_one_release_is_one_wine_wherever_it_says_nv():
    assert (
        compare(name_of("Duval Brut NV (2012 Release)", ""), name_of("Duval Brut Release 2012", "NV")) is Likeness.SAME
    )
