"""Takes back what a merchant's files published while their columns were read wrongly. The importer calls it.

The first file after a person has changed the columns is a correction. Its changed rows are matched anew, and whatever
it does not confirm is withdrawn, even if the merchant's missing wines normally stay.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from datetime import datetime
from itertools import takewhile
from typing import Any

from django.db import transaction
from django.db.models import Exists, F, OuterRef, Q, Value

from pricing import callbacks
from pricing.catalogues import leases
from pricing.catalogues.readers.columns.kinds import PRICE_KINDS
from pricing.catalogues.readers.columns.layout import column_keys
from pricing.catalogues.rows.row_source import imported_files
from pricing.corrections.errors import CorrectionError
from pricing.corrections.services import merge
from pricing.history import removing
from pricing.listings import services
from pricing.listings.identifying import identify, wine_store
from pricing.listings.identifying.known_wines import KnownWines
from pricing.listings.identifying.wines import describe
from pricing.models import IN_CATALOGUE, AnyOffer, CatalogueFile, LikelyDuplicate, Listing, PriceHistory, Wine
from pricing.names.listed import MatchedBy
from pricing.sale_states import SaleState
from pricing.times import INSTANT

WINES_AT_ONCE = 1_000


def is_correction(file: CatalogueFile, last: CatalogueFile | None) -> bool:
    """Returns whether a person's answer changes how the last imported file, or one of its sheets, is read."""
    if last is None:
        return False
    replaced = _find_replaced_meanings(file, last)
    if file.is_sent and file.sha256 == last.sha256 and replaced:
        return True
    if file.preview and any(replaced.values()):  # an operator has changed an earlier answer in this list's preview
        return True
    if _choices(file) == _choices(last):
        return False
    before = {sheet["name"]: sheet for sheet in last.sheets or () if not sheet["skipped"]}
    return any(_differs(sheet, before[sheet["name"]]) for sheet in file.sheets or () if sheet["name"] in before)


def changes_amounts(file: CatalogueFile, last: CatalogueFile) -> bool:
    """Returns whether the file replaces the last one's currency or decimal sign, so that their prices don't compare."""
    replaced = _find_replaced_meanings(file, last)
    return bool(replaced.get("currency") or replaced.get("decimal_sign"))


def _meaning_of_prices(file: CatalogueFile) -> dict[str, str]:
    settings = file.read_with.file
    return {name: settings.get(name, "") for name in ("currency", "tax", "decimal_sign")}


def _find_replaced_meanings(file: CatalogueFile, last: CatalogueFile) -> dict[str, str]:
    """Returns those of the last file's currency, tax and decimal sign that differ from this file's."""
    return dict(_meaning_of_prices(last).items() - _meaning_of_prices(file).items())


def _choices(file: CatalogueFile) -> tuple[Any, ...]:
    settings = file.read_with
    return settings.chosen_columns, settings.sheet_answers, settings.file.get("columns", {})


def _differs(sheet: Mapping[str, Any], before: Mapping[str, Any]) -> bool:
    if sheet["skipped"] or before.get("unit_answer", "") not in ("", sheet["unit_answer"]):
        return True
    words_before = _stock_answers(before)
    if any(words_before.get(key, answer) != answer for key, answer in _stock_answers(sheet).items()):
        return True
    kinds_before = dict(_kinds(before))
    return any(kinds_before.get(key, kind) != kind for key, kind in _kinds(sheet))


def _stock_answers(sheet: Mapping[str, Any]) -> dict[str, str]:
    question = sheet.get("stock_question") or {"words": []}
    return {word["key"]: word["answer"] for word in question["words"] if word["answer"]}


