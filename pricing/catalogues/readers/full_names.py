"""Completes the producer and the name of each row from the other columns of its table. Pure.

A cuvée always belongs to the name. A brand, grape, appellation or style only does if the name needs it: “Cloudy Bay”
needs its grape, and “Château Talbot” does not.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import lru_cache
from zlib import crc32

from pricing.catalogues.readers.columns import NAME_DETAILS, PRODUCER_KINDS
from pricing.catalogues.readers.duplicates import DigestMap
from pricing.catalogues.readers.options import ColumnKind
from pricing.catalogues.readers.scanned_sheet import ScannedSheet
from pricing.names.famous_wines import find_appellation
from pricing.names.vocabulary import WordKind, list_terms, read_terms, spell_words
from pricing.names.wine_names import read_wine
from pricing.tables.as_above import ProducerAbove
from pricing.tables.columns import Column
from pricing.tables.kinds import is_text
from pricing.tables.sheets import Row, Sheet
from pricing.text import fold

MAX_DETAIL_LENGTH = 60
USUAL_SWEETNESS = frozenset({"dry", "brut"})  # most names leave these out
_SEVERAL = re.compile(r"[,;/&+%]| (?:and|und|et) ")  # a blend, which changes with the vintage
_PLAIN_KINDS = frozenset(
    {
        WordKind.TIER,
        WordKind.CLASS,
        WordKind.COLOUR,
        WordKind.COMMON,
        WordKind.OPTIONAL,
        WordKind.FILLER,
        WordKind.PARTICLE,
        WordKind.ESTATE,
    }
)
_PLAIN_WORDS = frozenset(word for text, term in read_terms() if term.kind in _PLAIN_KINDS for word in spell_words(text))


class FullNames:
    """Give it each heading and each row of a sheet in turn."""

    def __init__(self, columns: Sequence[Column], sheet: Sheet, *, title_place: int | None) -> None:
        self._title_place = title_place
        self._producer = next((column for column in columns if column.kind in PRODUCER_KINDS), None)
        self._rests = [column.place for column in columns if column.kind == ColumnKind.TITLE_REST]
        self.details = [column for kind in NAME_DETAILS for column in columns if column.kind == kind]
        self._above = ProducerAbove()
        self._shared: set[tuple[str, int]] = set()  # names that only the cells of a column tell apart, with its place
        if self.details and isinstance(sheet, ScannedSheet):
            self._find_shared_names(sheet)

    def add_heading(self, row: Row) -> None:
        if self._producer:
            self._above.add_heading(row.heading, is_in_column=bool(row.cells[self._producer.place]))

    def read(self, cells: Sequence[str]) -> tuple[str, str]:
        """Returns the producer, and the name with its cuvée."""
        name = "" if self._title_place is None else cells[self._title_place]
        for place in self._rests:
            name = _append(name, cells[place])
        if self._producer is None:
            return "", name
        producer = cells[self._producer.place]
        if self._producer.kind == ColumnKind.PRODUCER_ABOVE:
            producer = self._above.complete(producer, name)
        return producer, name

    def add_details(self, producer: str, name: str, cells: Sequence[str]) -> str:
        for column in self.find_needed(producer, name, cells):
            cell = cells[column.place]
            name = f"{cell} {name}" if column.kind == ColumnKind.BRAND else _append(name, cell)
        return name

    def find_needed(self, producer: str, name: str, cells: Sequence[str]) -> Iterator[Column]:
        """Yields the columns whose cells belong to this name."""
        for column in self.details:
            cell = cells[column.place]
            if not name or not _is_detail(cell):
                continue
            is_shared = bool(self._shared) and (_key(producer, name), column.place) in self._shared
            if (is_shared or _is_missing(column.kind, cell, producer, name)) and not _has(f"{producer} {name}", cell):
                yield column

    def read_all(self, sheet: ScannedSheet) -> Iterator[tuple[str, str, list[str]]]:
        """Yields the producer, the name and the cells of each row. Afterwards, rows begin at the top again."""
        for row in sheet.read_again():
            if row.heading:
                self.add_heading(row)
            elif not row.error:
                yield (*self.read(row.cells), row.cells)
        self._above = ProducerAbove()

    def _find_shared_names(self, sheet: ScannedSheet) -> None:
        first_cells = DigestMap()
        places = [column.place for column in self.details]
        for producer, name, cells in self.read_all(sheet):
            key = _key(producer, name)
            for place in places:
                if _is_detail(cells[place]):
                    digest = _digest(cells[place])
                    if first_cells.add(f"{place} {key}", digest) not in (None, digest):
                        self._shared.add((key, place))


def find_completing_places(columns: Sequence[Column], sheet: ScannedSheet) -> set[int]:
    """Returns the places of the columns of NAME_DETAILS that add to some name."""
    title_place = next((column.place for column in columns if column.kind == ColumnKind.TITLE), None)
    names = FullNames(columns, sheet, title_place=title_place)
    places: set[int] = set()
    for producer, name, cells in names.read_all(sheet):
        places.update(column.place for column in names.find_needed(producer, name, cells))
        if len(places) == len(names.details):
            break
    return places


def _append(name: str, part: str) -> str:
    return name if _has(name, part) else f"{name} {part}".lstrip()


def _has(name: str, part: str) -> bool:
    return fold(part) in fold(name)


@lru_cache(maxsize=5_000)
def _digest(cell: str) -> bytes:
    return crc32(fold(cell).encode()).to_bytes(4)


def _key(producer: str, name: str) -> str:
    return f"{producer}\x1f{name}".casefold()


@lru_cache(maxsize=5_000)
def _is_detail(cell: str) -> bool:
    return len(cell) <= MAX_DETAIL_LENGTH and (is_text(cell) or bool(list_terms(cell))) and not _SEVERAL.search(cell)


def _is_missing(kind: str, cell: str, producer: str, name: str) -> bool:
    """Returns whether a name needs a cell although no other row has the same name."""
    if kind == ColumnKind.STYLE:
        styles = _find_styles(cell)
        return bool(styles and styles - _find_styles(name))
    if kind == ColumnKind.BRAND:
        wine = read_wine(name)
        return not wine.words - wine.common  # “Chardonnay”
    return _says_only_producer(name, producer)


@lru_cache(maxsize=5_000)
def _find_styles(text: str) -> frozenset[str]:
    """Returns the words that make it another wine: “Auslese”, “Reserva” or “Demi-Sec”."""
    styles = {term.value for term in list_terms(text) if term.kind in (WordKind.TIER, WordKind.SWEETNESS)}
    return frozenset(styles - USUAL_SWEETNESS)


def _says_only_producer(name: str, producer: str) -> bool:
    """Returns True for “Reserve”, or “Cloudy Bay” by Cloudy Bay. A château's name is that of its wine."""
    of_producer = _find_own_words(producer)
    if any(not _find_own_words(word) <= of_producer for word in name.split()):
        return False
    if "chateau" in fold(f"{producer} {name}"):
        return False
    return find_appellation(read_wine(name)) is None


@lru_cache(maxsize=20_000)
def _find_own_words(text: str) -> frozenset[str]:
    return frozenset(word for word in spell_words(text) if word.isalpha()) - _PLAIN_WORDS
