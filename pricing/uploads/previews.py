"""Reads a draft with its operator's answers, and stores what it would publish. It changes no offer and no setting."""

from __future__ import annotations

import hashlib
import json
import marshal
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from copy import copy
from dataclasses import asdict, dataclass, field
from datetime import timedelta
from itertools import islice
from tempfile import SpooledTemporaryFile
from typing import Any

from django.conf import settings
from django.db import transaction
from django.utils import timezone

from jobs.failed_work import FailedWork, find_failure
from jobs.tasks import task_options
from jobs.tasks.api import task
from jobs.tasks.work import work_of_task
from pricing import labels as pricing_labels
from pricing.catalogues import files
from pricing.catalogues.answers import changed_answers
from pricing.catalogues.answers.column_choices import CHOICE_FIELDS
from pricing.catalogues.readers.cells.prices import InvalidCurrencyError, read_currency
from pricing.catalogues.readers.rows import RawRow, RejectedRow, name_row
from pricing.catalogues.rows import example_offers, row_source
from pricing.catalogues.rows.row_source import CatalogueReader
from pricing.listings.identifying.identify import item_of_price
from pricing.models import CatalogueFile, CatalogueSettings, Listing
from pricing.names.listed import ListedPrice
from pricing.names.products import is_wine
from pricing.uploads import labels, unmatched_rows

SECONDS_IN_REQUEST = 3  # a worker reads a file that takes longer
BYTES_IN_REQUEST = 1 << 20
TIME_LIMIT = timedelta(hours=1)  # for CATALOGUE_MAX_ROWS on a slow host
ROWS_AT_ONCE = 1_000
MAX_REASONS = 20  # why rows have no offer; further ones are only counted
MAX_NAMED = 200  # rows that we would set aside, for each reason
REASONS_TO_SET_ASIDE = (labels.NO_SIGN_OF_WINE, labels.OTHER_PRODUCT, pricing_labels.MIXED_CASE)
# Add `has_only_wines` after 0.16.0: 0.15.0 cannot open a draft that has saved it.
ANSWER_FIELDS = (*CHOICE_FIELDS, "currency", "tax", "decimal_sign", "short_files")  # of CatalogueSettings
Progress = Callable[[int], None]  # takes the number of rows so far


@dataclass
class DraftResult:
    """What a draft would publish. `without_offer` has a count and an example for each reason, and the `names` of the
    rows that we would set aside.

    `needs_…`: the file does not say it. `listed` counts the rows of the merchant's last list, `kept` those still there.
    `basis` is a digest of the merchant's settings with which it was read.
    """

    error: str = ""
    unclear_prices: list[str] = field(default_factory=list)  # their decimal sign is in doubt
    rows: int = 0
    offers: int = 0
    without_offer: list[dict[str, Any]] = field(default_factory=list)
    needs_currency: bool = False
    needs_tax: bool = False
    listed: int = 0
    kept: int = 0
    basis: str = ""


class _TooLongError(Exception):
    pass


def load_result(draft: CatalogueFile) -> DraftResult | None:
    """Returns None while the draft is being read."""
    assert draft.preview is not None
    stored = draft.preview.get("result")
    return DraftResult(**stored) if stored else None


def answered_settings(draft: CatalogueFile) -> CatalogueSettings:
    """Returns the merchant's settings as they will be once the draft is published. They are not saved."""
    stored = row_source.load_settings(draft.merchant)
    if draft.is_draft:
        for name, value in select_valid_answers(draft, stored).items():
            setattr(stored, name, value)
    return stored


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
    if last is None or not draft.is_draft:
        return []
    answered = row_source.snapshot_settings(answered_settings(draft))
    if not changed_answers.find_changed(answered, draft.sheets, last):
        return []
    return changed_answers.find_read_alike(draft.merchant_id, answered, draft.sheets)


def hash_preview(file: CatalogueFile) -> str:
    """Returns a value that changes with the answers or the offers that the file's page shows."""
    assert file.preview is not None
    return _hash([read_answers(answered_settings(file)), file.preview.get("result"), file.preview.get("since")])


def is_outdated(draft: CatalogueFile) -> bool:
    """Returns whether the merchant's settings have changed since the draft was read. Each whole list changes them."""
    result = load_result(draft)
    return result is not None and result.basis != _digest(answered_settings(draft))


def _digest(stored: CatalogueSettings) -> str:
    merchant = stored.merchant
    values = [each.value_from_object(stored) for each in CatalogueSettings._meta.fields]
    values += [merchant.currency, merchant.tax, merchant.default_size_ml]
    return _hash(values)


