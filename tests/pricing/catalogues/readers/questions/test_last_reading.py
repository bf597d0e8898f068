"""A known merchant's file is read as its last one was, and waits only for a new doubt about its prices."""

import pytest

from tests.helpers.catalogues.reading import workbook
from tests.helpers.catalogues.small_lists import ASKS as OPEN_QUESTION
from tests.helpers.catalogues.small_lists import (
    case,
    cases,
    choose,
    lines,
    read,
    read_offers,
    read_sheets,
    with_columns,
)

PRODUCERS = with_columns("Producer: Hollin; Marten")
CODES = lines(with_columns("Size info: B; M"))
BAROLO, RIOJA = [["Wine", "Price"], ["Barolo 2019", 70]], [["Wine", "Price"], ["Rioja 2019", 14]]
REPEATED, DIFFERENT = workbook(BAROLO, BAROLO), workbook(BAROLO, RIOJA)
ASKS = "we ask whether to change that"


def last_read(text, used_as, *, was_clear=True):
    """Returns the sheets of an earlier file, whose last column had this use."""
    [sheet] = read_sheets(lines(text))
    sheet["columns"][-1] |= {"used_as": used_as, "is_clear": was_clear}
    return [sheet]


def known(name, text, used_as, *expected, before="", was_clear=True, **settings):
    return case(name, text, *expected, last_sheets=(before or text, used_as, was_clear), **settings)


@cases(
    known("a new producer would change the IDs", PRODUCERS, "", "", ASKS),
    known("a new producer changes no own IDs", with_columns("SKU: A1; A2", "Producer: Hollin; Marten"), "", "producer"),
    known("new grapes only add to the names", with_columns("Grape: Nebbiolo; Barbera"), "", "grapes"),
    known(
        "grapes that were part of the name", with_columns("Grape: Nebbiolo; Barbera"), "title_rest", "title_rest", ASKS
    ),
    known("a category that was the ID", with_columns("Category: Red; White"), "source_id", "source_id", ASKS),
    known("a colour that was the category", with_columns("Colour: Red; White"), "category", "colour"),
    known("a vintage that today's rows do not show", with_columns("Harvest: 1990; 1991"), "vintage", "vintage"),
    known(
        "such a vintage in a list with a new column",
        with_columns("Stock: 3; 5", "Harvest: 1990; 1991"),
        "vintage",
        "",
        before=with_columns("Harvest: 1990; 1991"),
    ),
    known("a stock that was clearly unused", with_columns("Stock: 3; 5"), "", "quantity"),
    known("a stock that was in doubt", with_columns("Stock: 3; 5"), "", "", ASKS, was_clear=False),
    known(
        "a person has chosen another column as the producer",
        with_columns("Made by: Rivetto; Vietti", "Producer: Hollin; Marten"),
        "producer",
        "",
        chosen_columns=choose(made_by="producer"),
    ),
    known("a pack that was always 1 may now be the stock", with_columns("Bottles: 6; 5"), "pack", "", ASKS),
    known("a pack that was in doubt", with_columns("Bottles: 6; 5"), "pack", "pack", ASKS, was_clear=False),
)
def test_a_column_keeps_its_use_if_another_would_change_the_wines(data, settings, expected):
    before, used_as, was_clear = settings["last_sheets"]
    [sheet] = read(data, **settings | {"last_sheets": last_read(before, used_as, was_clear=was_clear)}).sheets
    assert [sheet.columns[-1].used_as, *([ASKS] if sheet.questions else [])] == expected
    assert not sheet.waits


def test_we_do_not_propose_the_use_that_a_doubted_column_has_already():
    data = lines("Wine;Price;Retail | Barolo 2019;70;80")
    [question] = read(data, last_sheets=read_sheets(data)).questions
    assert question.startswith("Which column is the price")


def test_a_column_is_clear_again_when_we_guess_what_it_was():
    [sheet] = read(lines(PRODUCERS), last_sheets=last_read(PRODUCERS, "producer", was_clear=False)).sheets
    assert sheet.columns[-1].is_clear


def test_a_doubt_about_a_column_that_was_clear_stops_the_file():
    [sheet] = read(CODES, last_sheets=read_sheets(lines(with_columns("Size info: B; B")))).sheets
    assert sheet.waits


