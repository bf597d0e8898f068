"""Reads rows as notes without bottles: tasting notes, Vivino's history, and those of our own export. Pure."""

from __future__ import annotations

import re

from winecellar.cellars.bottle_fields import BottleDetails
from winecellar.cellars.bottles import cells
from winecellar.cellars.bottles.cells import RowError
from winecellar.cellars.bottles.keys import CONSUMED_KEY
from winecellar.cellars.importing import labels, own_format
from winecellar.cellars.importing.parsed_rows import FileNote
from winecellar.cellars.importing.read.bottle_details import ONE_BOTTLE, DetailsReader
from winecellar.cellars.importing.read.layout import NAMING
from winecellar.cellars.importing.read.price_cells import NO_PRICE
from winecellar.cellars.importing.read.programs import CELLARTRACKER, VIVINO
from winecellar.cellars.importing.read.sheet_cells import Cells
from winecellar.cellars.importing.read.typed_values import TypedValues
from winecellar.cellars.note_fields import MAX_SOURCE_KEY_LENGTH, NoteDetails, make_content_key

DATE_KINDS = ("tasted_on", "consumed_on", "purchased_on")  # a column that is only called “Date” has the last
USED_KINDS = frozenset(
    {
        *(*NAMING, "grapes", "vintage", "colour", "country", "region", "locale"),
        *(*DATE_KINDS, "rating", "in_stars", "tasting_note", "note", "keys", "entry_number", "wine_link"),
        *("liked", "flawed", "checksum"),
    }
)
_VIVINO_MENTION = re.compile(r"@\[[0-9]+\|[0-9]+\|([^\[\]]*)\]")  # @[1|649078|Anna]


class NoteReader:
    """Adds the notes of one sheet to the parsed file. Each gets a key, by which a later import knows it."""

    def __init__(self, fields: DetailsReader, typed: TypedValues) -> None:
        self.fields, self.typed, self.program = fields, typed, fields.program
        self.by_key: dict[str, FileNote] = {}

    def read(self, index: int, row: Cells) -> str:
        """Returns why the row is no note, or "". Raises RowError."""
        name, vintage = self.fields.name(row)
        if not name:
            if self.program is VIVINO and not (row.rating or row.tasting_note or row.note):
                return labels.SKIPPED_UNKNOWN_LABEL
            raise RowError(labels.WINE_NAME_MISSING)
        wine = self.fields.details(
            index, row, name=name, vintage=vintage, size_ml=ONE_BOTTLE.size_ml, paid=NO_PRICE, pack=1
        )
        details = self.typed.check_opinion(row, self._describe(row, wine))
        if not self.typed.is_as_exported(row, details):
            kind = next((kind for kind in DATE_KINDS if getattr(row, kind)), "")
            details = details._replace(on=self.typed.keep_possible(kind, details.on))
        # People also scan labels in shops, so Vivino's date does not say that they tasted the wine.
        was_tasted = row.keys or (details.on and self.program is not VIVINO)
        if not (details.rating or details.note or details.liked is not None or details.is_flawed or was_tasted):
            return labels.SKIPPED_UNRATED.format(cell=cells.quote(name))
        self.fields.parsed.notes.append(self._add_keys(row, details))
        return ""

    def _read_text(self, row: Cells) -> str:
        text = "\n".join(filter(None, map(self.fields.clean, (row.tasting_note, row.note))))
        if self.program is VIVINO:
            text = _VIVINO_MENTION.sub(r"@\1", text)
        return self.fields.shorten("tasting_note", text)

    def _describe(self, row: Cells, wine: BottleDetails) -> NoteDetails:
        days = (self.fields.date(kind, getattr(row, kind)) for kind in DATE_KINDS)
        return NoteDetails(
            name=wine.name,
            producer=wine.producer,
            vintage=wine.vintage,
            non_vintage=wine.non_vintage,
            colour=wine.colour,
            country=wine.country,
            region=wine.region,
            on=next(filter(None, days), None),
            rating=wine.rating,
            in_stars=bool(wine.rating) and self.fields.is_in_stars(row),
            note=self._read_text(row),
            liked=self.fields.yes_or_no("liked", row.liked),
            is_flawed=bool(self.fields.yes_or_no("flawed", row.flawed)),
        )

    def _add_keys(self, row: Cells, details: NoteDetails) -> FileNote:
        """Gives a note the first key that no other has. Without one, it is known by what it says."""
        keys, alias = self._find_keys(row)
        for key in keys:
            note = FileNote(details._replace(source_key=key), alias, row.checksum)
            if len(key) <= MAX_SOURCE_KEY_LENGTH and self.by_key.setdefault(key, note) == note:
                return note
        return FileNote(details._replace(source_key=make_content_key(details)), alias, row.checksum)

    def _find_keys(self, row: Cells) -> tuple[list[str], str]:
        """Returns the keys that the file gives a note, the best first, and its alias."""
        if keys := own_format.split_keys(row.keys):
            return keys, keys[-1]
        if self.program is CELLARTRACKER and row.entry_number:
            # Stored data also has tasting notes as entries of rows without bottles, whose keys have this alias.
            return [f"ct:{cells.parse_id(row.entry_number)}"], f"{CONSUMED_KEY}{row.entry_number}#1"
        if row.wine_link:
            wine_number = row.wine_link.rpartition("/")[2]
            return [f"vivino:{wine_number}@{row.tasted_on}"], ""
        return [], ""
