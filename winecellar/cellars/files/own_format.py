"""Writes a cellar and its diary as CSV and reads them again, without loss. Pure.

Below the row of a lot, each entry of its diary has a row with the same key. Spreadsheet formulas are escaped.
"""

from __future__ import annotations

import csv
import io
from collections.abc import Iterable, Iterator
from datetime import date
from typing import Any

from pricing.exports.formulas import escape_formula, unescape_formula
from pricing.listings.bottle_sizes import BOTTLE_ML
from winecellar.cellars import labels
from winecellar.cellars.files import cells, date_cells, price_cells
from winecellar.cellars.files.cells import RowError
from winecellar.cellars.files.csv_table import CsvTable, UnreadableCellarFileError
from winecellar.cellars.files.field_reader import FieldReader
from winecellar.cellars.files.parsed_rows import BottleDetails, ConsumptionDetails, Lot, ParsedFile

TABLE = "Winecellar"
KEYS = "Winecellar keys"
# The columns after the keys, and the fields of BottleDetails that they hold.
COLUMNS = {
    "Quantity": "",
    "Name": "name",
    "Producer": "producer",
    "Vintage": "vintage",
    "Size ml": "size_ml",
    "Colour": "colour",
    "Country": "country",
    "Region": "region",
    "Paid": "paid",
    "Paid currency": "paid_currency",
    "Purchased on": "purchased_on",
    "Store": "store",
    "Location": "location",
    "Bin": "bin",
    "Drink from": "drink_from",
    "Drink until": "drink_until",
    "Note": "note",
    "Own value": "own_value",
    "Own value currency": "own_currency",
    "Wine id": "wine_id",
    "Source wine": "source_wine",
}
# Files of the first release lack these. The last three are those of the diary, whose rows also use “Rating” and “Note”.
NEW_COLUMNS = {"On order": "", "Rating": "rating", "Consumed": "", "Consumed on": "", "Consumed how": ""}
PRICES = ("Paid", "Own value")
DATES = ("Purchased on", "Consumed on")
HOW = frozenset({"drunk", "given", "sold", "lost"})  # as Consumption.How
COLOURS = frozenset({"", "red", "white", "rose", "sparkling", "sweet", "fortified"})


def write(lots: Iterable[Lot]) -> Iterator[str]:
    """Yields the file lot by lot. It starts with a byte order mark, so that spreadsheets read it as UTF-8."""
    buffer = io.StringIO(newline="")
    columns = [KEYS, *COLUMNS, *NEW_COLUMNS]
    writer = csv.writer(buffer)
    buffer.write("\ufeff")
    writer.writerow(columns)
    for lot in lots:
        for row in _format_rows(lot):
            writer.writerow([escape_formula(row.get(column, "")) for column in columns])
        yield buffer.getvalue()
        buffer.seek(0)
        buffer.truncate()
    yield buffer.getvalue()


def _format_rows(lot: Lot) -> Iterator[dict[str, str]]:
    """Yields the row of the lot, and one for each entry of its diary."""
    fields = {**COLUMNS, **NEW_COLUMNS}
    details = {column: _format_field(lot.details, name) for column, name in fields.items() if name}
    keys = [_escape_key(key) for key in lot.keys]
    yield {**details, KEYS: " ".join(keys), "Quantity": str(lot.quantity), "On order": str(lot.on_order or "")}
    for entry in lot.entries:
        yield {
            **details,
            KEYS: keys[0],
            "Quantity": "0",
            "Rating": str(entry.rating or ""),
            "Note": entry.note,
            "Consumed": str(entry.quantity),
            "Consumed on": entry.on.isoformat(),
            "Consumed how": entry.how,
        }


def _escape_key(key: str) -> str:
    """Escapes spaces, which separate the keys of a lot."""
    return key.replace("%", "%25").replace(" ", "%20")


def _unescape_key(key: str) -> str:
    return key.replace("%20", " ").replace("%25", "%")


def _format_field(details: BottleDetails, name: str) -> str:
    value: Any = getattr(details, name)
    if name == "vintage" and details.non_vintage:
        return "NV"
    return "" if value is None else value.isoformat() if isinstance(value, date) else str(value)


