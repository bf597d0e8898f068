"""Groups the listings that need a review, so that a product that several shops sell is reviewed once."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime

from django.conf import settings
from django.db import transaction
from django.db.models import Q, QuerySet

from jobs.lib.database import fetch_all
from pricing.listings import services, similar_wines
from pricing.listings.new_wines import IdentifiedWine
from pricing.listings.state import listing_details
from pricing.models import Listing, Wine

MAX_GROUPS = 50
MAX_LISTINGS = 20_000  # only the newest listings are grouped
DELETED_AT_ONCE = 1_000
FIND_GROUPS = """
SELECT max(id) AS listing_id, count(DISTINCT merchant_id) AS shops
FROM (
    SELECT id, merchant_id, name, vintage, non_vintage, size_ml FROM pricing_listing
    WHERE wine_id IS NULL AND set_aside_at IS NULL AND said_wine_id = '' AND coalesce(pack, 1) = 1
    ORDER BY created_at DESC LIMIT %s
) unmatched
GROUP BY name, vintage, non_vintage, size_ml
ORDER BY shops DESC, listing_id DESC LIMIT %s
"""
NO_WINE = "none"  # the choice that sets listings aside


@dataclass(frozen=True, slots=True)
class UnclearGroup:
    """Listings with the same name, vintage and size. `listing` is one of them, and `found` is what we know about it."""

    listing: Listing
    shops: int
    found: IdentifiedWine


def find_groups() -> list[UnclearGroup]:
    """Returns the groups, those with the most shops first: 3 queries."""
    rows = fetch_all(FIND_GROUPS, [MAX_LISTINGS, MAX_GROUPS])
    listings = Listing.objects.select_related("merchant").in_bulk([row.listing_id for row in rows])
    groups = [(listings[row.listing_id], row.shops) for row in rows if row.listing_id in listings]
    found = similar_wines.identify_listings([(listing_details(listing), listing.merchant) for listing, _ in groups])
    return [UnclearGroup(listing, shops, each) for (listing, shops), each in zip(groups, found, strict=True)]


def decide(*, listing: Listing, choice: str, by: str, now: datetime, for_all: bool = True) -> Wine | None:
    """Matches a listing, and `for_all` also the others of its group, to the chosen wine, or sets them aside.

    `choice` is the ID of a similar wine, a colour of a new one, or NO_WINE. Raises services.MismatchError.
    """
    unmatched = _group_of(listing) if for_all else Listing.objects.filter(pk=listing.pk)
    if choice == NO_WINE:
        unmatched.update(set_aside_at=now)
        return None
    listing_ids = list(unmatched.values_list("pk", flat=True))
    wine = _find_chosen(listing, choice, now)
    for listing_id in listing_ids:
        services.match(listing_id=listing_id, wine_id=wine.pk, by=by, now=now)
    return wine


def delete_old(now: datetime) -> int:
    """Deletes a chunk of old, unreviewed listings that their shops no longer sell."""
    before = now - settings.UNCLEAR_LISTING_RETENTION
    old = Listing.objects.filter(
        wine=None, set_aside_at=None, created_at__lt=before, price=None, occurred_at__lt=before
    )
    # A sold-out product in a current list would come back with the next one.
    old = old.filter(Q(in_file=False) | Q(merchant__catalogue_settings__as_of__lt=before))
    chunk = list(old.order_by("created_at").values_list("pk", flat=True)[:DELETED_AT_ONCE])
    Listing.objects.filter(pk__in=chunk, price=None, wine=None).delete()
    return len(chunk)


def _group_of(listing: Listing) -> QuerySet[Listing]:
    same = {name: getattr(listing, name) for name in ("name", "vintage", "non_vintage", "size_ml")}
    unmatched = Listing.objects.filter(**same, wine=None, set_aside_at=None, sent_wine_id="")
    return unmatched.exclude(pack__gt=1)


def _find_chosen(listing: Listing, choice: str, now: datetime) -> Wine:
    """Returns the chosen wine, and adds it if it is new."""
    with transaction.atomic():
        similar_wines.lock()
        found = similar_wines.identify_listing(listing)
        wine = found.choices.get(choice)
        if wine is None and found.wine and choice in Wine.Colour.values:
            name = found.wine.name
            wine = replace(found.wine, colour=choice, producer=found.wine.producer or name)
            choice = wine.id
        if wine is None:
            raise services.MismatchError("This listing has changed. Choose again.")
        if not Wine.objects.filter(pk=choice).exists():
            similar_wines.add_wines([wine], now)
            choice = wine.id
        return Wine.objects.get(pk=choice)
