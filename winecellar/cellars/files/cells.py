"""Reads the cells of cellar files: texts, vintages, sizes, quantities, prices and dates. Pure.

How prices and dates are written is detected for a whole column. Ambiguous values are never guessed.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from datetime import date
from decimal import ROUND_HALF_UP, Decimal
from functools import lru_cache
from typing import TypeVar

from pricing.catalogues.readers.number_format import NumberStyle, count_decimals, detect_numbers, parse_cell
from pricing.catalogues.readers.rows import UnclearNumbersError
from pricing.constants import CURRENCIES, LARGEST_PRICE
from pricing.listings.bottle_sizes import Packing, UnclearSizeError, read_packing
from pricing.listings.details import UnclearVintageError, read_vintage
from winecellar.cellars import labels
from winecellar.cellars.files.csv_table import UnreadableCellarFileError
from winecellar.cellars.files.parsed_rows import MAX_LENGTHS, MAX_NOTE_LENGTH, MAX_RATING, ParsedFile

CENT = Decimal("0.01")
MIN_SIZE_ML, MAX_SIZE_ML = 50, 30_000
EMPTY_WORDS = frozenset({"", "unknown", "(n/a)", "n/a", "none", "9999"})
MAX_DIGITS = 15  # of a price
MONTH_FIRST, DAY_FIRST = "mdy", "dmy"
MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
TWO_DIGIT_YEARS_FROM = 1970  # as strptime reads them

# The values of a bottle whose field is empty or cannot be read.
NO_PRICE: tuple[Decimal | None, str] = (None, "")
NO_VINTAGE: tuple[int | None, bool] = (None, False)
NO_WINDOW: tuple[int | None, int | None] = (None, None)

_INTEGER = re.compile(r"([0-9]+)(?:[.,]0+)?", re.ASCII)  # spreadsheets write 2 as `2.0`
_VOLUME = re.compile(r"([0-9]{1,5}(?:[.,][0-9]{1,3})?) ?(ml|cl|l)", re.ASCII | re.IGNORECASE)
_TIME = r"(?:[T ]+[0-9]{1,2}:[0-9]{2}(?::[0-9.]+)?(?: ?[AaPp]\.?[Mm]\.?)?Z?)?"
_YEAR_FIRST = re.compile(rf"([0-9]{{4}})(?:[-/]|\. ?)([0-9]{{1,2}})(?:[-/]|\. ?)([0-9]{{1,2}})\.?{_TIME}")
_YEAR_LAST = re.compile(rf"([0-9]{{1,2}})([-/.])([0-9]{{1,2}})\2([0-9]{{4}}|[0-9]{{2}}){_TIME}")
_MONTH_NAME = re.compile(rf"([0-9]{{1,2}})[- .]+([A-Za-z]{{3}})[a-z]*[- .,]+([0-9]{{4}}|[0-9]{{2}}){_TIME}")

AmountParser = Callable[[str], Decimal | None]
DateParser = Callable[[str], date | None]
Value = TypeVar("Value")


class RowError(Exception):
    """A row, or one of its fields, cannot be read. The message says why."""


class FieldReader:
    """Reads the optional fields of a file's rows. One that cannot be read is left out and noted; the bottle is kept."""

    def __init__(self, parsed: ParsedFile, parse_amount: AmountParser, parse_date: DateParser) -> None:
        self.parsed = parsed
        self.line = 0
        self._parse_date = parse_date
        self._parse_price = lru_cache(maxsize=10_000)(lambda cell, currency: parse_price(cell, currency, parse_amount))

    def read_field(self, name: str, parse: Callable[..., Value], *cells: str, default: Value) -> Value:
        """Returns the parsed value, or `default`. `name` is the column's."""
        try:
            return parse(*cells)
        except RowError as error:
            self.parsed.leave_out(name, self.line, str(error))
            return default

    def read_text(self, name: str, field: str, cell: str) -> str:
        """Returns the text, shortened to what the database's `field` can store."""
        max_length = MAX_LENGTHS.get(field, MAX_NOTE_LENGTH)
        if len(cell) > max_length:
            self.parsed.leave_out(name, self.line, labels.TEXT_SHORTENED)
        return cell[:max_length]

    def read_price(self, name: str, cell: str, currency: str) -> tuple[Decimal | None, str]:
        return self.read_field(name, self._parse_price, cell, currency, default=NO_PRICE)

    def read_date(self, name: str, cell: str) -> date | None:
        return self.read_field(name, self._parse_date, cell, default=None)


def quote(cell: str) -> str:
    """Returns the start of a cell for a message, without control characters."""
    return "“" + "".join(character if character.isprintable() else " " for character in cell[:40]) + "”"


