"""Holds the messages about notes."""

from pricing.names.bottle_sizes import format_size
from winecellar.cellars.models import Bottle, Consumption
from winecellar.templatetags.cellar import bottle_count

TOO_MANY_NOTES = "Your diary can hold {maximum:,} entries and already has {count:,}."
NOTE_SAVED = "Your note was saved."
OTHER_BOTTLES = "We can’t change which bottles this note is about. Put its bottles back, or click “Drink”."
NOTE_DELETED = "The note was deleted."
ONLY_AUTHOR_DELETES = "Only {name} can delete this note."
CONSUMED = {
    "drunk": "Marked {bottles} as drunk.",
    "given": "Marked {bottles} as given away.",
    "sold": "Marked {bottles} as sold.",
    "lost": "Marked {bottles} as broken, corked or lost.",
}

# For the form.
TAKE_OUT = "Take bottles out"
TAKE_NONE = "No, only write a note"
BOTTLES_GONE = "These bottles are no longer in your cellar. Choose others, or only write a note."
HOW_CONSUMED = "What happened?"


def describe_row(bottle: Bottle) -> str:
    """Returns, for example, “2016 · 75 cl · Garage · 6 left”."""
    parts = (bottle.vintage_label, format_size(bottle.size_ml), bottle.place, f"{bottle.quantity} left")
    return " · ".join(filter(None, parts))


def confirm_entry(entry: Consumption) -> str:
    return CONSUMED[entry.how].format(bottles=bottle_count(entry.quantity)) if entry.bottle_id else NOTE_SAVED
