"""Holds the cellar's messages, and picks the texts for values and drinking windows. Pure."""

from __future__ import annotations

from datetime import date
from decimal import Decimal

from winecellar.cellars.bottle_list import DrinkWindowState, HeldBottles, drink_window_state
from winecellar.cellars.valuation_rules import Source
from winecellar.cellars.value_changes import ValueChange

# Below a value in a table.
SOURCES = {
    Source.OWN: "your estimate",
    Source.OFFER: "lowest shop price",
    Source.PAID: "price you paid",
    Source.NONE: "no price yet",
}
# Beside the current value of a bottle.
SOURCE_SENTENCES = {
    Source.OWN: "This is your own estimate.",
    Source.OFFER: "This is the lowest shop price today.",
    Source.PAID: "This is the price you paid.",
    Source.NONE: "We have no price for this wine yet. Add your own estimate to include it in your cellar’s value.",
}
LAST_PRICE = "last shop price, {when}"
LAST_PRICE_SENTENCE = "This is the last shop price, seen {when}."
DRINK_BY = "drink by {last}"
DRINK_WINDOWS = {
    DrinkWindowState.UNKNOWN: "",
    DrinkWindowState.EARLY: "drink from {first}",
    DrinkWindowState.NOW: "ready to drink",
    DrinkWindowState.LAST_YEAR: "drink this year",
    DrinkWindowState.PAST: "past its drinking window",
}
DRINK_SOON = "drink soon"
SUGGESTED = "{window} (suggested)"
CAUSES = {
    "price": "Prices",
    "rate": "Exchange rate",
    "added": "Bottles added",
    "removed": "Bottles removed",
    "revalued": "Your estimates and other changes",
}
SORTS = {"name": "Name", "vintage": "Vintage", "value": "Value", "drink": "Drink by", "location": "Location"}
UNKNOWN_GROUP = "Unknown"

ADDED = "Added {bottles}."
SAVED = "Saved."
MATCHED = "Matched to {wine}."
MATCH_REMOVED = "Match removed."
CONSUMED = {
    "drunk": "Marked {bottles} as drunk.",
    "given": "Marked {bottles} as given away.",
    "sold": "Marked {bottles} as sold.",
    "lost": "Marked {bottles} as broken, corked or lost.",
}
OPENED = "Opened {wine}."
RECEIVED = "{bottles} added to your cellar."
CONSUMPTION_UNDONE = "The bottles are back in your cellar."
MOVED = "Moved {bottles} to {location}."
MOVED_NOWHERE = "Moved {bottles}."
DELETED = "The bottles were deleted."
NOT_ENOUGH_BOTTLES = "You only have {bottles} here."
CELLAR_FULL = "Your cellar can hold {maximum:,} bottles and already has {count:,}."
IMPORTED = "Imported {bottles}."
IMPORT_UNDONE = "The import was undone."
IMPORT_PARTLY_UNDONE = "The import was undone, except for bottles you have changed since."
IMPORT_CANCELED = "The import was canceled."


def format_source(source: Source, seen_on: date | None, day: date) -> str:
    """Returns, for example, “last shop price, 12 days ago”. `day` is that of the valuation."""
    return LAST_PRICE.format(when=_format_age(seen_on, day)) if seen_on else SOURCES[source]


def describe_source(source: Source, seen_on: date | None, day: date) -> str:
    """Returns a sentence about the current value of a bottle."""
    return LAST_PRICE_SENTENCE.format(when=_format_age(seen_on, day)) if seen_on else SOURCE_SENTENCES[source]


def _format_age(seen_on: date, day: date) -> str:
    days = (day - seen_on).days
    return {0: "today", 1: "yesterday"}.get(days, f"{days} days ago")


def format_drink_window(bottle: HeldBottles, year: int) -> str:
    """Returns, for example, “drink by 2030”; "" without a drinking window."""
    state = drink_window_state(bottle, year)
    text = DRINK_BY if state is DrinkWindowState.NOW and bottle.drink_until else DRINK_WINDOWS[state]
    if bottle.is_suggested:
        # A suggestion is only a guess, so it never calls a wine too old.
        text = SUGGESTED.format(window=DRINK_SOON if state is DrinkWindowState.PAST else text)
    return text.format(first=bottle.drink_from, last=bottle.drink_until)


def list_causes(change: ValueChange) -> list[tuple[str, str, Decimal]]:
    """Returns the causes that changed the value, with their label and amount, the largest first."""
    amounts = [(cause, label, change.amount(cause)) for cause, label in CAUSES.items()]
    return sorted((row for row in amounts if row[2]), key=lambda row: -abs(row[2]))


# --- Imported files -----------------------------------------------------------------------------------------------

