"""A plain price is not divided while it may be for one bottle, wherever its row names the case."""

import pytest

from pricing import labels
from pricing.catalogues.readers.building import listing_details
from pricing.catalogues.readers.building.listing_details import read_details
from pricing.names.listed import DIFFERENT_SIZES
from tests.helpers.catalogues.columns import table
from tests.helpers.catalogues.reading import take
from tests.helpers.catalogues.small_lists import ASKS, case, cases, choose, read, read_offers

WAITS = f"size: {labels.BOTTLE_OR_WHOLE_CASE}"


def read_last(header, usual, odd, **settings):
    """Reads a long list that ends in an odd row. Returns that row's number of bottles, or why it has no offer."""
    rows = [f"Marten Rioja {year}{usual};14" for year in range(2000, 2020)]
    taken = take(table(f"{header};Price", *rows, f"Hollin Barolo 2019{odd};420"), **settings)
    *others, last = map(read_details, taken.raw)
    assert (taken.fault, taken.questions) == (None, [])
    assert not any(each.unclear or each.terms.is_case for each in others)
    return last.unclear or last.terms.bottles


@pytest.mark.parametrize(
    ("header", "usual", "odd"),
    [
        ("Wine", "", " (6er Holzkiste)"),
        ("Wine", "", " 6x75"),
        ("Wine", "", " 6 x 0,75 OWC"),
        ("Wine;Size", ";75cl", " 6 x 75cl;75cl"),
        ("Wine;Cuvée", ";Reserva", ";Bussia (OWC 6)"),
        ("Wine;Size", ";75cl", ";6/750"),
        ("Wine;Size", ";75cl", ";6/750ml"),
        ("Wine;Size", ";75cl", ";6/750ml in bond"),
        ("Wine;Size", ";75cl", ";6 x 0,75 OWC"),
        ("Wine;Size", ";75cl", ";6/Magnum"),
        ("Wine;Size", ";75cl", ";6 x Magnum"),
        ("Wine;Pack", ";1", ";6"),
        ("Wine;Pack", ";1", ";1x6"),
        ("Wine;Pack", ";1 x 75cl", ";6 x 75cl"),
        ("Wine;Size;Pack", ";75cl;1", ";1 x 75cl;6"),
        ("Wine;Size;Pack", ";75cl;1", ";6 x 75cl;6"),
        ("Wine;Size;Multipack", ";75cl;1", ";6/750;"),
    ],
)
def test_an_odd_case_waits_for_an_answer_while_the_rest_imports(header, usual, odd):
    assert read_last(header, usual, odd) == WAITS
    assert read_last(header, usual, odd, chosen_columns={"": {"price": "price"}}) == 6
    assert read_last(header, usual, odd, chosen_columns={"": {"price": "bottle_price"}}) == 1


@pytest.mark.parametrize(
    ("header", "usual", "odd", "bottles"),
    [
        ("Wine", "", " 6 x 75cl", 6),
        ("Wine", "", " Bin 28", 1),
        ("Wine", "", " Mixed Case of 6", 6),
        ("Wine;Size", ";75cl", " (OWC 6);6 x 75cl", 6),
        ("Wine;Size", ";75cl", ";6 x 0,75 l in bond", 6),
        ("Wine;Size", ";75cl", ";2 x 6 x 75cl", 12),
        ("Wine;Size", ";75cl", ";Case of 6", 6),
        ("Wine;Size", ";75cl", ";1/750", 1),
        ("Wine;Size;Multipack", ";75cl;1", ";75cl;6", 6),
        ("Wine;Sold as", ";Bottle", " (OWC 6);Case", 6),
    ],
)
def test_a_row_with_one_reading_does_not_wait(header, usual, odd, bottles):
    assert read_last(header, usual, odd) == bottles


def test_naming_the_column_for_the_pack_does_not_say_what_the_price_is_for():
    assert read_last("Wine;Box", ";1", ";6", columns={"pack": "Box"}) == WAITS


