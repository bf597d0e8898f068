"""Completes the producer and the name of each row from its other cells. Pure.

A cuvée always belongs to the name. For a brand, grape, appellation or style, pricing/names/name_details.py decides.
"""

from __future__ import annotations

from collections.abc import Sequence

from pricing.catalogues.readers.columns.kinds import NAME_DETAILS, PRODUCER_KINDS
from pricing.catalogues.readers.options import ColumnKind
from pricing.names.name_details import MAX_DETAIL_LENGTH, add_detail, has_part
from pricing.names.vocabulary import WordKind, list_terms
from pricing.tables import kinds
from pricing.tables.as_above import ProducerAbove
from pricing.tables.columns import Column
from pricing.tables.headers import read_name
from pricing.tables.sheets import Row


class FullNames:
    """Give it each heading and each row of a sheet in turn. `shop` is the merchant's name."""

    def __init__(self, columns: Sequence[Column], *, title_place: int | None, shop: str = "") -> None:
        self._title_place, self._shop = title_place, shop
        self._producer = next((column for column in columns if column.kind in PRODUCER_KINDS), None)
        self._rests = [column.place for column in columns if column.kind == ColumnKind.TITLE_REST]
        self.details = [column for kind in NAME_DETAILS for column in columns if column.kind == kind]
        self._taste_places = {column.place for column in self.details if _is_about_taste(column)}
        self._above = ProducerAbove()

    def add_heading(self, row: Row) -> None:
        if self._producer:
            self._above.add_heading(row.heading, is_in_column=bool(row.cells[self._producer.place]))

    def read(self, cells: Sequence[str]) -> tuple[str, str]:
        """Returns the producer, and the name with its cuvée."""
        name = "" if self._title_place is None else cells[self._title_place]
        for place in self._rests:
            if not has_part(name, cells[place]):
                name = f"{name} {cells[place]}".lstrip()
        if self._producer is None:
            return "", name
        producer = cells[self._producer.place]
        if self._producer.kind == ColumnKind.PRODUCER_ABOVE:
            producer = self._above.complete(producer, name)
        return producer, name

    def add_details(self, name: str, cells: Sequence[str], *, producer: str, category: str) -> str:
        for column in self.details:
            cell = cells[column.place]
            if cell and (column.place not in self._taste_places or _names_style(cell)):
                name = add_detail(name, column.kind, cell, producer=producer, category=category, shop=self._shop)
        return name

    def join_details(self, cells: Sequence[str]) -> str:
        """Returns all cells that may be part of the name."""
        details = (cells[column.place] for column in self.details)
        return " ".join(cell for cell in details if 0 < len(cell) <= MAX_DETAIL_LENGTH)


def _is_about_taste(column: Column) -> bool:
    """Returns whether the column's name is one for sweetness or taste.

    Such a column may also have words like “fruity”, which belong to no name.
    """
    return kinds.SWEETNESS.rank(read_name(column.name).whole) is not None


def _names_style(cell: str) -> bool:
    return any(term.kind in (WordKind.TIER, WordKind.SWEETNESS) for term in list_terms(cell[:MAX_DETAIL_LENGTH]))
