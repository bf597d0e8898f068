"""A sheet's report shows the rows and the columns in which a wrong reading shows first."""

import pytest

from pricing.catalogues.readers.building.case_examples import MAX_COUNTED
from pricing.catalogues.readers.report import examples
from tests.helpers.catalogues.small_lists import case, cases, choose, lines, read, with_columns

ANSWERED = {"chosen_columns": choose(price="price")}


def report(data, **settings):
    [sheet] = read(data, **settings).sheets
    return sheet


def cheapest(data, **settings):
    return [each.row.title for each in report(data, **settings).examples if each.is_cheapest]


@cases(
    case("a pack", "Wine;Pack;Price | Barolo 2019;1;70 | Rioja 2019;6;84", "Rioja 2019", **ANSWERED),
    case("a case in the name", "Wine;Price | Barolo 2019;70 | Rioja 2019 6 x 75cl;84", "Rioja 2019 6 x 75cl"),
    case(
        "a case in the size, and a word for one in the name",
        "Wine;Size;Price | Barolo 2019;75cl;70 | Case Nere 2019;6 x 75cl;84",
        "Case Nere 2019",
    ),
    case("a case in the LWIN", "Wine;LWIN;Price | Barolo 2019;;70 | Rioja 2019;101247120190600750;84", "Rioja 2019"),
    case(
        "a price per bottle is not divided",
        "Wine;Size;Price per bottle | Barolo 2019;6 x 75cl;70 | Rioja 2019;75cl;14",
        "Rioja 2019",
    ),
    case(
        "the setting says what a comma means",
        "Wine;Price | Barolo 2019;1,250 | Rioja 2019;14",
        "Barolo 2019",
        decimal_sign=",",
    ),
    case("a wine without a price", "Wine;Price | Barolo 2019;POA | Rioja 2019;14", "Rioja 2019"),
    case("one currency", "Wine;Currency;Price | Barolo 2019;CHF;70 | Rioja 2019;CHF;14", "Rioja 2019"),
    case("two currencies cannot be compared", "Wine;Currency;Price | Barolo 2019;CHF;70 | Rioja 2019;SEK;140"),
    case(
        "a wine whose name sounds like a mixed case",
        "Wine;Price | Barolo 2019;70 | Discovery Rioja 2019;14",
        "Discovery Rioja 2019",
    ),
)
def test_the_cheapest_offer_is_that_with_the_lowest_price_per_bottle(data, settings, expected):
    assert cheapest(data, **settings) == expected


def test_a_file_whose_numbers_are_unclear_still_has_examples():
    assert report(lines("Wine;Price | Barolo 2019;1,250")).examples


def test_the_cheapest_offer_may_be_in_any_batch(monkeypatch):
    monkeypatch.setattr(examples, "ROWS_AT_ONCE", 2)
    assert cheapest(lines("Wine;Price | Barolo 2019;70 | Rioja 2019;14 | Chablis 2019;30")) == ["Rioja 2019"]


@cases(
    case("a wine", "Wine;Pack;Price | Barolo 2019;6;420", 1),
    case("sold out", "Wine;Pack;Stock;Price | Barolo 2019;6;0;420", 0),
    case("no price", "Wine;Pack;Price | Barolo 2019;6;POA", 0),
    case("several vintages", "Wine;Pack;Price | Barolo 2018, 2019 and 2020;6;420", 0),
    case("no wine", "Wine;Pack;Price | London Dry Gin;6;180", 0),
    case("a mixed case", "Wine;Pack;Price | Barolo Mixed Case of 6;6;420", 0),
    case("an unclear size", "Wine;Size;Pack;Price | Barolo 2019;300;6;420", 0),
    case("a name that only sounds like a case", "Wine;Price | Case Nere 2019;70", 0),
    case(
        "many",
        with_columns("Pack: " + ";".join("6" * (MAX_COUNTED + 2))).replace("Barolo 20", "Barolo 19"),
        MAX_COUNTED + 1,
    ),
)
def test_we_count_the_rows_whose_offers_the_answer_about_cases_changes(data, settings, expected):
    assert [report(data, **ANSWERED, **settings).cases] == expected


@cases(
    case("a plain price", "Wine;Size;Price | Barolo 2019;6 x 75cl;420", "6 x 75cl"),
    case("the price says what it is for", "Wine;Size;Price per case | Barolo 2019;6 x 75cl;420", ""),
    case(
        "the format says what it is for", "id,title,size,price | 1,Barolo 2019,6 x 75cl,420", "", format="google-text"
    ),
)
def test_an_example_shows_its_case_only_where_a_person_can_say_what_the_price_is_for(data, settings, expected):
    assert [each.case_cell for each in report(data, **settings).examples] == expected


@pytest.mark.parametrize(("cells", "has_amounts"), [("60; 65; new", True), ("60; new", False), ("12 kg; 14 kg", False)])
def test_an_unused_column_has_amounts_if_most_of_its_cells_are(cells, has_amounts):
    assert report(lines(with_columns(f"Extra: {cells}"))).columns[-1].has_amounts is has_amounts


def test_a_doubt_about_the_name_column_does_not_hide_the_question_that_its_cases_wait_for():
    """Otherwise an operator would confirm the name, and not learn why the case still has no offer."""
    [about_name] = report(lines("Vintage;Offer;Price | 2019;Hollin Barolo;70")).questions
    with_case = report(lines("Vintage;Offer;Price | 2019;Hollin Barolo (OWC 6);70"))
    first, second = with_case.questions
    assert first.partition("?")[0] == about_name.partition("?")[0]
    assert second.startswith(with_case.unit_question.text)
