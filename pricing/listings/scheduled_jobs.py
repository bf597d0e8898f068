"""Catches up with what an older release has left: wines without keys or named after terms, and unmatched listings."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from itertools import groupby

from django.conf import settings
from django.db.models import F, Q, QuerySet

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.corrections import old_terms
from pricing.listings import identify, known_wines, services, state, wine_store
from pricing.listings.wines import describe
from pricing.models import Listing, Wine
from pricing.names.listed import ListedPrice, ListingDetails, read_listing, with_terms_of_title
from pricing.terms import PLAIN

CHUNK = 500
# What only older releases found unclear. They also kept every listing without a vintage waiting.
OLD_REASONS = Q(unclear="") | Q(unclear__startswith="title: ") | Q(unclear__icontains="vintage")
OLD_REASONS &= ~Q(unclear__contains="size: ") & ~Q(unclear__contains="different sizes")


def match_listings(run: Run) -> None:
    """Gives wines their keys, and then matches the listings that wait. Does nothing on a site that is up to date."""
    wines = listings = 0
    while wine_ids := known_wines.list_without_keys(CHUNK):
        known = known_wines.KnownWines()
        for wine in old_terms.find_wines(wine_ids):
            with run.fenced():
                old_terms.correct(wine, known, database.now())
        with run.fenced():
            _add_keys(wine_ids, database.now())
        wines += len(wine_ids)
        run.progress(wines, wines=wines)
    unmatched = Listing.objects.filter(wine=None, occurred_at__isnull=False)
    waiting = unmatched.filter(OLD_REASONS, set_aside_at=None, sent_wine_id="", merchant__adds_wines=True)
    # Older releases set cases aside. Those come last, so that they find the wines of single bottles.
    for rows in (waiting.exclude(name="").exclude(pack__gt=1), unmatched.filter(pack__gt=1, terms=PLAIN)):
        for count in _match_in_chunks(rows, run):
            listings += count
            run.progress(wines + listings, wines=wines, listings=listings)


def _match_in_chunks(rows: QuerySet[Listing], run: Run) -> Iterator[int]:
    last_id = 0
    while ids := list(rows.filter(pk__gt=last_id).order_by("pk").values_list("pk", "merchant")[:CHUNK]):
        # One merchant at a time, since its transaction holds the lock for new wines.
        chunk = [pk for pk, _ in next(groupby(ids, key=lambda row: row[1]))[1]]
        with run.fenced():
            locked = rows.filter(pk__in=chunk).select_for_update(of=("self",)).select_related("merchant")
            confirmed = locked.annotate(confirmed_at=F("merchant__catalogue_settings__as_of"))
            _match(list(confirmed.order_by("source_id")), database.now())
        last_id = chunk[-1]
        yield len(chunk)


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
        listed, at = with_terms_of_title(_read_again(each)), state.last_update(each)
        assert at is not None  # those without data do not wait
        state.set_details(each, listed)
        each.set_aside_at = None
        prices.append(ListedPrice(each.source_id, listed, each.price, each.currency, at, quantity=each.quantity))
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
