"""Reads CellarTracker's exports: the tables Inventory, List, Bottles, Purchase, Pending, Consumed and Notes. Pure.

Tables come from its web query (tabs, UTF-8) or from a browser (CSV, often Windows-1252), with the same columns. Vintage
1001 means NV; 9999, Unknown and (n/a) mean that a field is empty; a price of 0 was not recorded; dates have the month
first. The number of a consumed bottle (iConsumed) is the barcode that it had in the cellar.
"""

from __future__ import annotations

import html
from collections import Counter
from collections.abc import Callable
from decimal import Decimal
from functools import lru_cache
from operator import itemgetter
from typing import NamedTuple

from pricing.listings.bottle_sizes import BOTTLE_ML, Packing
from winecellar.cellars import labels
from winecellar.cellars.files import cells, date_cells, price_cells
from winecellar.cellars.files.cells import EMPTY_WORDS, RowError, parse_quantity
from winecellar.cellars.files.csv_table import CsvTable, UnreadableCellarFileError
from winecellar.cellars.files.field_reader import FieldReader
from winecellar.cellars.files.parsed_rows import BottleDetails, Consumed, ConsumptionDetails, ParsedFile, normalize_key

INVENTORY, LIST, BOTTLES, PURCHASE = "Inventory", "List", "Bottles", "Purchase"
CONSUMED, NOTES = "Consumed", "Notes"
# The first of these columns that a header has identifies the table.
MARKS = {
    "iConsumed": CONSUMED,
    "TastingDate": NOTES,
    "BottleState": BOTTLES,
    "iPurchase": PURCHASE,
    "Barcode": INVENTORY,
    "Pending": LIST,
}
REQUIRED = {
    INVENTORY: ("iWine", "Wine", "Vintage", "Size", "Location"),
    LIST: ("iWine", "Wine", "Vintage", "Size", "Quantity"),
    BOTTLES: ("iWine", "Wine", "Vintage", "BottleSize"),
    PURCHASE: ("iWine", "Wine", "Vintage", "Size", "Remaining", "Delivered"),
    CONSUMED: ("iWine", "Wine", "Vintage", "Consumed"),
    NOTES: ("iWine", "Wine", "Vintage"),
}
PRICES = ("Price", "NativePrice", "BottleCost", "Valuation", "Value", "MyValue", "CTValue")
DATES = ("PurchaseDate", "DeliveryDate", "Consumed", "ConsumptionDate", "TastingDate")
COLOURS = {"red": "red", "white": "white", "rosé": "rose", "rose": "rose", "orange": "white"}
STYLES = {"sparkling": "sparkling", "fortified": "fortified", "sweet": "sweet", "dessert": "sweet"}
# How bottles were consumed, by a word of ShortType. All others were drunk.
HOW = {
    **{"gave": "given", "gift": "given", "donated": "given", "sold": "sold", "traded": "sold"},
    **dict.fromkeys(("spoiled", "corked", "broken", "missing", "lost", "stolen", "dumped"), "lost"),
}
IN_CELLAR, PENDING = "1", "-1"  # of the column BottleState
ONE_BOTTLE = Packing(1, BOTTLE_ML)
Price = tuple[Decimal | None, str]


class _Row(NamedTuple):
    """The columns that we read, by CellarTracker's names; "" where a table lacks one."""

    iWine: str  # noqa: N815
    Wine: str
    Vintage: str
    Size: str
    BottleSize: str
    Producer: str
    Type: str
    Country: str
    Region: str
    Appellation: str
    Locale: str
    Location: str
    Bin: str
    StoreName: str
    Store: str
    PurchaseDate: str
    DeliveryDate: str
    BeginConsume: str
    EndConsume: str
    BottleNote: str
    PurchaseNote: str
    MY: str
    UPC: str
    Barcode: str
    iPurchase: str  # noqa: N815
    BottleState: str
    Quantity: str
    Pending: str
    Remaining: str
    Delivered: str
    Price: str
    Currency: str
    NativePrice: str
    NativePriceCurrency: str
    BottleCost: str
    BottleCostCurrency: str
    MyValue: str
    iConsumed: str  # noqa: N815
    Consumed: str
    ConsumptionDate: str
    ShortType: str
    ConsumptionType: str
    ConsumptionNote: str
    iNote: str  # noqa: N815
    TastingDate: str
    Rating: str
    TastingNotes: str


