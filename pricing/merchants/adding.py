"""Takes a list from its upload to its import: makes it a draft, finds its merchant, and publishes or discards it."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import datetime

from django.db import transaction
from django.db.models import Q, QuerySet

from pricing.catalogues import files
from pricing.catalogues.answers import column_choices
from pricing.catalogues.rows import row_source
from pricing.following.sources import linked_files
from pricing.following.sources import services as sources
from pricing.merchants import labels
from pricing.models import CatalogueFile, CatalogueSettings, Merchant, PriceSource
from pricing.previews import drafts, publishing
from pricing.previews.drafts import Answers
from pricing.text import fold


class DraftError(Exception):
    """The draft cannot be made, named or published. The message says why."""


class MerchantRefusedError(DraftError):
    """The list cannot be this merchant's."""


def upload(*, merchant_name: str, name: str, data: Iterable[bytes], by: str, now: datetime) -> CatalogueFile:
    """Stores a file as the merchant's only uploaded draft, and adds a merchant if none has the name. Raises DraftError.

    A file that is short and unreadable leaves nothing behind.
    """
    merchant, is_new = _find_or_add(merchant_name)
    try:
        draft = files.receive(merchant=merchant, name=name, data=data, as_of=now, send=False, by=by, now=now)
    except files.FileTooLargeError as error:
        if is_new:
            sources.delete_unused_merchant(merchant)
        raise DraftError(str(error)) from None

    earlier = _select_uploaded(merchant).filter(pk__lt=draft.pk)
    if same := earlier.filter(sha256=draft.sha256, name=draft.name).first():  # it keeps its answers
        draft.delete()
        read_again_if_failed(same)
        return same
    drafts.begin(draft, adds_merchant=is_new or earlier.filter(preview__adds_merchant=True).exists())
    drafts.answer(draft, {})
    if problem := drafts.find_problem(draft):
        discard(draft)
        raise DraftError(problem)
    earlier.delete()
    return draft


def _select_uploaded(merchant: Merchant) -> QuerySet[CatalogueFile]:
    """Selects the merchant's drafts, apart from those that a check of a shop or link has made."""
    of_operators = Q(is_copy=True) | Q(link_id=None, settings__isnull=True)
    return CatalogueFile.objects.filter(files.IS_DRAFT, of_operators, merchant=merchant)


def _find_or_add(name: str) -> tuple[Merchant, bool]:
    """Returns the merchant that may get a file under this name, and whether it is new. Raises MerchantRefusedError."""
    with transaction.atomic():
        sources.lock_merchant_names()
        merchant = Merchant.objects.filter(name=name).first()
        if merchant is None:
            return sources.create_merchant(website="", name=name, currency=""), True
    if PriceSource.shops.filter(merchant=merchant, stopped_at=None).exclude(kind=PriceSource.Kind.FEED).exists():
        raise MerchantRefusedError(labels.IS_FOLLOWED.format(shop=merchant.name))
    return merchant, False


def read_name(merchant: Merchant) -> str:
    """Returns "" for a merchant that nobody has named yet."""
    return "" if merchant.name == merchant.pk else merchant.name


def find_namesakes(name: str, *, besides: Merchant) -> list[Merchant]:
    """Returns the other merchants whose names differ from this one at most by accents or case."""
    others = Merchant.objects.exclude(pk=besides.pk).only("name")
    return [merchant for merchant in others if fold(merchant.name) == fold(name)]


def find_new_source(draft: CatalogueFile) -> PriceSource | None:
    """Returns the shop or link that publishing the draft would follow."""
    source_id = draft.link_id or draft.read_with.source
    return PriceSource.shops.filter(pk=source_id, followed_at=None).first() if source_id else None


def name_merchant(draft: CatalogueFile, name: str) -> PriceSource | None:
    """Names the merchant that a draft adds, or gives the draft to the one with this name. Raises MerchantRefusedError.

    Returns the source of a shop that has to be read again for that merchant.
    """
    assert draft.preview is not None
    added, source = draft.merchant, find_new_source(draft)
    with transaction.atomic():
        sources.lock_merchant_names()
        is_taken = Merchant.objects.filter(name=name).exclude(pk=added.pk).exists()
        if name == added.name:  # the operator has seen its namesakes
            draft.preview["own_name"] = name
            CatalogueFile.objects.filter(pk=draft.pk).update(preview=draft.preview)
            return None
        if not is_taken and (read_name(added) or not draft.is_sent):
            added.name = name
            added.save(update_fields=["name"])
            return None
        if source and not source.is_link:
            return sources.read_for_preview(address=source.address, name=name)
        _move(draft, source, *_find_or_add(name))  # a new one gets an ID that is made of its name
    return None


