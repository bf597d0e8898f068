"""Merges two wines, moves listings to another wine, and undoes either. Each function is one transaction.

A CorrectionError means that nothing was changed. Locks in the order of imports: pages, listings, wines.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime

from django.db import OperationalError, transaction
from django.db.models import Q

from jobs.lib.database import is_locked
from pricing import callbacks
from pricing.corrections import families, labels, latecomers, rules
from pricing.corrections.errors import CorrectionError
from pricing.corrections.offers import list_offers
from pricing.corrections.selectors import standing_corrections
from pricing.corrections.transfer import Transfer
from pricing.listings.identifying import identify
from pricing.listings.state import listing_details
from pricing.models import Correction, Listing, PriceSource, Wine, WineAlias
from pricing.names.listed import MatchedBy
from pricing.names.matching import find_mismatch


def merge(*, wine_id: str, into_id: str, now: datetime, is_automatic: bool = False) -> Correction:
    """Retires a duplicate, and gives everything that it has to the wine that stays.

    `is_automatic`, here and below: the matcher has decided, and not a person.
    """
    with transaction.atomic():
        source, target = _lock_wines(wine_id, into_id)
        _check_listed(source, target)
        if obstacle := rules.find_obstacle(source, target):
            raise CorrectionError(obstacle)
        summary = labels.MERGED.format(source=source, target=target)
        correction = _begin(Correction.Kind.MERGE, source, target, summary, now, is_automatic)
        name = WineAlias.objects.create(
            wine=target, title=source.name, producer=source.producer, gtin=source.gtin, lwin=source.lwin
        )
        earlier_merges = _retire(source, target, now)
        moved = Transfer(correction, source, target, list(source.listings.all()), now, everything=True).run()
        correction.moved = moved | {"name": name.pk, "wines": earlier_merges}
        correction.save(update_fields=["moved"])
    return correction


def choose_direction(*, newer_id: str, older_id: str) -> tuple[str, str] | None:
    """Returns which of two duplicates to merge into which, or None if other merges have made them one wine.

    The older wine stays, unless only the newer one has a vintage.
    """
    wines = Wine.objects.select_related("merged_into").in_bulk([newer_id, older_id])
    current = (wines[id_].merged_into or wines[id_] for id_ in (older_id, newer_id))
    kept, other = sorted(current, key=lambda wine: (not rules.has_vintage(wine), wine.created_at))
    return None if kept == other else (other.pk, kept.pk)


def move_listings(
    *, listing_ids: Collection[int], wine_id: str, to_id: str | None, now: datetime, is_automatic: bool = False
) -> Correction:
    """Moves listings out of the wine `wine_id`, to another wine or, without `to_id`, to one new wine."""
    with transaction.atomic():
        _lock_listings([wine_id, to_id or wine_id])
        rows = Listing.objects.select_related("merchant").filter(pk__in=listing_ids, wine=wine_id)
        listings = list(rows.order_by("pk"))
        if not listings or len(listings) != len(set(listing_ids)):
            raise CorrectionError(labels.CHOOSE_LISTING)
        first = listings[0]
        source, target = _lock_wines(wine_id, identify.add_wine_for(first, now=now).pk if to_id is None else to_id)
        _check_listed(source, target)
        for listing in listings:
            if mismatch := find_mismatch(listing_details(listing), target):
                raise CorrectionError(mismatch)
        kind, text = (Correction.Kind.MOVE, labels.MOVED) if to_id else (Correction.Kind.SPLIT, labels.SPLIT)
        what = f"“{first.title}” at {first.merchant}" if len(listings) == 1 else f"{len(listings)} listings"
        summary = text.format(listings=what, source=source, target=target)
        correction = _begin(kind, source, target, summary, now, is_automatic)
        correction.moved = Transfer(correction, source, target, listings, now).run()
        correction.save(update_fields=["moved"])
    return correction


def undo(*, correction_id: int, now: datetime) -> Correction:
    """Moves back what a correction has moved, with the prices that its listings have had since.

    A wine that was created for a listing is merged into the first wine, unless other shops sell it by now.
    """
    with transaction.atomic():
        correction = Correction.objects.get(pk=correction_id)
        if correction.kind in families.KINDS:
            families.undo(correction, now=now)
            if correction.kind == Correction.Kind.JOIN:
                latecomers.return_vintages(correction, now=now)
            return correction
        _lock_with_families([correction.source_id, correction.target_id])
        source, target = _lock_wines(correction.source_id, correction.target_id)
        correction.refresh_from_db()
        if correction.undone_at:
            raise CorrectionError(labels.ALREADY_UNDONE)
        of_listings = standing_corrections([source.pk, target.pk]).exclude(kind__in=families.KINDS)
        if later := of_listings.filter(pk__gt=correction.pk).first():
            raise CorrectionError(labels.UNDO_LATER_FIRST.format(correction=later))
        moved = correction.moved
        if correction.kind == Correction.Kind.MERGE:
            source.retired_at, source.merged_into = None, None
            source.save(update_fields=["retired_at", "merged_into"])
            Wine.objects.filter(pk__in=moved["wines"]).update(merged_into=source)
            WineAlias.objects.filter(pk=moved["name"]).delete()
        _check_listed(source, target)
        sent_for_source = Q(sent_wine_id=source.pk, matched_by=MatchedBy.WINE_ID.value)  # since the merge
        returning = [*moved["listings"], *latecomers.find_listings(correction, now=now)]
        listings = list(target.listings.filter(Q(pk__in=returning) | sent_for_source))
        is_left_empty = correction.kind == Correction.Kind.SPLIT and not _has_more(target, correction)
        if is_left_empty:
            _retire(target, source, now)
        Transfer(correction, target, source, listings, now, everything=is_left_empty, undoing=True).run()
        correction.undone_at = now
        correction.save(update_fields=["undone_at"])
        latecomers.return_arrivals(correction, from_id=target.pk)
        if not is_left_empty:
            _undo_consequences(correction, now)
    return correction


def _undo_consequences(correction: Correction, now: datetime) -> None:
    """Takes back what the matcher has concluded from a correction, once that is undone."""
    families.undo_automatic_joins(correction, now=now)
    latecomers.return_vintages(correction, now=now)
    for wine in latecomers.find_duplicates(correction, now=now):
        if not rules.find_obstacle(wine, correction.source):
            merge(wine_id=wine.pk, into_id=correction.source_id, now=now, is_automatic=True)
            latecomers.return_arrivals(correction, from_id=wine.pk)
    if "own_bottles" in correction.moved:  # older corrections have not recorded which links are new
        callbacks.match_bottles_again(wine_id=correction.target_id, except_ids=correction.moved["own_bottles"])


def _begin(
    kind: Correction.Kind, source: Wine, target: Wine, summary: str, now: datetime, is_automatic: bool
) -> Correction:
    return Correction.objects.create(
        kind=kind, source=source, target=target, summary=summary, is_automatic=is_automatic, created_at=now
    )


def _retire(wine: Wine, into: Wine, now: datetime) -> list[str]:
    """Marks a wine as merged. Returns the wines that were merged into it: they lead to `into` directly from now on."""
    earlier = list(wine.merged_wines.values_list("pk", flat=True))
    Wine.objects.filter(pk__in=earlier).update(merged_into=into)
    wine.retired_at, wine.merged_into = now, into
    wine.save(update_fields=["retired_at", "merged_into"])
    return earlier


def _has_more(wine: Wine, correction: Correction) -> bool:
    """Returns whether a wine has listings or offers besides those that the correction gave it."""
    other_listings = wine.listings.exclude(pk__in=correction.moved["listings"])
    shops = {key.partition(" ")[0] for key in correction.moved["shops"]}
    return other_listings.exists() or any(offer.merchant_id not in shops for offer in list_offers([wine.pk]))


def _check_listed(*wines: Wine) -> None:
    for wine in wines:
        if wine.retired_at or wine.is_private:
            raise CorrectionError(labels.NOT_LISTED.format(wine=wine))


def _lock_listings(wine_ids: Collection[str], *, nowait: bool = False) -> None:
    """Locks the listings of these wines, after the pages that show them."""
    sources = PriceSource.objects.filter(wine__in=wine_ids).order_by("pk")
    listings = Listing.objects.filter(wine__in=wine_ids).order_by("merchant_id", "source_id")
    for rows in (sources, listings):
        list(rows.select_for_update(no_key=True, nowait=nowait).values_list("pk"))


def _lock_with_families(wine_ids: Collection[str]) -> None:
    """Takes the locks of `lock` and of `families.lock_families` together, in the order of imports."""
    _lock_listings(wine_ids)
    identify.lock()
    family_ids = Wine.objects.filter(pk__in=wine_ids).values("family_id")
    wines = Wine.objects.filter(Q(pk__in=wine_ids) | Q(merged_into__in=wine_ids) | Q(family_id__in=family_ids))
    list(wines.select_for_update(no_key=True).order_by("pk").values_list("pk"))


def _lock_wines(source_id: str, target_id: str) -> tuple[Wine, Wine]:
    if source_id == target_id:
        raise CorrectionError(labels.SAME_WINE)
    wines = lock([source_id, target_id])
    return wines[source_id], wines[target_id]


def lock(wine_ids: Collection[str]) -> dict[str, Wine]:
    """Locks the wines' pages and listings, the wines, and those that were merged into them. Returns the wines by ID."""
    _lock_listings(wine_ids)
    rows = Wine.objects.filter(Q(pk__in=wine_ids) | Q(merged_into__in=wine_ids)).order_by("pk")
    wines = {wine.pk: wine for wine in rows.select_for_update(no_key=True)}
    if not wines.keys() >= set(wine_ids):
        raise CorrectionError(labels.UNKNOWN_WINE)
    try:
        _lock_listings(wine_ids, nowait=True)  # those that came meanwhile: an import that holds one waits for our wines
    except OperationalError as error:
        if is_locked(error):
            raise CorrectionError(labels.BUSY) from error
        raise
    return wines
