"""Makes the part of an import's report that is about notes."""

from __future__ import annotations

from typing import Any

from django.utils.text import Truncator

from pricing.names.display_names import with_producer
from pricing.regions.dates import format_date
from winecellar.cellars.bottle_names import name_with_vintage
from winecellar.cellars.importing.note_changes import NoteChanges
from winecellar.cellars.importing.preview.sections import NoteCounts
from winecellar.cellars.note_fields import NoteDetails, format_verdict

SHOWN_NOTES = 20
SHOWN_CHARACTERS = 200


def report_notes(changes: NoteChanges) -> NoteCounts:
    new = [*changes.new, *changes.joining.values()]
    return NoteCounts(
        notes=len(new),
        notes_joining=len(changes.joining),
        notes_there=changes.existing,
        notes_different=changes.different,
        notes_marked=len(changes.marked),
        first_notes=[_describe(note) for note in new[:SHOWN_NOTES]],
    )


def _describe(note: NoteDetails) -> dict[str, Any]:
    name = with_producer(note.name, note.producer)
    verdict = format_verdict(note.rating, in_stars=note.in_stars, liked=note.liked, is_flawed=note.is_flawed)
    facts = (verdict, note.on and format_date(note.on))
    return {
        "wine": name_with_vintage(name, note.vintage, non_vintage=note.non_vintage),
        "facts": [fact for fact in facts if fact],
        "text": Truncator(note.note).chars(SHOWN_CHARACTERS),
    }
