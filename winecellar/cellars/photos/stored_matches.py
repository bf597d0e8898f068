"""Writes and reads the `matches` of a photo: a wine's ID, a bottle's number, or “note:” and a note's number."""

from __future__ import annotations

from winecellar.cellars.my_wines.own_names import BOTTLE, NOTE, Row
from winecellar.cellars.photos.ranking import LabelCandidate

NOTE_PREFIX = f"{NOTE}:"


def write_match(candidate: LabelCandidate) -> str | int:
    return candidate.wine_id or candidate.bottle_id or f"{NOTE_PREFIX}{candidate.note_id}"


def read_row(match: str | int) -> Row | None:
    """Returns the kind and the number of the row that a match names, or None for a wine of the catalogue."""
    if isinstance(match, int):
        return BOTTLE, match
    return (NOTE, int(match.removeprefix(NOTE_PREFIX))) if match.startswith(NOTE_PREFIX) else None
