"""Reads the European Central Bank's files of reference rates. Pure."""

from __future__ import annotations

import csv
import io
import lzma
import re
import zipfile
import zlib
from collections.abc import Iterator
from datetime import date, timedelta
from decimal import Decimal
from xml.parsers import expat

from pricing.money.rates import PublishedRate

# https://www.ecb.europa.eu/stats/eurofxref/ has `eurofxref.csv` (one day, “28 November 2025”, spaces after commas)
# and `eurofxref-hist.csv` (all days since 1999, “2025-11-28”, N/A where a currency had no rate). Lines end with a
# comma, and both files also come zipped. `eurofxref-daily.xml` and `eurofxref-hist.xml` have an element
# <Cube time="2025-11-28"> for each day, with a <Cube currency="USD" rate="1.1566"/> for each currency.
# A file is read whole, or the error names the line.

LARGEST_FILE = 50_000_000  # bytes, unpacked; all days since 1999 are under 3,000,000
_MONTHS = (
    *("January", "February", "March", "April", "May", "June"),
    *("July", "August", "September", "October", "November", "December"),
)
_DAY = re.compile(r"[0-9]{4}-[0-9]{2}-[0-9]{2}")
_DAY_IN_WORDS = re.compile(r"([0-9]{1,2}) ([A-Z][a-z]+) ([0-9]{4})")
_CURRENCY = re.compile(r"[A-Z]{3}")
_RATE = re.compile(r"[0-9]{1,9}(?:\.[0-9]{1,8})?")
_NO_RATE = frozenset({"N/A", ""})
# Raised for a damaged zip, and by its compression methods for damaged contents.
_BROKEN_ZIP = (
    *(zipfile.BadZipFile, EOFError, NotImplementedError, RuntimeError, ValueError),
    *(zlib.error, lzma.LZMAError, OSError),
)
_Days = dict[date, dict[str, Decimal]]  # the rates of each day, by currency


class RatesError(Exception):
    """The file cannot be loaded; the message says which line and why."""


def read_ecb_file(content: bytes, *, today: date) -> list[PublishedRate]:
    """Reads all rates of a CSV or XML file, zipped or not, and adds the euro with 1 for each day. Raises RatesError."""
    text = _decode_file(content)
    days: _Days = {}
    (_read_xml if text.lstrip().startswith("<") else _read_csv)(text, days, today)
    if not days:
        raise RatesError("The file has no exchange rates.")
    return [PublishedRate(day, currency, rate) for day, rates in days.items() for currency, rate in rates.items()]


def _read_csv(text: str, days: _Days, today: date) -> None:
    lines = csv.reader(io.StringIO(text, newline=""), skipinitialspace=True)
    try:
        currencies = _read_header(next(lines, []))
        for row in filter(any, lines):
            rates = _add_day(days, row[0], lines.line_num, today)
            rates.update(_read_row(row[1:], currencies, lines.line_num))
    except csv.Error as error:
        raise RatesError(f"line {lines.line_num}: this is not CSV: {error}.") from None


def _read_xml(text: str, days: _Days, today: date) -> None:
    parser = expat.ParserCreate(namespace_separator=" ")

    def read_element(name: str, attributes: dict[str, str]) -> None:
        line, is_cube = parser.CurrentLineNumber, name.rpartition(" ")[2] == "Cube"
        if is_cube and "time" in attributes:
            _add_day(days, attributes["time"], line, today)
        elif is_cube and (currency := attributes.get("currency")) is not None:
            if not days:
                raise RatesError(f"line {line}: this rate has no day.")
            rates = days[next(reversed(days))]
            if not _CURRENCY.fullmatch(currency) or currency in rates:
                raise RatesError(f"line {line}: {currency[:20]!r} is not a currency code, or appears twice.")
            rates[currency] = _read_rate(attributes.get("rate", ""), currency, line)

    def refuse_doctype(*_: object) -> None:
        raise RatesError(f"line {parser.CurrentLineNumber}: this is a web page or other document, not the ECB's file.")

    parser.StartElementHandler, parser.StartDoctypeDeclHandler = read_element, refuse_doctype
    try:
        parser.Parse(text.strip(), True)
    except expat.ExpatError as error:
        raise RatesError(f"line {error.lineno}: this is not valid XML: {expat.ErrorString(error.code)}.") from None
    if day := next((day for day, rates in days.items() if "USD" not in rates), None):
        raise RatesError(f"{day} has no rate for USD, which is needed to convert prices.")