def _kinds(sheet: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    keys = column_keys([column["name"] for column in sheet["columns"]])
    return zip(keys, (column["used_as"] for column in sheet["columns"]), strict=True)


def find_unconfirmed(file: CatalogueFile) -> list[str]:
    """Returns the listings whose rows were rejected or unclear, and whose offers have only lapsed or stayed."""
    has_lapsed = Q(state=SaleState.UNCONFIRMED, withdrawn_at__gte=file.as_of)
    offers = AnyOffer.objects.filter(merchant=file.merchant_id, wine=OuterRef("wine"), terms=OuterRef("terms"))
    unconfirmed = offers.filter(has_lapsed | Q(withdrawn_at=None, seen_at__lt=file.as_of))
    listings = Listing.objects.filter(Exists(unconfirmed), merchant=file.merchant_id, in_file=True)
    return list(listings.order_by("source_id").values_list("source_id", flat=True))


def remove_wrong_prices(file: CatalogueFile, *, now: datetime) -> None:
    """Removes from the history what the misread files gave for the offers that the correction changes or ends.

    If their column for the price was no price at all, that is all that they gave. An operator can restore them.
    """
    misread = _find_misread_files(file)
    offers = AnyOffer.objects.filter(merchant=file.merchant_id, wine=OuterRef("wine"), terms=OuterRef("terms"))
    is_current = Exists(offers.filter(withdrawn_at=None, price_usd=OuterRef("price_usd")))
    prices = PriceHistory.objects.filter(~is_current, merchant_id=file.merchant_id)
    if not _has_other_price_column(file, misread[0]):
        if not file.read_with.is_corrected_copy:  # we cannot tell its corrections from the merchant's own changes
            return
        is_corrected = Q(occurred_at__gte=file.as_of) | Q(withdrawn_at__gte=file.as_of)
        prices = prices.filter(Exists(offers.filter(is_corrected)))

    starts = [each.as_of for each in misread]
    from_file = CatalogueFile.objects.filter(pk__in=[each.pk for each in misread], as_of__lte=OuterRef("observed_at"))
    from_file = from_file.filter(as_of__gte=OuterRef("observed_at") - (F("rows") + 1) * Value(INSTANT))
    prices = prices.filter(Exists(from_file), observed_at__gte=min(starts))
    wine_ids = sorted(set(prices.values_list("wine", flat=True)))
    for start in range(0, len(wine_ids), WINES_AT_ONCE):
        with leases.fenced(file):
            removing.remove_selected(prices.filter(wine__in=wine_ids[start : start + WINES_AT_ONCE]), now=now)


def _find_misread_files(file: CatalogueFile) -> list[CatalogueFile]:
    """Returns the file before a correction, and those before it that had the same columns and were read alike."""
    earlier = imported_files(file.merchant_id).only("as_of", "received_at", "sheets", "settings")
    last = earlier[0]
    wrong = _find_replaced_meanings(file, last) if _choices(file) == _choices(last) else {}

    def is_read_alike(other: CatalogueFile) -> bool:
        return _read_columns(other) == _read_columns(last) and wrong.items() <= _meaning_of_prices(other).items()

    return list(takewhile(is_read_alike, earlier.iterator()))


def _read_columns(file: CatalogueFile) -> set[tuple[str, str]]:
    """Returns the name and the kind of each column that the file's sheets have used."""
    columns: set[tuple[str, str]] = set()
    for sheet in file.sheets or ():
        if not sheet["skipped"]:
            columns.update((key, kind) for key, kind in _kinds(sheet) if kind)
    return columns


def _has_other_price_column(file: CatalogueFile, last: CatalogueFile) -> bool:
    """Returns whether we took the wrong column. If the last file lacked the right one, its prices may be true."""
    before = {key for key, kind in _read_columns(last) if kind in PRICE_KINDS}
    chosen = {key for key, kind in _read_columns(file) if kind in PRICE_KINDS}
    available = {key for sheet in last.sheets or () for key, _ in _kinds(sheet)}
    return chosen.isdisjoint(before) and chosen <= available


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


def unlist_wrong_wines(file: CatalogueFile, *, now: datetime) -> None:
    """Takes the wines out of the catalogue that the merchant's rows added and that nobody needs after the correction.

    They keep their pages, since cellars and emails may link to them.
    """
    ended = AnyOffer.objects.filter(merchant=file.merchant_id, withdrawn_at__gte=file.as_of)
    added_since = Wine.objects.filter(created_at__gte=_find_misread_files(file)[-1].received_at)
    without_price = added_since.exclude(Exists(PriceHistory.objects.filter(wine=OuterRef("pk"))))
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
