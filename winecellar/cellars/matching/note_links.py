"""Finds the wines of notes without a bottle. Any vintage and size will do, since a note has no price."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import NamedTuple

from pricing.vintages import members_of
from winecellar.cellars.matching.candidates import BottleLabel, NearWines, SoughtBottle


class NoteLink(NamedTuple):
    """`match_keys` are the matcher's keys of the wines that could change the link."""

    wine_id: str | None = None
    match_keys: Sequence[int] = ()


def link_notes(labels: Collection[BottleLabel]) -> dict[BottleLabel, NoteLink]:
    """Returns the wine that a bottle with each label would get, or else one of its family: up to 7 queries."""
    notes = [SoughtBottle(label) for label in labels]
    near = NearWines(notes)
    wine_ids = {note: found.wine_id for note in notes for found in near.list_candidates(note) if found.is_certain}
    families = {note: near.find_family(note) for note in notes if note not in wine_ids}
    member_ids = dict(members_of(set(families.values())).values_list("family_id", "pk"))
    wine_ids |= {note: member_ids[family] for note, family in families.items() if family in member_ids}
    return {note.label: NoteLink(wine_ids.get(note), note.keys) for note in notes}
