"""Moves the marks among the keys of `chosen_columns` to `sheet_answers`, also in the settings of stored files.

Until then, a marked price counts as not chosen, so its cases wait.
"""

from typing import Any

from jobs.scheduler.job import Run
from pricing.catalogues.readers.options import SheetAnswers
from pricing.models import CatalogueFile, CatalogueSettings
from pricing.tables.headers import PER_BOTTLE

UNANSWERED, ONE_BOTTLE, ABSENT = "UNANSWERED ", "ONE BOTTLE", "ABSENT SHEET"  # the keys of columns are lower case
MARKED = f'"({UNANSWERED}|{ONE_BOTTLE}"|{ABSENT}")'


def convert(run: Run) -> None:
    marked = CatalogueSettings.objects.filter(chosen_columns__regex=MARKED)
    for merchant_id in list(marked.values_list("merchant", flat=True)):
        with run.fenced():
            stored = CatalogueSettings.objects.select_for_update().get(merchant=merchant_id)
            stored.chosen_columns, answers = _split(stored.chosen_columns)
            stored.sheet_answers |= answers
            stored.save(update_fields=["chosen_columns", "sheet_answers"])
            _convert_files(merchant_id)


def _convert_files(merchant_id: str) -> None:
    files = CatalogueFile.objects.filter(merchant=merchant_id, settings__regex=MARKED)
    for file in files.select_for_update().only("settings"):
        assert file.settings is not None
        file.settings.chosen_columns, file.settings.sheet_answers = _split(file.settings.chosen_columns)
        file.save(update_fields=["settings"])


def _split(marked: dict[str, Any]) -> tuple[dict[str, Any], dict[str, SheetAnswers]]:
    chosen: dict[str, Any] = {}
    answers: dict[str, SheetAnswers] = {}
    for name, kinds in marked.items():
        chosen[name] = None if kinds is None else {}
        for key, kind in (kinds or {}).items():
            if key == ONE_BOTTLE:
                answers.setdefault(name, {})["unit"] = PER_BOTTLE
            elif key == ABSENT:
                answers.setdefault(name, {})["is_absent"] = True
            elif key.startswith(UNANSWERED):
                answers.setdefault(name, {}).setdefault("unanswered", {})[key.removeprefix(UNANSWERED)] = kind
            else:
                chosen[name][key] = kind
    return chosen, answers
