"""Tries out or saves what a person chose for the columns of a merchant's file. Saving imports the file again."""

from __future__ import annotations

import time
from collections.abc import Collection, Mapping, Sequence
from copy import deepcopy
from datetime import datetime
from typing import Any, NamedTuple

from django.conf import settings
from django.db import transaction

from pricing import labels
from pricing.catalogues import files, row_source
from pricing.catalogues.readers.columns.kinds import PRICE_KINDS, SEVERAL_KINDS
from pricing.catalogues.readers.columns.layout import column_keys
from pricing.catalogues.readers.columns.saved_choices import (
    ABSENT,
    ONE_BOTTLE,
    UNANSWERED,
    SheetChoices,
    find_sheet_choices,
    is_unanswered,
)
from pricing.catalogues.readers.options import ColumnKind
from pricing.listings.wine_offers import row_time
from pricing.models import CatalogueFile, CatalogueSettings
from pricing.tables.columns import Column, Evidence, normalize_name
from pricing.tables.headers import PER_BOTTLE

MAX_TRIAL_SECONDS = 10  # a person waits for the page


class SheetChoice(NamedTuple):
    """All columns of a sheet; only those with Evidence.CHOICE were chosen.

    `answer` is what the person has now said to “bottle or case?”, or "". Prices of the `open_kinds` need one.
    """

    columns: Sequence[Column]
    answer: str
    open_kinds: Collection[str]


Choices = Mapping[str, SheetChoice | None]  # by the sheet's name. None leaves a sheet out


def try_out(file: CatalogueFile, choices: Choices) -> list[dict[str, Any]]:
    """Returns how the file's sheets would be read with the choices. Saves nothing. Raises FileRefusedError."""
    if not file.pieces.exists():
        raise row_source.FileRefusedError(labels.TRIAL_FILE_GONE)

    stored = CatalogueSettings.objects.filter(merchant=file.merchant_id).first()
    stored = stored or CatalogueSettings(merchant=file.merchant)  # an operator has deleted them
    _update_settings(stored, choices, file)
    trial = deepcopy(file)
    if file.is_sent:
        trial.settings = row_source.snapshot_settings(stored, charset=file.charset)
    else:
        _copy_choices(stored, trial)

    deadline = time.monotonic() + MAX_TRIAL_SECONDS

    def check_time() -> None:
        if time.monotonic() > deadline:
            raise row_source.FileRefusedError(labels.TRIAL_TOO_LONG)

    reader = row_source.CatalogueReader(trial)
    for _ in reader.batches(settings.CATALOGUE_WINDOW, keep_alive=check_time):
        check_time()
    reader.finish()
    return reader.sheets()


def choose(file: CatalogueFile, choices: Choices, *, now: datetime) -> CatalogueFile | None:
    """Remembers the choices for the merchant's next files. Returns the new import of this file, if there is one.

    There is none if it is still being imported, a later file has arrived, or its content was deleted. A followed shop's
    file is read again by its next check.
    """
    with transaction.atomic():
        stored, _ = CatalogueSettings.objects.select_for_update().get_or_create(merchant_id=file.merchant_id)
        _update_settings(stored, choices, file)
        stored.save(update_fields=["chosen_columns", "columns"])
        if not file.is_sent:
            _copy_choices(stored, file)
            CatalogueFile.objects.filter(pk=file.pk, queued=False).update(settings=file.settings)  # a preview
            return None
        later = CatalogueFile.objects.filter(merchant=file.merchant_id, pk__gt=file.pk)
        if later.exists() or file.status not in CatalogueFile.FINISHED:
            return None
        file.settings = None
        # Just after its own rows, whose prices would otherwise stay as the first of their time.
        as_of = row_time(file.as_of, file.rows + 2) if file.status == CatalogueFile.Status.DONE else file.as_of
        return files.import_again(file, as_of=as_of, now=now)


def _update_settings(stored: CatalogueSettings, choices: Choices, file: CatalogueFile) -> None:
    """Puts the choices into the merchant's settings, in memory."""
    earlier = dict(stored.chosen_columns)
    for name in earlier.keys() - {sheet["name"] for sheet in file.sheets or ()}:
        stored.chosen_columns[name] = earlier[name] and {**earlier[name], ABSENT: ""}
    for name, choice in choices.items():
        if choice is None:
            stored.chosen_columns[name] = None
            continue
        kinds = _add_choices(earlier.get(name) or {}, choice.columns)
        answered = {} if ColumnKind.PRICE in stored.columns else find_sheet_choices(earlier, name)
        if not choice.answer:
            kinds = _leave_unanswered(kinds, choice.open_kinds, answered)
        was_one_bottle = ONE_BOTTLE in answered and not choice.answer
        if (choice.answer == PER_BOTTLE or was_one_bottle) and ColumnKind.BOTTLE_PRICE in kinds.values():
            kinds[ONE_BOTTLE] = ""
        stored.chosen_columns[name] = kinds
    stored.columns = {kind: name for kind, name in stored.columns.items() if _agrees(kind, name, choices)}


def _copy_choices(stored: CatalogueSettings, file: CatalogueFile) -> None:
    """Gives a followed shop's file the merchant's choices, in memory. It keeps its other settings."""
    assert file.settings is not None
    file.settings["chosen_columns"] = stored.chosen_columns
    file.settings["file"]["columns"] = stored.columns


def _add_choices(earlier: Mapping[str, str], columns: Sequence[Column]) -> dict[str, str]:
    """Returns the earlier choices of column kinds, updated with the new ones.

    A column that the form did not show keeps its earlier choice, unless another one now has that kind.
    """
    by_key = dict(zip(column_keys([column.name for column in columns]), columns, strict=True))
    chosen = {key: column.kind for key, column in by_key.items() if column.evidence is Evidence.CHOICE}
    taken = set(chosen.values()) - {"", *SEVERAL_KINDS}
    return {key: kind for key, kind in earlier.items() if key in by_key and kind not in taken} | chosen


def _leave_unanswered(kinds: SheetChoices, open_kinds: Collection[str], earlier: SheetChoices) -> dict[str, str]:
    """Notes that nobody has said what a price is for, unless an earlier answer for its column stays."""
    noted = {}
    for key, kind in kinds.items():
        was_answered = earlier.get(key) == kind and not is_unanswered(earlier, key)
        if kind in open_kinds and not was_answered:
            noted[UNANSWERED + key] = kind
        else:
            noted[key] = kind
    return noted


def _agrees(kind: str, name: str, choices: Choices) -> bool:
    """Returns whether an entry of the setting `columns`, which would override the choices, says the same."""
    chosen = []
    for choice in filter(None, choices.values()):
        chosen += [(column.kind, normalize_name(column.name)) for column in choice.columns]
    return kind not in PRICE_KINDS and (kind, normalize_name(name)) in chosen
