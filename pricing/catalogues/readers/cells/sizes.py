"""Reads the cells of a price list that have a size, a count or both: `75`, `12/750`, `3 x 1,5`, `1*Mag`. Pure.

Names of products and variants have no column that shows their unit, so names/bottle_sizes.py refuses most of these.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from pricing.catalogues.readers.cells.packs import Bottles, read_count, read_pack, try_find_packing, try_read_packing
from pricing.catalogues.readers.cells.price_units import PriceUnit, read_unit_cell
from pricing.catalogues.readers.cells.size_units import ColumnUnits, find_usual_unit, list_bottle_sizes
from pricing.names.bottle_sizes import (
    BOTTLE_ML,
    LITRE_FRACTIONS_ML,
    UNIT_MISSING,
    begins_with_unit,
    find_written_unit,
    names_size,
    remove_original_case,
    states_weight,
)
from pricing.names.stated_terms import split_terms
from pricing.tables.columns import most
from pricing.tables.headers import PER_CASE, read_name
from pricing.text import is_text

INNER_PACKS = ("1", "2", "3", "4", "6", "12", "24")  # `2 x 6` are twelve bottles, in a column without sizes
SMALLEST_BARE_SIZE = 75  # under “Pack”, a smaller number is a count
_NUMBER = re.compile(r"[0-9]{1,5}(?:[.,][0-9]{1,4})?")
_COUNT_AND_SIZE = re.compile(r"0*([1-9][0-9]{0,2})\s*[x×*/]\s*(.+)", re.IGNORECASE)
_SHORT_MAGNUM = re.compile(r"\bmags?\b\.?", re.IGNORECASE)
_SHORT_BOTTLE = re.compile(r"\bblles?\b\.?", re.IGNORECASE)  # “bouteille”
_AFTER_TIMES = "37[.,]5|50|75|150|187|300|375|500|600|750|1500|3000|6000"
_AFTER_SLASH = "37[.,]5|75|150|375|750|1500"  # fewer, since “12/500” may be the twelfth bottle of an edition
_IN_TITLE = re.compile(
    rf"""(?<![\w.,/])(?P<count>[12346]|12|24)
        (?:\ ?[x×*]\ ?(?P<after_times>{_AFTER_TIMES})|/(?P<after_slash>{_AFTER_SLASH}))
        (?![\w/]|[.,][0-9])""",
    re.VERBOSE | re.IGNORECASE,
)
_TIMES_HINT = re.compile(r"[0-9] ?[xX×*/]")  # most titles lack it, and a search for it is several times as fast


class CountAndSize(NamedTuple):
    pack: str
    size: str


class SizeCells:
    """Reads the cells of one column. `unit` is the one in its name, and `cells` stand for all its rows."""

    def __init__(self, unit: str, cells: Sequence[str]) -> None:
        self._unit = unit
        sizes = [_without_count(cell) for cell in cells]
        numbers = [number for size in sizes if (number := _find_bare_number(size))]
        written_units = [written for size in sizes if (written := find_written_unit(size))]
        self._units = ColumnUnits(numbers, written_units)
        self._has_sizes = any(map(_has_size, set(cells)))

    def read_size(self, cell: str) -> Bottles:
        """Reads a cell of a column for the size."""
        if pair := split_count(cell):
            return self._read_one_size(pair.size)._replace(pack=pair.pack)
        if _NUMBER.fullmatch(cell):
            return self._read_one_size(cell)
        return Bottles(spell_out(cell))

    def read_pack(self, cell: str) -> Bottles:
        """Reads a cell of a column for the bottles in a case. It has a size only if the cell may state one."""
        if pair := split_count(cell):
            if _is_case_word(pair.size):
                return Bottles(pack=pair.pack)
            if pair.size in INNER_PACKS and not (self._has_sizes or self._unit):
                return Bottles(pack=str(int(pair.pack) * int(pair.size)))
            return self.read_size(cell)

        count = read_count(cell)
        if _NUMBER.fullmatch(cell) and (count is None or count >= SMALLEST_BARE_SIZE) and try_read_packing(cell):
            return self.read_size(cell)._replace(pack="1")

        cell = spell_out(cell)
        bottles = read_pack(cell)
        may_be_unknown_size = self._has_sizes and bottles.unclear and is_text(cell) and not read_unit_cell(cell).per
        return bottles._replace(size=cell) if names_size(cell) or may_be_unknown_size else bottles

    def is_contradicted(self, cell: str, *, names: Sequence[str], unit_cell: str) -> bool:
        """Returns whether a number has its unit only from the column, while its row gives it another one.

        That is so for `300` among centilitres, if one of the `names` has “30cl”, or the `unit_cell` has “ml”.
        """
        number = "" if self._unit else _find_number_without_usual_unit(cell)
        if not number:
            return False
        readings = list_bottle_sizes(number)
        stated = [*map(try_find_packing, names), try_read_packing(add_unit(number, unit_cell))]
        readings.pop(self._units.find(number), None)
        return any(each.size_ml in readings.values() for each in stated if each)

    def _read_one_size(self, text: str) -> Bottles:
        """Adds the column's unit to a bare number, unless the number has that unit anyway."""
        number = _find_bare_number(text)
        if not number:
            return Bottles(spell_out(text))
        unit = self._unit or self._units.find(number)
        if not unit:
            return Bottles(text, unclear=UNIT_MISSING)
        if not self._unit and text == number and unit == find_usual_unit(number):
            return Bottles(text)
        return Bottles(text.replace(number, f"{number} {unit}", 1))


