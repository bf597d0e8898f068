"""Reads the cells of cellar files: texts, vintages, sizes and quantities. Ambiguous values are never guessed. Pure."""

from __future__ import annotations

import re
from decimal import ROUND_HALF_UP, Decimal

from pricing.listings.bottle_sizes import Packing, UnclearSizeError, read_packing
from pricing.listings.details import UnclearVintageError, read_vintage
from winecellar.cellars import labels
from winecellar.cellars.files.parsed_rows import MAX_LENGTHS, MAX_RATING

MIN_SIZE_ML, MAX_SIZE_ML = 50, 30_000
EMPTY_WORDS = frozenset({"", "unknown", "(n/a)", "n/a", "none", "9999"})
NO_VINTAGE: tuple[int | None, bool] = (None, False)
NO_WINDOW: tuple[int | None, int | None] = (None, None)

_INTEGER = re.compile(r"([0-9]+)(?:[.,]0+)?", re.ASCII)  # spreadsheets write 2 as `2.0`
_VOLUME = re.compile(r"([0-9]{1,5}(?:[.,][0-9]{1,3})?) ?(ml|cl|l)", re.ASCII | re.IGNORECASE)


class RowError(Exception):
    """A row, or one of its fields, cannot be read. The message says why."""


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
