"""A price list gives the same listings after another program has saved it."""

import csv
import io

import pytest

from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.rows.row_interpreter import interpret
from pricing.money.number_format import NumberColumn
from tests.helpers.catalogues.reading import NOW, whole, workbook

ROWS = [
    ["sku", "wine name", "vintage", "size", "price", "currency", "in stock"],
    ["M16", "Château Montrose", "2016", "75cl", "154.50", "EUR", "12"],
    ["Y11", "Château d'Yquem", "2011", "37.5cl", "1230.25", "EUR", "0"],
    ["K", "Krug Grande Cuvée", "NV", "1.5L", "480.95", "EUR", "7"],
]
GERMAN = [ROWS[0], *([*row[:4], row[4].replace(".", ","), *row[5:]] for row in ROWS[1:])]
TYPED = [ROWS[0], *([*row[:4], float(row[4]), row[5], int(row[6])] for row in ROWS[1:])]
XML = """<?xml version="1.0" encoding="UTF-8"?>
<rss version="2.0" xmlns:g="http://base.google.com/ns/1.0"><channel><title>Shop</title>
<item><g:id>M16</g:id><title>Château Montrose 2016 75cl</title><g:price>154.50 EUR</g:price></item>
<item><g:id>K</g:id><title>Krug Grande Cuvée NV 1.5L</title><g:price>480.95 EUR</g:price></item>
</channel></rss>
"""


def text(rows: list[list[str]] = ROWS, delimiter: str = ",", **how: str) -> str:
    out = io.StringIO(newline="")
    csv.writer(out, delimiter=delimiter, **how).writerows(rows)
    return out.getvalue()


def meant(data: bytes | str) -> list[tuple[object, ...]]:
    rows = whole(data)
    numbers = NumberColumn()
    numbers.feed(row.price for row in rows)
    asks = [interpret(row, FileSettings(), numbers.style(), NOW) for row in rows]
    return [
        (ask.source_id, ask.listed.name, ask.listed.vintage, ask.listed.packing, ask.price, ask.currency, ask.in_stock)
        for ask in asks
    ]


@pytest.mark.parametrize(
    "saved",
    [
        text().encode("utf-8-sig"),
        text().encode("cp1252"),
        text(delimiter="\t").encode("utf-16"),
        text(GERMAN, ";").encode("cp1252"),
        ("sep=;\r\n" + text(GERMAN, ";")).encode("cp1252"),
        text(lineterminator="\r").encode(),
        text([["Our wines, May 2030"], [], *ROWS[:2], [], [" "] * 7, *ROWS[2:], [""] * 7]).encode(),
        text([[*row, "", ""] for row in ROWS]).encode(),
        text([ROWS[0], *([cell.replace("2016", "2016.0") for cell in row] for row in ROWS[1:])]).encode(),
        text().replace("'", "’").replace("Krug Grande", "Krug\u00a0Grande").encode(),
        workbook(TYPED),
        workbook([["Our wines"], [], *TYPED]),
        workbook([["Contents"]], ROWS),
    ],
)
def test_a_table_saved_by_another_program_gives_the_same_listings(saved: bytes) -> None:
    assert meant(saved) == meant(text())


@pytest.mark.parametrize(
    "saved",
    [
        XML.encode("utf-8-sig"),
        XML.replace("UTF-8", "windows-1252").encode("cp1252"),
        XML.replace("UTF-8", "UTF-16").encode("utf-16"),
        XML.replace("\n", "\r\n\r\n").encode(),
        XML.replace("â", "&#226;").replace("é", "&#xe9;").encode(),
    ],
)
def test_xml_saved_in_another_encoding_gives_the_same_listings(saved: bytes) -> None:
    assert meant(saved) == meant(XML)
