"""Stores an uploaded price list as a draft, keeps the operator's answers with it, and publishes or discards it."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Any

from django.db import transaction

from pricing.catalogues import files
from pricing.catalogues.answers import changed_answers, column_choices
from pricing.catalogues.missing import parts
from pricing.catalogues.rows import row_source
from pricing.following.sources import services as source_services
from pricing.models import CatalogueFile, CatalogueSettings, Merchant
from pricing.uploads import labels, previews

Answers = Mapping[str, Any]  # values for fields of CatalogueSettings
Asked = Mapping[str, Mapping[str, str]]  # the questions about columns, by sheet and place


class DraftError(Exception):
    """The draft cannot be made or published. The message says why."""


def upload(
    *, merchant: Merchant | None, merchant_name: str, name: str, data: Iterable[bytes], by: str, now: datetime
) -> CatalogueFile:
    """Stores a file as the merchant's only draft. Without a `merchant`, it adds one. Raises DraftError.

    A file that is short and unreadable leaves nothing behind.
    """
    is_new = merchant is None
    merchant = merchant or source_services.create_merchant(website="", name=merchant_name, currency="")
    try:
        draft = files.receive(merchant=merchant, name=name, data=data, as_of=now, send=False, by=by, now=now)
    except files.FileTooLargeError as error:
        if is_new:
            source_services.delete_unused_merchant(merchant)
        raise DraftError(str(error)) from None

    earlier = CatalogueFile.objects.filter(files.IS_DRAFT, merchant=merchant, pk__lt=draft.pk)
    if same := earlier.filter(sha256=draft.sha256, name=draft.name).first():  # it keeps its answers
        draft.delete()
        read_again_if_failed(same)
        return same
    is_new |= earlier.filter(preview__adds_merchant=True).exists()
    _begin(draft, {}, {}, adds_merchant=is_new)
    if problem := find_problem(draft):
        discard(draft)
        raise DraftError(problem)
    earlier.delete()
    return draft


def find_problem(draft: CatalogueFile) -> str:
    """Returns why no answer can make a price list of the draft, or ""."""
    result = previews.load_result(draft)
    if result is None:
        return ""
    sheets = draft.sheets or []
    is_table = any(sum(bool(column["examples"]) for column in sheet["columns"]) > 1 for sheet in sheets)
    only_needs_columns = is_table and all(sheet["skipped"] for sheet in sheets)
    return "" if only_needs_columns else result.error


def reopen(file: CatalogueFile, answers: Answers, *, now: datetime) -> CatalogueFile:
    """Returns a draft of the merchant's newest list, with which its answers can be changed. Raises DraftError."""
    current = column_choices.find_current(file)
    asked = (current.preview or {}).get("asked", {})
    of_same_list = CatalogueFile.objects.filter(files.IS_DRAFT, merchant=file.merchant_id, sha256=current.sha256)
    if not answers and (begun := of_same_list.filter(pk__gt=current.pk).first()):
        return begun
    current.settings = None
    with transaction.atomic():
        draft = files.copy(
            current, as_of=column_choices.time_of_correction(current), now=now, keeps_content=True, is_copy=True
        )
        if draft is None:
            raise DraftError(labels.CONTENT_GONE.format(shop=file.merchant.name))
        of_same_list.exclude(pk=draft.pk).delete()
    _begin(draft, answers, asked, adds_merchant=False)
    return draft


def answer(draft: CatalogueFile, answers: Answers, asked: Asked, *, since: str = "") -> None:
    """Reads the draft again with other answers. `since` is a new choice of the first list that they hold for."""
    assert draft.preview is not None
    earlier = previews.select_valid_answers(draft, row_source.load_settings(draft.merchant))
    since = since or draft.preview.get("since", "")
    _begin(draft, {**earlier, **answers}, asked, adds_merchant=draft.preview["adds_merchant"], since=since)


