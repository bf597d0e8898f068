"""Reads a cellar file in any format: one of CellarTracker's tables, or our own export. Pure."""

from __future__ import annotations

from types import ModuleType

from winecellar.cellars import labels
from winecellar.cellars.files import cellartracker, own_format
from winecellar.cellars.files.csv_table import UnreadableCellarFileError, read_table
from winecellar.cellars.files.date_cells import MONTH_FIRST, make_date_parser
from winecellar.cellars.files.parsed_rows import ParsedFile, check_totals
from winecellar.cellars.files.price_cells import make_amount_parser

# A file with most of these is a CellarTracker table, even if it lacks iWine.
CELLARTRACKER_COLUMNS = frozenset({"Wine", "Vintage", "Locale", "Producer", "BeginConsume", "Size"})


def read_file(
    content: bytes,
    *,
    decimal_sign: str,
    max_bottles: int,
    max_per_row: int,
    max_mean: int,
    date_order: str = "",
    encoding: str = "",
) -> ParsedFile:
    """Reads a file. `decimal_sign`, `date_order` and `encoding` are the user's choices, or "" to detect them.

    `max_mean` limits the bottles per row on average. Raises UnreadableCellarFileError and TooManyBottlesError.
    """
    names = {*cellartracker.COLUMNS, own_format.KEYS, *own_format.COLUMNS, *own_format.NEW_COLUMNS}
    table = read_table(content, names=names, marks=("iWine", own_format.KEYS), encoding=encoding)
    if own_format.KEYS in table.header:
        file_format: ModuleType = own_format
        default_order = ""
    elif "iWine" in table.header:
        file_format, default_order = cellartracker, MONTH_FIRST
    elif len(CELLARTRACKER_COLUMNS & set(table.header)) > len(CELLARTRACKER_COLUMNS) // 2:
        raise UnreadableCellarFileError(labels.IWINE_MISSING)
    else:
        raise UnreadableCellarFileError(labels.UNKNOWN_EXPORT)
    parse_amount = make_amount_parser(table.cells(file_format.PRICES), decimal_sign)
    parse_date = make_date_parser(table.cells(file_format.DATES), order=date_order, default_order=default_order)
    parsed: ParsedFile = file_format.read(table, parse_amount, parse_date, max_per_row=max_per_row)
    check_totals(parsed, max_bottles=max_bottles, max_mean=max_mean)
    return parsed
