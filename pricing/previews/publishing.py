"""Saves a draft's answers for all lists of its merchant, and has the draft imported."""

from __future__ import annotations

from datetime import datetime

from django.db import transaction

from pricing.catalogues import files
from pricing.catalogues.answers import changed_answers, column_choices
from pricing.models import CatalogueFile, CatalogueSettings, Merchant
from pricing.previews import drafts, labels

SHOP_ANSWERS = ("currency", "tax")  # the merchant gets them, so that they hold for the shop's webhooks too


class DraftChangedError(Exception):
    """Somebody has changed, published or discarded the draft, or its preview is outdated."""

    def __init__(self) -> None:
        super().__init__("The preview has changed meanwhile. Nothing was published.")


class NewerListError(Exception):
    def __init__(self, merchant: Merchant) -> None:
        super().__init__(labels.NEWER_LIST.format(shop=merchant.name))


def publish(draft: CatalogueFile, *, now: datetime) -> CatalogueFile:
    """Returns the queued file. Raises as `save_answers` does."""
    with transaction.atomic():
        save_answers(draft, now=now)
        file = _make_newest(draft, now=now)
        files.queue_import(file)
        if not file.is_copy:
            drafts.select_of_links().filter(merchant=file.merchant_id, as_of__lte=file.as_of).delete()
    return file


def find_newer_list(draft: CatalogueFile) -> CatalogueFile | None:
    """Returns the merchant's last list if its prices are newer than the draft's."""
    later = files.select_sent().filter(merchant=draft.merchant_id, as_of__gt=draft.as_of)
    return later.exclude(status=CatalogueFile.Status.REFUSED).order_by("as_of").last() if draft.is_sent else None


def save_answers(draft: CatalogueFile, *, now: datetime) -> None:
    """Raises DraftChangedError or NewerListError. Call it in a transaction."""
    if find_newer_list(draft):
        raise NewerListError(draft.merchant)

    stored, _ = CatalogueSettings.objects.select_for_update().get_or_create(merchant=draft.merchant)
    unchanged = CatalogueFile.objects.filter(files.IS_DRAFT, pk=draft.pk, preview=draft.preview)
    if drafts.is_outdated(draft) or not unchanged.update(received_at=now):  # the monitor counts its wait from then
        raise DraftChangedError
    if draft.is_sent:
        _save_for_lists(draft, stored, now)
    else:
        _save_for_shop(draft, stored)


def _save_for_lists(draft: CatalogueFile, stored: CatalogueSettings, now: datetime) -> None:
    assert draft.preview is not None
    answers = drafts.select_valid_answers(draft, stored)
    alike = drafts.find_lists_in_question(draft)
    if alike:
        since = draft.preview.get("since") or changed_answers.START  # a copy of the only list needs no answer
        answers["answers_since"] = changed_answers.time_of_choice(since, alike, next_at=draft.as_of)
    for name, value in answers.items():
        setattr(stored, name, value)
    stored.save(update_fields=list(answers))
    # Correct the last list first, so that the new one brings only the merchant's own changes.
    if alike and not draft.is_copy and answers["answers_since"] < draft.as_of and alike[0].is_sent:
        column_choices.read_again(alike[0], now=now)


def _save_for_shop(draft: CatalogueFile, stored: CatalogueSettings) -> None:
    answers = drafts.select_valid_answers(draft, stored)
    draft.settings = drafts.choose_settings(draft, drafts.answered_settings(draft))
    draft.save(update_fields=["settings"])
    for name, value in answers.items():
        setattr(stored, name, "" if name in SHOP_ANSWERS else value)
    stored.save(update_fields=list(answers))
    for name in answers.keys() & SHOP_ANSWERS:
        setattr(draft.merchant, name, answers[name])
        draft.merchant.save(update_fields=[name])


def _make_newest(draft: CatalogueFile, *, now: datetime) -> CatalogueFile:
    """Replaces the draft by a copy if a correction has overtaken it, since a merchant's files go by their numbers."""
    if not (draft.is_sent and files.select_sent().filter(merchant=draft.merchant_id, pk__gt=draft.pk).exists()):
        return draft
    newest = files.copy(draft, as_of=draft.as_of, now=now, keeps_content=False, is_copy=draft.is_copy)
    assert newest is not None  # a draft keeps its content
    newest.preview, newest.sheets = draft.preview, draft.sheets
    newest.save(update_fields=["preview", "sheets"])
    CatalogueFile.objects.filter(pk=draft.pk).delete()
    return newest