COLUMNS = frozenset({*_Row._fields, *PRICES, *MARKS})


def read(
    table: CsvTable, parse_amount: price_cells.AmountParser, parse_date: date_cells.DateParser, *, max_per_row: int
) -> ParsedFile:
    """Reads any of the tables. Raises UnreadableCellarFileError if it is unknown or lacks a column."""
    kind = next((name for mark, name in MARKS.items() if mark in table.header), None)
    if kind is None:
        raise UnreadableCellarFileError(labels.TABLE_WITHOUT_BOTTLES)
    if missing := [name for name in REQUIRED[kind] if name not in table.header]:
        raise UnreadableCellarFileError(labels.TABLE_LACKS_COLUMNS.format(columns=", ".join(missing)))
    parsed = ParsedFile(f"CellarTracker {kind}", rows=table.count, has_all=kind == BOTTLES)
    rows = _RowReader(table, kind, FieldReader(parsed, parse_amount, parse_date), max_per_row)
    for row in table.rows():
        if len(row.cells) != len(table.header):
            parsed.reject(row.line, table.describe_width(row))
            continue
        try:
            rows.read(row.line, row.cells)
        except RowError as error:
            parsed.reject(row.line, table.describe_width(row) if row.missing else str(error))
    return parsed


class _RowReader:
    """Adds the rows of one table to the parsed file. Each table has a method of its own, by its name."""

    def __init__(self, table: CsvTable, kind: str, fields: FieldReader, max_per_row: int) -> None:
        indexes = {name: index for index, name in enumerate(table.header)}
        # Columns that the table lacks are taken from an empty cell that is added to each row.
        self.pick = itemgetter(*(indexes.get(name, len(table.header)) for name in _Row._fields))
        self.has_country = "Country" in indexes
        self.kind = kind
        self.fields = fields
        self.parsed = fields.parsed
        self.max_per_row = max_per_row
        self.add_row: Callable[[_Row], None] = getattr(self, f"_add_{kind.lower()}_row")
        self.counts: Counter[str] = Counter()
        self.barcodes: set[str] = set()

    def read(self, line: int, row: list[str]) -> None:
        """Adds one row to the parsed file. Raises RowError."""
        self.fields.line = line
        self.add_row(_Row._make(self.pick([*row, ""])))

    def _add_inventory_row(self, row: _Row) -> None:
        if not row.Barcode:
            raise RowError(labels.BARCODE_MISSING)
        key = f"inventory:{row.Barcode}"
        if normalize_key(key) in self.barcodes:
            raise RowError(labels.BARCODE_TWICE.format(cell=cells.quote(row.Barcode)))
        is_ordered = row.Location.lower() == "(pending)"
        details, pack = self._details(row, row.Size, self._purchase_price(row))
        self.barcodes.add(normalize_key(key))
        keys = [key] if pack == 1 else [f"{key}/{number}" for number in range(1, pack + 1)]
        self.parsed.add(details, keys, pack, is_ordered=is_ordered)

    def _add_list_row(self, row: _Row) -> None:
        quantity, pending = self._quantity(row.Quantity or "0"), self._quantity(row.Pending or "0")
        if not quantity and not pending:
            return
        own_value = self.fields.read_price("MyValue", row.MyValue, row.Currency)
        paid = self.fields.read_price("Price", row.Price, row.Currency)
        details, pack = self._details(row, row.Size, paid, own_value)
        identity = f"{details.source_wine}|{details.size_ml}"
        self._add(details, identity, quantity * pack)
        self._add(details, identity, pending * pack, is_ordered=True)

    def _add_bottles_row(self, row: _Row) -> None:
        quantity = self._quantity(row.Quantity or "1")
        paid = self.fields.read_price("BottleCost", row.BottleCost, row.BottleCostCurrency)
        details, pack = self._details(row, row.BottleSize, paid)
        if row.BottleState not in {IN_CELLAR, PENDING}:
            self._add_consumed(details, row, "ConsumptionDate", quantity * pack)
            return
        delivered = self.fields.read_date("DeliveryDate", row.DeliveryDate)
        purchase = f"{details.purchased_on}|{delivered or ''}|{details.paid}{details.paid_currency}"
        identity = f"{details.source_wine}|{details.size_ml}|{purchase}"
        self._add(details, identity, quantity * pack, is_ordered=row.BottleState == PENDING)

    def _add_purchase_row(self, row: _Row) -> None:
        remaining = self._quantity(row.Remaining)
        bought = self._quantity(row.Quantity or str(remaining))
        details, pack = self._details(row, row.Size, self._purchase_price(row))
        is_ordered = row.Delivered.lower() == "false"
        self._add(details, row.iPurchase, remaining * pack, is_ordered=is_ordered)
        if not is_ordered:
            self.parsed.undated += max(bought - remaining, 0) * pack

    def _add_consumed_row(self, row: _Row) -> None:
        details, pack = self._details(row, row.Size, self._purchase_price(row))
        self._add_consumed(details, row, "Consumed", pack, f"inventory:{row.iConsumed}")

    def _add_notes_row(self, row: _Row) -> None:
        details, _ = self._details(row, row.Size or "750ml", price_cells.NO_PRICE)
        self._add_consumed(details, row, "TastingDate", 1)

    def _add(self, details: BottleDetails, identity: str, quantity: int, *, is_ordered: bool = False) -> None:
        """Adds bottles of a table without barcodes. Those with the same identity are numbered throughout the file."""
        if not quantity:
            return
        first = self.counts[identity] + 1
        self.counts[identity] += quantity
        prefix = f"{self.kind.lower()}:{identity}"
        keys = [f"{prefix}#{number}" for number in range(first, first + quantity)]
        self.parsed.add(details, keys, quantity, is_ordered=is_ordered)

    def _add_consumed(
        self, details: BottleDetails, row: _Row, date_column: str, quantity: int, bottle_key: str = ""
    ) -> None:
        """Adds an entry to the diary, or a tasting note."""
        on = self.fields.read_date(date_column, getattr(row, date_column))
        if on is None:
            self.parsed.undated += quantity
            return
        words = (row.ShortType or row.ConsumptionType).lower().split()
        rating = self.fields.read_field("Rating", cells.parse_rating, row.Rating, default=None)
        note = self.fields.read_text("note", "note", _parse_text(row.TastingNotes or row.ConsumptionNote))
        entry = ConsumptionDetails(
            quantity, on, next((HOW[word] for word in words if word in HOW), "drunk"), rating, note
        )
        identity = row.iConsumed or row.iNote or f"{details.source_wine}|{details.size_ml}|{on}"
        self.counts[identity] += 1
        key = f"consumed:{identity}#{self.counts[identity]}"
        self.parsed.consumed.append(Consumed(details, entry, key, bottle_key, is_tasting=self.kind == NOTES))

    def _quantity(self, cell: str) -> int:
        return parse_quantity(cell, max_quantity=self.max_per_row)

    def _purchase_price(self, row: _Row) -> Price:
        """Returns the price in the currency of the purchase; older files have the owner's currency only."""
        if row.NativePriceCurrency:
            return self.fields.read_price("NativePrice", row.NativePrice, row.NativePriceCurrency)
        return self.fields.read_price("Price", row.Price, row.Currency)

    def _details(
        self, row: _Row, size: str, paid: Price, own_value: Price = price_cells.NO_PRICE
    ) -> tuple[BottleDetails, int]:
        """Returns the details of one bottle, and the number of bottles: 6 for the size `6x750ml`."""
        name = cells.parse_name(cells.parse_text(row.Wine))
        if not name:
            raise RowError(labels.WINE_NAME_MISSING)
        if self.has_country:
            country, region = _parse_place(row.Country, row.Appellation, row.Region)
        else:
            country, region = _parse_locale(row.Locale)
        read_field, read_text = self.fields.read_field, self.fields.read_text
        packing = read_field("Size", _parse_packing, size, default=ONE_BOTTLE)
        if packing.pack > 1:
            paid, own_value = _price_of_one(paid, packing.pack), _price_of_one(own_value, packing.pack)
        details = BottleDetails(
            name,
            read_text("producer", "producer", _parse_text(row.Producer)),
            *read_field("Vintage", _parse_vintage, row.Vintage, default=cells.NO_VINTAGE),
            packing.size_ml,
            _parse_colour(row.Type),
            read_text("country", "country", country),
            read_text("region", "region", region),
            *paid,
            self.fields.read_date("PurchaseDate", row.PurchaseDate),
            read_text("store", "store", _parse_text(row.StoreName or row.Store)),
            read_text("location", "location", "" if row.Location == "(pending)" else _parse_text(row.Location)),
            read_text("bin", "bin", _parse_text(row.Bin)),
            *read_field(
                "BeginConsume, EndConsume",
                _parse_drink_window,
                row.BeginConsume,
                row.EndConsume,
                default=cells.NO_WINDOW,
            ),
            read_text("note", "note", "\n".join(filter(None, map(_parse_text, (row.BottleNote, row.PurchaseNote))))),
            *own_value,
            source_wine=f"ct:{row.iWine.removesuffix('.0')}",
            rating=read_field("MY", cells.parse_rating, row.MY, default=None) if row.MY else None,
            gtin=row.UPC,
        )
        return details, packing.pack


