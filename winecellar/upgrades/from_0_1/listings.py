"""Gives wines the keys by which the matcher finds them, and then matches the listings that 0.1.0 has left waiting.

Wines also need new keys after each change of the vocabulary.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from django.db.models import Q

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.listings import identify, known_wines, wine_store
from pricing.listings.scheduled_jobs import match_in_chunks, waiting_listings
from pricing.listings.wines import publish_described
from pricing.models import Listing, Wine
from pricing.terms import PLAIN
from winecellar.upgrades.from_0_1 import terms

WINES_PER_CHUNK = 500
# What only 0.1.0 found unclear. It also kept every listing without a vintage waiting.
OLD_REASONS = Q(unclear="") | Q(unclear__startswith="title: ") | Q(unclear__icontains="vintage")
OLD_REASONS &= ~Q(unclear__contains="size: ") & ~Q(unclear__contains="different sizes")


def match_listings(run: Run) -> None:
    wines = listings = 0
    while wine_ids := known_wines.list_without_keys(WINES_PER_CHUNK):
        known = known_wines.KnownWines()
        for wine in terms.find_wines(wine_ids):
            with run.fenced():
                terms.correct(wine, known, database.now())
        with run.fenced():
            _add_keys(wine_ids, database.now())
        wines += len(wine_ids)
        run.progress(wines, wines=wines)
    bottles = waiting_listings().filter(OLD_REASONS)
    cases = Listing.objects.filter(wine=None, occurred_at__isnull=False, pack__gt=1, terms=PLAIN)
    # Cases come last, so that they find the wines of single bottles.
    for rows in (bottles, cases):
        for count in match_in_chunks(rows, run):
            listings += count
            run.progress(wines + listings, wines=wines, listings=listings)


def _add_keys(wine_ids: Sequence[str], now: datetime) -> None:
    wines = list(Wine.objects.select_for_update(no_key=True).filter(pk__any_of=wine_ids).order_by("id"))
    listings = Listing.objects.filter(wine__pk__any_of=wine_ids).select_related("merchant").order_by("pk")
    wine_store.save_aliases(identify.find_new_aliases(listings, now=now))
    known_wines.refresh_keys(wine_ids)
    publish_described({wine.pk: wine.name_in_events for wine in wines}, now=now)
