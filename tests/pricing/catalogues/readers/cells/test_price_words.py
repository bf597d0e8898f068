"""The words and local signs beside a number count for its row. With any that we do not know, the row has no offer."""

import pytest

from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.rows.row_interpreter import interpret
from pricing.money.number_format import NumberStyle
from tests.helpers.catalogues.reading import NOW, take, workbook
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


def with_number_formats(formats):
    """Returns a workbook with these formats in its first row of wines, and with five plain rows."""
    header = ["SKU", "Wine", "Vintage", "Price", "Stock now"]
    rows = [header, *([number, f"Cuvée {number}", 2019, 25, 12] for number in range(1, 7))]
    return workbook(rows, formats=formats)


@pytest.mark.slow
@pytest.mark.parametrize(("number_format", "source_id"), [('"W-"0000', "1"), ('"R"0000', "R 1"), ('"RM"0', "1")])
def test_an_id_keeps_the_letters_of_its_number_format_only_if_they_are_a_common_currency(number_format, source_id):
    assert take(with_number_formats({"A2": number_format})).raw[0].source_id == source_id


@pytest.mark.slow
@pytest.mark.parametrize(
    ("formats", "offer"),
    [
        pytest.param({"A2": '"W-"0000'}, "25 for 750 ml, 12 in stock", id="a prefix of an ID"),
        pytest.param({"A2": '"R"0000'}, "25 for 750 ml, 12 in stock", id="a currency's sign before an ID"),
        pytest.param({"C2": '"Vintage "0'}, "25 for 750 ml, 12 in stock", id="a word before a vintage"),
        pytest.param({"E2": '"ca. "0" Einh."'}, "25 for 750 ml, 12 in stock", id="a stock in units"),
        pytest.param({"E2": '0" ctn"'}, "25 for 750 ml", id="a stock in cartons"),
        pytest.param({"E2": '0" sold"'}, "rejected: availability", id="a number that is sold"),
        pytest.param({"D2": '"from "0'}, "rejected: currency", id="a lowest price"),
    ],
)
def test_the_words_of_a_number_format_count_only_where_they_can_change_the_number(formats, offer):
    assert read_offers(with_number_formats(formats))[0] == offer


@pytest.mark.slow
def test_a_persons_choice_and_a_unit_of_volume_count_more_than_a_columns_name():
    rows = [["Fach", "Wine", "Code", "Quantity"], [42, "Barolo 2019", 25, 150]]
    data = workbook(rows, formats={"A2": '"W-"0000', "C2": '"from "0', "D2": '0" cl"'})
    [row] = take(data, columns={"source_id": "Fach", "price": "Code"}).raw
    assert (row.source_id, row.price, row.size) == ("42", "from 25", "150 cl")


@cases(
    case("btle", priced("25 €/btle", "6 x 75cl"), "25 for 750 ml"),
    case("cadauno", priced("€ 25 cad."), "25 for 750 ml"),
    case("cadauno alone", priced("25 cad."), "25 for 750 ml"),
    case("cadauno of a case", priced("25 cad.", "6 x 75cl", "Case price"), "rejected: currency"),
    case("Canadian dollars", priced("25 CAD each"), "25 CAD for 750 ml"),
    case("the row's size", priced("25 €/75cl"), "25 for 750 ml"),
    case("a bottle of the row's size", priced("25 €/75 cl Fl.", "6 x 75cl"), "25 for 750 ml"),
    case("a magnum", priced("50 € pro Fl. 1,5 l", "150cl"), "50 for 1500 ml"),
    case("no size but the usual one", priced("25 €/0,75 l", ""), "25 for 750 ml"),
    case("no size but an unusual one", priced("50 €/150cl", ""), "rejected: price"),
    case("another size", priced("25 €/75cl", "150cl"), "rejected: price"),
    case("another size in the title", "Wine;Price | Barolo 2019 Magnum;25 €/75cl", "rejected: price"),
    case("a litre", priced("33 €/1 l"), "rejected: price"),
    case("a case", priced("150 €/6x75cl"), "rejected: price"),
    case("a pack in place of a price", priced("6/75cl"), "rejected: price"),
    case("no currency", priced("25 /75cl"), "25 for 750 ml"),
    case("a size without “per”", priced("25 € 75cl"), "rejected: price"),
    case("a sale in the same words", "Wine;Price;Sale price | Barolo 2019;25 €/75cl;20 €/75cl", "20 for 750 ml"),
    case("a sale of a half", "Wine;Price;Sale price | Barolo 2019;25 €/75cl;15 €/37,5cl", "rejected: price"),
    case("magnums in stock", "Wine;Size;Stock;Price | Barolo 2019;150cl;3 Magnums;50", "50 for 1500 ml, 3 in stock"),
    case("no magnums in stock", "Wine;Stock;Price | Barolo 2019 Magnum;0 Magnums;50", "sold out"),
    case("magnums of a bottle", "Wine;Size;Stock;Price | Barolo 2019;75cl;3 Magnums;50", "rejected: availability"),
    case("magnums without a size", "Wine;Stock;Price | Barolo 2019;3 Magnums;50", "rejected: availability"),
    case("magnums of a case", "Wine;Size;Stock;Price | Barolo 2019;6x150cl;3 Magnums;50", "rejected: availability"),
)
def test_a_unit_beside_a_number_counts_if_it_is_that_of_the_row(data, settings, expected):
    assert read_offers(data, **settings) == expected


