"""Keeps a merchant's files read as its last one was, until a person has answered what we now ask about them. Pure.

So neither a new release nor a new doubt gives its listings other IDs, or stops the prices that no answer would change.
And a column that says which wine a row is keeps counting when other rows come or go, although we guess it from all its
cells.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from pricing.catalogues.readers.columns.kinds import NAME_DETAILS, PRICE_KINDS, PRODUCER_KINDS, SIDE_FIELDS
from pricing.catalogues.readers.columns.layout import Layout, column_keys
from pricing.catalogues.readers.options import ColumnKind
from pricing.catalogues.readers.questions.about_columns import Answer, Question
from pricing.tables.columns import Column, Evidence
from pricing.tables.sheets import Sheet

StoredSheets = Sequence[Mapping[str, Any]]  # see report/sheets.py
IN_DERIVED_IDS = frozenset({ColumnKind.TITLE, ColumnKind.TITLE_REST, *PRODUCER_KINDS, *NAME_DETAILS})
IN_IDENTITY = IN_DERIVED_IDS | {
    *SIDE_FIELDS,
    ColumnKind.SOURCE_ID,
    ColumnKind.VINTAGE,
    ColumnKind.SIZE,
    ColumnKind.GTIN,
}


class _LastColumn(NamedTuple):
    kind: str
    was_clear: bool  # we had no question about it. False too if an older release read it, which asked others


class LastReading:
    """How a sheet with these columns was read in the merchant's last imported file. It is empty for a new sheet."""

    def __init__(self, sheet: Sheet, file_format: str, last_sheets: StoredSheets) -> None:
        keys = column_keys(sheet.header)
        readable = (last for last in last_sheets if last["format"] == file_format and not last["skipped"])
        same_name_first = sorted(readable, key=lambda last: last["name"] != sheet.name)
        self._sheet = next((last for last in same_name_first if _fits(last, keys)), None)
        reading = _read_columns(self._sheet) if self._sheet else {}
        self._has_same_header = reading.keys() == set(keys)
        self._columns = {place: reading[key] for place, key in enumerate(keys) if key in reading}

    def stops_file(self, question: Question) -> bool:
        """Returns whether the file has to wait for the answer to this question.

        A known sheet only waits if it is new or has changed in a way that could make prices false.
        """
        if question.is_put_off:
            return False
        if self._sheet is None:
            return True
        if question.place is None:
            is_from_older_release = "waits" not in self._sheet
            return not (is_from_older_release or question.text in self._sheet["questions"])
        last = self._columns.get(question.place)
        if question.is_about_reading:
            return last is None
        return question.is_about_change and (last is None or last.was_clear)

    def has_other_prices(self, guessed: Layout) -> bool:
        """Returns whether the prices came from other columns, or from one that we would now ask about."""
        price_kinds = {*PRICE_KINDS, ColumnKind.SALE_PRICE}
        for place, last in self._columns.items():
            column = guessed.columns[place]
            if column.tied and column.resembles == ColumnKind.PRICE:
                return True
            if last.kind != column.kind and not price_kinds.isdisjoint({last.kind, column.kind}):
                return True
        return False

    def find_kept(self, guessed: Layout, questions: Sequence[Question]) -> dict[int, str]:
        """Returns the kinds that columns keep in spite of our guess, by place."""
        questioned: set[int | None] = set()
        for question in questions:
            if not self.stops_file(question):
                questioned.update((question.place, *question.rivals))
        chosen_kinds = {column.kind for column in guessed.columns if column.evidence is Evidence.CHOICE} - {""}
        has_ids = ColumnKind.SOURCE_ID in guessed.places
        kept = {}
        for place, last in self._columns.items():
            column = guessed.columns[place]
            if column.evidence is Evidence.CHOICE or last.kind in chosen_kinds or _is_alike(last.kind, column):
                continue
            changes_ids = not has_ids and not IN_DERIVED_IDS.isdisjoint({last.kind, column.kind})
            changes_wines = self._has_same_header and last.kind in IN_IDENTITY
            must_stay = not last.was_clear or ((changes_ids or changes_wines) and not _adds_detail(last.kind, column))
            if place in questioned and last.was_clear and last.kind == ColumnKind.PACK:
                kept[place] = ""  # it had single bottles until now, so no price was divided
            elif place in questioned or (last.kind != column.kind and must_stay):
                kept[place] = last.kind
        return kept


def apply_answer(kept: Mapping[int, str], answer: Answer) -> dict[int, str]:
    """Returns the kinds that columns would have in spite of our guess, after this answer."""
    taken = set(answer.values())
    return {place: "" if kind in taken else kind for place, kind in kept.items()} | dict(answer)


def _read_columns(sheet: Mapping[str, Any]) -> dict[str, _LastColumn]:
    keys = column_keys([column["name"] for column in sheet["columns"]])
    columns = (_LastColumn(column["used_as"], column.get("is_clear", False)) for column in sheet["columns"])
    return dict(zip(keys, columns, strict=True))


def _fits(sheet: Mapping[str, Any], keys: Sequence[str]) -> bool:
    """Returns whether all the columns that were used in an earlier sheet are among the keys."""
    return {key for key, column in _read_columns(sheet).items() if column.kind} <= set(keys)


def _adds_detail(last_kind: str, column: Column) -> bool:
    """Returns whether a column that was unused, or the region, now adds a detail to the names.

    Listings keep their wines when their names gain a grape or the like, even under new IDs: see same_rows.py.
    """
    return column.kind in NAME_DETAILS and last_kind in ("", ColumnKind.REGION)


def _is_alike(last_kind: str, column: Column) -> bool:
    """Returns whether a column's last kind and its new one both only describe the wine.

    Colour, category, region and country all do that in the same way.
    """
    describing = set(SIDE_FIELDS) - IN_DERIVED_IDS
    return last_kind in describing and column.kind in describing