@pytest.mark.parametrize(
    ("change", "waits"),
    [({}, False), ({"format": "google-text"}, True), ({"skipped": "It is hidden."}, True)],
    ids=["the same sheet", "another format", "a sheet that was not read"],
)
def test_a_question_stops_no_file_if_the_last_one_had_it_too(change, waits):
    [last] = read_sheets(CODES)
    [sheet] = read(CODES, last_sheets=[last | change]).sheets
    assert (len(sheet.questions), sheet.waits) == (1, waits)


@pytest.mark.parametrize(
    ("before", "is_older_release", "waits"),
    [(REPEATED, False, False), (DIFFERENT, False, True), (DIFFERENT, True, False)],
    ids=["asked before", "new", "an older release did not ask"],
)
def test_a_question_about_a_whole_sheet_stops_a_file_only_if_it_is_new(before, is_older_release, waits):
    last_sheets = read_sheets(before)
    for last in last_sheets if is_older_release else ():
        del last["waits"]
    _, second = read(REPEATED, last_sheets=last_sheets).sheets
    assert (len(second.questions), second.waits) == (1, waits)


def test_a_change_in_another_column_does_not_end_the_choice_of_the_price_by_tax():
    data = lines("Wine;Price ex VAT;Price incl. VAT;Stock | Barolo 2019;50;60;3")
    [last] = read_sheets(data, merchant_tax="included")
    last["columns"][-1]["used_as"] = ""
    assert read_offers(data, merchant_tax="included", last_sheets=[last]) == ["60 for 750 ml, tax included, 3 in stock"]


def test_a_price_that_we_would_now_doubt_stays_the_price_and_gets_one_question():
    data = lines("Wine;Shop price;Trade price | Barolo 2019;70;50")
    [last] = read_sheets(data, chosen_columns=choose(shop_price="price"))
    last["columns"][-1]["is_clear"] = False
    taken = read(data, last_sheets=[last])
    assert ([row.price for row in taken.raw], taken.questions) == (["70"], ["Is “Trade price” the price?"])
    assert not taken.sheets[0].waits


BOTTLE, WAITS = "70 for 750 ml", "waits: question"


@cases(
    case("another price", with_columns("Retail: 70.00; 80; "), BOTTLE, WAITS, WAITS),
    case("a tie", with_columns("Trade price: 70; 50", header="Wine;Shop price"), BOTTLE, WAITS, shop_price="price"),
    case("a sale under both prices", with_columns("Retail: 80; 80", "Sale price: 60; "), "60 for 750 ml", WAITS),
    case("a lower price", with_columns("Promo: 70; ; 50"), BOTTLE, BOTTLE, WAITS),
    case("a price by its cells", "Wine;Xy | Barolo 2019;70.50 | Rioja 2019;14.50", WAITS, WAITS),
    case("another size", with_columns("Size: 75cl; 75cl", "Format: 750ml; 150cl"), BOTTLE, WAITS),
    case("a size that was unused", with_columns("Size: 75cl; 150cl"), BOTTLE, WAITS, size=""),
    case("a vintage that was unused", with_columns("Vintage: 1990; 2019"), BOTTLE, WAITS, vintage=""),
    case("another vintage", with_columns("Our vintage: 1990; 1991", "Label vintage: 1990; 2019"), BOTTLE, WAITS),
    case("stock or pack", with_columns("Bottles: 1; 6; 12"), BOTTLE, WAITS, WAITS, bottles=""),
    case("cases", with_columns("Supplied: Bottle; Case"), BOTTLE, WAITS),
    case("tax", with_columns("VAT note: included; extra"), BOTTLE, WAITS),
    case("only the name", PRODUCERS, BOTTLE, BOTTLE, producer=""),
)
def test_a_row_waits_if_the_answer_could_change_its_price_size_or_vintage(data, settings, expected):
    [last] = read_sheets(data, chosen_columns=choose(**settings))
    for column in last["columns"]:
        column["is_clear"] = False
    assert read_offers(data, last_sheets=[last]) == [*expected, OPEN_QUESTION]
