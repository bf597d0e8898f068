"""Keeps a member's file apart from the bottles that others have added to a shared cellar. Pure.

Two people may own the same wine, so only a key shows that a file lists another member's bottles. For the rest we ask.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterator, Sequence

from winecellar.cellars.bottles.keys import normalize_key
from winecellar.cellars.importing.compare.pairs import FindWines, HeldRow, name_of, source_of
from winecellar.cellars.importing.parsed_rows import FileNote, Lot, ParsedFile
from winecellar.cellars.note_fields import WINE_FIELDS, NoteDetails, is_same_text, make_content_key


def select_compared(parsed: ParsedFile, rows: Sequence[HeldRow]) -> Sequence[HeldRow]:
    """Returns the user's own rows, those whose keys the file has, and those that were split off from these."""
    others = [row for row in rows if not row.is_own]
    if not others:
        return rows
    keys = set(map(normalize_key, _list_keys(parsed)))
    listed = {_origin(row) for row in others if not keys.isdisjoint(map(normalize_key, row.keys))}
    return [row for row in rows if row.is_own or _origin(row) in listed]


def _list_keys(parsed: ParsedFile) -> Iterator[str]:
    for lot in parsed.lots:
        yield from lot.keys
    for consumed in parsed.consumed:
        if consumed.bottle_key:  # otherwise its key is only its wine and day
            yield from (consumed.bottle_key, consumed.key)


def _origin(row: HeldRow) -> Hashable:
    return (row.imported_by, name_of(row.listed_as)) if row.imported_by else row.id


def list_notes_beside(rows: Sequence[HeldRow]) -> Iterator[FileNote]:
    """Yields what the file says about paired bottles on which another member has written, as notes of their own.

    Our export is left out: its words are that member's, even if they have changed them since.
    """
    for row in rows:
        if not row.has_others_note:
            continue
        for pair in row.pairs.values():
            listed = pair.lot.details
            has_other_text = listed.note and not is_same_text(listed.note, row.details.note)
            says_more = has_other_text or listed.rating not in (None, row.details.rating)
            if says_more and not pair.lot.is_exported:
                wine = {name: getattr(row.details, name) for name in WINE_FIELDS}
                note = NoteDetails(**wine, rating=listed.rating, note=listed.note)
                yield FileNote(note._replace(source_key=make_content_key(note)), alias="")


def count_common_wines(new: Sequence[Lot], rows: Sequence[HeldRow], find_wines: FindWines) -> Counter[int | None]:
    """Returns how many wines of the new lots each other member has added too, by `added_by`."""
    others = [row for row in rows if not row.is_own]
    if not others:
        return Counter()
    names = {name_of(lot.details) for lot in new}
    sources = {source_of(lot.details) for lot in new} - {""}
    wine_of = find_wines(new)
    wine_ids = {wine_of(lot.details) for lot in new} - {""}
    common = {
        (row.added_by, name_of(row.listed_as))
        for row in others
        if name_of(row.listed_as) in names or source_of(row.listed_as) in sources or row.details.wine_id in wine_ids
    }
    return Counter(added_by for added_by, _ in common)
