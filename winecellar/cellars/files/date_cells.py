"""Reads the dates of cellar files. The order of day and month is detected for a whole column. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from datetime import date
from functools import lru_cache

from winecellar.cellars import labels
from winecellar.cellars.files.cells import EMPTY_WORDS, RowError, quote

DateParser = Callable[[str], date | None]

MONTH_FIRST, DAY_FIRST = "mdy", "dmy"
MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
TWO_DIGIT_YEARS_FROM = 1970  # as strptime reads them
_TIME = r"(?:[T ]+[0-9]{1,2}:[0-9]{2}(?::[0-9.]+)?(?: ?[AaPp]\.?[Mm]\.?)?Z?)?"
_YEAR_FIRST = re.compile(rf"([0-9]{{4}})(?:[-/]|\. ?)([0-9]{{1,2}})(?:[-/]|\. ?)([0-9]{{1,2}})\.?{_TIME}")
_YEAR_LAST = re.compile(rf"([0-9]{{1,2}})([-/.])([0-9]{{1,2}})\2([0-9]{{4}}|[0-9]{{2}}){_TIME}")
_MONTH_NAME = re.compile(rf"([0-9]{{1,2}})[- .]+([A-Za-z]{{3}})[a-z]*[- .,]+([0-9]{{4}}|[0-9]{{2}}){_TIME}")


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
