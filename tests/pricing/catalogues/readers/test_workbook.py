"""Excel workbooks are read like the CSV that they would be saved as."""

import io
import zipfile
from datetime import date

import pytest

from pricing.catalogues.readers.rows import RawRow
from pricing.tables.limits import FileLimits
from tests.helpers.catalogues.reading import take, whole, workbook

HEAD = ["SKU", "Wine name", "Vintage", "Size", "Price"]
ROW = ["A1", "Ch. Montrose", 2016, "75cl", 154.5]


@pytest.mark.slow
def test_a_workbook_may_have_a_title_and_empty_rows_above_the_header():
    assert whole(workbook([["Price list"], [date(2030, 5, 1)], [], HEAD, ROW])) == [
        RawRow(5, "A1", "Ch. Montrose", "75cl", "2016", price="154.5")
    ]


@pytest.mark.slow
@pytest.mark.parametrize("at_most", [1, 1 << 20])
def test_the_first_visible_sheet_with_a_header_is_read(at_most):
    data = workbook([HEAD, ["old", "Old", 1, "75cl", 1]], [["About us"]], [HEAD, ROW], hidden=1)
    assert [row.source_id for row in take(data, at_most=at_most).raw] == ["A1"]


@pytest.mark.cases(5)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("value", "code", "price"),
    [
        (154.5, "General", "154.5"),
        (154.49999999999997, "General", "154.5"),
        (8.125, "General", "8.1250"),  # not to be taken for thousands
        (1500, "#,##0", "1500"),
        (154.5, '"£"#,##0.00', "£ 154.5"),
        (154.5, "[$€-407] #,##0.00", "€ 154.5"),
        (154.5, "[$CHF] #,##0.00", "CHF 154.5"),
        (154.5, '_("$"* #,##0.00_)', "$ 154.5"),
        (154.5, '0.00" per bottle"', "154.5"),
        ("154,50 €", "General", "154,50 €"),
        (None, "General", ""),
        ("=5*10", "General", "#UNCOMPUTED!"),  # no program has computed it: it is not an empty price
        ("#N/A", "General", "#N/A"),
    ],
)
def test_numbers_keep_their_value_and_the_currency_of_their_format(value, code, price):
    [row] = take(workbook([HEAD, [*ROW[:4], value]], formats={"E2": code})).raw
    assert row.price == price


@pytest.mark.slow
@pytest.mark.parametrize(
    ("value", "code", "text"),
    [
        (17, "00000", "00017"),
        (3760012345678, "0", "3760012345678"),
        (True, "General", "TRUE"),
        (date(2016, 1, 1), "yyyy", "2016-01-01"),
        ("two\nlines", "General", "two lines"),
    ],
)
def test_dates_and_other_cells_become_text(value, code, text):
    [row] = take(workbook([HEAD, [value, *ROW[1:]]], formats={"A2": code})).raw
    assert row.source_id == text


@pytest.mark.slow
def test_the_settings_for_delimited_text_also_work_for_a_workbook():
    [row] = whole(workbook([HEAD, ROW]), decimal_sign=",", delimiter=";", encoding="cp1250")
    assert (row.title, row.price) == ("Ch. Montrose", "154,5")


def zipped(**parts):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in parts.items():
            archive.writestr(name.replace("__", "/").replace("_xml", ".xml"), content)
    return out.getvalue()


@pytest.mark.parametrize(
    ("data", "why"),
    [
        (zipped(stock_csv="id,name,price"), "Zip archives are not supported"),
        (zipped(content_xml="<office/>"), "The file is empty"),
        (zipped(xl__workbook_xml="<workbook/>"), "damaged"),
        (zipped(xl__workbook_xml='<!DOCTYPE a [<!ENTITY b "c">]><workbook/>'), "damaged"),
        (workbook([HEAD, ROW])[:-100], "damaged"),
        (workbook([HEAD, ROW])[:900], "damaged"),
        (workbook([["Only a title"]]), "Missing columns: price, title"),
        (workbook([]), "The file is empty"),
        (b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "has a password"),
    ],
)
def test_an_unreadable_workbook_is_refused_with_the_reason(data, why):
    taken = take(data)
    assert taken.rows == []
    assert why in taken.fault.reason


def test_a_workbook_that_unpacks_to_more_than_the_limit_is_refused_before_it_is_read():
    limits = FileLimits(text_bytes=1_000_000, inflation=200, rows=100)
    data = zipped(xl__workbook_xml="<workbook/>", xl__sharedStrings_xml=b" " * 2_000_000)
    assert "more than 1,000,000 bytes" in take(data, limits=limits).fault.reason