def _hash(values: list[Any]) -> str:
    return hashlib.sha256(json.dumps(values, sort_keys=True, default=str).encode()).hexdigest()


def read_soon(draft: CatalogueFile) -> None:
    """Saves a draft's answers. Reads a short draft now, and leaves a long one to a worker.

    A short one gets its task too, in case the request runs out of time or is interrupted.
    """
    is_short = draft.bytes <= BYTES_IN_REQUEST
    run_after = timezone.now() + timedelta(seconds=SECONDS_IN_REQUEST) if is_short else None
    with transaction.atomic():
        if not CatalogueFile.objects.filter(pk=draft.pk, queued=False).update(preview=draft.preview):
            return
        read_draft.using(run_after=run_after).enqueue(draft.pk)
    deadline = time.monotonic() + SECONDS_IN_REQUEST

    def check_time(_: int) -> None:
        if time.monotonic() > deadline:
            raise _TooLongError

    if is_short:
        with suppress(_TooLongError):
            _read(draft, check_time)


def find_reading_failure(draft: CatalogueFile) -> FailedWork | None:
    """Returns why a draft without a result will not get one, or None."""
    if load_result(draft):
        return None
    unread = CatalogueFile.objects.filter(files.IS_DRAFT, pk=draft.pk).exclude(preview__has_key="result")
    return find_failure(work_of_task(read_draft, draft.pk), waiting=unread)


@task
@task_options(time_limit=TIME_LIMIT)
def read_draft(file_id: int) -> None:
    """Does nothing if the draft was discarded or read meanwhile."""
    drafts = CatalogueFile.objects.filter(files.IS_DRAFT, pk=file_id)
    draft = drafts.select_related("merchant").first()
    if draft is None or load_result(draft):
        return

    def show_progress(rows: int) -> None:
        drafts.update(seen=rows)

    _read(draft, show_progress)


def _read(draft: CatalogueFile, progress: Progress) -> None:
    assert draft.preview is not None
    trial = copy(draft)
    stored = answered_settings(draft)
    sheets = []
    try:
        trial.settings = row_source.snapshot_settings(stored, charset=draft.charset)
        reader = CatalogueReader(trial, is_preview=True)
        try:
            result, unknown_lines = _count_offers(trial, reader, progress)
        finally:
            sheets = reader.sheets()
        _correct_examples(sheets, unknown_lines)
        _ask_about_new_sheets(sheets, reader.last_file, stored)
    except row_source.DecimalSignError as error:
        result = DraftResult(unclear_prices=error.cells)
    except row_source.FileRefusedError as refusal:
        result = DraftResult(error=str(refusal))

    result.basis = _digest(stored)
    with_same_answers = CatalogueFile.objects.filter(files.IS_DRAFT, pk=draft.pk, preview=draft.preview)
    draft.sheets, draft.preview = sheets, {**draft.preview, "result": asdict(result)}
    with_same_answers.update(sheets=draft.sheets, preview=draft.preview, seen=0)


def _ask_about_new_sheets(sheets: list[dict[str, Any]], last: CatalogueFile | None, stored: CatalogueSettings) -> None:
    """Asks whether to import each new sheet if one that was left out is gone, since it may only have another name."""
    last_names = {sheet["name"] for sheet in (last and last.sheets) or ()}
    left_out = {name for name, kinds in stored.chosen_columns.items() if kinds is None}
    gone = (last_names & left_out) - {sheet["name"] for sheet in sheets}
    for sheet in sheets:
        is_new = sheet["name"] not in last_names and sheet["name"] not in stored.chosen_columns
        if gone and is_new and not sheet["skipped"]:
            sheet["questions"].append(labels.NEW_SHEET.format(left_out=min(gone)))
            sheet["is_in_question"] = True


def _correct_examples(sheets: list[dict[str, Any]], unknown_lines: set[int]) -> None:
    """Takes the price from the examples that only the matcher has found to be no known wine."""
    for sheet in sheets:
        for example in sheet["examples"]:
            if sheet["lines_before"] + example["line"] in unknown_lines:
                example |= {"bottle_price": None, "currency": None, "note": pricing_labels.MAYBE_NOT_A_WINE}