@pytest.mark.parametrize("choice", [{}, {"price": "price"}])
@pytest.mark.parametrize("row", ["Hollin Barolo 2019;12/750", "Hollin Barolo 2019 (OWC 12);75cl"])
def test_a_case_that_is_sold_as_each_waits_whatever_the_answer(row, choice):
    data = table("Wine;Size;Sold as;Price", "Marten Rioja 2019;12/750;Case;168", f"{row};Each;70")
    taken = take(data, chosen_columns={"": choice})
    assert ([read_details(each).unclear for each in taken.raw], taken.questions) == (["", WAITS], [])


def test_a_heading_may_say_what_is_sold():
    [row] = take(table("Wine;Price", "6 x 75cl;", "Hollin Barolo 2019;420")).raw
    assert read_details(row).terms.bottles == 6


@pytest.mark.parametrize("heading", ["Bottles (1 x 75cl)", "6 x 75cl"])
@pytest.mark.parametrize("case", ["12/750", "(OWC 12)"])
def test_a_heading_does_not_say_that_the_case_in_a_name_is_sold(heading, case):
    [row] = take(table("Wine;Price", f"{heading};", f"Hollin Barolo 2019 {case};70")).raw
    assert read_details(row).unclear in (WAITS, DIFFERENT_SIZES)


@pytest.mark.parametrize("heading", ["OWC 6", "12/750ml", "6er Holzkiste"])
def test_any_other_case_in_a_heading_waits_for_an_answer(heading):
    data = table("Wine;Price", f"{heading};", "Hollin Barolo 2019;70", "Magnums;", "Marten Rioja 2019;30")
    taken = take(data)
    assert ([read_details(row).unclear for row in taken.raw], len(taken.questions)) == ([WAITS, ""], 1)
    answered = take(data, chosen_columns={"": {"price": "price"}})
    assert [read_details(row).terms.is_case for row in answered.raw] == [True, False]


@pytest.mark.parametrize("heading", ["OWC 6", "6/750ml", "6 x 75cl"])
@pytest.mark.parametrize("pack", ["6", "6x75", "12/750"])
def test_a_heading_does_not_say_that_the_pack_of_a_row_is_sold(heading, pack):
    taken = take(table("Wine;Pack;Price", f"{heading};;", f"Hollin Barolo 2019;{pack};70"))
    assert ([read_details(row).unclear for row in taken.raw], len(taken.questions)) == ([WAITS], 1)


@pytest.mark.parametrize("pack", [6, 12])
def test_a_heading_of_cases_does_not_say_what_the_price_of_a_row_with_a_pack_is_for(pack):
    data = table("Wine;Pack;Price", "Cases of 12;;", f"Hollin Barolo 2019;{pack};240", "Marten Rioja 2019;;168")
    taken = take(data)
    assert ([read_details(row).unclear for row in taken.raw], len(taken.questions)) == ([WAITS, ""], 1)
    answered = take(data, chosen_columns={"": {"price": "price"}})
    assert [read_details(row).terms.bottles for row in answered.raw] == [pack, 12]


def test_a_documented_format_has_no_question_but_its_terse_case_waits():
    rows = ("1,Hollin Barolo 2019 (OWC 6),,420 USD,", "2,Marten Rioja 2019,12/750,14 USD,")
    taken = take(table("id,title,size,price,image_link", *rows), format="google-text")
    assert ([read_details(row).unclear for row in taken.raw], taken.questions) == (["", WAITS], [])


def test_a_size_without_a_clear_unit_is_no_reason_to_ask_about_the_price():
    taken = take(table("Wine;Pack;Price", "Marten Rioja 2019;1x75;14", "Halmos Tokaji 2017;1x500;45"))
    assert ([bool(row.unclear) for row in taken.raw], taken.questions) == ([False, True], [])