def _price_of_one(price: Price, pack: int) -> Price:
    amount, currency = price
    return ((amount / pack).quantize(price_cells.CENT) or None, currency) if amount else price


# Cached, because a cellar has few vintages, sizes, places and dates, and many bottles.
_parse_text = lru_cache(maxsize=10_000)(lambda cell: html.unescape(cells.parse_text(cell)))
_parse_vintage = lru_cache(maxsize=1_000)(cells.parse_vintage)
_parse_packing = lru_cache(maxsize=1_000)(cells.parse_packing)
_parse_drink_window = lru_cache(maxsize=10_000)(cells.parse_drink_window)


@lru_cache(maxsize=10_000)
def _parse_place(country: str, appellation: str, region: str) -> tuple[str, str]:
    """Returns the country, and a region such as “Pomerol, Bordeaux”: the narrowest first, each once."""
    parts = [part for part in (appellation, region) if part.lower() not in EMPTY_WORDS]
    return cells.parse_text(country), ", ".join(dict.fromkeys(parts))


@lru_cache(maxsize=10_000)
def _parse_locale(locale: str) -> tuple[str, str]:
    """Reads “France, Bordeaux, Médoc, Pauillac”, which has the widest first."""
    country, *regions = (part.strip() for part in locale.split(","))
    return _parse_place(country, regions[-1] if regions else "", regions[0] if regions else "")


@lru_cache(maxsize=1_000)
def _parse_colour(wine_type: str) -> str:
    """Returns sweet for “White - Sweet/Dessert” and rose for “Rosé”; nothing for beer, cider and spirits."""
    wine_type = wine_type.lower()
    style = next((style for word, style in STYLES.items() if word in wine_type), None)
    return style or COLOURS.get(wine_type.split(" ")[0], "")
