"""Describes what an edited export would change in the diary."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from django.utils.text import Truncator

from pricing.names.display_names import with_producer
from pricing.regions.dates import format_date
from winecellar.cellars.bottle_names import name_with_vintage, vintage_label
from winecellar.cellars.importing import checksums, labels
from winecellar.cellars.importing.entry_changes import EntryDifference
from winecellar.cellars.importing.preview.note_report import SHOWN_CHARACTERS
from winecellar.cellars.models import Consumption
from winecellar.cellars.note_fields import format_verdict


def describe_entry_difference(difference: EntryDifference) -> dict[str, str]:
    """Returns the same keys as for a difference of bottles."""
    stored = difference.stored
    wine = difference.row.details if difference.row else stored
    assert wine is not None, "an entry names its wine, or its bottles do"
    if stored:
        change = labels.ENTRY_CHANGED.format(fields=_list_changes(stored, difference.values))
        if "quantity" in difference.values:
            change += f" {labels.ENTRY_KEEPS_STOCK}"
    else:
        texts = _format_fields(Consumption(**difference.values))
        fields = (f"{caption} {text}" for caption, text in texts.items() if text)
        change = labels.ENTRY_ADDED.format(fields="; ".join(fields))
    return {
        "id": difference.id,
        "wine": name_with_vintage(with_producer(wine.name, wine.producer), wine.vintage, non_vintage=wine.non_vintage),
        "place": format_date(stored.on) if stored and stored.on else "",
        "change": change,
        "doubt": labels.DOUBTS[difference.doubt] if difference.doubt else "",
    }


def _list_changes(stored: Consumption, values: Mapping[str, Any]) -> str:
    before = {name: getattr(stored, name) for name in (*checksums.ENTRY_FIELDS, *checksums.NOTE_FIELDS)}
    old, new = _format_fields(stored), _format_fields(Consumption(**before | dict(values)))
    changes = []
    for caption, text in new.items():
        if text != old[caption] or caption in values:  # a long note may differ only in what we cut off
            sentence = labels.FIELD_CHANGED if old[caption] else labels.FIELD_ADDED
            changes.append(sentence.format(field=caption, old=old[caption], new=text))
    return "; ".join(changes)


def _format_fields(entry: Consumption) -> dict[str, str]:
    """Returns the text of each field by its caption; "" if it is empty."""
    return {
        "name": _quote(entry.name),
        "producer": _quote(entry.producer),
        "vintage": vintage_label(entry.vintage, non_vintage=entry.non_vintage),
        "colour": _quote(entry.colour),
        "country": _quote(entry.country),
        "region": _quote(entry.region),
        "date": format_date(entry.on) if entry.on else "",
        "bottles": str(entry.quantity),
        "what happened": _quote(entry.get_how_display()),
        "rating": format_verdict(entry.rating, in_stars=entry.in_stars, liked=entry.liked, is_flawed=entry.is_flawed),
        "note": _quote(entry.note),
    }


def _quote(text: str) -> str:
    return text and f"“{Truncator(text).chars(SHOWN_CHARACTERS)}”"
