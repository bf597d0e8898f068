"""Keeps an operator's answers with a draft, and stores what it would publish with them. It changes no setting.

`CatalogueFile.preview` has the `answers`, the merchant's `saved` ones beside which they were given, the questions that
were `asked` about columns, and the answer to “`since` when?”. Reading adds what it has `found`, and its `basis`.
"""

from __future__ import annotations

import hashlib
import json
import time
from collections.abc import Mapping
from contextlib import suppress
from copy import copy, deepcopy
from dataclasses import asdict
from datetime import datetime, timedelta
from typing import Any

from django.db import transaction
from django.db.models import QuerySet
from django.utils import timezone

from jobs.failed_work import FailedWork, find_failure
from jobs.tasks import task_options
from jobs.tasks.api import task
from jobs.tasks.work import work_of_task
from pricing.catalogues import files
from pricing.catalogues.answers import changed_answers
from pricing.catalogues.answers.column_choices import CHOICE_FIELDS
from pricing.catalogues.rows import row_source
from pricing.import_settings import ImportSettings
from pricing.models import CatalogueFile, CatalogueSettings, PriceSource
from pricing.previews import labels, reading
from pricing.previews.reading import ListPreview, Progress

SECONDS_IN_REQUEST = 3  # a worker reads a file that takes longer
BYTES_IN_REQUEST = 100_000  # and a longer one from the start, so that no reading is thrown away
TIME_LIMIT = timedelta(hours=1)  # for CATALOGUE_MAX_ROWS on a slow host
# Add `has_only_wines` after 0.16.0: 0.15.0 cannot open a draft that has saved it.
ANSWER_FIELDS = (*CHOICE_FIELDS, "currency", "tax", "decimal_sign", "short_files")  # of CatalogueSettings
Answers = Mapping[str, Any]  # values for fields of CatalogueSettings
Asked = Mapping[str, Mapping[str, str]]  # the questions about columns, by sheet and place


class _TooLongError(Exception):
    pass


def select_of_links() -> QuerySet[CatalogueFile]:
    """Selects the new lists of followed links that wait for an operator."""
    followed = PriceSource.shops.followed()
    return CatalogueFile.objects.filter(files.IS_DRAFT, is_copy=False, link_id__in=followed.values("pk"))


def begin(file: CatalogueFile, *, adds_merchant: bool = False) -> None:
    """Makes a stored file a draft without answers. Then `read` it, or call `answer`."""
    file.preview = {"answers": {}, "saved": _read_saved(file), "asked": {}, "since": "", "adds_merchant": adds_merchant}
    CatalogueFile.objects.filter(pk=file.pk).update(preview=file.preview)


def answer(draft: CatalogueFile, answers: Answers, asked: Asked | None = None, *, since: str = "") -> None:
    """Reads the draft again, soon, with further answers. `since` is a new choice of the first list they hold for."""
    _put_answers(draft, answers, asked, since=since)
    _read_soon(draft)


def answer_since(draft: CatalogueFile, since: str) -> None:
    """Saves only the first list that the answers hold for. That changes no offer, so the draft is not read again."""
    assert draft.preview is not None
    with_same_answers = CatalogueFile.objects.filter(files.IS_DRAFT, pk=draft.pk, preview=draft.preview)
    with_same_answers.update(preview=draft.preview | {"since": since})


def answer_now(draft: CatalogueFile, answers: Answers) -> ListPreview:
    """Does the same as `answer` for a command, which can wait."""
    _put_answers(draft, answers)
    draft.save(update_fields=["preview"])
    return read(draft)


def read_later(draft: CatalogueFile) -> None:
    _put_answers(draft, {})
    _queue_reading(draft, run_after=None)


def _put_answers(draft: CatalogueFile, answers: Answers, asked: Asked | None = None, *, since: str = "") -> None:
    assert draft.preview is not None
    earlier = select_valid_answers(draft, row_source.load_settings(draft.merchant))
    draft.preview = {name: value for name, value in draft.preview.items() if name not in ("found", "result")}
    draft.preview |= {"answers": {**earlier, **answers}, "saved": _read_saved(draft)}
    draft.preview |= {"asked": dict(asked or draft.preview["asked"]), "since": since or draft.preview.get("since", "")}


