"""Names the filters, orders and columns of a cellar's lists."""

from __future__ import annotations

from collections.abc import Sequence

from pricing.models import Wine
from pricing.names.bottle_sizes import format_size
from winecellar.cellars.bottles.bottle_list import DrinkWindowState, HeldBottles, drink_window_state
from winecellar.cellars.lists.filters import UNKNOWN, read_size
from winecellar.cellars.note_fields import format_rating
from winecellar.cellars.notes.selectors import OwnRating

SHOWN = {
    "ready": "Ready to drink",
    "overdue": "Overdue",
    "by-shops": "Valued at shop prices",
    "by-estimate": "Valued at your estimate",
    "by-file": "Valued by your file",
    "by-price-paid": "Valued at the price paid",
    "unvalued": "Without a price",
    "unlinked": "Not matched to a wine",
}
RATINGS = {
    "95": "At least 95 points",
    "90": "At least 90 points or 4.5 stars",
    "85": "At least 85 points",
    "80": "At least 80 points or 4 stars",
    "under-80": "Under 80 points or 4 stars",
    "under-60": "Under 60 points or 3 stars",
    "none": "Not rated",
}
STOCK_SORTS = {
    "": "Name, A to Z",
    "-name": "Name, Z to A",
    "vintage": "Oldest first",
    "-vintage": "Youngest first",
    "quantity": "Most bottles first",
    "-quantity": "Fewest bottles first",
    "location": "Location, A to Z",
    "-location": "Location, Z to A",
    "drink": "Drink soonest first",
    "-drink": "Drink latest first",
    "rating": "Highest rating first",
    "-rating": "Lowest rating first",
    "value": "Highest value first",
    "-value": "Lowest value first",
}
# The headings of the table, by the value of `sort`.
COLUMNS = {
    "name": "Wine",
    "vintage": "Vintage",
    "quantity": "Bottles",
    "location": "Location",
    "drink": "Window",
    "rating": "Rating",
    "value": "Value",
}
DIARY_SORTS = {"": "Date", "rating": "Rating", "name": "Name", "vintage": "Vintage"}
SORTED_BY = "Order: {order}"
OTHER = "Other"


def name_value(aspect: str, value: str) -> str:
    """Returns “Rosé” for the colour “rose”, and “Magnum” for the size “1500”."""
    if aspect == "colour":
        return dict(Wine.Colour.choices).get(value, value)
    if aspect == "size" and (size_ml := read_size(value)):
        return format_size(size_ml)
    return value


def describe_choice(aspect: str, value: str) -> str:
    return f"Unknown {aspect}" if value == UNKNOWN else name_value(aspect, value)


def describe_exclusion(aspect: str, values: Sequence[str]) -> str:
    names = ", ".join(name_value(aspect, value) for value in values)
    return f"All {aspect}s except {names}"


def describe_rating(rating: OwnRating | None, vintage_label: str) -> tuple[str, str]:
    """Returns “92/100”, and beside another vintage also “for the 2016”."""
    if rating is None:
        return "", ""
    is_of_other = rating.vintage_label not in {vintage_label, ""}
    remark = f"for the {rating.vintage_label}" if is_of_other else ""
    return format_rating(rating.points, in_stars=rating.in_stars), remark


def format_years(bottles: HeldBottles) -> str:
    """Returns a drinking window as “2020–2030”, “from 2020” or “by 2030”."""
    if bottles.drink_from and bottles.drink_until:
        return f"{bottles.drink_from}–{bottles.drink_until}"
    if bottles.drink_from:
        return f"from {bottles.drink_from}"
    return f"by {bottles.drink_until}" if bottles.drink_until else ""


def describe_urgency(bottles: HeldBottles, year: int) -> str:
    """Returns “this year” or “overdue”, and "" if there is no hurry. A suggestion never calls a wine too old."""
    state = drink_window_state(bottles, year)
    if state is DrinkWindowState.PAST:
        return "drink soon" if bottles.is_suggested else "overdue"
    return "this year" if state is DrinkWindowState.LAST_YEAR else ""