@cases(
    case("a case in the cells", "Wine;Pack;Price | Barolo 2019;6;60", "waits: bottle or case", ASKS),
    case("a case in a few words", "Wine;Price | Barolo 2019 (OWC 6);60", "waits: bottle or case", ASKS),
    case("a case in the whole name", "Wine;Price | Barolo 2019 6 bottles;60", "waits: bottle or case", ASKS),
    case(
        "words that only look like a case", "Wine;Price | Duval Brut No. 24 with Gift Box;60", "60 for 750 ml, gift box"
    ),
    case(
        "another size in the name",
        "Wine;Size;Pack;Price | Barolo 2019 Magnum;50cl;6;60",
        "waits: different sizes",
        ASKS,
    ),
    case("no unit", "Wine;Size;Pack;Price | Rioja;75;1;14 | Tokaji;500;6;60", "14 for 750 ml", "waits: no unit"),
    case("a mixed case", "Wine;Pack;Price | Barolo Mixed Case of 6;6;60", "60 for 6 x 750 ml"),
    case("two years, and a pack", "Wine;Pack;Price | Barolo 2018 2019;6;60", "waits: bottle or case", ASKS),
)
def test_the_whole_name_decides_whether_a_row_waits(data, settings, expected):
    assert read_offers(data, **settings) == expected


@pytest.mark.parametrize("row", ["Hollin Barolo {};6;60", "Hollin Barolo {} (OWC 6);1;60"])
def test_a_longer_list_of_rows_that_wait_has_no_more_names_read(monkeypatch, row):
    titles = []
    read_listing = listing_details.read_listing

    def note(title, **fields):
        titles.append(title)
        return read_listing(title, **fields)

    def count_readings(rows):
        titles.clear()
        take(table("Wine;Pack;Price", *(row.format(year) for year in range(2020 - rows, 2020))))
        return len(titles)

    monkeypatch.setattr(listing_details, "read_listing", note)
    assert count_readings(60) == count_readings(120) > 0


NO_ANSWER = {"unanswered": {"price": "price"}}
UNANSWERED = {"chosen_columns": {"": {}}, "sheet_answers": {"": NO_ANSWER}}
ONE_BOTTLE = choose(price="bottle_price")
BELOW_CASES = "Wine;Pack;Price | Cases of 12;; | Barolo 2019;12;60 | Rioja 2019;;168"


@cases(
    case("no answer", BELOW_CASES, "waits: bottle or case", "168 for 12 x 750 ml", ASKS, **UNANSWERED),
    case("the case", BELOW_CASES, "60 for 12 x 750 ml", "168 for 12 x 750 ml", chosen_columns=choose(price="price")),
    case("a bottle", BELOW_CASES, "waits: heading", "waits: heading", chosen_columns=ONE_BOTTLE),
    case(
        "a bottle, with a heading further down",
        "Wine;Pack;Price | Barolo 2019;6;60 | Per case of 6;; | Rioja 2019;6;84",
        *("60 for 750 ml", "waits: heading"),
        chosen_columns=ONE_BOTTLE,
    ),
    case(
        "a bottle, as the title says too",
        f"All prices per bottle;; | {BELOW_CASES}",
        *("waits: heading", "waits: heading"),
        chosen_columns=ONE_BOTTLE,
    ),
    case(
        "the case, in spite of the title",
        f"All prices per bottle;; | {BELOW_CASES}",
        *("60 for 12 x 750 ml", "168 for 12 x 750 ml"),
        chosen_columns=choose(price="bottle_price"),
        sheet_answers={"": {"unit": "case"}},
    ),
    case(
        "a bottle, and only a sale price",
        "Wine;Price;Sale price | Cases of 6;; | Rioja 2019;;14",
        "waits: heading",
        chosen_columns=ONE_BOTTLE,
    ),
    case(
        "a bottle, and only a case price",
        "Wine;Price;Case price | Cases of 6;; | Rioja 2019;;84",
        "84 for 6 x 750 ml",
        chosen_columns=ONE_BOTTLE,
    ),
    case(
        "a title is no answer",
        f"All prices per bottle;; | {BELOW_CASES}",
        *("waits: bottle or case", "168 for 12 x 750 ml", ASKS),
    ),
)
def test_the_answer_decides_for_a_row_with_a_pack_below_a_heading_of_cases(data, settings, expected):
    assert read_offers(data, **settings) == expected