def _read_saved(draft: CatalogueFile) -> dict[str, Any]:
    return read_answers(row_source.load_settings(draft.merchant))


def load_preview(draft: CatalogueFile) -> ListPreview | None:
    """Returns None while the draft is being read."""
    assert draft.preview is not None
    stored = draft.preview.get("found")
    return ListPreview.from_json(stored) if stored else None


def find_problem(draft: CatalogueFile) -> str:
    """Returns why no answer can make a price list of the draft, or ""."""
    found = load_preview(draft)
    if found is None:
        return ""
    sheets = draft.sheets or []
    is_table = any(sum(bool(column["examples"]) for column in sheet["columns"]) > 1 for sheet in sheets)
    only_needs_columns = draft.is_sent and is_table and all(sheet["skipped"] for sheet in sheets)
    return "" if only_needs_columns or (draft.is_sent and found.unclear_prices) else found.error


def answered_settings(draft: CatalogueFile) -> CatalogueSettings:
    """Returns the merchant's settings as they will be once the draft is published. They are not saved."""
    stored = row_source.load_settings(draft.merchant)
    answers = select_valid_answers(draft, stored) if draft.is_draft else {}
    if not draft.is_sent:  # a shop may have stated it
        stored.currency = draft.read_with.file["currency"]
    for name, value in answers.items():
        setattr(stored, name, value)
    return stored


def choose_settings(draft: CatalogueFile, answered: CatalogueSettings) -> ImportSettings:
    """Returns those with which the draft would be imported. A shop's list has its own. Raises FileRefusedError."""
    if draft.is_sent:
        return row_source.choose_settings(draft, answered)
    chosen = deepcopy(draft.read_with)
    chosen.file |= {"currency": answered.currency, "tax": answered.tax}
    chosen.has_only_wines = answered.has_only_wines
    return chosen


def read_answers(stored: CatalogueSettings) -> dict[str, Any]:
    return {name: getattr(stored, name) for name in ANSWER_FIELDS}


def select_valid_answers(draft: CatalogueFile, stored: CatalogueSettings) -> dict[str, Any]:
    """Returns the draft's answers, except those to which another one was saved for the merchant since."""
    assert draft.preview is not None
    replaced = {name for name, value in draft.preview.get("saved", {}).items() if getattr(stored, name) != value}
    if replaced.intersection(CHOICE_FIELDS):  # they only make sense together
        replaced.update(CHOICE_FIELDS)
    return {name: value for name, value in draft.preview["answers"].items() if name not in replaced}


def find_lists_in_question(draft: CatalogueFile) -> list[CatalogueFile]:
    """Returns the imported lists that were read with an answer which the draft replaces, newest first."""
    last = row_source.imported_files(draft.merchant_id).first()
    if last is None or not (draft.is_draft and draft.is_sent):
        return []
    answered = row_source.snapshot_settings(answered_settings(draft))
    if not changed_answers.find_changed(answered, draft.sheets, last):
        return []
    return changed_answers.find_read_alike(draft.merchant_id, answered, draft.sheets)


def hash_preview(file: CatalogueFile) -> str:
    """Returns a value that changes with the answers or the offers that the file's page shows."""
    assert file.preview is not None
    return _hash([read_answers(answered_settings(file)), file.preview.get("found"), file.preview.get("since")])


def is_outdated(draft: CatalogueFile) -> bool:
    """Returns whether the merchant's settings have changed since the draft was read. Each whole list changes them."""
    assert draft.preview is not None
    if "found" not in draft.preview:
        return "result" in draft.preview  # an earlier release has read it
    return bool(draft.preview["basis"] != _digest(answered_settings(draft)))


def _digest(stored: CatalogueSettings) -> str:
    merchant = stored.merchant
    values = [each.value_from_object(stored) for each in CatalogueSettings._meta.fields]
    values += [merchant.currency, merchant.tax, merchant.default_size_ml]
    return _hash(values)


