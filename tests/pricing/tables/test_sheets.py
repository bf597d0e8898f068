"""Files are read as sheets of rows, within their limits."""

import io
from datetime import date

import pytest

from pricing.tables import kinds
from pricing.tables.limits import FileLimits, UnreadableFileError
from pricing.tables.row_count import check_row_count
from pricing.tables.sheets import Row, read_sheets
from tests.helpers.tables.workbooks import Euros, Merged, ods, ods_cell, ods_file, ods_row, patched, xls, xlsx

LIMITS = FileLimits(text_bytes=50_000_000, inflation=200, rows=100)
KINDS = (kinds.NAME, kinds.PRODUCER, kinds.VINTAGE, kinds.SIZE, kinds.QUANTITY, kinds.PRICE)
SMALL = xlsx({"List": [["Wine", "Price"], ["Krug", 200]]})
SHEET, ROWS_END = "xl/worksheets/sheet1.xml", b"</sheetData>"


def read(data, limits=LIMITS):
    sheets = read_sheets(io.BytesIO(data.encode() if isinstance(data, str) else data), kinds=KINDS, limits=limits)
    return [(sheet, list(sheet.rows)) for sheet in sheets]


@pytest.mark.slow
@pytest.mark.parametrize("write", [xlsx, xls, ods])
def test_each_kind_of_workbook_is_read_with_all_its_sheets(write):
    listed = [
        [Merged("Spring list", columns=3)],
        [],
        [Merged("Wine", rows=2), Merged("Size", rows=2), Merged("Price", columns=2), None, Merged("Since", rows=2)],
        [None, None, "Bottle", "Case"],
        [Merged("Côte Rôtie", columns=5)],
        ["La Landonne", Merged("Magnum", rows=2), Euros(8.125), 1500, date(2030, 2, 1)],
        ["La Turque", None, 154.49999999999997],
        ["La Mouline"],
    ]
    data = write({"List": listed, "Empty": [], "Old": [["Wine", "Year"], ["Krug", 2008]]}, hidden=["Old"])
    (first, rows), (second, old_rows) = read(data)
    assert (first.name, first.hidden, first.titles) == ("List", False, ["Spring list"])
    assert first.header == ["Wine", "Size", "Price Bottle", "Price Case", "Since"]
    assert rows == first.sample
    assert rows == [
        Row(5, ["Côte Rôtie", "", "", "", ""], heading="Côte Rôtie"),
        Row(6, ["La Landonne", "Magnum", "EUR 8.1250" if write is ods else "€ 8.1250", "1500", "2030-02-01"]),
        Row(7, ["La Turque", "Magnum", "154.5", "", ""]),
        Row(8, ["La Mouline", "", "", "", ""], heading="La Mouline"),
    ]
    assert (second.name, second.hidden, old_rows) == ("Old", True, [Row(2, ["Krug", "2008"])])


@pytest.mark.slow
def test_a_formula_with_an_empty_result_is_empty_and_one_without_a_result_is_an_error():
    cells = b'<row r="3"><c r="A3" t="str"><f>""</f><v></v></c><c r="B3"><f>1+1</f></c></row>'
    [(_, rows)] = read(patched(SMALL, SHEET, ROWS_END, cells + ROWS_END))
    assert rows[1].cells == ["", "#UNCOMPUTED!"]


@pytest.mark.slow
def test_far_cells_are_read_if_they_are_within_the_limits():
    far = b'<row r="3"><c r="XFD3" s="0"/></row><row r="1048576"><c r="B1048576"><v>1</v></c></row>'
    [(_, rows)] = read(patched(SMALL, SHEET, ROWS_END, far + ROWS_END))
    assert [row.line for row in rows] == [2, 1_048_576]


@pytest.mark.cases(4)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("make", "reason"),
    [
        (lambda: patched(SMALL, SHEET, ROWS_END, b'<row><c r="XFD3"><v>1</v></c></row>' + ROWS_END), "702 columns"),
        (lambda: patched(SMALL, SHEET, ROWS_END, b"<row><c><v>1</v></c></row>" * 500 + ROWS_END), "100 rows"),
        (lambda: patched(SMALL, SHEET, ROWS_END, b" " * 11_000_000 + ROWS_END), "200 times larger"),
        (lambda: patched(SMALL, SHEET, ROWS_END, b"<row>" + b"<c/>" * 2_000_000 + b"</row>" + ROWS_END), "too many"),
        (
            lambda: patched(SMALL, "xl/styles.xml", b"</cellXfs>", b"<xf/>" * 300_000 + b"</cellXfs>"),
            "too many formats",
        ),
        (lambda: ods_file(f"<table:table >{ods_row(ods_cell('a'), repeated=10**9)}</table:table>"), "100 rows"),
        (lambda: ods_file(f"<table:table >{ods_row(*[ods_cell('a')] * 800)}</table:table>"), "702 columns"),
        (lambda: xls({"List": [["a", 1]] * 500}), "100 rows"),
        (lambda: "Wine,Price\n" + "a,1\n" * 101, "100 rows"),
        (lambda: "<html><table>", "web page"),
        (lambda: "Wine,Year,Price\na,2020,1\nWine,Price,Year,\nb,2,2020\n", "Line 3: Another table"),
    ],
)
def test_a_file_beyond_the_limits_is_refused_with_the_reason(make, reason):
    with pytest.raises(UnreadableFileError, match=reason):
        read(make())


@pytest.mark.slow
def test_rows_of_all_sheets_count_together():
    sheet = [["Wine", "Price"], *[["a", 1]] * 60]
    with pytest.raises(UnreadableFileError, match="100 rows"):
        read(xlsx({"One": sheet, "Two": sheet}))


@pytest.mark.parametrize("row", ['"a\nb\nc",1\n', "a,1\r\n\r\n", "a,1\n\n"])
def test_the_quick_count_takes_line_breaks_in_cells_and_empty_lines_for_no_rows(row):
    check_row_count(io.BytesIO(row.encode() * 100), LIMITS)
    with pytest.raises(UnreadableFileError, match="100 rows"):
        check_row_count(io.BytesIO(row.encode() * 200), LIMITS)


@pytest.mark.parametrize(
    ("text", "header", "first"),
    [
        ("Name: Dana;Date: today\n\nWine;Year;Price\nKrug;2008;200\n", ["Wine", "Year", "Price"], 4),
        ("Borlap\nBor\tÉv\tÁr\nAszú, 5 puttonyos\t2017\t90\n", ["Bor", "Év", "Ár"], 3),
        ("Krug|2008|200\nSalon|2012|900\n", ["", "", ""], 1),
        ("Wine\nKrug\n", ["Wine"], 2),
        ("Wine,Price\nWine,Price\nKrug,200\n", ["Wine", "Price"], 3),
    ],
)
def test_the_header_is_found_with_and_without_known_names(text, header, first):
    [(sheet, rows)] = read(text)
    assert (sheet.header, rows[0].line) == (header, first)


def test_a_header_that_is_repeated_with_other_spaces_is_no_second_table():
    [(_, rows)] = read("Wine,Pack / size,Bottle size,Price\nKrug,1,75cl,200\nWine,Pack /size,Bottle  size,Price\n")
    assert [row.cells for row in rows] == [["Krug", "1", "75cl", "200"]]
