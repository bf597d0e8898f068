"""Titles and headings say something about the rows below them, but only if they say it clearly."""

import pytest

from pricing.catalogues.readers.cells.sections import MAX_LEVELS, NOTHING, Sections
from tests.helpers.catalogues.small_lists import case, cases, lines, read, read_offers


def below(*headings):
    return " | ".join(("Wine;Price", *(f"{heading};" for heading in headings), "Barolo 2019;70"))


@cases(
    case("halves in Italian", below("Mezze bottiglie"), "70 for 375 ml"),
    case("halves in a long heading", below("Mezze bottiglie di vini rossi toscani"), "70 for 375 ml"),
    case("two sizes", below("Bottles and magnums"), "waits: size"),
    case("a word for bottles before the standard size", below("Bottles of red 75cl"), "70 for 750 ml"),
    case("a word for bottles before one size", below("Bottle magnum"), "70 for 1500 ml"),
    case("a size with three other words", below("Red Bordeaux in magnums"), "70 for 1500 ml"),
    case("a size in a sentence", below("Please ask us about magnums"), "70 for 750 ml"),
    case("a size in the name of a producer", below("Tenuta Magnum"), "70 for 750 ml"),
    case("a size in the third heading", below("Italy", "Piedmont", "Magnums"), "70 for 1500 ml"),
    case("a size in the fourth heading", below("Europe", "Italy", "Piedmont", "Halves"), "70 for 375 ml"),
    case("the standard size in the fourth heading", below("Europe", "Italy", "Piedmont", "75cl"), "70 for 750 ml"),
    case(
        "the standard size in the fourth heading, after another",
        below("Magnums", "Italy", "Piedmont", "75cl"),
        "70 for 750 ml",
    ),
    case("cases in the fourth heading", below("Europe", "Italy", "Piedmont", "Cases of 6"), "70 for 6 x 750 ml"),
    case(
        "prices of cases in the fourth heading",
        below("Europe", "Italy", "Piedmont", "Prices per case of 6"),
        "70 for 6 x 750 ml",
    ),
    case("nothing new in the fourth heading", below("Magnums", "Europe", "Italy", "Piedmont"), "70 for 1500 ml"),
    case(
        "a size in the first of very many headings",
        below("Magnums", *map("Part {}".format, range(50))),
        "70 for 1500 ml",
    ),
    case("a currency in three words", below("All in CHF"), "70 CHF for 750 ml"),
    case("terms in one word", below("IB"), "70 for 750 ml, in bond, tax excluded"),
    case(
        "terms in a sentence about prices",
        below("Prices are IB for these wines"),
        "70 for 750 ml, in bond, tax excluded",
    ),
    case("no terms in a heading that is not about prices", below("Selected by IB Imports"), "70 for 750 ml"),
    case("no terms in a web address", below("More prices at www.ib.example"), "70 for 750 ml"),
    case(
        "a line about prices holds below the next heading",
        "Wine;Price | Prices in CHF; | Barolo 2019;70 | Spain; | Rioja 2019;14",
        "70 CHF for 750 ml",
        "14 CHF for 750 ml",
    ),
)
def test_a_heading_gives_the_size_the_currency_and_the_terms(data, settings, expected):
    assert read_offers(data, **settings) == expected


@pytest.mark.parametrize(
    ("heading", "producer", "colour"),
    [
        ("Domaine Hollin", "Domaine Hollin", ""),
        ("Domaine de la Tour du Bon", "Domaine de la Tour du Bon", ""),
        ("Domaine wines that we have just received", "", ""),
        ("Domaine Rouge", "Domaine Rouge", ""),
        ("Fine white Burgundy", "", "white"),
        ("Gifts with a red ribbon", "", ""),
        ("Red & sparkling", "", ""),
    ],
)
def test_only_a_short_heading_gives_the_producer_or_the_colour(heading, producer, colour):
    [row] = read(lines(below(heading))).raw
    assert (row.producer, row.category) == (producer, colour)


@cases(
    case("a row without one", "Wine;Vintage;Price | 2019;; | Barolo;;70", "2019"),
    case("the fourth heading", "Wine;Price | France; | Burgundy; | Beaune; | 2016; | Tarvel Volnay;50", "2016"),
    case("a row with its own", "Wine;Vintage;Price | 2019;; | Barolo;2018;70", "2018"),
    case(
        "a row with its own, and a year in a remark",
        "Wine;Vintage;Price | 2019;; | Barolo (bottled 2022);2018;70",
        "2018",
    ),
)
def test_a_heading_gives_the_vintage_only_to_rows_without_one(data, settings, expected):
    assert [row.vintage for row in read(data, **settings).raw] == expected


def test_a_long_run_of_headings_leaves_no_more_levels_for_later_rows_to_combine():
    sections = Sections(NOTHING)
    for number in range(3 * MAX_LEVELS):
        sections.add(f"Part {number}")
    sections.enter()
    assert len(sections.levels) == MAX_LEVELS