def split_count(cell: str) -> CountAndSize | None:
    """Splits a cell such as `12/750`. Returns None if it has no count, or is clear as it is, like `12 x 75cl`."""
    found = _COUNT_AND_SIZE.fullmatch(cell)
    if not found or cell in LITRE_FRACTIONS_ML or try_read_packing(split_terms(cell)[1]):
        return None
    return CountAndSize(*found.groups())


def are_units(cells: Sequence[str]) -> bool:
    """Returns whether a column has several units, such as `cl` and `Ltr`. One alone may be that of a price."""
    units = {_read_unit(cell) for cell in set(cells)} - {""}
    return len(units) > 1 and most(cells, _read_unit)


def _read_unit(cell: str) -> str:
    name = read_name(cell)
    return "" if name.bare else name.unit


def add_unit(size: str, unit_cell: str) -> str:
    """Adds the unit to a bare number, unless no bottle has that size."""
    unit = _read_unit(unit_cell)
    with_unit = f"{size} {unit}"
    return with_unit if unit and _NUMBER.fullmatch(size) and try_read_packing(with_unit) else size


def have_counts_and_sizes(cells: Sequence[str]) -> bool:
    """Returns whether the cells are like `12/750`. Many must be standard bottles, unlike scores such as `17/20`."""
    if not most(cells, _COUNT_AND_SIZE.fullmatch):
        return False
    packings = [try_read_packing(_without_count(cell)) for cell in cells]
    standard = [packing for packing in packings if packing and packing.size_ml == BOTTLE_ML]
    return len(standard) * 3 >= len(cells)


def complete_title(title: str) -> tuple[str, Bottles | None]:
    """Adds the unit to a count and a size in a name: “Talbot 6x75” becomes “Talbot 6x75cl”. Also returns these two."""
    found = _TIMES_HINT.search(title) and _IN_TITLE.search(title)
    if not found or begins_with_unit(title[found.end() :]) or states_weight(title):
        return title, None
    number = found["after_times"] or found["after_slash"]
    unit = find_usual_unit(number)
    bottles = Bottles(number, found["count"], unclear="" if unit else UNIT_MISSING)
    return title[: found.end()] + unit + title[found.end() :], bottles


def _without_count(cell: str) -> str:
    found = _COUNT_AND_SIZE.fullmatch(cell)
    return found[2] if found else cell


def _has_size(cell: str) -> bool:
    """Returns True for “6x75cl” and “12/750”, but not for “6”, “OWC 6” or “2x6”."""
    pair = split_count(cell)
    if pair is None:
        return names_size(cell)
    return pair.size not in INNER_PACKS and not _is_case_word(pair.size)


def _is_case_word(text: str) -> bool:
    """Returns True for the “cs” of “6/cs”."""
    return read_unit_cell(text) == PriceUnit(PER_CASE)


def _find_bare_number(text: str) -> str:
    """Returns the number in “75”, “75 OWC” or “75 in bond”, or ""."""
    number = _NUMBER.match(text)
    if not number:
        return ""
    rest = text[number.end() :]
    if rest and remove_original_case(split_terms(rest)[1]):
        return ""
    return number[0]


@lru_cache(maxsize=500)
def _find_number_without_usual_unit(cell: str) -> str:
    """Returns the number in “300” or “1/300”, but "" for “75”."""
    number = _find_bare_number(_without_count(cell))
    return "" if find_usual_unit(number) else number


def spell_out(text: str) -> str:
    """Writes out the short words for sizes that only a cell may have, and no name: “Mag” and “Blle”."""
    text = _SHORT_MAGNUM.sub("magnum", text)
    has_number = any(map(str.isnumeric, text))  # beside one, as in “1/2 Blle”, it may be no whole bottle
    return text if has_number else _SHORT_BOTTLE.sub("bottle", text)
