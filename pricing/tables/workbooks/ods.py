"""Reads OpenDocument spreadsheets (.ods) row by row. The libraries for them load whole sheets."""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import datetime
from xml.etree.ElementTree import Element, iterparse
from zipfile import ZipFile

from pricing.money.currency_marks import currencies_of
from pricing.tables.limits import MAX_COLUMNS, MAX_HEADER_LINE, FileLimits
from pricing.tables.workbooks.archive import read_pieces
from pricing.tables.workbooks.cells import NOT_COMPUTED, Formatted, Merges, SheetCells

CONTENT = "content.xml"
OFFICE, TABLE, TEXT, STYLE = (
    f"{{urn:oasis:names:tc:opendocument:xmlns:{name}:1.0}}" for name in ("office", "table", "text", "style")
)
SPACES = frozenset(f"{TEXT}{name}" for name in ("s", "tab", "line-break"))
_NUMBER = re.compile(r"[0-9]+(?:[.,'’\s][0-9]+)*(?:E[+-][0-9]+)?")
_REPEATED = re.compile(rb'number-rows-repeated="([0-9]+)"')


def count_rows(archive: ZipFile, limits: FileLimits) -> int:
    """Returns the number of rows with values. Raises UnreadableFileError."""
    rows = sheets = 0
    for piece in read_pieces(archive, CONTENT, b"table-row>"):
        sheets += piece.count(b"<table:table ")
        for row in piece.split(b"table-row>"):
            if b"value-type" in row:
                repeated = _REPEATED.search(row, row.rfind(b"table-row "))
                rows += int(repeated[1]) if repeated else 1
        limits.check_rows(rows - sheets * MAX_HEADER_LINE)
    return rows


def read(archive: ZipFile) -> Iterator[SheetCells]:
    events = iterparse(archive.open(CONTENT), events=("start", "end"))  # noqa: S314  (count_rows refuses document types)
    hidden_styles = set()
    for event, element in events:
        if event == "end" and element.find(f"{STYLE}table-properties[@{TABLE}display='false']") is not None:
            hidden_styles.add(element.get(f"{STYLE}name"))
        elif event == "start" and element.tag == f"{TABLE}table":
            merges: Merges = {}
            hidden = element.get(f"{TABLE}style-name", "") in hidden_styles
            yield SheetCells(element.get(f"{TABLE}name", ""), hidden, _rows(events, element, merges), merges)


def _rows(events: Iterator[tuple[str, Element]], table: Element, merges: Merges) -> Iterator[tuple[int, list[object]]]:
    number, row_tag = 1, f"{TABLE}table-row"
    for event, element in events:
        if element is table:
            return
        if event == "end" and element.tag == row_tag:
            values = _values(element, number, merges)
            count = int(element.get(f"{TABLE}number-rows-repeated", 1))
            if values:
                yield from ((each, values) for each in range(number, number + count))
            number += count
            element.clear()


def _values(row: Element, number: int, merges: Merges) -> list[object]:
    values: list[object] = []
    place = 0
    for cell in row:
        count = min(int(cell.get(f"{TABLE}number-columns-repeated", 1)), MAX_COLUMNS + 1)
        if cell.tag == f"{TABLE}table-cell" and (value := _value(cell)) != "":
            values += [None] * (place - len(values)) + [value] * count
            if (spanned := int(cell.get(f"{TABLE}number-rows-spanned", 1))) > 1:
                merges.setdefault(number, []).append((place, number + spanned - 1))
            if len(values) > MAX_COLUMNS:
                break
        place = min(place + count, MAX_COLUMNS)
    return values


def _value(cell: Element) -> object:
    shown = " ".join(_text(each) for each in cell if each.tag == f"{TEXT}p")  # not those of comments
    match cell.get(f"{OFFICE}value-type"):
        case _ if shown.startswith("#") and shown.strip("#"):  # an error, whose value is 0
            return shown
        case "float" if shown.isdigit() and shown.startswith("0") and len(shown) > 1:
            return shown
        case "float" | "percentage" | "currency":
            number, currency = float(cell.attrib[f"{OFFICE}value"]), cell.get(f"{OFFICE}currency", "")
            is_shown = cell.find(f"{TEXT}p") is not None and not shown.startswith("#")  # “###” in a narrow column
            return _add_texts(number, shown if is_shown else "0", currency)
        case "date":
            return datetime.fromisoformat(cell.attrib[f"{OFFICE}date-value"])
        case "boolean":
            return cell.get(f"{OFFICE}boolean-value") == "true"
        case None if f"{TABLE}formula" in cell.attrib and not len(cell):
            return NOT_COMPUTED
    return shown or cell.get(f"{OFFICE}string-value", "")


def _add_texts(number: float, shown: str, currency: str) -> object:
    """Returns the exact number with the texts that are shown around it. The currency's code replaces its sign."""
    shown = shown.replace('"', "")
    texts = _NUMBER.split(shown)
    if len(texts) != 2:  # “POA” or “120.00 /6”
        return Formatted(number, f'"{shown}"')
    before, after = texts
    if currency:
        words = f"{before} {after}".replace("-", " ").split()
        others = [word for word in words if not currencies_of(word)] if len(words) > 1 else []
        before, after = currency, " ".join(others)
    return Formatted(number, f'"{before}"0"{after}"') if before or after else number


def _text(element: Element) -> str:
    inner = "".join(_text(child) + (child.tail or "") for child in element)
    return " " if element.tag in SPACES else (element.text or "") + inner
