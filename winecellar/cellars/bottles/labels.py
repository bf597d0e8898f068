"""Holds the messages about bottles, and picks the text for a drinking window. Pure."""

from __future__ import annotations

from collections.abc import Collection

from winecellar.cellars.bottles.bottle_list import DrinkWindowState, HeldBottles, drink_window_state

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
# On a wine's page, before its years.
DRINK_STATES = {
    DrinkWindowState.EARLY: "Not ready yet",
    DrinkWindowState.NOW: "Ready to drink",
    DrinkWindowState.LAST_YEAR: "Drink this year",
    DrinkWindowState.PAST: "Overdue",
}

ADDED = "Added {bottles}."
SAVED = "Saved."
RECEIVED = "{bottles} added to your cellar."
CONSUMPTION_UNDONE = "The bottles are back in your cellar."
MOVED = "Moved {bottles} to {location}."
MOVED_NOWHERE = "Moved {bottles}."
NOTHING_TO_MOVE = "Tick the bottles that you want to move."
TOO_MANY_TO_MOVE = "You can move up to {maximum} rows at once. Narrow the list with a filter."
ESTIMATE_SAVED = "Saved the estimate for {bottles}."
ESTIMATE_REMOVED = "Removed your estimate for {bottles}."
DELETED = "The bottles were deleted."
BOTTLES_CHANGED_MEANWHILE = (
    "Nothing was saved, because these bottles were changed while you were editing. The form now has that change and "
    "yours. Check it, and save again."
)
BOTTLES_NOW_HAVE = "Saving would replace this: {fields}."
ENTRY_CHANGED_MEANWHILE = (
    "Nothing was saved, because this entry was changed while you were editing. The form now has that change and "
    "yours. Check it, and save again."
)
CORRECT_FIRST = "Correct the first one"
CHECK_CORRECTION = "Your correction is in the form, but isn’t saved yet. Check it, and save."
FORMER_MEMBER = "Former member"
NOTE_OF_OTHER = "Only {name} can change this rating and note."
NO_BOTTLES_LEFT = "The last of these bottles has already been taken out."
NOT_ENOUGH_BOTTLES = "You only have {bottles} here."
NOT_ENOUGH_FOR_ENTRY = "This entry can have up to {bottles}, including those that are left here."
CELLAR_FULL = "Your cellar can hold {maximum:,} bottles and already has {count:,}."
MAX_NAMED_YEARS = 8


def describe_listed_years(years: Collection[int]) -> str:
    """Returns the help for the vintage of new bottles."""
    if not years:
        return ""
    if len(years) > MAX_NAMED_YEARS:
        return f"Enter any year. Shops list {len(years)} vintages from {min(years)} to {max(years)}."
    return f"Enter any year. Shops list {', '.join(map(str, sorted(years)))}."


def format_drink_window(bottle: HeldBottles, year: int) -> str:
    """Returns, for example, “drink by 2030”; "" without a drinking window."""
    state = drink_window_state(bottle, year)
    text = DRINK_BY if state is DrinkWindowState.NOW and bottle.drink_until else DRINK_WINDOWS[state]
    if bottle.is_suggested:
        # A suggestion is only a guess, so it never calls a wine too old.
        text = SUGGESTED.format(window=DRINK_SOON if state is DrinkWindowState.PAST else text)
    return text.format(first=bottle.drink_from, last=bottle.drink_until)


def describe_drink_window(bottle: HeldBottles, year: int) -> tuple[str, str] | None:
    """Returns, for example, “Ready to drink” and “2020 to 2030”; None without a drinking window."""
    state = drink_window_state(bottle, year)
    if state is DrinkWindowState.UNKNOWN:
        return None
    is_only_guessed = bottle.is_suggested and state is DrinkWindowState.PAST
    words = DRINK_SOON.capitalize() if is_only_guessed else DRINK_STATES[state]
    if bottle.drink_from is None:
        return words, f"until {bottle.drink_until}"
    if bottle.drink_until is None:
        return words, f"from {bottle.drink_from}"
    return words, f"{bottle.drink_from} to {bottle.drink_until}"


# For a cell that cannot be read.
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

# For forms.
ENTER_QUANTITY = "Enter the number of bottles."
INVALID_QUANTITY = "Enter a number from {minimum} to {maximum:,}."
INVALID_YEAR = "Enter a year from {first} to {last}."
INVALID_VINTAGE = "Enter a year, or NV for a non-vintage wine."
INVALID_SIZE = "Enter the size of one bottle, such as 75 cl or 1.5 l."
SIZE_NEEDS_UNIT = "Add the unit, such as 75 cl or 50 ml."
INVALID_DATE = "Enter a date, such as 2024-05-17."
ENTER_DATE = "Enter a date."
INVALID_STARS_OR_POINTS = "Enter stars from 1 to 5, or points from 1 to 100."
RATING_NEEDS_SCALE = "Add the scale of your rating, such as 8/10 or 17/20."
RATING_HELP = "Up to 5 stars, such as 4.5, or up to 100 points."
ENTER_NAME = "Enter the name of the wine."
ENTER_LOCATION = "Enter the new location."
BIN_OR_KEEP = "Enter a new bin or keep the current ones, but not both."
YEAR_TOO_LATE = "Enter {last} or an earlier year."
IMPOSSIBLE_DAY = "Enter a date between {first} and today."
YEAR_TOO_EARLY = "Enter {first} or a later year."
SCALING_HELP = "A magnum is valued at twice the price of a standard bottle."
