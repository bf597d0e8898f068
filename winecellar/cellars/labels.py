"""Holds the cellar's messages, and picks the texts for values and drinking windows. Pure."""

from __future__ import annotations

from datetime import date
from decimal import Decimal

from winecellar.cellars.bottle_list import DrinkWindowState, HeldBottles, drink_window_state
from winecellar.cellars.valuation_rules import SOURCE_GROUPS, Source
from winecellar.cellars.value_changes import ValueChange
from winecellar.cellars.worth import Worth

# Below a value in a table.
SOURCES = {
    Source.OWN: "your estimate",
    Source.OFFER: "lowest shop price",
    Source.LAST_OFFER: "last shop price, {when}",
    Source.IMPORTED: "from your file, {when}",
    Source.PAID: "price you paid",
    Source.NONE: "no price yet",
}
# Beside the current value of a bottle.
SOURCE_SENTENCES = {
    Source.OWN: "This is your own estimate.",
    Source.OFFER: "This is the lowest shop price today.",
    Source.LAST_OFFER: "This is the last shop price, from {when}.",
    Source.IMPORTED: "This is the value in the file that you imported, from {when}. No shop has a newer price.",
    Source.PAID: "This is the price you paid.",
    Source.NONE: "We have no price for this wine yet. Add your own estimate to include it in your cellar’s value.",
}
# Beside the total, after a number of bottles, by the value of `show` that lists them.
VALUED_BY = {
    "by-shops": "at shop prices",
    "by-estimate": "at your own estimate",
    "by-file": "at the value in your file",
    "by-price-paid": "at the price you paid",
    "unvalued": "without a price",
}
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
    "matched": "Newly valued by shops",
    "revalued": "Your estimates and other changes",
}
SHOWN = {
    "ready": "Ready to drink",
    "by-shops": "Valued at shop prices",
    "by-estimate": "Valued at your estimate",
    "by-file": "Valued by your file",
    "by-price-paid": "Valued at the price paid",
    "unvalued": "Without a price",
    "unlinked": "Not matched to a wine",
}
SORTS = {"name": "Name", "vintage": "Vintage", "value": "Value", "drink": "Drink by", "location": "Location"}
UNKNOWN_GROUP = "Unknown"

ADDED = "Added {bottles}."
SAVED = "Saved."
MATCHED = "Matched to {wine}."
MATCH_REMOVED = "Match removed. We won’t match these bottles again unless you choose a wine."
GUESS_DECLINED = "We won’t suggest {wine} for these bottles again."
GUESS_OUTDATED = "This question is no longer open."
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
BOTTLES_CHANGED_MEANWHILE = (
    "Nothing was saved, because these bottles were changed while you were editing. Open them again to see the change."
)
ENTRY_CHANGED_MEANWHILE = "This entry was changed while you were editing. Save again to replace it with yours."
NO_BOTTLES_LEFT = "The last of these bottles has already been taken out."
NOT_ENOUGH_BOTTLES = "You only have {bottles} here."
CELLAR_FULL = "Your cellar can hold {maximum:,} bottles and already has {count:,}."
IMPORTED = "Imported {bottles}."
IMPORT_FINISHED = "The import is finished."
IMPORT_UNDONE = "The import was undone."
IMPORT_PARTLY_UNDONE = "The import was undone, except for bottles you have changed since."
IMPORT_CANCELED = "The import was cancelled."


def format_source(source: Source, seen_on: date | None, day: date) -> str:
    """Returns, for example, “last shop price, 12 days ago”. `day` is that of the valuation."""
    return SOURCES[source].format(when=seen_on and _format_age(seen_on, day))


def describe_source(source: Source, seen_on: date | None, day: date) -> str:
    """Returns a sentence about the current value of a bottle."""
    return SOURCE_SENTENCES[source].format(when=seen_on and _format_age(seen_on, day))


def _format_age(seen_on: date, day: date) -> str:
    days = max((day - seen_on).days, 0)
    if days > 90:
        return f"{seen_on:%b %Y}"
    return {0: "today", 1: "yesterday"}.get(days, f"{days} days ago")


