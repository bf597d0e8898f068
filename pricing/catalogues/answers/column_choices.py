"""Puts what a person chose for a file's columns into the merchant's settings, and imports its list again."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from typing import Any, NamedTuple

from django.conf import settings
from django.db import transaction
from django.db.models import Q

from pricing.catalogues import files
from pricing.catalogues.readers.columns.kinds import PRICE_KINDS, SEVERAL_KINDS
from pricing.catalogues.readers.columns.layout import column_keys
from pricing.catalogues.readers.columns.saved_choices import SheetChoices, find_sheet_choices, read_own_choices
from pricing.catalogues.readers.options import ColumnKind, SheetAnswers
from pricing.catalogues.rows import row_source
from pricing.file_coverage import Coverage
from pricing.import_settings import ImportSettings
from pricing.models import CatalogueFile, CatalogueSettings
from pricing.tables.columns import Column, Evidence, normalize_name
from pricing.times import INSTANT

Status = CatalogueFile.Status
CHOICE_FIELDS = ("chosen_columns", "sheet_answers", "columns")  # of CatalogueSettings
NO_CHOICES = SheetChoices({}, (), "")


class SheetChoice(NamedTuple):
    """All columns of a sheet; only those with Evidence.CHOICE were chosen.

    `answer` is what the person has now said to “bottle or case?”, or "". Prices of the `open_kinds` need one.
    `stock_words` are their answers for the merchant's own words.
    """

    columns: Sequence[Column]
    answer: str
    open_kinds: Collection[str]
    stock_words: Mapping[str, str]


Choices = Mapping[str, SheetChoice | None]  # by the sheet's name. None leaves a sheet out


def find_current(file: CatalogueFile) -> CatalogueFile:
    """Returns the file that an answer about this one has to correct: the merchant's newest list, or a later copy."""
    if not file.is_sent:
        return file
    later = files.select_sent().filter(merchant=file.merchant_id, pk__gt=file.pk).exclude(coverage=Coverage.LATE)
    return later.filter(~Q(status=Status.REFUSED) | Q(sha256=file.sha256)).order_by("-pk").first() or file


def read_again(file: CatalogueFile, *, now: datetime) -> CatalogueFile | None:
    """Returns the import of the merchant's newest list with its saved answers, or None if its content was deleted.

    Call it in the transaction that has locked and saved the merchant's settings.
    """
    current = find_current(file)
    if current.settings is None and current.status == Status.UPLOADED:  # its worker has to wait for our lock
        return current
    current.settings = None
    return files.import_again(current, as_of=time_of_correction(current), now=now)


def read_again_if_outdated(file: CatalogueFile, *, now: datetime) -> None:
    """Imports a link's last file again if its merchant's settings have changed, since no next one may come.

    Nobody has said since when they hold, so earlier lists stay as they are. Raises FileRefusedError.
    """
    with transaction.atomic():
        stored, _ = CatalogueSettings.objects.select_for_update().get_or_create(merchant=file.merchant)
        is_for_next_list = stored.answers_since is not None and stored.answers_since > file.as_of
        if is_for_next_list or find_current(file) != file:
            return
        if _list_reader_settings(row_source.choose_settings(file, stored)) == _list_reader_settings(file.read_with):
            return
        stored.answers_since = stored.answers_since or file.as_of
        stored.save(update_fields=["answers_since"])
        read_again(file, now=now)


def _list_reader_settings(chosen: ImportSettings) -> dict[str, Any]:
    """Leaves out `open_end`, which follows from the merchant's last file."""
    return {**chosen.file, "open_end": None, "merchant_tax": chosen.merchant_tax}


def time_of_correction(file: CatalogueFile) -> datetime:
    """Returns a time just after the file's own rows, whose prices would otherwise stay as the first of their time."""
    if file.status == Status.REFUSED:
        return file.as_of
    rows = file.rows if file.status == Status.DONE else settings.CATALOGUE_MAX_ROWS
    return file.as_of + (rows + 2) * INSTANT


def update_settings(stored: CatalogueSettings, choices: Choices, sheets: Sequence[Mapping[str, Any]]) -> None:
    """Puts the choices into the merchant's settings, in memory. `sheets` are all those of the file."""
    chosen, answers = stored.chosen_columns, stored.sheet_answers
    new_chosen = dict(chosen)
    new_answers = {name: answers[name] for name in answers if name in chosen}
    for name in new_answers.keys() - {sheet["name"] for sheet in sheets}:
        new_answers[name] = {**new_answers[name], "is_absent": True}

    for name, choice in choices.items():
        new_answers.pop(name, None)
        if choice is None:
            new_chosen[name] = None
            continue
        own = read_own_choices(chosen, answers, name)
        earlier = NO_CHOICES if ColumnKind.PRICE in stored.columns else find_sheet_choices(chosen, answers, name)
        kinds = _add_choices(own.kinds or earlier.kinds, choice.columns)
        unanswered = {} if choice.answer else _find_unanswered(kinds, choice.open_kinds, earlier)
        new_chosen[name] = {key: kind for key, kind in kinds.items() if key not in unanswered}
        if unanswered:
            new_answers[name] = SheetAnswers(unanswered=unanswered)
        elif unit := choice.answer or earlier.unit:
            new_answers[name] = SheetAnswers(unit=unit)
        earlier_words = answers.get(name, {}).get("stock_words", {}) if name in chosen else {}
        if words := {**earlier_words, **choice.stock_words}:
            new_answers.setdefault(name, {})["stock_words"] = words

    stored.chosen_columns, stored.sheet_answers = new_chosen, new_answers
    stored.columns = {kind: name for kind, name in stored.columns.items() if _agrees(kind, name, choices)}


def _add_choices(earlier: Mapping[str, str], columns: Sequence[Column]) -> dict[str, str]:
    """Returns the earlier choices of column kinds, updated with the new ones.

    A column that the form did not show keeps its earlier choice, unless another one now has that kind.
    """
    by_key = dict(zip(column_keys([column.name for column in columns]), columns, strict=True))
    chosen = {key: column.kind for key, column in by_key.items() if column.evidence is Evidence.CHOICE}
    taken = set(chosen.values()) - {"", *SEVERAL_KINDS}
    return {key: kind for key, kind in earlier.items() if key in by_key and kind not in taken} | chosen


def _find_unanswered(kinds: Mapping[str, str], open_kinds: Collection[str], earlier: SheetChoices) -> dict[str, str]:
    """Returns the prices of which nobody has said what they are for, unless an earlier answer for the column stays."""
    unanswered = {}
    for key, kind in kinds.items():
        was_answered = earlier.kinds.get(key) == kind and key not in earlier.unanswered
        if (kind in open_kinds and not was_answered) or (key in earlier.unanswered and earlier.kinds[key] == kind):
            unanswered[key] = kind
    return unanswered


def _agrees(kind: str, name: str, choices: Choices) -> bool:
    """Returns whether an entry of the setting `columns`, which would override the choices, says the same."""
    chosen = []
    for choice in filter(None, choices.values()):
        chosen += [(column.kind, normalize_name(column.name)) for column in choice.columns]
    return kind not in PRICE_KINDS and (kind, normalize_name(name)) in chosen