FILE_OVERFILLS_CELLAR = "Your cellar can hold {maximum:,} bottles. It has {count:,}, and the file would add {added:,}."
TABLE_WITHOUT_BOTTLES = (
    "This CellarTracker table has no bottles. Export Bottles, and Notes for your ratings and tasting notes."
)
TABLE_LACKS_COLUMNS = "Missing columns: {columns}. Export the table again with all columns."
BARCODE_MISSING = "The barcode is missing."
BARCODE_TWICE = "The barcode {cell} is in the file twice."
WINE_NAME_MISSING = "The name of the wine is missing."
TEXT_SHORTENED = "The text was too long, so we shortened it."
NAME_TOO_LONG = "The name has more than {maximum} characters."
NOT_A_VINTAGE = "{cell} is not a vintage. Enter a year or NV, or leave the cell empty."
SIZE_IS_PACK = "{cell} is a pack. Enter the size of one bottle and the number of bottles."
SIZE_MISSING = "No bottle size. We assumed 75 cl."
UNKNOWN_SIZE = "{cell} is not a bottle size we know. We assumed 75 cl."
NOT_A_QUANTITY = "The quantity {cell} is not a whole number."
QUANTITY_TOO_HIGH = "The quantity {quantity:,} looks like a mistake. A row can have up to {maximum:,} bottles."
WINDOW_REVERSED = "The drinking window ends in {last}, before it starts in {first}."
NOT_A_YEAR = "{cell} is not a year."
NOT_A_RATING = "{cell} is not a rating out of {maximum}."
PRICE_OUT_OF_RANGE = "The price {cell} is not between 0.01 and {maximum:,}."
CURRENCY_MISSING = "The price {cell} has no currency."
UNKNOWN_CURRENCY = "We don’t know the currency {cell}."
CHOOSE_DECIMAL_SEPARATOR = "{problem}. Choose the decimal separator under “File format”. Examples: {examples}."
PRICE_FORMAT_DIFFERS = "{cell} is not a price, or is written differently from the other prices."
NOT_A_PRICE = "{cell} is not a price."
NOT_A_DATE = "{cell} is not a date."
AMBIGUOUS_DATE = "{cell} can be read in two ways. Choose the date format and upload the file again."
WRONG_CELL_COUNT = "This row has the wrong number of cells: {found} instead of {expected}."
NO_COLUMNS = "We found no columns in the first line. Export the table as CSV or tab-delimited text."
QUOTE_NOT_CLOSED = "The file is incomplete: a quotation mark is never closed. Export it again."
CHOOSE_ENCODING = "{problem}. Save the file as CSV or Excel, or choose its text encoding under “File format”."
FILE_IS_HTML = "This is a web page, not an export. Sign in to CellarTracker first, then export again."
FILE_IS_XML = "This is an XML file. Export the table again as CSV or tab-delimited text."
FILE_TRUNCATED = "The file is incomplete: it ends in the middle of line {line}. Export it again."
IWINE_MISSING = "The column iWine is missing. Export the table from CellarTracker again with all columns."
UNKNOWN_EXPORT = (
    "This is not a CellarTracker export, or its column names were changed. Export the table again and upload it as it"
    " is."
)
EXPORT_LACKS_COLUMNS = "Missing columns: {columns}. Export your cellar again."
BOTTLES_TWICE = "These bottles are in the file twice."
CONSUMPTION_INCOMPLETE = "The number of consumed bottles, or what happened to them, is missing."
COLUMN_EMPTY = "The column {column} is empty."
NAME_MISSING = "The name is missing."
QUANTITY_MISSING = "The quantity is missing."
UNKNOWN_COLOUR = "{cell} is not a color we know."
TOO_MANY_BOTTLES = "The file has {bottles:,} bottles, but a cellar can hold {maximum:,}. Check the quantities."
IMPLAUSIBLE_QUANTITIES = (
    "The file has {bottles:,} bottles in {rows:,} rows, which looks like a mistake. Check the quantities."
)


# --- Form fields and their errors ---------------------------------------------------------------------------------

ENTER_QUANTITY = "Enter the number of bottles."
INVALID_QUANTITY = "Enter a number from {minimum} to {maximum:,}."
INVALID_YEAR = "Enter a year from {first} to {last}."
INVALID_VINTAGE = "Enter a year, or NV for a non-vintage wine."
INVALID_SIZE = "Enter the size of one bottle, such as 75 cl or 1.5 l."
INVALID_DATE = "Enter a date, such as 2024-05-17."
ENTER_DATE = "Enter a date."
INVALID_RATING = "Enter a number from 1 to {maximum}."
ENTER_NAME = "Enter the name of the wine."
YEAR_TOO_EARLY = "Enter {first} or a later year."
DATE_IN_FUTURE = "Enter today or an earlier date."
HOW_CONSUMED = "What happened?"
SCALING_HELP = "A magnum is valued at twice the price of a standard bottle."
CHOOSE_FILE = "Choose a file."
FILE_EMPTY = "The file is empty."
FILE_TOO_LARGE = "The file is larger than {megabytes} MB. Export fewer columns."
