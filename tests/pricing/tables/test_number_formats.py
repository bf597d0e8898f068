"""A number in a workbook keeps the words and the currency that its format shows."""

import io
from zipfile import ZipFile

import pytest

from pricing.money.local_signs import find_local_signs
from pricing.tables.workbooks import ods
from pricing.tables.workbooks.cells import Formatted, to_text
from pricing.tables.workbooks.worded_numbers import mark_number, read_marked
from tests.helpers.tables.workbooks import ods_file, ods_row


@pytest.mark.parametrize(
    ("number", "code", "text"),
    [
        (120, '"£"#,##0.00" IB"', "£ 120 IB"),
        (1500, '"£"#,##0.00" /case"', "£ 1500 /case"),
        (400, '"POA"', "POA"),
        (410, ";;;", ""),
        (410, "", "410"),
        (41, '"US"$#,##0.00', "US$ 41"),
        (60, r"\U\S\$#,##0.00", "US$ 60"),
        (300, r"#,##0.00\ \C\H\F", "CHF 300"),
        (41, "[$$-409]#,##0.00", "$ 41"),
        (41, "[$$-1009]#,##0.00", "$ 41"),
        (41, "[$$-2C0A]#,##0.00", "$ 41"),
        (12.5, '[Red][$-407]#,##0.00_);(0.00);"-"', "12.5"),
        (12, '0".–"', "12"),
        (240, r'#,##0\,\-\ "Kč"', "Kč 240"),
        (24, r"#,##0.\-\-\ [$€-407]", "€ 24"),
        (240, '0":- /case"', "240 /case"),
        (24, '0",00 €"', "€ 24"),
        (24, '0.00" €*"', "€ 24"),
        (120, '"6*"0.00', "6* 120"),
        (120, '0" 750"', "120 (750)"),
        (120, '"6 "0', "(6) 120"),
        (0.13, "0.0%", "0.13"),
        (75, 'General"cl"', "75 cl"),
        (1200, "0.00E+00", "1200"),
        (0, '0;;"sold out"', "sold out"),
        (0, "0;-0;;", "0"),
        (0, r'0\ "CHF";-0\ "CHF";"-"\ "CHF"', "0"),
        (0, r'_ "kr."\ * #,##0.00_ ;_ "kr."\ * \-#,##0.00_ ;_ "kr."\ * "-"??_ ;_ @_ ', "kr. 0"),
        (0, r'_("$"* #,##0.00_);_("$"* \(#,##0.00\);_("$"* "-"??_);_(@_)', "$ 0"),
        (-2, '0" left";"owed"', "owed -2"),
        (-2, '0" left"', "-2 left"),
        (0, '0" left";"owed"', "0 left"),
        (42, "00000", "00042"),
        (42, "00000;@", "00042"),
        (42, "[$-407]00000", "00042"),
        (0, '00;;"sold out"', "sold out"),
        (9, '"from "0" €"', "from 9 €"),
        (9, '"€ - "0', "€ - 9"),
        (1, '[=1]"POA";0" €"', "POA"),
        (2, '[=1]"POA";0" €"', "€ 2"),
        (2, '[>5]"many"', "2"),
    ],
)
def test_an_excel_format_adds_its_texts(number, code, text):
    assert to_text(Formatted(number, code), ".") == text


@pytest.mark.parametrize(
    ("currency", "number", "code", "text"),
    [
        ("ALL", 900, '#,##0 "lekë"', "900"),
        ("AED", 90, "[$د.إ.\u200f-3801] 0", "90"),
        ("AED", 90, '"د.إ" 0', "90"),
        ("PEN", 0, '"S/" 0;-0;"S/" "-"', "0"),
        ("PEN", 90, '"S/"0" IB"', "90 IB"),
        ("EUR", 90, '"S/"0', "S/ 90"),
        ("EUR", 90, '0" лв."', "90 лв."),
        ("EUR", 90, '0" €"', "€ 90"),
        ("", 90, '"S/"0', "S/ 90"),
    ],
)
def test_a_local_sign_is_left_out_only_if_it_is_that_of_the_senders_currency(currency, number, code, text):
    assert to_text(Formatted(number, code), ".", find_local_signs(currency)) == text


@pytest.mark.parametrize(
    ("currency", "shown", "text"),
    [
        ("", "1,200.50", "1200.5"),
        ("", "£1,200.50 IB", "£ 1200.5 IB"),
        ("", "1,200.50 IB", "1200.5 IB"),
        ("", "POA", "POA"),
        ("", "", ""),
        ("", "###", "1200.5"),
        ("", None, "1200.5"),
        ("", "1,200.50 /6", "1,200.50 /6"),
        ("BGN", "1 200,50 лв.", "BGN 1200.5"),
        ("GBP", "£1,200.50 ex VAT", "GBP 1200.5 ex VAT"),
    ],
)
def test_an_open_document_cell_keeps_its_shown_texts(currency, shown, text):
    kind = f'"currency" office:currency="{currency}"' if currency else '"float"'
    paragraph = "" if shown is None else f"<text:p>{shown}</text:p>"
    cell = f'<table:table-cell office:value-type={kind} office:value="1200.5">{paragraph}</table:table-cell>'
    sheet = next(ods.read(ZipFile(io.BytesIO(ods_file(f"<table:table>{ods_row(cell)}</table:table>")))))
    [(_, [value])] = sheet.rows
    assert to_text(value, ".") == text


@pytest.mark.parametrize(
    ("shown", "bare"), [("W- 42", "42"), ("000-042", "42"), ("00042", "00042"), ("R 42", "R 42"), ("POA", "POA")]
)
def test_a_number_without_its_words_keeps_its_zeros_and_its_currency(shown, bare):
    cell = mark_number(shown, "42")
    assert (read_marked(cell, lambda _: True), read_marked(cell, lambda _: False)) == (shown, bare)