BOTH_PRICES = "Wine;Price;Case price | Cases of 6;; | Barolo 2019;"


@cases(
    case("two prices", BOTH_PRICES + "13;78", "waits: heading"),
    case("the same price twice", BOTH_PRICES + "78;78.00", "78 for 6 x 750 ml"),
    case("only the case's", BOTH_PRICES + ";78", "78 for 6 x 750 ml"),
    case("only the plain one", BOTH_PRICES + "13;", "waits: heading"),
    case("no heading", "Wine;Price;Case price | Barolo 2019;13;78", "13 for 750 ml"),
    case(
        "the row has its own unit",
        "Wine;Price;Price per;Case price | Cases of 6;;; | Barolo 2019;13;bottle;78",
        "13 for 750 ml",
        chosen_columns=choose(price_per="price_per"),
    ),
)
def test_a_heading_of_cases_does_not_divide_a_price_that_stands_beside_the_cases_price(data, settings, expected):
    assert read_offers(data, **settings) == expected


@cases(
    case(
        "the last sheet's kind counts, though another has no answer",
        "Wine;Size;Price | Barolo 2019;6 x 75cl;66",
        "66 for 750 ml",
        chosen_columns={"Reds": {}, "January": {"price": "bottle_price"}},
        sheet_answers={"Reds": NO_ANSWER},
    ),
    case(
        "a price stays ignored",
        "Wine;Price;Private | Barolo 2019;9;15",
        "15 for 750 ml",
        chosen_columns={"Reds": {}, "January": {"price": ""}},
        sheet_answers={"Reds": NO_ANSWER, "January": {"unanswered": {"private": "price"}}},
    ),
    case(
        "only an absent sheet has the column",
        "Wine;Pack;Private | Barolo 2019;6;60",
        *("waits: bottle or case", ASKS),
        chosen_columns={"January": {}},
        sheet_answers={"January": {"unanswered": {"private": "price"}, "is_absent": True}},
    ),
)
def test_a_renamed_sheet_takes_the_choices_of_the_others(data, settings, expected):
    assert read_offers(data, **settings) == expected


def test_a_price_that_was_chosen_without_an_answer_still_helps_to_find_the_header():
    data = b"Weinhaus Essai;Hauptstr. 1\nTropfen;Taler\nBarolo 2019;60\nRioja 2019;14\n"
    answers = {"": {"unanswered": {"taler": "price"}}}
    assert read_offers(data, chosen_columns=choose(tropfen="title"), sheet_answers=answers) == [
        "60 for 750 ml",
        "14 for 750 ml",
    ]


@cases(
    case("nobody has seen the list", "Wine;Pack;Price | Barolo 2019;6;60", True),
    case("saved without an answer", "Wine;Pack;Price | Barolo 2019;6;60", False, **UNANSWERED),
)
def test_the_question_stops_a_new_list_until_its_columns_are_saved(data, settings, expected):
    [sheet] = read(data, **settings).sheets
    assert (len(sheet.questions), [sheet.waits]) == (1, expected)


@cases(
    case("the first", "Wine;Price | Barolo 2019 (OWC 6);60 | Rioja 2019 (OWC 6);14", 2),
    case("one in stock", "Wine;Price;Stock | Barolo 2019 (OWC 6);60;0 | Rioja 2019 (OWC 6);14;3", 3),
    case("one with a count", "Wine;Price | Barolo 2019 (OWC);60 | Rioja 2019 (OWC 6);14", 3),
    case("none has a count", "Wine;Price | Barolo 2019 (OWC);60 | Rioja 2019 (OWC);14", 2),
    case("a documented format", "id,title,size,price | 1,Rioja 2019,12/750,14 EUR", 2, format="google-text"),
)
def test_an_operator_sees_a_row_that_both_answers_give_an_offer(data, settings, expected):
    [sheet] = read(data, **settings).sheets
    assert [sheet.unit_question.row.line] == expected
