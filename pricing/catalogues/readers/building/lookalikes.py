"""Finds rows of a price list that would be one wine, although a column that is not in their names tells them apart.

Pure. Memory grows by a few bytes for each row and column of text.
"""

from __future__ import annotations

from array import array
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple
from zlib import crc32

from pricing.catalogues.readers.building.duplicates import DigestMap
from pricing.catalogues.readers.columns.kinds import FILL_LEVELS, NAME_DETAILS, PHOTOS, SCORES
from pricing.catalogues.readers.rows import RawRow
from pricing.names.listed import read_listing
from pricing.names.products import is_wine
from pricing.names.vocabulary import PLACES, WordKind, find_terms, list_terms, spell_words
from pricing.names.wine_names import GRAPES, read_wine
from pricing.tables.columns import Column, Evidence
from pricing.tables.headers import read_name
from pricing.tables.kinds import split_names
from pricing.tables.sheets import Sheet
from pricing.text import is_text

MAX_PART_LENGTH = 60  # a longer text describes a wine
# Words in the names of columns in which two lots of one wine differ.
ABOUT_THE_LOT = (
    *split_names(
        """id, sku, code, ref, lot, bin, shelf, rack, location, warehouse, store, branch, lager, standort, emplacement,
        condition, zustand, etat, capsule, provenance, date, eta, delivery, shipping, status, sortiment, valikoima,
        packag, packing, verpack, verpak, forpackning, emball, pakkaus, closure, verschluss, forslutning, suljenta,
        price, discount, offer, promo, stock, tax, vat, url, handle, slug"""
    ),
    *PHOTOS,
    *FILL_LEVELS,
    *SCORES,
)
# These are about the lot too, unless nothing else says who has made a “Shiraz”.
MAY_NAME_MAKER = split_names(
    "label, supplier, vendor, importer, seller, leverantor, lieferant, fournisseur, fornitore, proveedor"
)
HAS_WORDS_OF_NAMES = 1  # a bit of a cell's digest. Such cells tell wines apart even at the same price
_WORDS_OF_NAMES = frozenset({*GRAPES, WordKind.TIER, WordKind.SWEETNESS, WordKind.CLASS, WordKind.PLACE})


class Lookalike(NamedTuple):
    """A row with the same wine as an earlier one."""

    title: str
    line: int


class Lookalikes:
    """Give it each row in turn. `by_place` then has an example for each column that tells rows apart."""

    def __init__(self, columns: Sequence[Column], sheet: Sheet) -> None:
        self.places = [column.place for column in columns if _may_be_in_name(column, sheet.values(column.place))]
        self._maker_places = {column.place for column in columns if read_name(column.name).has_word(MAY_NAME_MAKER)}
        self.by_place: dict[int, Lookalike] = {}
        self._first_rows = DigestMap()

    def add(self, row: RawRow, cells: Sequence[str]) -> None:
        gtin, price = crc32(row.gtin.encode()), crc32(row.price.encode())
        own_cells = [_digest(cells[place]) for place in self.places]
        bottling = (row.vintage, row.size, row.pack)
        wine = (row.producer, row.title, *bottling, row.category, row.terms, row.tax, row.lwin, row.wine_id)
        earlier = self._first_rows.add("\x1f".join(wine).casefold(), array("I", [gtin, price, *own_cells]).tobytes())
        if earlier is None:
            return
        first_gtin, first_price, *first_cells = array("I", earlier)
        if row.gtin and gtin == first_gtin:
            return
        pairs = zip(self.places, own_cells, first_cells, strict=True)
        differing = {place: (own | first) & HAS_WORDS_OF_NAMES for place, own, first in pairs if own != first}
        for place in self._maker_places & differing.keys():
            if _names_maker(row):
                del differing[place]
        telling = [place for place, has_words_of_names in differing.items() if has_words_of_names]
        if not telling and price != first_price:
            telling = list(differing)
        if telling and self.by_place.keys().isdisjoint(telling) and _is_wine(row):
            self.by_place[telling[0]] = Lookalike(row.title, row.line)


@lru_cache(maxsize=5_000)
def _digest(cell: str) -> int:
    """Ignores the order of the words, and how a known term is spelled. Its lowest bit is HAS_WORDS_OF_NAMES."""
    words = spell_words(cell[: 2 * MAX_PART_LENGTH])
    parts = {term.value if term else words[start] for start, _, term in find_terms(words)}
    return crc32(" ".join(sorted(parts)).encode()) & ~HAS_WORDS_OF_NAMES | _has_words_of_names(cell)


def _may_be_in_name(column: Column, cells: Sequence[str]) -> bool:
    if column.kind not in ("", *NAME_DETAILS) or column.evidence is Evidence.CHOICE:
        return False
    if read_name(column.name).has_word(ABOUT_THE_LOT) or sum(map(_names_country, cells)) * 2 > len(cells):
        return False
    if len(set(cells)) == 1:  # a mark such as “New”
        return _has_words_of_names(cells[0])
    parts = [cell for cell in cells if len(cell) <= MAX_PART_LENGTH and (is_text(cell) or list_terms(cell))]
    return len(parts) * 2 > len(cells)


def _has_words_of_names(cell: str) -> bool:
    return len(cell) <= MAX_PART_LENGTH and any(term.kind in _WORDS_OF_NAMES for term in list_terms(cell))


def _names_country(cell: str) -> bool:
    terms = list_terms(cell[:MAX_PART_LENGTH])
    return any(term.kind is WordKind.PLACE and PLACES[term.value].kind == "country" for term in terms)


def _names_maker(row: RawRow) -> bool:
    wine = read_wine(row.title[: 2 * MAX_PART_LENGTH])
    return bool(row.producer) or any(word.isalpha() for word in wine.words - wine.common)


def _is_wine(row: RawRow) -> bool:
    return bool(is_wine(read_listing(row.title, size=row.size, vintage=row.vintage, category=row.category)))
