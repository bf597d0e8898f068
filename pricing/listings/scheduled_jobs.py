"""Catches up with what an older release has left: wines without keys and aliases, and listings without a wine."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from itertools import groupby

from django.conf import settings
from django.db.models import Q

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.listings import identify, known_wines, services, state, wine_store
from pricing.listings.listed import ListedPrice, ListingDetails, read_listing
from pricing.models import Listing, Wine
from pricing.wines import describe

CHUNK = 500
# What only older releases found unclear. They also kept every listing without a vintage waiting.
OLD_REASONS = Q(unclear="") | Q(unclear__startswith="title: ") | Q(unclear__icontains="vintage")
OLD_REASONS &= ~Q(unclear__contains="size: ") & ~Q(unclear__contains="different sizes")


def match_listings(run: Run) -> None:
    """Gives wines their keys, and then matches the listings that wait. Does nothing on a site that is up to date."""
    wines = listings = last_id = 0
    while wine_ids := known_wines.list_without_keys(CHUNK):
        with run.fenced():
            _add_keys(wine_ids, database.now())
        wines += len(wine_ids)
        run.progress(wines, wines=wines)
    waiting = Listing.objects.filter(
        OLD_REASONS, wine=None, set_aside_at=None, sent_wine_id="", merchant__adds_wines=True
    )
    waiting = waiting.filter(occurred_at__isnull=False).exclude(name="")
    while ids := list(waiting.filter(pk__gt=last_id).order_by("pk").values_list("pk", "merchant")[:CHUNK]):
        # One merchant at a time, since its transaction holds the lock for new wines.
        chunk = [pk for pk, _ in next(groupby(ids, key=lambda row: row[1]))[1]]
        with run.fenced():
            locked = waiting.filter(pk__in=chunk).select_for_update(of=("self",)).select_related("merchant")
            _match(list(locked.order_by("source_id")), database.now())
        listings, last_id = listings + len(chunk), chunk[-1]
        run.progress(wines + listings, wines=wines, listings=listings)


def delete_old_unmatched(now: datetime) -> int:
    """Deletes a chunk of old, unmatched listings that their shops no longer sell."""
    before = now - settings.UNCLEAR_LISTING_RETENTION
    old = Listing.objects.filter(
        wine=None, set_aside_at=None, created_at__lt=before, price=None, occurred_at__lt=before
    )
    # A sold-out product in a current list would come back with the next one.
    old = old.filter(Q(in_file=False) | Q(merchant__catalogue_settings__as_of__lt=before))
    chunk = list(old.order_by("created_at").values_list("pk", flat=True)[:CHUNK])
    Listing.objects.filter(pk__in=chunk, price=None, wine=None).delete()
    return len(chunk)


def _add_keys(wine_ids: Sequence[str], now: datetime) -> None:
    wines = list(Wine.objects.select_for_update(no_key=True).filter(pk__any_of=wine_ids).order_by("id"))
    listings = Listing.objects.filter(wine__pk__any_of=wine_ids).select_related("merchant").order_by("pk")
    wine_store.save_aliases(identify.find_new_aliases(listings, now=now))
    describe(wines=wines, now=now)


def _match(listings: Sequence[Listing], now: datetime) -> None:
    """Records the last prices of one merchant's locked listings again."""
    if not listings:
        return
    prices = []
    for each in listings:
        assert each.occurred_at is not None  # those without data do not wait
        listed = _read_again(each)
        state.set_details(each, listed)
        prices.append(
            ListedPrice(each.source_id, listed, each.price, each.currency, each.occurred_at, quantity=each.quantity)
        )
    state.save(listings)
    in_file = set if listings[0].in_file else None
    services.record_prices(merchant=listings[0].merchant, prices=prices, attributes={}, now=now, in_file=in_file)


def _read_again(listing: Listing) -> ListingDetails:
    stored = state.listing_details(listing)
    if not stored.unclear:
        return stored
    size = f"{stored.packing.pack} x {stored.packing.size_ml} ml" if stored.packing else ""
    vintage = str(stored.vintage.year or "NV") if stored.vintage else ""
    read = read_listing(stored.title, size=size, vintage=vintage)
    return replace(stored, name=read.name, vintage=read.vintage, packing=read.packing, unclear=read.unclear)