def parse_text(cell: str) -> str:
    return "" if cell.lower() in EMPTY_WORDS else cell


def parse_name(cell: str) -> str:
    """Returns the wine's name, the one text that is never shortened. Raises RowError."""
    if len(cell) > MAX_LENGTHS["name"]:
        raise RowError(labels.NAME_TOO_LONG.format(maximum=MAX_LENGTHS["name"]))
    return cell


def parse_vintage(cell: str) -> tuple[int | None, bool]:
    """Returns the year, and whether the wine is non-vintage."""
    try:
        vintage = read_vintage(cell)
    except UnclearVintageError as error:
        raise RowError(labels.NOT_A_VINTAGE.format(cell=quote(cell))) from error
    return (vintage.year, vintage.year is None) if vintage else NO_VINTAGE


def parse_size(cell: str) -> int:
    """Returns the size of one bottle in millilitres. Raises RowError."""
    packing = parse_packing(cell)
    if packing.pack != 1:
        raise RowError(labels.SIZE_IS_PACK.format(cell=quote(cell)))
    return packing.size_ml


def parse_packing(cell: str) -> Packing:
    """Returns the number and the size of bottles, such as 6 of 750 ml. Raises RowError."""
    if cell.lower() in EMPTY_WORDS:
        raise RowError(labels.SIZE_MISSING)
    if found := _VOLUME.fullmatch(cell):
        volume = Decimal(found[1].replace(",", ".")) * {"ml": 1, "cl": 10, "l": 1000}[found[2].lower()]
        if volume == int(volume) and MIN_SIZE_ML <= volume <= MAX_SIZE_ML:
            return Packing(1, int(volume))
    try:
        return read_packing(cell)
    except UnclearSizeError as error:
        raise RowError(labels.UNKNOWN_SIZE.format(cell=quote(cell))) from error


def parse_quantity(cell: str, *, max_quantity: int) -> int:
    found = _INTEGER.fullmatch(cell)
    if not found or len(found[1]) > 9:
        raise RowError(labels.NOT_A_QUANTITY.format(cell=quote(cell)))
    quantity = int(found[1])
    if quantity > max_quantity:
        raise RowError(labels.QUANTITY_TOO_HIGH.format(quantity=quantity, maximum=max_quantity))
    return quantity


def parse_drink_window(first: str, last: str) -> tuple[int | None, int | None]:
    first_year, last_year = _parse_year(first), _parse_year(last)
    if first_year and last_year and last_year < first_year:
        raise RowError(labels.WINDOW_REVERSED.format(last=last_year, first=first_year))
    return first_year, last_year


def _parse_year(cell: str) -> int | None:
    """Returns a year, also one that a spreadsheet wrote as `2026.0` or `2,026`."""
    if cell == "0":
        return None
    try:
        vintage = read_vintage(cell)
    except UnclearVintageError as error:
        raise RowError(labels.NOT_A_YEAR.format(cell=quote(cell))) from error
    return vintage.year if vintage else None


def parse_rating(cell: str) -> int | None:
    """Returns a rating out of 100. CellarTracker writes 0 if there is none."""
    if cell.lower() in EMPTY_WORDS:
        return None
    try:
        rating = int(Decimal(cell.replace(",", ".")).quantize(Decimal(1), ROUND_HALF_UP))
    except (ArithmeticError, ValueError):  # “NaN” is a Decimal, but no integer
        rating = -1
    if not 0 <= rating <= MAX_RATING:
        raise RowError(labels.NOT_A_RATING.format(cell=quote(cell), maximum=MAX_RATING))
    return rating or None


# --- Prices ----------------------------------------------------------------------------------------------------


def parse_price(cell: str, currency: str, parse_amount: AmountParser) -> tuple[Decimal | None, str]:
    """Returns the amount, rounded to the cent, and its currency. 0 means that no price was recorded."""
    try:
        amount = parse_amount(cell)
    except ValueError as error:
        raise RowError(str(error)) from error
    amount = amount.quantize(CENT, ROUND_HALF_UP) if amount else None
    if not amount:
        return NO_PRICE
    if not 0 < amount <= LARGEST_PRICE:
        raise RowError(labels.PRICE_OUT_OF_RANGE.format(cell=quote(cell), maximum=LARGEST_PRICE))
    if currency.upper() not in CURRENCIES:
        raise RowError(
            labels.CURRENCY_MISSING.format(cell=quote(cell))
            if not currency
            else labels.UNKNOWN_CURRENCY.format(cell=quote(currency))
        )
    return amount, currency.upper()


