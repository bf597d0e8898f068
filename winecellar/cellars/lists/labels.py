"""Names the filters and orders of a cellar's lists."""

from __future__ import annotations

from collections.abc import Sequence

from pricing.models import Wine
from pricing.names.bottle_sizes import format_size
from winecellar.cellars.lists.filters import UNKNOWN, read_size
from winecellar.cellars.notes.selectors import WineNote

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
    "": "Name",
    "rating": "Rating",
    "vintage": "Vintage",
    "value": "Value",
    "drink": "Drink by",
    "location": "Location",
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


def describe_rating(note: WineNote | None, vintage_label: str) -> str:
    """Returns “92/100”, or “92/100 for the 2016” beside another vintage."""
    if note is None:
        return ""
    if note.vintage_label in {vintage_label, ""}:
        return note.rating
    return f"{note.rating} for the {note.vintage_label}"
