"""Holds the cellar's messages, and picks the texts for values and drinking windows. Pure."""

from __future__ import annotations

from datetime import date
from decimal import Decimal

from winecellar.cellars.bottle_list import DrinkWindowState, HeldBottles, drink_window_state
from winecellar.cellars.valuation_rules import Source, ValueChange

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
