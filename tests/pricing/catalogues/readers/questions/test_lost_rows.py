"""If one column costs a list many of its rows, we ask about that column."""

import pytest

from pricing.catalogues.readers.building import stock_words
from pricing.catalogues.readers.questions import lost_rows
from tests.helpers.catalogues.small_lists import (
    ASKS,
    case,
    cases,
    choose,
    lines,
    read,
    read_offers,
    read_questions,
    read_sheets,
    with_columns,
)

STOCK = "What do these words under “Stock” mean?"
IN_CASE = "Is “Pk” the number of bottles in a case?"
BOTTLE, UNCLEAR = "70 for 750 ml", "rejected: availability"
BY_CASE = "Wine;Case price"


def answered(sheet="", **words):
    return {"chosen_columns": {sheet: {}}, "sheet_answers": {sheet: {"stock_words": words}}}


def long_list(*stock, rows):
    cells = [*stock, *["3"] * (rows - len(stock))]
    return "Wine;Price;Stock | " + " | ".join(f"Barolo Lot {number};70;{cell}" for number, cell in enumerate(cells))


@cases(
    case("two rows of a short list", with_columns("Stock: OK; OK; 3"), STOCK),
    case("one row", with_columns("Stock: OK; 3; 3")),
    case("one row in twenty", long_list(*["OK"] * 3, rows=60)),
    case("more than that", long_list(*["OK"] * 4, rows=60), STOCK),
    case("known words and bands", with_columns("Stock: 7 to 14; on order; sold out")),
    case("magnums in the rows of bottles", with_columns("Stock: 3 Magnums; 2 Magnums; 3")),
    case("long notes", with_columns(f"Stock: {'ask ' * 21}; {'ask ' * 21}; 3")),
    case("answered words", with_columns("Stock: OK; OK; 3"), **answered(ok="in")),
    case("a table that we have written", with_columns("Stock: OK; OK; 3"), is_written_by_us=True),
    case("the column that has the words", with_columns("Availability: ;;yes", "Stock: 3; 4; 3 AL")),
    case("beside an availability", with_columns("Availability: ;;yes;yes", "Stock: 3 AL; 4 AL; 3; 3"), STOCK),
)
def test_we_ask_what_the_words_for_the_stock_mean_if_many_rows_have_them(data, settings, expected):
    assert read_questions(data, **settings) == expected


@cases(
    case("no answer", with_columns("Stock: OK; Soon; 0"), UNCLEAR, UNCLEAR, "sold out", ASKS),
    case("both answers", with_columns("Stock: OK; Soon"), BOTTLE, "sold out", **answered(ok="in", soon="out")),
    case("another word", with_columns("Stock: ok; Late"), BOTTLE, UNCLEAR, **answered(ok="in")),
    case("another sheet’s answer", with_columns("Stock: OK"), BOTTLE, **answered("May", ok="in")),
    case(
        "the sheet’s own answer first",
        with_columns("Stock: OK"),
        "sold out",
        chosen_columns={"": {}, "May": {}},
        sheet_answers={"": {"stock_words": {"ok": "out"}}, "May": {"stock_words": {"ok": "in"}}},
    ),
    case("emptied choices", with_columns("Stock: OK"), UNCLEAR, sheet_answers={"": {"stock_words": {"ok": "in"}}}),
    case(
        "any count or band, but not none",
        with_columns("Stock: 3 cs & due; 15 to 28 cs & due; 0 cs & due"),
        *(BOTTLE, BOTTLE, UNCLEAR),
        **answered(**{"# cs & due": "in"}),
    ),
)
def test_a_row_with_such_a_word_follows_the_answer(data, settings, expected):
    assert read_offers(data, **settings) == expected


@pytest.mark.parametrize("column", ["Stock: OK; Soon; 3", "Size: S; M; 75cl"])
def test_the_other_rows_of_a_first_file_do_not_wait_for_the_answer(column):
    [sheet] = read(lines(with_columns(column))).sheets
    assert (len(sheet.questions), sheet.waits) == (1, False)


def test_a_rare_word_is_shown_only_beside_answers_that_a_person_may_change():
    data = lines(with_columns("Stock: OK; Late; 3"))
    [sheet] = read(data, **answered(ok="in")).sheets
    assert [(word.example, word.answer) for word in sheet.stock_question.words] == [("Late", ""), ("OK", "in")]
    assert read(lines(with_columns("Stock: Late; 3"))).sheets[0].stock_question is None