def make_amount_parser(cells: Iterable[str], decimal_sign: str) -> AmountParser:
    """Returns a function that parses one cell of a file whose prices are `cells`. It raises ValueError.

    `decimal_sign` is the user's choice, or "" to detect it. Raises UnreadableCellarFileError if that is unclear.
    """
    try:
        style = NumberStyle.of_setting(decimal_sign) if decimal_sign else detect_numbers(cells)
    except UnclearNumbersError as error:
        problem = error.reason.partition(". ")[0]  # what follows is advice for merchants
        raise UnreadableCellarFileError(
            labels.CHOOSE_DECIMAL_SEPARATOR.format(problem=problem, examples=", ".join(error.cells[:3]))
        ) from error
    # Most prices match this, which is much faster than `parse_cell`.
    simple = re.compile(
        rf"[0-9]{{1,{MAX_DIGITS}}}(?:{re.escape(style.decimal)}[0-9]{{1,2}})?" if style.decimal else "[0-9]+"
    )

    def parse_amount(cell: str) -> Decimal | None:
        if simple.fullmatch(cell) and len(cell) <= MAX_DIGITS:
            return Decimal(cell.replace(",", "."))
        if cell.lower() in EMPTY_WORDS:
            return None
        parts = parse_cell(cell)
        places = count_decimals(parts.number, style) if parts else None
        if parts is None or places is None:
            raise ValueError(labels.PRICE_FORMAT_DIFFERS.format(cell=quote(cell)))
        digits = re.sub(r"[^0-9]", "", parts.number)
        if "-" in parts.before or len(digits) > MAX_DIGITS:
            raise ValueError(labels.NOT_A_PRICE.format(cell=quote(cell)))
        return Decimal(int(digits)).scaleb(-places)

    return parse_amount


# --- Dates -----------------------------------------------------------------------------------------------------


def make_date_parser(cells: Iterable[str], *, order: str = "", default_order: str = "") -> DateParser:
    """Returns a function that parses one cell of a file whose dates are `cells`. It raises RowError.

    `order` is the user's choice, `default_order` that of the program that wrote the file: MONTH_FIRST, DAY_FIRST or "".
    CellarTracker writes the month first and our own export ISO 8601; a spreadsheet that saves either uses its locale.
    """
    order = order or _detect_order(cells, default_order)

    @lru_cache(maxsize=10_000)
    def parse_date(cell: str) -> date | None:
        if cell.lower() in EMPTY_WORDS:
            return None
        try:
            return date(*_split_date(cell, order))
        except ValueError as error:
            raise RowError(labels.NOT_A_DATE.format(cell=quote(cell))) from error

    return parse_date


def _detect_order(cells: Iterable[str], default: str) -> str:
    """Returns which comes first in dates such as 6/12/2019: by a day above 12, else `default`, else by the zeros.

    Only American spreadsheets write 6/1/2019 without any; where the day comes first, the month has two digits.
    """
    certain, likely = set(), set()
    for cell in cells:
        found = _YEAR_LAST.fullmatch(cell)
        if found and found[2] != ".":
            first, second = found[1], found[3]
            if int(first) > 12 or int(second) > 12:
                certain.add(DAY_FIRST if int(first) > 12 else MONTH_FIRST)
            elif first.startswith("0") or second.startswith("0"):
                likely.add(DAY_FIRST)
            elif len(second) == 1:
                likely.add(MONTH_FIRST)
    if len(certain) == 1:
        return certain.pop()
    return default or (likely.pop() if len(likely) == 1 else "")


def _split_date(cell: str, order: str) -> tuple[int, int, int]:
    """Returns year, month and day. Raises ValueError if the cell is not a date, and RowError if it is ambiguous."""
    if found := _YEAR_FIRST.fullmatch(cell):
        return int(found[1]), int(found[2]), int(found[3])
    if found := _MONTH_NAME.fullmatch(cell):
        return _full_year(found[3]), MONTHS.index(found[2].lower()) + 1, int(found[1])
    found = _YEAR_LAST.fullmatch(cell)
    if not found:
        raise ValueError(cell)
    first, second, year = int(found[1]), int(found[3]), _full_year(found[4])
    if found[2] == "." or first > 12:
        return year, second, first
    if second > 12 or first == second:
        return year, first, second
    if not order:
        raise RowError(labels.AMBIGUOUS_DATE.format(cell=quote(cell)))
    return (year, first, second) if order == MONTH_FIRST else (year, second, first)


def _full_year(digits: str) -> int:
    if len(digits) == 4:
        return int(digits)
    year = 1900 + int(digits)
    return year if year >= TWO_DIGIT_YEARS_FROM else year + 100