def _hash(values: list[Any]) -> str:
    return hashlib.sha256(json.dumps(values, sort_keys=True, default=str).encode()).hexdigest()


def _read_soon(draft: CatalogueFile) -> None:
    """Saves a draft's answers. Reads a short draft now, and leaves a long one to a worker.

    A short one gets its task too, in case the request runs out of time or is interrupted.
    """
    is_short = draft.bytes <= BYTES_IN_REQUEST
    run_after = timezone.now() + timedelta(seconds=SECONDS_IN_REQUEST) if is_short else None
    if not _queue_reading(draft, run_after=run_after):
        return
    deadline = time.monotonic() + SECONDS_IN_REQUEST

    def check_time(_: int) -> None:
        if time.monotonic() > deadline:
            raise _TooLongError

    if is_short:
        with suppress(_TooLongError):
            read(draft, progress=check_time)


def _queue_reading(draft: CatalogueFile, *, run_after: datetime | None) -> bool:
    """Returns False if the draft was published or discarded meanwhile."""
    with transaction.atomic():
        if not CatalogueFile.objects.filter(pk=draft.pk, queued=False).update(preview=draft.preview):
            return False
        read_draft.using(run_after=run_after).enqueue(draft.pk)
    return True


def find_reading_failure(draft: CatalogueFile) -> FailedWork | None:
    """Returns why a draft without a result will not get one, or None."""
    if load_preview(draft):
        return None
    unread = CatalogueFile.objects.filter(files.IS_DRAFT, pk=draft.pk).exclude(preview__has_key="found")
    return find_failure(work_of_task(read_draft, draft.pk), waiting=unread)


@task
@task_options(time_limit=TIME_LIMIT)
def read_draft(file_id: int) -> None:
    """Does nothing if the draft was discarded or read meanwhile."""
    drafts = CatalogueFile.objects.filter(files.IS_DRAFT, pk=file_id)
    draft = drafts.select_related("merchant").first()
    if draft is None or load_preview(draft):
        return

    def show_progress(rows: int) -> None:
        drafts.update(seen=rows)

    read(draft, progress=show_progress)


def read(draft: CatalogueFile, *, progress: Progress = lambda _: None, counts_offers: bool = True) -> ListPreview:
    """Stores what the draft would publish, unless somebody has given other answers meanwhile."""
    assert draft.preview is not None
    trial = copy(draft)
    trial.sheets = []
    answered = answered_settings(draft)
    try:
        trial.settings = choose_settings(draft, answered)
    except row_source.FileRefusedError as refusal:
        found = ListPreview(error=str(refusal))
    else:
        found = reading.preview(trial, progress=progress, counts_offers=counts_offers)
    _ask_about_new_sheets(trial.sheets, row_source.imported_files(draft.merchant_id).first(), answered)

    with_same_answers = CatalogueFile.objects.filter(files.IS_DRAFT, pk=draft.pk, preview=draft.preview)
    draft.sheets, draft.preview = trial.sheets, {**draft.preview, "found": asdict(found), "basis": _digest(answered)}
    with_same_answers.update(sheets=draft.sheets, preview=draft.preview, seen=0)
    return found


def _ask_about_new_sheets(sheets: list[dict[str, Any]], last: CatalogueFile | None, stored: CatalogueSettings) -> None:
    """Asks whether to import each new sheet if one that was left out is gone, since it may only have another name."""
    last_names = {sheet["name"] for sheet in (last and last.sheets) or ()}
    left_out = {name for name, kinds in stored.chosen_columns.items() if kinds is None}
    gone = (last_names & left_out) - {sheet["name"] for sheet in sheets}
    for sheet in sheets:
        is_new = sheet["name"] not in last_names and sheet["name"] not in stored.chosen_columns
        if gone and is_new and not sheet["skipped"]:
            sheet["questions"].append(labels.NEW_SHEET.format(left_out=min(gone)))
            sheet["is_in_question"] = sheet["waits"] = True
