"""Reads the fields of one row after another, and notes each cell that cannot be read. Pure."""

from __future__ import annotations

from collections.abc import Callable
from datetime import date
from decimal import Decimal
from functools import lru_cache
from typing import TypeVar

from winecellar.cellars import labels
from winecellar.cellars.files.cells import RowError
from winecellar.cellars.files.date_cells import DateParser
from winecellar.cellars.files.parsed_rows import MAX_LENGTHS, MAX_NOTE_LENGTH, ParsedFile
from winecellar.cellars.files.price_cells import NO_PRICE, AmountParser, parse_price

Value = TypeVar("Value")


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
