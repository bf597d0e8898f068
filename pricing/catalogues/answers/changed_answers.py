"""Finds the answers that differ from those of a merchant's last list, and the lists that were read with the old ones.

Only an operator knows whether the old answer was a mistake, or the merchant has changed its lists.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from itertools import takewhile
from typing import Any

from django.utils.formats import date_format

from pricing.catalogues.answers import labels
from pricing.catalogues.readers.columns.kinds import PRICE_KINDS
from pricing.catalogues.readers.columns.layout import column_keys
from pricing.catalogues.rows.row_source import imported_files
from pricing.import_settings import ImportSettings
from pricing.models import CatalogueFile

Sheets = Sequence[Mapping[str, Any]]
PRICE_SETTINGS = ("currency", "tax", "decimal_sign", "unit")  # keys of `ImportSettings.file`
PRICE_COLUMN, BOTTLE_OR_CASE = "price column", "bottle or case"
START, NEXT = "start", "next"  # the other choices are the IDs of files
MAX_CHOICES = 6  # of the last lists


def find_changed(settings: ImportSettings, sheets: Sheets | None, last: CatalogueFile) -> set[str]:
    """Returns the answers about prices that replace those of the last list. A first answer replaces none."""
    changed = {name for name, old in find_replaced(settings, last).items() if old}
    if has_other_price_column(sheets, last):
        changed.add(PRICE_COLUMN)
    before = {sheet["name"]: sheet.get("unit_answer") for sheet in last.sheets or ()}
    for sheet in sheets or ():
        old, new = before.get(sheet["name"]), sheet.get("unit_answer")
        if old and new and old != new:
            changed.add(BOTTLE_OR_CASE)
    return changed


def find_replaced(settings: ImportSettings, last: CatalogueFile) -> dict[str, str]:
    """Returns those of the last file's PRICE_SETTINGS that differ from these."""
    return dict(_price_settings(last.read_with).items() - _price_settings(settings).items())


def _price_settings(settings: ImportSettings) -> dict[str, str]:
    values = {name: settings.file.get(name, "") for name in PRICE_SETTINGS}
    return values | {"tax": values["tax"] or settings.merchant_tax, "unit": values["unit"] or "currency"}


def list_kinds(sheet: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    keys = column_keys([column["name"] for column in sheet["columns"]])
    return zip(keys, (column["used_as"] for column in sheet["columns"]), strict=True)


def _price_columns(sheets: Sheets | None) -> set[tuple[str, str]]:
    read = (sheet for sheet in sheets or () if not sheet["skipped"])
    return {(key, kind) for sheet in read for key, kind in list_kinds(sheet) if kind in PRICE_KINDS}


def _price_keys(sheets: Sheets | None) -> set[str]:
    return {key for key, _ in _price_columns(sheets)}


def _has_price_columns(file: CatalogueFile, sheets: Sheets | None) -> bool:
    return _price_keys(sheets) <= {key for sheet in file.sheets or () for key, _ in list_kinds(sheet)}


def has_other_price_column(sheets: Sheets | None, last: CatalogueFile) -> bool:
    """Returns whether the price is now taken from a column that the last file had too, and did not take it from."""
    chosen = _price_keys(sheets)
    return bool(chosen) and chosen.isdisjoint(_price_keys(last.sheets)) and _has_price_columns(last, sheets)


def find_read_alike(merchant_id: str, settings: ImportSettings, sheets: Sheets | None) -> list[CatalogueFile]:
    """Returns the last imported files, newest first, as far as they have the answers that these replace.

    A file that lacks the new column for the price was not misread.
    """
    earlier = imported_files(merchant_id).defer("changes", "problems", "preview")
    last = earlier.first()
    if last is None:
        return []
    replaced, changed = find_replaced(settings, last), find_changed(settings, sheets, last)

    def is_read_alike(file: CatalogueFile) -> bool:
        if PRICE_COLUMN in changed and _price_keys(file.sheets) != _price_keys(last.sheets):
            return False
        if BOTTLE_OR_CASE in changed and not _unit_answers(file) <= _unit_answers(last):
            return False
        return replaced.items() <= _price_settings(file.read_with).items() and _has_price_columns(file, sheets)

    return list(takewhile(is_read_alike, earlier.iterator()))


def _unit_answers(file: CatalogueFile) -> set[str]:
    return {sheet["unit_answer"] for sheet in file.sheets or () if sheet.get("unit_answer")}


def take_answers(sheet: dict[str, Any], corrected: Mapping[str, Any]) -> None:
    """Gives an earlier file's sheet the kinds of a corrected sheet's columns, and its answer to “bottle or case?”."""
    kinds = dict(list_kinds(corrected))
    for column, (key, kind) in zip(sheet["columns"], list(list_kinds(sheet)), strict=True):
        column["used_as"] = kinds.get(key, kind)
    sheet["unit_answer"] = corrected.get("unit_answer", "")


def list_choices(alike: Sequence[CatalogueFile], *, for_next: str = "") -> list[tuple[str, str]]:
    """Returns the answers to “since when?”. `for_next` is the label of the one that corrects no list."""
    lists = [file for file in alike if not file.is_copy]
    choices = [(START, labels.FROM_THE_START)]
    for file in reversed(lists[:-1][:MAX_CHOICES]):
        choices.append((str(file.pk), labels.FROM_LIST.format(name=file.name, day=date_format(file.as_of, "j M Y"))))
    return [*choices, (NEXT, for_next)] if for_next else choices


def time_of_choice(choice: str, alike: Sequence[CatalogueFile], *, next_at: datetime) -> datetime:
    """Returns the value for `CatalogueSettings.answers_since`. `next_at` is no later than the next list."""
    return min((file.as_of for file in alike if choice in (START, str(file.pk))), default=next_at)