def list_sources(worth: Worth) -> list[tuple[str, int, str]]:
    """Returns what a total rests on: the value of `show`, the number of bottles, and the words after it."""
    counts = {show: sum(worth.by_source[source] for source in sources) for show, sources in SOURCE_GROUPS.items()}
    return [(show, count, VALUED_BY[show]) for show, count in counts.items() if count]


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
UNKNOWN_CURRENCY = "We don’t know the currency {cell}."
CHOOSE_DECIMAL_SEPARATOR = "{problem}. Choose the decimal separator under “File format”. Examples: {examples}."
PRICE_FORMAT_DIFFERS = "{cell} is not a price, or is written differently from the other prices."
NOT_A_PRICE = "{cell} is not a price."
NOT_A_DATE = "{cell} is not a date."
CHOOSE_ENCODING = "Save the file as UTF-8 or Excel, or choose its text encoding under “File format”."
FILE_IS_HTML = "This is a web page, not an export. Sign in to the app first, then export again."
BOTTLES_TWICE = "These bottles are in the file twice."
AMBIGUOUS_DATE = "{cell} can be read in two ways. Choose the date format under “Change columns”."
QUANTITY_MISSING = "No quantity. We assumed one bottle."
CASE_SIZE_MISSING = "The number of bottles in a case is missing."
UNKNOWN_STATUS = "We don’t know the status {cell}. We took these bottles like the others."
TABLE_WITHOUT_BOTTLES = (
    "CellarTracker’s table “{table}” is not a list of your bottles. Export Bottles, and Notes for your ratings and"
    " tasting notes."
)
VIVINO_SCANS = (
    "This is Vivino’s list of the labels you scanned, not your cellar. Upload the file cellar.csv from the same export."
)
TOO_MANY_BOTTLES = "The file has more than the {maximum:,} bottles that a cellar can hold. Check the quantities."
IMPLAUSIBLE_QUANTITIES = (
    "The file has {bottles:,} bottles in {rows:,} rows, which looks like a mistake. Check the quantities."
)
SKIPPED_TOTAL = "{cell} is a total."
SKIPPED_HEADING = "{cell} is a heading."
SKIPPED_SUMMARY = "The row is below your bottles, in a summary."
SKIPPED_PRODUCER = "The row names the producer of the wines below it."
SKIPPED_NUMBERS = "The row has only numbers."
SKIPPED_SCAN = "{cell} was scanned, but is not in your cellar."
SHEET_USES = {
    "cellar": "Bottles in my cellar",
    "ordered": "Bottles on order",
    "consumed": "Bottles I drank",
    "wishes": "A wish list",
    "unused": "Not imported",
}
# What the owner should check before importing.
NO_HEADER = "We found no column names, so we guessed the columns from their cells."
NO_QUANTITY_COLUMN = "We found no column with the number of bottles, so each row counts as one."
COLUMNS_TIED = "Both “{used}” and “{other}” could be “{meaning}”. We used “{used}”."
COLUMN_RESEMBLES = "We didn’t use “{column}”, but it could be “{meaning}”."
QUANTITY_IN_CASES = "We took “{column}” for the number of cases, and prices for those of a case."
AMOUNT_OF_ROW = "We took “{column}” to be for all bottles of a row, not for one."
AMOUNT_OF_BOTTLE = "We took “{column}” to be for one bottle, not for all bottles of a row."
PAID_OR_MARKET = "We took “{column}” for the price you paid, not for the market value."
SUMMARY_ASSUMED = (
    "We took the rows from line {line} for a summary. If they are bottles, enter the last line with bottles."
)
PRODUCER_ABOVE = "Some wines have no producer. We didn’t give them the one written above them."
ROWS_DIFFER = (
    "Lines {first} and {second} differ in “{column}” ({values}), but we took them for the same wine. If they are not,"
    " use that column as part of the name."
)
SHEET_WITHOUT_QUANTITY = "We left out the sheet “{sheet}”, because it has no column with the number of bottles."
CURRENCY_ASSUMED = "Some prices don’t name their currency. We assumed {currency}."
RATING_SCALE = "We took your ratings to be out of {scale}, and converted them to 100."
DIFFERENCES = {
    "fewer": "Remove {bottles} that the file doesn’t have.",
    "fewer on order": "Remove {bottles} on order that the file doesn’t have.",
    "more": "Add {bottles}.",
    "more on order": "Add {bottles} on order.",
    "consumed": "Take out {bottles} on {day}.",
    "arrived": "Mark {bottles} as delivered.",
    "changed": "Change {bottles}: {fields}.",
}
FIELD_CHANGED, FIELD_ADDED = "{field} from {old} to {new}", "{field} to {new}"
FIELDS = {
    **{
        name: name for name in ("name", "producer", "vintage", "location", "bin", "rating", "note", "country", "region")
    },
    **{"size_ml": "size", "paid": "price paid", "purchased_on": "date bought", "store": "shop", "colour": "colour"},
    **{"drink_from": "drinking window", "own_value": "your estimate", "grapes": "grapes"},
}
DOUBTS = {
    "edited": "You have changed these bottles here. The file may be older.",
    "other list": "These bottles may belong to another list.",
    "rejected rows": "They may be in a row with an error.",
    "less exact": "The file may have an average price.",
}
CHOOSE_NAME_COLUMN = "Choose the column with the wine or its producer."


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
