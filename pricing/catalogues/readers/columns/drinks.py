"""Finds the columns of a price list that name kinds of drink, whatever they are called. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

from pricing.catalogues.readers.columns.kinds import SIDE_FIELDS
from pricing.catalogues.readers.options import ColumnKind
from pricing.names.vocabulary import WordKind, list_terms
from pricing.tables.columns import Column, Evidence
from pricing.tables.headers import read_name
from pricing.tables.kinds import COLOUR, is_colour, split_names
from pricing.tables.sheets import Sheet
from pricing.text import fold

MAX_WORDS = 5  # of a kind of drink; a longer text describes it
WINE, OTHER = "wine", "other"
_OF_WINE = frozenset({WordKind.WINE, WordKind.COLOUR, WordKind.STYLE})
_OF_OTHERS = frozenset({WordKind.OTHER_DRINK, WordKind.ACCESSORY})
# Without any wine beside them, only these show kinds of drink. “Cognac” may be a cask, and “Cheese” a pairing.
DEPARTMENTS = split_names("spirits, spirituosen, spiritueux, distillati, destilados, sprit, beer, beers, bier, biere")
NOT_THE_PRODUCT = (*COLOUR.unless, *split_names("supplier, vendor, importer, store, shop, cask, barrel, tax, duty"))


def find_drink_columns(columns: list[Column], sheet: Sheet) -> list[Column]:
    """Makes categories of the columns that tell wine from other drinks, or red from white if no other column does."""
    for column in columns:
        if column.kind in ("", ColumnKind.COLOUR) and not read_name(column.name).has_word(NOT_THE_PRODUCT):
            cells = sheet.values(column.place)
            if _names_other_drinks(cells) or _gives_missing_colours(cells, columns, sheet):
                columns[column.place] = Column(column.place, column.name, ColumnKind.CATEGORY, evidence=Evidence.CELLS)
    return columns


class Categories:
    """Makes the category of each row from its colour, kind and origin."""

    def __init__(self, columns: Sequence[Column]) -> None:
        self.places = [column.place for kind in SIDE_FIELDS for column in columns if column.kind == kind]
        self._kind_places = [column.place for column in columns if column.kind == ColumnKind.CATEGORY]

    def read(self, cells: Sequence[str], *, colour: str) -> str:
        """Returns a row's category, joined from its section's `colour` and its cells.

        The first part decides whether a product is wine, so a drink such as “Gin” comes first.
        """
        parts = [colour, *(cells[place] for place in self.places)]
        for place in self._kind_places:
            if _read_drink(cells[place]) == OTHER:
                parts.remove(cells[place])
                parts.insert(0, cells[place])
                break
        return ", ".join(filter(None, parts))


def _names_other_drinks(cells: Sequence[str]) -> bool:
    """Returns whether a column has kinds of drink, and not only wine."""
    drinks = list(filter(None, map(_read_drink, cells)))
    if OTHER not in drinks or len(drinks) * 2 < len(cells):
        return False
    return WINE in drinks or any(fold(cell) in DEPARTMENTS for cell in set(cells))


def _gives_missing_colours(cells: Sequence[str], columns: Sequence[Column], sheet: Sheet) -> bool:
    if not _has_colours(cells) or any(column.kind == ColumnKind.COLOUR for column in columns):
        return False
    return not any(_has_colours(sheet.values(column.place)) for column in columns if column.kind == ColumnKind.CATEGORY)


def _has_colours(cells: Sequence[str]) -> bool:
    colours = [cell for cell in cells if _read_drink(cell) == WINE and _has_term(cell, WordKind.COLOUR)]
    return len(set(colours)) > 1 and len(colours) * 2 >= len(cells)


def _has_term(cell: str, kind: WordKind) -> bool:
    return any(term.kind is kind for term in list_terms(cell))


@lru_cache(maxsize=5_000)
def _read_drink(cell: str) -> str:
    """Returns WINE, OTHER, or "" for a text that is no kind of drink."""
    if len(cell.split(maxsplit=MAX_WORDS)) > MAX_WORDS or any(map(str.isdigit, cell)):
        return ""
    word_kinds = {term.kind for term in list_terms(cell)}
    if word_kinds & _OF_OTHERS:
        return OTHER
    return WINE if word_kinds & _OF_WINE or is_colour(cell) else ""
