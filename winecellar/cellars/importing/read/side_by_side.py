"""Refuses a sheet with tables side by side, of which we would read only one. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from pricing.tables.columns import Column, Evidence, most
from pricing.tables.headers import normalize_name
from pricing.tables.kinds import is_price
from pricing.text import is_text
from winecellar.cellars.importing import labels
from winecellar.cellars.importing.parsed_rows import UnreadableCellarFileError
from winecellar.cellars.importing.read.layout import CellarLayout
from winecellar.cellars.importing.read.whole_sheet import WholeSheet

NEIGHBOURS = (-1, 1, 2)  # as steps from the column of names


def check_single_table(layout: CellarLayout, whole: WholeSheet) -> None:
    """Raises UnreadableCellarFileError if another table of wines stands beside the one that we read."""
    name = layout.find("name") or layout.find("producer")
    if name is None:
        return
    for column in layout.columns:
        if column is not name and _begins_another_table(column, name, layout.columns, whole):
            place = f"The sheet “{layout.name}”" if layout.name else "This file"
            second = layout.columns[max(name.place, column.place)]
            raise UnreadableCellarFileError(
                labels.TABLES_SIDE_BY_SIDE.format(place=place, column=second.title, number=second.place + 1)
            )


def _begins_another_table(column: Column, name: Column, columns: Sequence[Column], whole: WholeSheet) -> bool:
    """Returns whether a column has other wines than that of the names, and the same kinds of columns beside it.

    Under another header than the names have, it needs two such neighbours, since a summary of places has one.
    """
    is_named = column.evidence is Evidence.NAME and name.kind in (column.kind, column.resembles)
    if is_named and normalize_name(column.name) == normalize_name(name.name):
        needed = 1
    elif is_named or _follows_gap(columns[max(name.place, column.place)], columns, whole):
        needed = 2
    else:
        return False

    wines = whole.values(column.place)
    if not most(wines, is_text) or set(wines) == set(whole.values(name.place)):
        return False

    traits = {each.place: _list_traits(each, whole) for each in columns}
    shared = [traits.get(name.place + step, set()) & traits.get(column.place + step, set()) for step in NEIGHBOURS]
    return sum(map(bool, shared)) >= needed


def _list_traits(column: Column, whole: WholeSheet) -> set[str]:
    """Returns what the same column of another table may have in common with this one."""
    if not column.name:
        return {"numbers"} if most(whole.values(column.place), is_price) else set()
    return {column.kind, column.resembles, normalize_name(column.name)} - {""}


def _follows_gap(column: Column, columns: Sequence[Column], whole: WholeSheet) -> bool:
    """Returns whether an empty column is on its left, and its own header is none that we know, such as “Whites”."""
    if column.evidence is Evidence.NAME:
        return False
    return not (columns[column.place - 1].name or whole.values(column.place - 1))
