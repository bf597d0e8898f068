"""Gives wines the keys by which today's matcher finds them."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from datetime import datetime

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.listings.identifying import identify, known_wines, wine_store
from pricing.listings.identifying.wines import publish_described
from pricing.models import Listing, Wine

WINES_PER_CHUNK = 500


def renew_keys(run: Run, *, prepare: Callable[[Run, Sequence[str]], None]) -> None:
    """Gives all wines today's keys, one chunk at a time.

    `prepare` gets each chunk of wines before their keys change.
    """
    wines = 0
    while wine_ids := known_wines.list_without_keys(WINES_PER_CHUNK):
        prepare(run, wine_ids)
        with run.fenced():
            _add_keys(wine_ids, database.now())
        wines += len(wine_ids)
        run.progress(wines, wines=wines)


def _add_keys(wine_ids: Sequence[str], now: datetime) -> None:
    wines = list(Wine.objects.select_for_update(no_key=True).filter(pk__any_of=wine_ids).order_by("id"))
    listings = Listing.objects.filter(wine__pk__any_of=wine_ids).select_related("merchant").order_by("pk")
    wine_store.save_aliases(identify.find_new_aliases(listings, now=now))
    known_wines.refresh_keys(wine_ids)
    publish_described({wine.pk: wine.name_in_events for wine in wines}, now=now)
