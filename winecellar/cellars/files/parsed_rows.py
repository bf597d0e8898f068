"""Holds the parsed content of a cellar file: bottles in the cellar, on order and consumed, and rejected rows. Pure.

Every row of a file is in one of these, or is rejected with its line and a reason.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from datetime import date
from decimal import Decimal
from typing import NamedTuple

from winecellar.cellars import labels

# The column lengths of cellars_bottle.
MAX_LENGTHS = {
    "name": 200,
    "producer": 200,
    "country": 80,
    "region": 120,
    "store": 120,
    "location": 80,
    "bin": 80,
    "source_wine": 40,
    "wine_id": 40,
}
MAX_NOTE_LENGTH = 10_000
MAX_RATING = 100

_US_DATE = re.compile(r"\|([0-9]{1,2})/([0-9]{1,2})/([0-9]{4})\|")


class BottleDetails(NamedTuple):
    """Everything about a bottle but its key. Bottles with equal details form one lot. A tuple, for speed."""

    name: str
    producer: str = ""
    vintage: int | None = None
    non_vintage: bool = False
    size_ml: int = 750
    colour: str = ""
    country: str = ""
    region: str = ""
    paid: Decimal | None = None
    paid_currency: str = ""
    purchased_on: date | None = None
    store: str = ""
    location: str = ""
    bin: str = ""
    drink_from: int | None = None
    drink_until: int | None = None
    note: str = ""
    own_value: Decimal | None = None
    own_currency: str = ""
    source_wine: str = ""
    rating: int | None = None
    gtin: str = ""
    wine_id: str = ""


class ConsumptionDetails(NamedTuple):
    """An entry of the diary. `how` is one of Consumption.How."""

    quantity: int
    on: date
    how: str = "drunk"
    rating: int | None = None
    note: str = ""


@dataclass(slots=True)
class Lot:
    """Bottles with equal details. `keys` identify them in files: one key for each bottle, or one for all.

    Only our own files have lots with `on_order` and `entries`.
    """

    details: BottleDetails
    quantity: int
    keys: list[str]
    on_order: int = 0
    entries: list[ConsumptionDetails] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class Consumed:
    """A consumed bottle in one of CellarTracker's tables. `key` identifies the row.

    `bottle_key` is the key that the bottle had while it was in the cellar, if the table has it. A `tasting` may be of a
    bottle that was never there.
    """

    details: BottleDetails
    entry: ConsumptionDetails
    key: str
    bottle_key: str = ""
    is_tasting: bool = False


@dataclass(frozen=True, slots=True)
class SkippedRow:
    line: int
    reason: str


@dataclass(slots=True)
class LeftOut:
    """A column with cells that could not be read: the number of rows, and the first row's line and reason."""

    rows: int
    line: int
    reason: str


@dataclass(slots=True)
class ParsedFile:
    """The content of a file. `undated` counts consumed bottles without a date, which cannot be in the diary.

    `has_all` is true if the file has every bottle, so that one that is missing in it has been consumed.
    """

    table: str
    rows: int = 0
    lots: list[Lot] = field(default_factory=list)
    orders: list[Lot] = field(default_factory=list)
    consumed: list[Consumed] = field(default_factory=list)
    undated: int = 0
    has_all: bool = False
    rejected: list[SkippedRow] = field(default_factory=list)
    left_out: dict[str, LeftOut] = field(default_factory=dict)
    _lots_by_details: dict[tuple[BottleDetails, bool], Lot] = field(default_factory=dict)

    def add(self, details: BottleDetails, keys: list[str], quantity: int, *, is_ordered: bool = False) -> None:
        """Adds bottles to the lot with the same details."""
        lot = self._lots_by_details.get((details, is_ordered))
        if lot is None:
            self._lots_by_details[details, is_ordered] = lot = Lot(details, 0, [])
            (self.orders if is_ordered else self.lots).append(lot)
        if is_ordered:
            lot.on_order += quantity
        else:
            lot.quantity += quantity
        lot.keys += keys

    def reject(self, line: int, reason: str) -> None:
        self.rejected.append(SkippedRow(line, reason))

    def leave_out(self, column: str, line: int, reason: str) -> None:
        """Notes a cell that could not be read, of a row that is imported without it."""
        if column in self.left_out:
            self.left_out[column].rows += 1
        else:
            self.left_out[column] = LeftOut(1, line, reason)

    @property
    def key_prefix(self) -> str:
        """Returns the prefix of the keys of all bottles in this kind of table."""
        return f"{self.table.rpartition(' ')[2].lower()}:"

    @property
    def bottles(self) -> int:
        return sum(lot.quantity for lot in self.lots)

    @property
    def non_vintage(self) -> int:
        return sum(lot.quantity for lot in self.lots if lot.details.non_vintage)


class TooManyBottlesError(Exception):
    """The file has implausibly many bottles, or more than fit into the cellar. The message has the numbers."""


def check_totals(parsed: ParsedFile, *, max_bottles: int, max_mean: int) -> None:
    """Refuses a file whose quantities were probably read from another column. Raises TooManyBottlesError."""
    bottles = parsed.bottles
    if bottles > max_bottles:
        raise TooManyBottlesError(labels.TOO_MANY_BOTTLES.format(bottles=bottles, maximum=max_bottles))
    if bottles > max_mean * max(parsed.rows, 1):
        raise TooManyBottlesError(labels.IMPLAUSIBLE_QUANTITIES.format(bottles=bottles, rows=parsed.rows))


def normalize_key(key: str) -> str:
    """Undoes a spreadsheet's changes to barcodes and dates in a key.

    The barcode `0000000011` becomes `11` or `11.0`. Keys of the table Bottles once had the month first in their dates.
    """
    if key.startswith("inventory:"):
        return f"inventory:{key.removeprefix('inventory:').removesuffix('.0').lstrip('0')}"
    if key.startswith("bottles:"):
        return _US_DATE.sub(lambda found: f"|{found[3]}-{found[1]:0>2}-{found[2]:0>2}|", key)
    return key
