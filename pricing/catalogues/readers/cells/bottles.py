"""Decides which bottles the price in a row of a table is for, from all cells that have a size or a count. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from pricing.catalogues.readers.cells.packs import (
    UNREADABLE_COUNT,
    Bottles,
    add_measure,
    is_pack,
    names_pack,
    read_count,
    try_read_packing,
)
from pricing.catalogues.readers.cells.price_units import PER_ITEM, UNCLEAR, PriceUnit, read_unit_cell
from pricing.catalogues.readers.cells.sizes import SizeCells, complete_title
from pricing.names.bottle_sizes import BOTTLE_ML, COUNT_MISSING, UNIT_MISSING
from pricing.names.listed import DIFFERENT_SIZES
from pricing.names.stated_terms import split_terms
from pricing.tables.columns import Column
from pricing.tables.headers import PER_BOTTLE, PER_CASE

CACHED_COMBINATIONS = 2_000  # a list has few different ones
_ONE_TIMES = re.compile(r"1\s*(?:[x×*]|/(?![24](?![0-9])))", re.IGNORECASE)  # not the “1/2” of a half bottle
_ONE_TIMES_IN_TITLE = re.compile(rf"(?<![\w.,/]){_ONE_TIMES.pattern}\s*[0-9]", re.IGNORECASE)


class BottleCells(NamedTuple):
    """A row's cells for the size, the bottles in a case and what the price is for, and the size of its section."""

    size: str
    pack: str
    price_per: str
    section_size: str


class ColumnSample(NamedTuple):
    column: Column
    cells: Sequence[str]


class BottleColumns:
    """Reads the rows of one sheet. `completes_titles`: the names are a merchant's own, and may end like “6x75”."""

    def __init__(
        self, *, size: ColumnSample, pack: ColumnSample, price_per: ColumnSample, completes_titles: bool
    ) -> None:
        self._sizes = SizeCells(size.column.unit, size.cells)
        self._packs = SizeCells(pack.column.unit, pack.cells)
        self._price_units = SizeCells("", price_per.cells)
        self._completes_titles = completes_titles
        self._combine = lru_cache(CACHED_COMBINATIONS)(self._combine_cells)

    def read(
        self, cells: BottleCells, unit: PriceUnit, *, title: str, measure: str, after_size: str
    ) -> tuple[str, Bottles]:
        """Returns the row's title, with a unit after its size, and its bottles. `after_size` is the next cell."""
        bottles = self._combine(cells, unit)
        if self._sizes.is_contradicted(cells.size, names=(title, cells.section_size), unit_cell=after_size):
            bottles = bottles._replace(unclear=UNIT_MISSING)
        if self._completes_titles:
            title, bottles = _add_title(title, bottles)
        if unit.per in (PER_BOTTLE, PER_ITEM):
            return title, bottles
        if measure:
            bottles = add_measure(bottles, title, measure)
        if unit.per and _lacks_count(bottles, cells, unit, title):
            bottles = bottles._replace(unclear=bottles.unclear or COUNT_MISSING)
        return title, bottles

    def _combine_cells(self, cells: BottleCells, unit: PriceUnit) -> Bottles:
        in_size = self._sizes.read_size(cells.size)
        in_pack = self._packs.read_pack(cells.pack)
        in_price_per = self._price_units.read_pack(cells.price_per)

        if unit.per == UNCLEAR:
            return Bottles(in_size.size or cells.section_size, unclear=in_size.unclear)

        bottles = _choose_size([in_size, in_pack, in_price_per], cells.section_size)
        if unit.per == PER_BOTTLE or (unit.per == PER_ITEM and not in_size.is_case):
            return bottles._replace(pack="")
        if unit.per == PER_ITEM:
            return bottles

        if unit.per == PER_CASE and read_unit_cell(cells.price_per).pack:
            bottles = _add_count(bottles, Bottles(pack=unit.pack))
        elif cells.pack:
            bottles = _add_count(bottles, in_pack)
        elif unit.per == PER_CASE and not _has_count(bottles):
            bottles = bottles._replace(pack=unit.pack)  # that of a title, a heading or the name of the price
        return bottles


def _add_title(title: str, bottles: Bottles) -> tuple[str, Bottles]:
    title, in_title = complete_title(title)
    if in_title and in_title.unclear and not bottles.size:
        return title, bottles._replace(unclear=in_title.unclear)
    return title, bottles


def _choose_size(in_cells: Sequence[Bottles], section_size: str) -> Bottles:
    """Returns the first cell that has a size. The others must not have another."""
    with_size = [each for each in in_cells if each.size]
    if not with_size:
        return Bottles(section_size)
    first = with_size[0]
    if len({_read_volume(each) for each in with_size} - {None}) > 1:
        return first._replace(unclear=DIFFERENT_SIZES)
    if section_size and _is_just_bottle(first) and _read_volume(Bottles(section_size)) != BOTTLE_ML:
        return first._replace(unclear=DIFFERENT_SIZES)
    if first.unclear == UNREADABLE_COUNT:  # the price may be for one bottle
        return first._replace(unclear="")
    return first


def _is_just_bottle(bottles: Bottles) -> bool:
    """Returns whether a cell has only a word such as “Bottle”, which may mean one of the halves in its heading."""
    return bottles.size.isalpha() and _read_volume(bottles) == BOTTLE_ML


def _add_count(bottles: Bottles, in_cell: Bottles) -> Bottles:
    """Adds the count of another cell. If a part of that is unreadable, or the size has another count, it is unclear."""
    if bottles.unclear:
        return bottles
    if in_cell.unclear or (in_cell.size and _read_volume(in_cell) is None):
        is_counted = bottles.is_case and not in_cell.size  # “OWC” beside “6 x 75cl”
        return bottles if is_counted else bottles._replace(unclear=in_cell.unclear or UNREADABLE_COUNT)
    if in_cell.pack in ("", "1") and bottles.is_case:
        return bottles
    if bottles.pack not in ("", "1", in_cell.pack):
        return bottles._replace(unclear=DIFFERENT_SIZES)
    return bottles._replace(pack=in_cell.pack or bottles.pack)


def _read_volume(bottles: Bottles) -> int | None:
    if bottles.unclear:
        return None
    packing = try_read_packing(split_terms(bottles.size)[1], bottles.pack)
    return packing.size_ml if packing else None


def _has_count(bottles: Bottles) -> bool:
    size = split_terms(bottles.size)[1]
    return bool(bottles.pack or is_pack(size) or _ONE_TIMES.match(size))


def _lacks_count(bottles: Bottles, cells: BottleCells, unit: PriceUnit, title: str) -> bool:
    """Returns whether nothing says how many bottles a price is for that may be a case's."""
    if _has_count(bottles):
        return False
    if unit.per == UNCLEAR:
        return True
    return not (read_count(cells.pack) or names_pack(title) or _ONE_TIMES_IN_TITLE.search(title))
