"""Describes a household's wine in a line, for lists."""

from __future__ import annotations

from django.utils.text import Truncator

from winecellar.cellars.my_wines.selectors import WineRecord
from winecellar.cellars.notes.selectors import WineNote
from winecellar.templatetags.cellar import bottle_count

MAX_SUMMARY_LENGTH = 160
MAX_NAMED_YEARS = 5
IN_CELLAR = "{bottles} in your cellar"
ON_ORDER = "{bottles} on the way"
NONE_IN_CELLAR = "None in your cellar"


def describe_held(record: WineRecord) -> str:
    """Returns, for example, “5 bottles in your cellar: 2005, 2010”."""
    if record.quantity:
        held = IN_CELLAR.format(bottles=bottle_count(record.quantity))
        years = dict.fromkeys(bottle.vintage_label for bottle in record.bottles if bottle.quantity)
        return held if "" in years or len(years) > MAX_NAMED_YEARS else f"{held}: {', '.join(years)}"
    if record.on_order:
        return ON_ORDER.format(bottles=bottle_count(record.on_order))
    return NONE_IN_CELLAR


def summarise_note(note: WineNote) -> str:
    """Returns, for example, “Sam · 2020 · 2 stars · Do not buy again”."""
    text = Truncator(" ".join(note.text.split())).chars(MAX_SUMMARY_LENGTH)
    return " · ".join(filter(None, (note.author, note.vintage_label, note.verdict, text)))