@pytest.mark.slow
def test_a_label_in_a_number_format_costs_no_row():
    codes = ['"nur "0', '"Preis: "0" €"', '"Eur. "0', '0" Eur."', '"Price USD "0', '"nur ab "0', '"Preis alt: "0']
    rows = [["Wine", "Price"], *([f"Barolo {2000 + number}", 25] for number in range(len(codes)))]
    data = workbook(rows, formats={f"B{line}": code for line, code in enumerate(codes, 2)})
    assert read_offers(data) == [*["25 for 750 ml"] * 4, "25 USD for 750 ml", *["rejected: currency"] * 2]


@pytest.mark.parametrize(
    ("price", "stock", "cause"),
    [("from 25", "3", "“from”"), ("25 (2024)", "3", "more than one number"), ("25", "3 reserved", "“reserved”")],
)
def test_a_rejection_names_the_words_that_caused_it(price, stock, cause):
    [row] = take(lines(f"Wine;Price;Stock | Barolo 2019;{price};{stock}")).raw
    assert cause in interpret(row, FileSettings(currency="EUR"), NumberStyle.of_setting("."), NOW).reason


def counted(header, code, price="Price"):
    rows = [["Wine", header, price], ["Barolo 2019", 3, 240], ["Chablis 2019", 0, 120]]
    return workbook(rows, formats={"B2": code, "B3": code})


@pytest.mark.slow
def test_we_ask_about_cases_whose_number_format_counts_their_bottles():
    data = counted("Cases", '0" x 6"')
    assert read_offers(data)[-1] == ASKS
    assert read_offers(data, chosen_columns=choose(cases="cases")) == ["240 for 750 ml", "sold out"]
    assert read_offers(counted("Cases", '0" x 6"', "Bottle price")) == ["240 for 750 ml", "sold out"]


@pytest.mark.slow
@pytest.mark.parametrize(("header", "offer"), [("Quantity", "rejected: availability"), ("Size", "240 for 3 x 750 ml")])
def test_a_number_format_turns_no_quantity_into_a_case(header, offer):
    assert read_offers(counted(header, '0" x 75cl"'))[0] == offer


@pytest.mark.slow
@pytest.mark.parametrize("code", ['0" cs"', '0" (6)"', '0" x 75cl"'])
def test_other_words_leave_a_number_of_cases_as_it_is(code):
    assert read_offers(counted("Cases", code)) == ["240 for 750 ml", "sold out"]


@pytest.mark.parametrize("cell", ["33,33 €/1 l", "3,33 €/100 ml"])
def test_a_column_with_prices_for_comparison_is_no_rival_of_the_price(cell):
    assert read_offers(lines(f"Wine;Preis;Preisangabe | Barolo 2019;25;{cell}")) == ["25 for 750 ml"]


@pytest.mark.slow
def test_cadauno_is_no_canadian_dollar():
    rows = [["Wine", "Price"], ["Barolo 2019", 25], ["Chablis 2019", 25], ["Rioja 2019", 25]]
    data = workbook(rows, formats={"B2": '0" Cad."', "B3": '0" CAD."', "B4": '0" eur."'})
    assert read_offers(data) == ["25 for 750 ml", "rejected: currency", "25 for 750 ml"]
