"""Says what the columns of CellarTracker's exports, of Vivino's history and of our own export mean. Pure.

CellarTracker writes the month first. Its vintage 1001 is NV, and the number of a consumed bottle (iConsumed) is the
barcode that it had in the cellar. Its values are for one bottle, in the `Currency` of the account.
"""

from __future__ import annotations

import html
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field

from winecellar.cellars.bottle_fields import MAX_RATING
from winecellar.cellars.bottles import cells
from winecellar.cellars.importing import own_format
from winecellar.cellars.importing.read.date_cells import MONTH_FIRST
from winecellar.cellars.note_fields import MAX_STARS


@dataclass(frozen=True)
class ExportingProgram:
    """A program whose exports have all headers of one of its `marks`.

    `columns` has the headers of each kind, the best first. Without `marks`, other columns are recognised as in any
    table. `tables` names an export by the first of these columns that it has.
    """

    name: str
    marks: Sequence[Collection[str]] = ()
    columns: Mapping[str, Sequence[str]] = field(default_factory=dict)
    tables: Mapping[str, str] = field(default_factory=dict)
    read_text: Callable[[str], str] = cells.parse_text
    date_order: str = ""
    source_prefix: str = ""
    rating_scale: int = 0


ANY_PROGRAM = ExportingProgram("")
WINECELLAR = ExportingProgram(
    "Winecellar",
    [{own_format.KEYS}],
    {kind: (header,) for header, kind in own_format.COLUMNS.items()},
    read_text=own_format.read_text,
    rating_scale=MAX_RATING,
)
CELLARTRACKER = ExportingProgram(
    "CellarTracker",
    # Its users choose the columns of an export, and often leave out the number of the wine.
    [
        {"iWine"},
        {"Wine", "Locale", "Varietal"},
        {"Wine", "MasterVarietal"},
        {"Wine", "BeginConsume", "EndConsume"},
        {"Wine", "TotalQuantity", "Pending"},
    ],
    {
        "source_wine": ("iWine",),
        "name": ("Wine",),
        "producer": ("Producer",),
        "vintage": ("Vintage",),
        "size": ("Size", "BottleSize"),
        "colour": ("Type", "Color"),
        "variant": ("Category",),  # Dry, Sparkling, Fortified
        "grapes": ("Varietal", "MasterVarietal"),
        "country": ("Country",),
        "region": ("Region",),
        "appellation": ("Appellation",),
        "locale": ("Locale",),
        "gtin": ("UPC", "UPCCode"),
        "bottle_number": ("Barcode", "iConsumed"),
        "purchase_number": ("iPurchase",),
        "entry_number": ("iNote",),
        "quantity": ("Remaining", "Quantity", "TotalQuantity"),
        "bought": ("Quantity",),
        "on_order": ("Pending",),
        "status": ("BottleState",),
        "delivered": ("Delivered",),
        "location": ("Location",),
        "bin": ("Bin",),
        "paid": ("NativePrice", "BottleCost", "Price"),
        "currency": ("NativePriceCurrency", "BottleCostCurrency", "MaxPriceCurrency", "Currency"),
        "purchased_on": ("PurchaseDate",),
        "store": ("StoreName", "Store"),
        "own_value": ("MyValue",),
        "market_value": ("Valuation", "Value", "CTValue", "WBValue"),
        "market_currency": ("Currency",),
        "drink_from": ("BeginConsume",),
        "drink_until": ("EndConsume",),
        "rating": ("Rating", "MY", "PScore"),
        "liked": ("fLikeIt",),
        "flawed": ("Defective",),
        "note": ("BottleNote", "Note", "PurchaseNote"),
        "tasting_note": ("TastingNotes", "ConsumptionNote"),
        "consumed_on": ("ConsumptionDate", "Consumed"),
        "tasted_on": ("TastingDate",),
        "how": ("ShortType", "ConsumptionType"),
        "wished": ("ListName",),
        "target": ("MaxPrice",),
    },
    {
        **{"iConsumed": "Consumed", "TastingDate": "Notes", "BottleState": "Bottles", "iPurchase": "Purchase"},
        **{"Barcode": "Inventory", "Available": "Availability", "ListName": "Tag", "Pending": "List"},
        **{"Publication": "ProReview", "FoodTag": "FoodTags", "PrivateNote": "PrivateNotes"},
    },
    read_text=lambda cell: html.unescape(cells.parse_text(cell)),
    date_order=MONTH_FIRST,
    source_prefix="ct:",
    rating_scale=MAX_RATING,
)
# Its list of scanned labels, of which few are in the cellar.
VIVINO = ExportingProgram(
    "Vivino",
    columns={
        "tasted_on": ("Scan date",),
        "rating": ("Your rating",),
        "tasting_note": ("Your review",),
        "note": ("Personal Note",),
        "wine_link": ("Link to wine",),
    },
    tables={"Scan date": "history"},
    rating_scale=MAX_STARS,
)
TABLES_OF_NOTES = frozenset({"CellarTracker Notes", "Vivino history"})
TABLES_WITHOUT_BOTTLES = frozenset({"Availability", "ProReview", "FoodTags", "PrivateNotes"})


def plain_header(name: str) -> str:
    return "".join(name.split()).replace("_", "").casefold()


def find_program(header: Collection[str]) -> tuple[ExportingProgram, str]:
    """Returns the program that wrote a table, and its name for the table if it has several."""
    names = set(map(plain_header, header))
    program = next((each for each in (WINECELLAR, CELLARTRACKER) if _is_marked(names, each)), ANY_PROGRAM)
    if program is ANY_PROGRAM and not names.isdisjoint(map(plain_header, VIVINO.tables)):
        program = VIVINO
    return program, next((table for mark, table in program.tables.items() if plain_header(mark) in names), "")


def _is_marked(names: set[str], program: ExportingProgram) -> bool:
    return any(names.issuperset(map(plain_header, mark)) for mark in program.marks)