def _add_day(days: _Days, text: str, line: int, today: date) -> dict[str, Decimal]:
    day = _read_day(text, line, today)
    if day in days:
        raise RatesError(f"line {line}: {day} is in the file twice.")
    days[day] = {"EUR": Decimal(1)}
    return days[day]


def _decode_file(content: bytes) -> str:
    if content.startswith(b"PK"):
        content = _unzip(content)
    if len(content) > LARGEST_FILE:
        raise RatesError(f"The file has more than {LARGEST_FILE:,} bytes, so it is not a file of exchange rates.")
    try:
        return content.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        line = content.count(b"\n", 0, error.start) + 1
        raise RatesError(f"line {line}: this is not text in UTF-8.") from None


def _unzip(content: bytes) -> bytes:
    try:
        with zipfile.ZipFile(io.BytesIO(content)) as packed:
            inside = [each for each in packed.infolist() if each.filename.lower().endswith((".csv", ".xml"))]
            if len(inside) != 1:
                raise RatesError(f"The zip archive has {len(inside)} CSV or XML files instead of one.")
            with packed.open(inside[0]) as file:
                return file.read(LARGEST_FILE + 1)
    except _BROKEN_ZIP as error:
        raise RatesError(f"The zip archive cannot be read: {error}.") from None


def _read_header(header: list[str]) -> list[str]:
    names = [name.strip() for name in header]
    if not names or names[0] != "Date":
        raise RatesError("line 1: the first column is not “Date”, so this is not the ECB's file.")
    currencies = names[1:-1] if names[-1] == "" else names[1:]
    for name in currencies:
        if not _CURRENCY.fullmatch(name) or name == "EUR" or currencies.count(name) > 1:
            raise RatesError(f"line 1: the column {name[:20]!r} is not a currency code, or appears twice.")
    if "USD" not in currencies:
        raise RatesError("line 1: there is no column USD, which is needed to convert prices.")
    return currencies


def _read_row(cells: list[str], currencies: list[str], line: int) -> Iterator[tuple[str, Decimal]]:
    values = [cell.strip() for cell in cells]
    if len(values) < len(currencies) or any(values[len(currencies) :]):
        raise RatesError(
            f"line {line}: the number of values is {len(values)}, but the number of currencies is {len(currencies)}."
        )
    for currency, value in zip(currencies, values, strict=False):
        if value not in _NO_RATE:
            yield currency, _read_rate(value, currency, line)


def _read_rate(text: str, currency: str, line: int) -> Decimal:
    rate = Decimal(text) if _RATE.fullmatch(text) else Decimal(0)
    if rate <= 0:
        raise RatesError(f"line {line}, {currency}: {text[:20]!r} is not an exchange rate.")
    return rate


def _read_day(text: str, line: int, today: date) -> date:
    words = _DAY_IN_WORDS.fullmatch(text.strip())
    try:
        if words:
            day = date(int(words[3]), _MONTHS.index(words[2]) + 1, int(words[1]))
        else:
            day = date.fromisoformat(text.strip() if _DAY.fullmatch(text.strip()) else "")
    except ValueError:
        message = f"line {line}: {text[:30]!r} is not a date such as 2025-11-28 or 28 November 2025."
        raise RatesError(message) from None
    if day > today + timedelta(days=1):
        raise RatesError(f"line {line}: {day} is in the future.")
    return day