def test_only_so_many_different_words_are_counted(monkeypatch):
    monkeypatch.setattr(stock_words, "MAX_COUNTED", 1)
    [sheet] = read(lines(with_columns("Stock: OK; Late; OK"))).sheets
    assert [(word.example, word.rows) for word in sheet.stock_question.words] == [("OK", 2)]


def test_the_commonest_words_are_asked_and_single_ones_need_no_answer(monkeypatch):
    monkeypatch.setattr(lost_rows, "MAX_ASKED", 1)
    [common] = read(lines(with_columns("Stock: Late; OK; OK"))).sheets
    assert [(word.example, word.rows) for word in common.stock_question.words] == [("OK", 2)]
    [dates] = read(lines(with_columns("Stock: ETA May; ETA June; 3"))).sheets
    assert (common.stock_question.is_required, dates.stock_question.is_required) == (True, False)
    assert len(dates.questions) == 1


@cases(
    case("sizes", with_columns("Size: S; M; 75cl"), "Should “Size” be used as “Bottle size”?"),
    case("a single size", with_columns("Size: S")),
    case("half of the sizes", with_columns("Size: S; M; 75cl; Magnum")),
    case("chosen sizes", with_columns("Size: S; M; 75cl"), chosen_columns=choose(size="size")),
    case("sizes with their units beside them", with_columns("Size: 1; 3; 5; 75", "Unit: l; l; l; cl")),
    case("currencies", with_columns("Currency: A; B; EUR"), "Should “Currency” be used as “Currency”?"),
    case("known currencies", with_columns("Currency: £; CHF; EUR")),
    case("packs", with_columns("Pack: A; B; 1", header=BY_CASE), "Should “Pack” be used as “Bottles in a case”?"),
    case("packs beside a bottle’s price", with_columns("Pack: A; B; 1", header="Wine;Price per bottle")),
    case("prices", "Wine;Price | Barolo 2019;A | Rioja 2019;B | Soave 2020;9", "Should “Price” be used as “Price”?"),
    case("rows without a price", "Wine;Price | Barolo 2019;POA | Rioja 2019;sold out | Soave 2020;9"),
)
def test_we_ask_about_a_column_of_which_we_cannot_read_most_cells(data, settings, expected):
    assert read_questions(data, **settings) == expected


@cases(
    case("an unknown name", with_columns("Pk: 6; 12; 24", header=BY_CASE), IN_CASE),
    case("the name of the stock", with_columns("Qty: 6; 12", header=BY_CASE), IN_CASE.replace("Pk", "Qty")),
    case("a row that is sold only by the case", "Wine;Pk;Price;Case price | Barolo 2019;6;;420", IN_CASE),
    case("a price for each bottle", "Wine;Pk;Price;Case price | Barolo 2019;6;70;420"),
    case("a row without any price", "Wine;Pk;Price;Case price | Barolo 2019;6;70;420 | Rioja 2019;6;;"),
    case("no case price", with_columns("Pk: 6; 12")),
    case("other numbers", with_columns("Pk: 12; 13; 14", header=BY_CASE)),
    case("no 6 or 12", with_columns("Pk: 1; 3; 1", header=BY_CASE)),
    case("a column for the pack", with_columns("Pack: 6; 6", "Pk: 6; 12", header=BY_CASE)),
    case("an ID", with_columns("SKU: 6; 12", header=BY_CASE)),
    case("a count in each size", with_columns("Size: 6 x 75cl; 12/750", "Pk: 6; 12", header=BY_CASE)),
    case("a count in each name", "Wine;Pk;Case price | Barolo 2019 6 x 75cl;12;420"),
    case("a count in the price’s name", with_columns("Pk: 6; 12", header="Wine;Price per case of 6")),
    case("an answer", with_columns("Pk: 6; 12", header=BY_CASE), chosen_columns=choose(pk="")),
)
def test_we_ask_about_6s_and_12s_beside_a_case_price(data, settings, expected):
    assert read_questions(data, **settings) == expected


def test_a_known_list_is_not_divided_by_the_count_in_a_name_while_that_column_is_in_question():
    data = lines("Wine;Pk;Case price | Barolo 2019;6;420 | Rosado 2020 4 x 250ml;24;72")
    last_sheets = read_sheets(data, chosen_columns=choose(pk=""))
    assert read_offers(data, last_sheets=last_sheets) == ["waits: no count", "waits: question", ASKS]
    assert read_offers(data, chosen_columns=choose(pk="pack")) == ["420 for 6 x 750 ml", "waits: different sizes"]