def read(
    table: CsvTable, parse_amount: price_cells.AmountParser, parse_date: date_cells.DateParser, *, max_per_row: int
) -> ParsedFile:
    """Reads our own export. Raises UnreadableCellarFileError if a column is missing."""
    if missing := [name for name in COLUMNS if name not in table.header]:
        raise UnreadableCellarFileError(labels.EXPORT_LACKS_COLUMNS.format(columns=", ".join(missing)))
    indexes = {name: table.header.index(name) for name in (KEYS, *COLUMNS, *NEW_COLUMNS) if name in table.header}
    parsed = ParsedFile(TABLE, rows=table.count)
    fields = FieldReader(parsed, parse_amount, parse_date)
    lots: dict[str, Lot] = {}  # by key
    blank = dict.fromkeys(NEW_COLUMNS, "")
    for row in table.rows():
        if len(row.cells) != len(table.header):
            parsed.reject(row.line, table.describe_width(row))
            continue
        fields.line = row.line
        try:
            named_cells = blank | {name: unescape_formula(row.cells[index]) for name, index in indexes.items()}
            entry = _read_entry(named_cells, fields, max_per_row)
            if entry:
                named_cells |= {"Note": "", "Rating": ""}
            lot = _read_lot(named_cells, fields, max_per_row)
        except RowError as error:
            parsed.reject(row.line, str(error))
            continue
        if entry:
            _add_entry(parsed, lots, lot, entry)
        elif lots.keys().isdisjoint(lot.keys):
            lots.update(dict.fromkeys(lot.keys, lot))
            parsed.lots.append(lot)
        else:
            parsed.reject(row.line, labels.BOTTLES_TWICE)
    return parsed


def _read_entry(row: dict[str, str], fields: FieldReader, max_per_row: int) -> ConsumptionDetails | None:
    """Returns the row's entry of the diary; None if it is the row of a lot. Raises RowError."""
    if not row["Consumed on"]:
        return None
    on = fields.read_date("Consumed on", row["Consumed on"])
    if on is None:
        raise RowError(labels.NOT_A_DATE.format(cell=cells.quote(row["Consumed on"])))
    quantity = cells.parse_quantity(row["Consumed"], max_quantity=max_per_row)
    how = row["Consumed how"].lower()
    if not quantity or how not in HOW:
        raise RowError(labels.CONSUMPTION_INCOMPLETE)
    rating = fields.read_field("Rating", cells.parse_rating, row["Rating"], default=None)
    return ConsumptionDetails(quantity, on, how, rating, fields.read_text("Note", "note", row["Note"]))


def _add_entry(parsed: ParsedFile, lots: dict[str, Lot], lot: Lot, entry: ConsumptionDetails) -> None:
    """Adds an entry to its lot. If that is not in the file, `lot` takes its place."""
    known = lots.get(lot.keys[0])
    if known is None:
        lots[lot.keys[0]] = known = lot
        parsed.lots.append(lot)
    known.entries.append(entry)


def _read_lot(row: dict[str, str], fields: FieldReader, max_per_row: int) -> Lot:
    """Reads the bottles of a row. Raises RowError if the row has no key, name or quantity."""

    def text(column: str) -> str:
        return fields.read_text(column, COLUMNS[column], row[column])

    keys = [_unescape_key(key) for key in row[KEYS].split()]
    if not keys:
        raise RowError(labels.COLUMN_EMPTY.format(column=KEYS))
    name = cells.parse_name(row["Name"])
    if not name:
        raise RowError(labels.NAME_MISSING)
    if not row["Quantity"]:
        raise RowError(labels.QUANTITY_MISSING)
    quantity = cells.parse_quantity(row["Quantity"], max_quantity=max_per_row)
    on_order = cells.parse_quantity(row["On order"] or "0", max_quantity=max_per_row)
    read_field, read_price = fields.read_field, fields.read_price
    details = BottleDetails(
        name,
        text("Producer"),
        *read_field("Vintage", cells.parse_vintage, row["Vintage"], default=cells.NO_VINTAGE),
        read_field("Size ml", _parse_size, row["Size ml"], default=BOTTLE_ML),
        read_field("Colour", _parse_colour, row["Colour"], default=""),
        text("Country"),
        text("Region"),
        *read_price("Paid, Paid currency", row["Paid"], row["Paid currency"]),
        fields.read_date("Purchased on", row["Purchased on"]),
        text("Store"),
        text("Location"),
        text("Bin"),
        *read_field(
            "Drink from, Drink until",
            cells.parse_drink_window,
            row["Drink from"],
            row["Drink until"],
            default=cells.NO_WINDOW,
        ),
        text("Note"),
        *read_price("Own value, Own value currency", row["Own value"], row["Own value currency"]),
        source_wine=text("Source wine"),
        wine_id=text("Wine id"),
        rating=read_field("Rating", cells.parse_rating, row["Rating"], default=None),
    )
    return Lot(details, quantity, keys, on_order)


def _parse_size(cell: str) -> int:
    """Reads a number as millilitres."""
    number = cell.removesuffix(".0")
    return cells.parse_size(f"{number}ml" if number.isdecimal() else cell)


def _parse_colour(cell: str) -> str:
    if cell.lower() not in COLOURS:
        raise RowError(labels.UNKNOWN_COLOUR.format(cell=cells.quote(cell)))
    return cell.lower()
