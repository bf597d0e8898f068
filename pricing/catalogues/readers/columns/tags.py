"""Reads the columns of a price list that describe a wine for search, besides those of its category. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

from pricing.catalogues.readers.options import ColumnKind
from pricing.names.vocabulary import PLACES, Term, WordKind, find_terms, spell_words
from pricing.origins.tags import TagTopic, read_label, write_tags
from pricing.tables.columns import Column, Evidence
from pricing.tables.headers import read_name
from pricing.tables.kinds import split_names
from pricing.tables.sheets import Sheet

MAX_REGION_LENGTH = 40
OTHER_PLACES = split_names(
    """location, warehouse, store, branch, shop, depot, stock, lager, standort, city, state, ship, ships, shipping,
    delivery, supplier, vendor, importer, seller, cask, barrel, finish, glass, bottle, shape, similar, alternative"""
)
_TOPICS: dict[str, TagTopic] = {
    ColumnKind.GRAPES: TagTopic.GRAPES,
    ColumnKind.STYLE: TagTopic.OTHER,
    ColumnKind.SEARCH_TAGS: TagTopic.OTHER,
}


class TagColumns:
    """Also reads columns such as “Tags” or “Origin”. They get no kind, so that we ask if they tell wines apart."""

    def __init__(self, columns: Sequence[Column], sheet: Sheet) -> None:
        self.topics = {column.place: topic for column in columns if (topic := _find_topic(column, sheet))}

    def read(self, cells: Sequence[str]) -> str:
        return write_tags((topic, cells[place]) for place, topic in self.topics.items())


def _find_topic(column: Column, sheet: Sheet) -> TagTopic | None:
    if column.kind or column.evidence is Evidence.CHOICE:
        return _TOPICS.get(column.kind)
    if topic := read_label(column.name):
        return topic
    is_about_wine = not read_name(column.name).has_word(OTHER_PLACES)
    return TagTopic.OTHER if is_about_wine and _has_regions(sheet.values(column.place)) else None


def _has_regions(cells: Sequence[str]) -> bool:
    """Returns whether at least a quarter of the cells are regions, and not all the same one.

    Shops mix regions with departments such as “Whisky”. Countries alone may be those of a supplier.
    """
    regions = [cell for cell in cells if len(cell) <= MAX_REGION_LENGTH and _is_region(cell)]
    return len(set(regions)) > 1 and len(regions) * 4 >= len(cells)


@lru_cache(maxsize=2_000)
def _is_region(cell: str) -> bool:
    match list(find_terms(spell_words(cell))):
        case [(_, _, Term(WordKind.PLACE, name))]:
            return bool(PLACES[name].within)
    return False