def read_again_if_outdated(draft: CatalogueFile) -> bool:
    """Returns whether its preview no longer showed what it would publish."""
    assert draft.preview is not None
    if not previews.is_outdated(draft):
        return False
    answer(draft, {}, draft.preview["asked"])
    return True


def read_again_if_failed(draft: CatalogueFile) -> None:
    assert draft.preview is not None
    if previews.find_reading_failure(draft):
        answer(draft, {}, draft.preview["asked"])


def _begin(draft: CatalogueFile, answers: Answers, asked: Asked, *, adds_merchant: bool, since: str = "") -> None:
    saved = previews.read_answers(row_source.load_settings(draft.merchant))
    draft.preview = {"answers": dict(answers), "saved": saved, "asked": dict(asked), "adds_merchant": adds_merchant}
    draft.preview["since"] = since
    previews.read_soon(draft)


def publish(draft: CatalogueFile, *, now: datetime) -> CatalogueFile | None:
    """Saves the answers for all the merchant's files, and has the draft imported. Raises DraftError.

    Returns the queued file, or None if somebody has changed, published or discarded the draft, or it is outdated.
    """
    assert draft.preview is not None
    later = files.select_sent().filter(merchant=draft.merchant_id, as_of__gt=draft.as_of)
    if later.exclude(status=CatalogueFile.Status.REFUSED).exists():
        discard(draft)
        raise DraftError(labels.NEWER_LIST.format(shop=draft.merchant.name))

    with transaction.atomic():
        stored, _ = CatalogueSettings.objects.select_for_update().get_or_create(merchant=draft.merchant)
        if previews.is_outdated(draft):
            return None
        unchanged = CatalogueFile.objects.filter(files.IS_DRAFT, pk=draft.pk, preview=draft.preview)
        if not unchanged.update(received_at=now):  # the monitor counts a file's wait from then
            return None
        answers = previews.select_valid_answers(draft, stored)
        alike = previews.find_lists_in_question(draft)
        if alike:
            since = draft.preview.get("since") or changed_answers.START  # a copy of the only list needs no answer
            answers["answers_since"] = changed_answers.time_of_choice(since, alike, next_at=draft.as_of)
        for name, value in answers.items():
            setattr(stored, name, value)
        stored.save(update_fields=list(answers))
        # Correct the last list first, so that the new one brings only the merchant's own changes.
        if alike and not draft.is_copy and answers["answers_since"] < draft.as_of and alike[0].is_sent:
            column_choices.read_again(alike[0], now=now)
        file = _make_newest(draft, now=now)
        files.queue_import(file)
    return file


def _make_newest(draft: CatalogueFile, *, now: datetime) -> CatalogueFile:
    """Replaces the draft by a copy if a correction has overtaken it, since a merchant's files go by their numbers."""
    if not files.select_sent().filter(merchant=draft.merchant_id, pk__gt=draft.pk).exists():
        return draft
    newest = files.copy(draft, as_of=draft.as_of, now=now, keeps_content=False, is_copy=draft.is_copy)
    assert newest is not None  # a draft keeps its content
    newest.preview, newest.sheets = draft.preview, draft.sheets
    newest.save(update_fields=["preview", "sheets"])
    CatalogueFile.objects.filter(pk=draft.pk).delete()
    return newest


def discard(draft: CatalogueFile) -> None:
    """Deletes a draft, with the merchant that was added for it."""
    assert draft.preview is not None
    with transaction.atomic():
        locked = CatalogueFile.objects.filter(files.IS_DRAFT, pk=draft.pk).select_for_update().first()
        if locked is None:
            return
        locked.delete()
        if draft.preview["adds_merchant"]:
            source_services.delete_unused_merchant(draft.merchant)


def answer_short_files(merchant: Merchant, short_files: str, *, now: datetime) -> None:
    """Saves whether the merchant's much shorter files are parts. If so, the offers that they lacked return."""
    CatalogueSettings.objects.filter(merchant=merchant).update(short_files=short_files)
    parts.restore(merchant, now=now)
