"""Takes back what a merchant's files published while their columns were read wrongly. The importer calls it.

The first file after a person has changed the columns is a correction. Its changed rows are matched anew, and whatever
it does not confirm is withdrawn, even if the merchant's missing wines normally stay. corrected_history.py corrects
the earlier lists.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime
from typing import Any

from django.db import transaction
from django.db.models import Exists, OuterRef, Q

from pricing import callbacks
from pricing.catalogues import leases
from pricing.catalogues.answers.changed_answers import find_changed, find_read_alike, find_replaced, list_kinds
from pricing.corrections.errors import CorrectionError
from pricing.corrections.services import merge
from pricing.listings import services
from pricing.listings.identifying import identify, wine_store
from pricing.listings.identifying.known_wines import KnownWines
from pricing.listings.identifying.wines import describe
from pricing.models import IN_CATALOGUE, AnyOffer, CatalogueFile, LikelyDuplicate, Listing, Wine
from pricing.names.listed import MatchedBy
from pricing.sale_states import ENDS_OF_LISTS, EndReason, SaleState
from pricing.times import ALWAYS

WINES_AT_ONCE = 1_000


def is_correction(file: CatalogueFile, last: CatalogueFile | None) -> bool:
    """Returns whether a person's answer changes how the last imported file, or one of its sheets, is read."""
    since = file.read_with.corrects_since
    if last is None or (since and since > last.as_of):
        return False
    replaced = find_replaced(file.read_with, last).keys() - {"unit"}  # cents are held, unless a person vouches for them
    if file.is_sent and file.sha256 == last.sha256 and replaced:
        return True
    if since and find_changed(file.read_with, file.sheets, last):
        return True
    if _choices(file) == _choices(last):
        return False
    before = {sheet["name"]: sheet for sheet in last.sheets or () if not sheet["skipped"]}
    return any(_differs(sheet, before[sheet["name"]]) for sheet in file.sheets or () if sheet["name"] in before)


def find_misread_files(file: CatalogueFile) -> list[CatalogueFile]:
    """Returns the files that a correction holds for, newest first."""
    since = file.read_with.corrects_since or ALWAYS
    return [each for each in find_read_alike(file.merchant_id, file.read_with, file.sheets) if each.as_of >= since]


def find_end_of_list(file: CatalogueFile) -> EndReason | None:
    """Returns why we have stopped believing the list that a copy repeats, or None. A copy confirms nothing."""
    listed = Listing.objects.filter(merchant=file.merchant_id, in_file=True)
    offers = AnyOffer.objects.filter(merchant=file.merchant_id, wine=OuterRef("wine"), terms=OuterRef("terms"))
    if not file.is_copy or listed.filter(Exists(offers.filter(withdrawn_at=None)), state=SaleState.ON_SALE).exists():
        return None
    reason = listed.filter(reason__in=ENDS_OF_LISTS).values_list("reason", flat=True).first()
    return EndReason.read(reason, SaleState.UNCONFIRMED) if reason else None


def _choices(file: CatalogueFile) -> tuple[Any, ...]:
    settings = file.read_with
    return settings.chosen_columns, settings.sheet_answers, settings.file.get("columns", {})


def _differs(sheet: Mapping[str, Any], before: Mapping[str, Any]) -> bool:
    if sheet["skipped"] or before.get("unit_answer", "") not in ("", sheet["unit_answer"]):
        return True
    words_before = _stock_answers(before)
    if any(words_before.get(key, answer) != answer for key, answer in _stock_answers(sheet).items()):
        return True
    kinds_before = dict(list_kinds(before))
    return any(kinds_before.get(key, kind) != kind for key, kind in list_kinds(sheet))


def _stock_answers(sheet: Mapping[str, Any]) -> dict[str, str]:
    question = sheet.get("stock_question") or {"words": []}
    return {word["key"]: word["answer"] for word in question["words"] if word["answer"]}


def find_unconfirmed(file: CatalogueFile) -> list[str]:
    """Returns the listings whose rows were rejected or unclear, and whose offers have only lapsed or stayed."""
    has_lapsed = Q(state=SaleState.UNCONFIRMED, withdrawn_at__gte=file.as_of)
    offers = AnyOffer.objects.filter(merchant=file.merchant_id, wine=OuterRef("wine"), terms=OuterRef("terms"))
    unconfirmed = offers.filter(has_lapsed | Q(withdrawn_at=None, seen_at__lt=file.as_of))
    listings = Listing.objects.filter(Exists(unconfirmed), merchant=file.merchant_id, in_file=True)
    return list(listings.order_by("source_id").values_list("source_id", flat=True))