def _count_offers(trial: CatalogueFile, reader: CatalogueReader, progress: Progress) -> tuple[DraftResult, set[int]]:
    """Returns the result, and the lines of the rows that may not be wines. Raises FileRefusedError."""
    result = DraftResult()
    reasons: dict[str, dict[str, Any]] = {}
    titles = set()
    unknown_lines = set()
    for row, read, reason in _judge_rows(trial, reader, progress):
        if isinstance(read, ListedPrice):
            titles.add(read.listed.title.casefold())
            _note_needs(result, row, read)
        if reason == labels.NO_SIGN_OF_WINE:
            unknown_lines.add(row.line)
        if reason:
            _count_reason(reasons, reason, row)
        else:
            result.offers += 1

    result.rows = reader.rows + reader.unread
    result.without_offer = sorted(reasons.values(), key=lambda each: -each["rows"])
    if others := result.rows - result.offers - sum(each["rows"] for each in result.without_offer):
        result.without_offer.append({"reason": labels.UNREADABLE_ROW, "rows": others, "example": ""})
    if reader.last_file and reader.last_file.sha256 != trial.sha256:
        last_titles = Listing.objects.filter(merchant=trial.merchant_id, in_file=True).values_list("title", flat=True)
        for title in last_titles.order_by().iterator():
            result.listed += 1
            result.kept += title.casefold() in titles
    return result, unknown_lines


def _count_reason(reasons: dict[str, dict[str, Any]], reason: str, row: RawRow) -> None:
    is_set_aside = reason in REASONS_TO_SET_ASIDE
    if reason not in reasons and len(reasons) >= MAX_REASONS and not is_set_aside:
        return
    counted = reasons.setdefault(reason, {"reason": reason, "rows": 0, "example": name_row(row), "names": []})
    counted["rows"] += 1
    if is_set_aside and len(counted["names"]) < MAX_NAMED:
        counted["names"].append(name_row(row))


def _judge_rows(
    trial: CatalogueFile, reader: CatalogueReader, progress: Progress
) -> Iterator[tuple[RawRow, ListedPrice | RejectedRow, str]]:
    """Yields each row with what we read in it, and why it would get no offer, or ""."""
    rows = _read_to_the_end(reader, progress)
    interpreter = None
    while chunk := list(islice(rows, ROWS_AT_ONCE)):
        interpreter = interpreter or reader.finish()
        readings = [interpreter.read(row, trial.as_of) for row in chunk]
        unknown_ids = _find_unknown_products(trial, [read for read in readings if isinstance(read, ListedPrice)])
        for row, read in zip(chunk, readings, strict=True):
            reason = read.reason if isinstance(read, RejectedRow) else example_offers.find_obstacle(read)
            if not reason and row.source_id in unknown_ids:
                reason = pricing_labels.MAYBE_NOT_A_WINE
            yield row, read, labels.reword(reason)


def _find_unknown_products(trial: CatalogueFile, prices: list[ListedPrice]) -> set[str]:
    """Returns the IDs of the rows that have no sign of wine, and resemble no wine that we know."""
    unsure = {price.source_id: price for price in prices if is_wine(price.listed) is None}
    if not unsure:
        return set()
    matched = Listing.objects.filter(merchant=trial.merchant_id, source_id__any_of=unsure, wine__isnull=False)
    for source_id, title in matched.values_list("source_id", "title"):
        if unsure[source_id].listed.title == title:
            del unsure[source_id]
    reasons = unmatched_rows.find_reasons(trial, [item_of_price(price, is_asked=True) for price in unsure.values()])
    by_id = zip(unsure, reasons, strict=True)
    return {source_id for source_id, reason in by_id if reason == pricing_labels.MAYBE_NOT_A_WINE}


def _read_to_the_end(reader: CatalogueReader, progress: Progress) -> Iterator[RawRow]:
    """Yields the rows only after the last was read, since all prices together show how they are written."""
    with SpooledTemporaryFile(settings.CATALOGUE_PIECE_BYTES) as spool:
        sizes = []
        for batch in reader.batches(ROWS_AT_ONCE, keep_alive=lambda: progress(0)):
            sizes.append(spool.write(marshal.dumps([tuple(row) for number, row in batch if number])))
        reader.finish()
        spool.seek(0)
        for number, size in enumerate(sizes):
            progress(number * ROWS_AT_ONCE)
            yield from map(RawRow._make, marshal.loads(spool.read(size)))  # noqa: S302  (we wrote it)


def _note_needs(result: DraftResult, row: RawRow, read: ListedPrice) -> None:
    if read.price is None:
        return
    result.needs_tax |= not (read.listed.tax or read.listed.basis)
    if not result.needs_currency:
        try:
            read_currency(row.price, row_currency=row.currency, default="")
        except InvalidCurrencyError:
            result.needs_currency = True
