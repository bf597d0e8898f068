"""Notes without a bottle for the tests."""

from typing import Any

from django.utils import timezone

from tests.helpers.cast import person
from winecellar.cellars.bottles.services import get_or_create_cellar
from winecellar.cellars.models import Bottle, Consumption
from winecellar.cellars.note_fields import NoteDetails
from winecellar.cellars.notes.services import add_notes

MORGON = {"name": "Morgon Côte du Py", "producer": "Jean Foillard"}


def note(text: str, *, by: str = "alice", **fields: Any) -> Consumption:
    """Writes a note, by default on the Morgon."""
    now = timezone.now()
    cellar = get_or_create_cellar(user_id=person(by).pk, now=now)
    return add_notes(cellar=cellar, notes=[NoteDetails(**{**MORGON, **fields}, note=text)], now=now)[0]


def page_of(row: Bottle | Consumption) -> str:
    return f"/cellar/wines/{'bottle' if isinstance(row, Bottle) else 'note'}/{row.pk}"
