"""The words and local signs beside a number count for its row. With any that we do not know, the row has no offer."""

import pytest

from tests.helpers.catalogues.reading import take, workbook
from tests.helpers.catalogues.small_lists import ASKS, case, cases, choose, lines, read_offers

IN_BOND = "in bond, tax excluded"


def priced(cell, size="75cl", header="Price"):
    return f"Wine;Size;{header} | Barolo 2019;{size};{cell}"


@cases(
    case("in bond", priced("£120 IB"), f"120 GBP for 750 ml, {IN_BOND}"),
    case("against the header", priced("120 IB", header="Price incl. VAT"), f"120 for 750 ml, {IN_BOND}"),
    case("a currency after the number", priced("25,50 £ ex VAT"), "25.5 GBP for 750 ml, tax excluded"),
    case("per bottle", priced("25 € per bottle", "6 x 75cl"), "25 for 750 ml"),
    case("per bottle, as in the header", priced("25/btl", "6 x 75cl", "Bottle price"), "25 for 750 ml"),
    case("terms keep the header's unit", priced("25 IB", "6 x 75cl", "Bottle price"), f"25 for 750 ml, {IN_BOND}"),
    case("per case", priced("300/case", "6/750"), "300 for 6 x 750 ml"),
    case("a case without a count", priced("300/case"), "waits: no count"),
    case("each", priced("25 each"), "25 for 750 ml"),
    case("each, as in the header", priced("25 ea", "6 x 75cl", "Bottle price"), "25 for 750 ml"),
    case("per piece", priced("25 €/St."), "25 for 750 ml"),
    case("per piece, in Dutch", priced("€ 25 p/st"), "25 for 750 ml"),
    case("a rate of tax", priced("25 € inkl. 19% MwSt."), "25 for 750 ml, tax included"),
    case("each of a pack", priced("25 each", "6/750"), "waits: bottle or case", ASKS),
    case("against the answer", priced("25/btl", "6/750"), "25 for 750 ml", chosen_columns=choose(price="price")),
    case("only a sign", priced("25 zł"), "25 PLN for 750 ml"),
    case("only punctuation", priced("25,-"), "25 for 750 ml"),
)
def test_known_words_after_a_price_count_for_its_row(data, settings, expected):
    assert read_offers(data, **settings) == expected


@pytest.mark.parametrize(
    "text",
    [
        *map(priced, ("25 per glass", "25 per magnum", "25 per litre", "300 per dozen", "25 IB members", "300 /6")),
        *map(priced, ("from 25 IB", "25 per bottle 税抜", "25 € $ IB", "£25 € IB")),
        priced("25 per bottle", "6 x 75cl", "Case price"),
        "Wine;Price;Sale price | Barolo 2019;25 IB;20 DP",
        priced("25 each", "6 x 75cl", "Case price"),
        priced("25 €/St.", "6 x 75cl", "Case price"),
        priced("25 € less 10%"),
        priced("25 ex VAT -10%"),
        "Wine;Price | Cases of 6; | Barolo 2019;25 each",
    ],
)
def test_other_words_and_contradictions_reject_the_row(text):
    [offer] = read_offers(lines(text))
    assert offer.startswith("rejected")


def test_the_words_of_a_regular_price_also_describe_its_sale_price():
    assert read_offers(lines("Wine;Price;Sale price | Barolo 2019;25 IB;20")) == [f"20 for 750 ml, {IN_BOND}"]


@pytest.mark.parametrize("header", ["Each", "Per bottle", "Unit price"])
def test_such_prices_are_found_under_any_name_for_a_price(header):
    assert read_offers(lines(priced("120 IB", header=header)))[0] == f"120 for 750 ml, {IN_BOND}"


def test_we_still_ask_which_of_two_such_prices_customers_pay():
    assert read_offers(lines("Wine;Price;Trade price | Barolo 2019;120 IB;100 IB"))[-1] == ASKS


@cases(
    case("after", priced("120 TL"), "120 TRY for 750 ml"),
    case("without a space", priced("120円"), "120 JPY for 750 ml"),
    case("with a point", priced("руб. 120"), "rejected: currency"),
    case("of one currency", priced("Rp. 120"), "120 IDR for 750 ml"),
)
def test_a_local_sign_names_its_currency_unless_several_have_it(data, settings, expected):
    assert read_offers(data, **settings) == expected


@pytest.mark.parametrize("cell", ["95 RP", "RP 100", "RP92", "4.5 RS", "RS 12"])
def test_points_and_residual_sugar_are_no_rupiahs_and_rupees(cell):
    assert read_offers(lines(f"Wine;Info;£ | Barolo 2019;{cell};120")) == ["120 GBP for 750 ml"]
    assert read_offers(lines(priced(cell)), currency="INR") == ["rejected: price"]


def test_a_local_sign_in_a_header_is_no_currency():
    assert read_offers(lines(priced("120", header="Price RM"))) == ["120 for 750 ml"]


@pytest.mark.slow
def test_a_workbook_with_such_number_formats_keeps_its_offers():
    rows = [["Wine", "Price", "Stock"], ["Barolo 2019", 120, 4], ["Chablis 2020", 30, 2]]
    formats = {"B2": '#,##0.00" TL"', "B3": '"£"0.00" IB per bottle"', "C2": '0" ks"'}
    assert read_offers(workbook(rows, formats=formats)) == [
        "120 TRY for 750 ml, 4 in stock",
        f"30 GBP for 750 ml, {IN_BOND}, 2 in stock",
    ]


@pytest.mark.slow
def test_a_workbook_may_have_any_sign_of_the_merchants_own_currency():
    rows = [["Wine", "Price"], ["Barolo 2019", 120], ["Chablis 2020", 30], ["Rioja 2020", 40]]
    formats = {"B2": '"S/"#,##0.00', "B3": r"[$S/.-280A]\ #,##0.00", "B4": "[$₡-140A]#,##0.00"}
    taken = take(workbook(rows, formats=formats), currency="PEN")
    assert [row.price for row in taken.raw] == ["120", "30", "₡ 40"]


@pytest.mark.slow
def test_the_words_of_a_number_format_count_only_where_they_can_change_the_number():
    header = ["SKU", "Wine", "Vintage", "Price", "Stock now"]
    rows = [header, *([number, f"Cuvée {number}", 2019, 25, 12] for number in range(1, 7))]
    formats = {"A2": '"W-"0000', "C2": '"Vintage "0', "E2": '"ca. "0" Einh."', "A3": '"R"0000', "E3": '0" ctn"'}
    formats |= {"A4": '"RM"0', "D4": '"from "0', "E5": '0" sold"'}
    data = workbook(rows, formats=formats)
    assert [row.source_id for row in take(data).raw][:3] == ["1", "R 2", "3"]
    offers = ["25 for 750 ml, 12 in stock", "25 for 750 ml", "rejected: currency", "rejected: availability"]
    assert read_offers(data)[:4] == offers


@pytest.mark.slow
def test_a_persons_choice_and_a_unit_of_volume_count_more_than_a_columns_name():
    rows = [["Fach", "Wine", "Code", "Quantity"], [42, "Barolo 2019", 25, 150]]
    data = workbook(rows, formats={"A2": '"W-"0000', "C2": '"from "0', "D2": '0" cl"'})
    [row] = take(data, columns={"source_id": "Fach", "price": "Code"}).raw
    assert (row.source_id, row.price, row.size) == ("42", "from 25", "150 cl")
