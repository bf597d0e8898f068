"""Suggests what a person may have meant by an alert that covers nothing, and accepts such a suggestion."""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime
from typing import NamedTuple

from django.utils import timezone

from alerts import services
from alerts.cover.searches import list_covered
from alerts.models import Alert
from alerts.saved_search import SavedSearch
from alerts.views.similar_wines import list_similar_wines
from alerts.wishes import Wish
from pricing.models import Wine
from pricing.search.query import Query, find
from pricing.search.same_producer import keep_same_producer
from pricing.selectors import ListedWine, list_wines

WINES_SHOWN = 3


class NearNames(NamedTuple):
    """`corrected` is a spelling with which the search covers wines. `acceptable` are the wines that would change it."""

    wines: list[ListedWine]
    corrected: str = ""
    acceptable: Collection[Wine] = ()


def near_search(search: SavedSearch) -> NearNames:
    """Returns the producer's wines that the words alone find, since a filter may be what leaves nothing."""
    if not search.text:
        return NearNames([])
    results = find(Query(text=search.text, one_per_family=True))
    named = search.wish or Wish.read(search.text)
    found_ids = [*results.wine_ids, *results.similar_ids]
    wine_ids = keep_same_producer(found_ids, named.name, named.producer, named.category)
    rows = list_wines(wine_ids[:WINES_SHOWN], now=timezone.now())
    is_mended = rows and results.corrected and list_covered(search.with_text(results.corrected), limit=1)
    acceptable = [row.wine for row in rows if wish_for(search, row.wine) != search]
    return NearNames(rows, results.corrected if is_mended else "", acceptable)


def near_alert(alert: Alert) -> NearNames:
    if alert.wine is None:
        return near_search(alert.saved_search)
    similar = [each.row for each in list_similar_wines(alert.wine)]
    named_alike = near_search(wish_for(SavedSearch(), alert.wine)).wines
    others = {row.wine.pk: row for row in (*similar, *named_alike) if row.wine != alert.wine}
    rows = list(others.values())[:WINES_SHOWN]
    acceptable = [row.wine for row in rows if row.wine.pk not in (alert.similar_wine_ids or ())]
    return NearNames(rows, acceptable=() if alert.wine.is_private else acceptable)


def accept(*, alert: Alert, wine: Wine, now: datetime) -> None:
    """Makes a search wait for this wine, or lets it count for an alert for another. Raises as `change_alert` does."""
    if alert.is_search:
        services.change_coverage(alert=alert, search=wish_for(alert.saved_search, wine), now=now)
    else:
        services.change_coverage(alert=alert, similar_wine_ids=[wine.pk], now=now)


def wish_for(search: SavedSearch, wine: Wine) -> SavedSearch:
    return search.with_wine(wine.name, wine.producer, f"{wine.colour}, {wine.region}, {wine.country}")