def return_to_known_wines(file: CatalogueFile, *, now: datetime) -> None:
    """Moves each corrected listing to the wine that we knew already, if its false price had added a second one."""
    for listing in _find_on_second_wines(file):
        # These errors mean that somebody is correcting one of the wines right now.
        with suppress(services.MismatchError, CorrectionError), transaction.atomic():
            leases.renew(file)
            if known := identify.find_other_wine(listing, now=now):
                _move(listing, known.id, by=f"file {file.pk}", now=now)


def _move(listing: Listing, known_id: str, *, by: str, now: datetime) -> None:
    """Moves the listing alone, so that its false price stays out of the known wine's history.

    But alerts for the second wine would then wait in vain. A merge takes them along, and the history too.
    """
    assert listing.wine_id is not None
    has_alerts = Wine.objects.filter(pk=listing.wine_id, pk__in=callbacks.wines_chosen_for_alerts()).exists()
    if has_alerts:
        merge(wine_id=listing.wine_id, into_id=known_id, now=now, is_automatic=True)
    else:
        services.match(listing_id=listing.pk, wine_id=known_id, by=by, now=now, matched_by=MatchedBy.NAME)


def _find_on_second_wines(file: CatalogueFile) -> list[Listing]:
    """Returns the file's changed listings whose wines the merchant has added beside similar ones, and alone sells."""
    pairs = LikelyDuplicate.objects.filter(wine=OuterRef("wine"))
    kept_apart = pairs.exclude(dismissed_at=None)
    of_other_shops = Listing.objects.filter(wine=OuterRef("wine")).exclude(merchant=file.merchant_id)
    changed = Listing.objects.filter(merchant=file.merchant_id, occurred_at=file.as_of, matched_by=MatchedBy.NAME)
    doubted = changed.filter(Exists(pairs), ~Exists(kept_apart), ~Exists(of_other_shops))
    listings = list(doubted.select_related("merchant").order_by("wine__created_at", "pk"))

    added = set(_find_added_by(file.merchant_id, [listing.wine_id for listing in listings if listing.wine_id]))
    return [listing for listing in listings if listing.wine_id in added]


def unlist_wrong_wines(file: CatalogueFile, *, since: datetime, now: datetime) -> None:
    """Takes the wines out of the catalogue that the merchant's rows added and that nobody needs after the correction.

    `since` is when the first misread file arrived. They keep their pages, as cellars and emails may link to them.
    """
    ended = AnyOffer.objects.filter(merchant=file.merchant_id, withdrawn_at__gte=file.as_of)
    added_since = Wine.objects.filter(created_at__gte=since)
    without_price = added_since.exclude(Exists(AnyOffer.objects.filter(wine=OuterRef("pk"))))
    wine_ids = sorted({*ended.values_list("wine", flat=True), *without_price.values_list("pk", flat=True)})
    for start in range(0, len(wine_ids), WINES_AT_ONCE):
        added = _find_added_by(file.merchant_id, wine_ids[start : start + WINES_AT_ONCE])
        with transaction.atomic():
            list(Wine.objects.filter(pk__in=added).select_for_update(no_key=True).order_by("pk").values_list("pk"))
            unused = _find_unused(added, file.merchant_id)
            Wine.objects.filter(pk__in=unused).update(visibility=Wine.Visibility.UNLISTED)
            LikelyDuplicate.objects.filter(Q(wine__in=unused) | Q(other__in=unused), dismissed_at=None).delete()
            describe(wines=Wine.objects.filter(pk__in=unused), now=now)


def _find_added_by(merchant_id: str, wine_ids: list[str]) -> list[str]:
    known = KnownWines()
    known.load(wine_ids)
    return [wine.id for wine in known.by_id.values() if wine_store.was_added_by(wine, merchant_id)]


def _find_unused(wine_ids: list[str], merchant_id: str) -> list[str]:
    is_current = Q(in_file=True) | Q(price__isnull=False)
    listings = Listing.objects.filter(is_current | ~Q(merchant=merchant_id), wine=OuterRef("pk"))
    offers = AnyOffer.objects.filter(Q(withdrawn_at=None) | ~Q(merchant=merchant_id), wine=OuterRef("pk"))
    wines = Wine.objects.filter(IN_CATALOGUE, ~Exists(listings), ~Exists(offers), pk__in=wine_ids)
    return list(wines.exclude(pk__in=callbacks.wines_chosen_for_alerts()).values_list("pk", flat=True))
