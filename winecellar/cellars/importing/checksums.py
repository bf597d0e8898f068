"""Makes the checksums by which an export shows which side has changed a row: the file, the cellar, or both. Pure.

They cover values and not cells, and begin with a letter, so that saving a file in a spreadsheet changes nothing.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterable
from decimal import Decimal
from typing import NamedTuple

from pricing.text import one_line
from winecellar.cellars.bottle_fields import FIELDS, BottleDetails
from winecellar.cellars.importing.parsed_rows import ConsumptionDetails
from winecellar.cellars.note_fields import NoteDetails

NOT_IN_CELLAR = "new"  # for bottles that the cellar for which the file was made does not have
BOTTLE_FIELDS = sorted(name for each in FIELDS.values() if each.caption for name in (each.name, *each.changes_with))
ENTRY_FIELDS = ConsumptionDetails._fields
NOTE_FIELDS = tuple(name for name in NoteDetails._fields if name != "source_key")
_OF_ENTRY = re.compile(r"d([0-9]{1,18})-[0-9a-f]+")


class FileEdit(NamedTuple):
    """The checksums of a row: as it was exported, and as the file has it now."""

    exported: str
    in_file: str


def of_bottles(row_id: int, details: BottleDetails, quantity: int, on_order: int) -> str:
    """Includes the row's ID, since the file says nothing about what has happened to a copy in another cellar."""
    counts = [("id", row_id), ("quantity", quantity), ("on_order", on_order)]
    return "b" + _hash([*counts, *_pick(details, BOTTLE_FIELDS)])


def of_entry(entry_id: int, entry: ConsumptionDetails) -> str:
    return f"d{entry_id}-{_hash(_pick(entry, ENTRY_FIELDS))}"


def of_note(note: NoteDetails) -> str:
    """Needs no ID, since a note without a bottle has a key of its own."""
    return "t" + _hash(_pick(note, NOTE_FIELDS))


def fits(checksum: str, written: ConsumptionDetails | NoteDetails) -> bool:
    """Returns whether a row of the diary is as it was exported."""
    if isinstance(written, NoteDetails):
        return checksum == of_note(written)
    return checksum == of_entry(read_entry_id(checksum) or 0, written)


def read_entry_id(checksum: str) -> int | None:
    """Returns None for any checksum but that of a diary entry."""
    found = _OF_ENTRY.fullmatch(checksum)
    return int(found[1]) if found else None


def _pick(details: object, names: Iterable[str]) -> list[tuple[str, object]]:
    return [(name, getattr(details, name)) for name in names]


def _hash(values: Iterable[tuple[str, object]]) -> str:
    """Leaves out empty values, so that a field of a later release does not change the checksums of earlier files."""
    texts = [f"{name}={text}" for name, value in values if (text := _format(value))]
    return hashlib.blake2s("\n".join(texts).encode(), digest_size=6).hexdigest()


def _format(value: object) -> str:
    if isinstance(value, Decimal):
        return f"{value.normalize():f}"
    return "" if value is None else one_line(str(value))