def _move(draft: CatalogueFile, link: PriceSource | None, merchant: Merchant, is_new: bool) -> None:
    assert draft.preview is not None
    added = draft.merchant
    CatalogueSettings.objects.get_or_create(merchant=merchant)
    if link:
        has_source = PriceSource.shops.filter(merchant=merchant).exists()
        link.merchant, link.entered_name = None if has_source else merchant, merchant.name
        link.save(update_fields=["merchant", "entered_name"])
        draft.as_of = linked_files.date_after_last_list(merchant, draft.as_of, now=draft.received_at)
    else:
        is_new |= _select_uploaded(merchant).filter(preview__adds_merchant=True).exists()
        _select_uploaded(merchant).delete()
    draft.merchant = merchant
    draft.save(update_fields=["merchant", "as_of"])
    drafts.begin(draft, adds_merchant=is_new)
    sources.delete_unused_merchant(added)


def reopen(file: CatalogueFile, answers: Answers, *, now: datetime) -> CatalogueFile:
    """Returns a draft of the merchant's newest list, with which its answers can be changed. Raises DraftError."""
    current = column_choices.find_current(file)
    asked = (current.preview or {}).get("asked", {})
    of_same_list = _select_uploaded(file.merchant).filter(sha256=current.sha256)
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
        drafts.begin(draft)
    drafts.answer(draft, answers, asked)
    return draft


def find_waiting_list(file: CatalogueFile) -> CatalogueFile | None:
    """Returns the merchant's last list if it is newer than this one, and was refused for lack of an answer."""
    last = files.select_sent().filter(merchant=file.merchant_id, as_of__gt=file.as_of).order_by("as_of").last()
    if last is None or last.status != CatalogueFile.Status.REFUSED:
        return None
    return last if row_source.describe_waiting(last.sheets or []) and last.pieces.exists() else None


def _find_successor(draft: CatalogueFile) -> CatalogueFile | None:
    if not (draft.is_draft and draft.is_copy):
        return None
    return find_waiting_list(draft) or publishing.find_newer_list(draft)


def move_to_newer_list(draft: CatalogueFile, *, now: datetime) -> CatalogueFile | None:
    """Replaces the draft of a reopened list by one of a list that has come since, with its answers. Raises DraftError.

    A merchant may send lists faster than an operator answers.
    """
    newer = _find_successor(draft)
    if newer is None:
        return None
    answers = drafts.select_valid_answers(draft, row_source.load_settings(draft.merchant))
    discard(draft)
    return reopen(newer, answers, now=now)


def read_again_if_outdated(draft: CatalogueFile) -> bool:
    """Returns whether its preview no longer showed what it would publish."""
    if not drafts.is_outdated(draft):
        return False
    drafts.answer(draft, {})
    return True


def read_again_if_failed(draft: CatalogueFile) -> None:
    if drafts.find_reading_failure(draft):
        drafts.answer(draft, {})


def publish(draft: CatalogueFile, *, now: datetime) -> CatalogueFile | PriceSource | None:
    """Saves the answers for the merchant, and has the draft imported. Raises DraftError.

    Returns the source that is followed now, or else the queued file, or None if the draft has changed meanwhile.
    """
    if _find_successor(draft):
        return None  # see `move_to_newer_list`
    try:
        with transaction.atomic():
            if source := find_new_source(draft):
                sources.follow(source=source, now=now)
                return source
            sources.note_checked(draft)
            return publishing.publish(draft, now=now)
    except publishing.DraftChangedError:
        return None
    except sources.SourceRefusedError as error:
        raise DraftError(str(error)) from None
    except publishing.NewerListError as error:
        discard(draft)
        raise DraftError(str(error)) from None


def discard(draft: CatalogueFile) -> None:
    """Deletes a draft, with the source and the merchant that were added for it."""
    assert draft.preview is not None
    with transaction.atomic():
        if source := find_new_source(draft):
            sources.discard(source=source)
            return
        locked = CatalogueFile.objects.filter(files.IS_DRAFT, pk=draft.pk).select_for_update().first()
        if locked is None:
            return
        locked.delete()
        if draft.preview["adds_merchant"]:
            sources.delete_unused_merchant(draft.merchant)
