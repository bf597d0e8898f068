"""Finds the columns that the names of wines are made of, in price lists and wine tables. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from pricing.catalogues.readers.columns.kinds import IDENTIFYING
from pricing.catalogues.readers.columns.scanned_sheet import ScannedSheet
from pricing.catalogues.readers.options import ColumnKind
from pricing.names.name_details import MAX_DETAIL_LENGTH
from pricing.names.vocabulary import WordKind, find_terms, list_terms, spell_words
from pricing.names.wine_names import GRAPES, read_wine
from pricing.tables.as_above import EmptyProducer, find_empty_producer
from pricing.tables.columns import Column, Evidence, most
from pricing.text import is_text

MAX_TYPED_ROWS = 50_000  # a longer list comes from a program, which writes the producer in every row that has one
_WORDS_OF_KIND = {
    ColumnKind.GRAPES: frozenset(GRAPES),
    ColumnKind.STYLE: frozenset({WordKind.TIER, WordKind.SWEETNESS}),
}


def find_name_columns(columns: list[Column], sheet: ScannedSheet) -> list[Column]:
    columns = [_find_detail(column, sheet.values(column.place)) for column in columns]
    columns = use_brand_as_producer(columns)
    if not any(column.kind in IDENTIFYING for column in columns):
        columns = _make_name_of_parts(columns, sheet)
    else:
        columns = _read_empty_producers(columns, sheet, _of_kinds(columns, ColumnKind.TITLE))
    if not any(column.kind in IDENTIFYING for column in columns):
        columns = _guess_name(columns, sheet)
    return columns


def _of_kinds(columns: Sequence[Column], *kinds: str) -> list[Column]:
    return [column for kind in kinds for column in columns if column.kind == kind]


def _find_detail(column: Column, cells: list[str]) -> Column:
    """Gives an unused column a kind if its cells are grapes, or words such as “Spätlese” or “Brut”."""
    for kind, word_kinds in _WORDS_OF_KIND.items():
        if not column.kind and most(cells, lambda cell: _consists_of(cell, word_kinds)):  # noqa: B023  (called now)
            return Column(column.place, column.name, kind, evidence=Evidence.CELLS)
    return column


def _consists_of(cell: str, word_kinds: frozenset[WordKind]) -> bool:
    terms = [term for *_, term in find_terms(spell_words(cell[:MAX_DETAIL_LENGTH]))]
    return bool(terms) and all(term and term.kind in word_kinds for term in terms)


def use_brand_as_producer(columns: list[Column]) -> list[Column]:
    if not _of_kinds(columns, ColumnKind.PRODUCER):
        for brand in _of_kinds(columns, ColumnKind.BRAND):
            columns[brand.place] = replace(brand, kind=ColumnKind.PRODUCER)
    return columns


def _make_name_of_parts(columns: list[Column], sheet: ScannedSheet) -> list[Column]:
    """Makes the name from producer, appellation and cuvée, or else from producer and grape."""
    parts = _of_kinds(columns, ColumnKind.TITLE_REST)
    if _of_kinds(columns, ColumnKind.PRODUCER):
        parts = _of_kinds(columns, ColumnKind.APPELLATION) + parts or _of_kinds(columns, ColumnKind.GRAPES)
        columns = _read_empty_producers(columns, sheet, parts)
        parts = _of_kinds(columns, ColumnKind.PRODUCER) + parts
    for number, part in enumerate(parts):
        columns[part.place] = replace(part, kind=ColumnKind.TITLE_REST if number else ColumnKind.TITLE)
    return columns


def _guess_name(columns: list[Column], sheet: ScannedSheet) -> list[Column]:
    """Guesses the column with the most different texts."""
    texts = {column.place: set(sheet.values(column.place)) for column in columns if not column.kind}
    names = [place for place, cells in texts.items() if most(list(cells), _may_be_name)]
    if names:
        place = max(names, key=lambda place: (len(texts[place]), -place))
        columns[place] = Column(place, columns[place].name, ColumnKind.TITLE, evidence=Evidence.CELLS)
    return columns


def _may_be_name(cell: str) -> bool:
    return is_text(cell) and " " in cell[:40]


def _read_empty_producers(columns: list[Column], sheet: ScannedSheet, names: Sequence[Column]) -> list[Column]:
    """Finds a producer that is written once above its wines. If that is unclear, the column is `tied`."""
    is_from_program = sheet.row_count > MAX_TYPED_ROWS or _of_kinds(columns, ColumnKind.URL)
    if is_from_program or not names:
        return columns
    for producer in _of_kinds(columns, ColumnKind.PRODUCER):
        meaning = find_empty_producer(_producers_and_names(sheet, producer, names))
        if meaning is EmptyProducer.AS_ABOVE:
            columns[producer.place] = replace(producer, kind=ColumnKind.PRODUCER_ABOVE)
        elif meaning is EmptyProducer.UNCLEAR and _lacks_producers(_producers_and_names(sheet, producer, names)):
            columns[producer.place] = replace(producer, resembles=ColumnKind.PRODUCER_ABOVE, tied=True)
    return columns


def _lacks_producers(rows: Iterator[tuple[str, str]]) -> bool:
    return any(name and not producer and not _is_complete(name) for producer, name in rows)


def _is_complete(name: str) -> bool:
    """Returns True for “Rivetto Barolo”, which has a word of its own and a kind of wine, unlike “Geyserville”."""
    wine = read_wine(name[: 2 * MAX_DETAIL_LENGTH])
    has_kind = any(term.kind in (WordKind.PLACE, *GRAPES) for term in list_terms(name))
    first_words = spell_words(name)[:1]
    return has_kind and not (wine.words - wine.common).isdisjoint(first_words)


def _producers_and_names(sheet: ScannedSheet, producer: Column, names: Sequence[Column]) -> Iterator[tuple[str, str]]:
    for row in sheet.read_again():
        if not row.error and (row.cells[producer.place] or not row.heading):
            yield row.cells[producer.place], " ".join(row.cells[name.place] for name in names).strip()
