"""Suggests what a person may have meant by an alert that covers nothing."""

from __future__ import annotations

from typing import NamedTuple

from django.utils import timezone

from alerts.cover.searches import list_covered
from alerts.models import Alert
from alerts.saved_search import SavedSearch
from alerts.views.similar_wines import list_similar_wines
from pricing.search.query import Query, find
from pricing.selectors import ListedWine, list_wines

WINES_SHOWN = 3


class NearNames(NamedTuple):
    """`corrected` is a spelling with which the search covers wines."""

    wines: list[ListedWine]
    corrected: str = ""


def near_search(search: SavedSearch) -> NearNames:
    """Returns what the search page shows for the words alone, since a filter may be what leaves nothing."""
    if not search.text:
        return NearNames([])
    results = find(Query(text=search.text, one_per_family=True))
    rows = list_wines([*results.wine_ids, *results.similar_ids][:WINES_SHOWN], now=timezone.now())
    is_mended = results.corrected and list_covered(search.with_text(results.corrected), limit=1)
    return NearNames(rows, results.corrected if is_mended else "")


def near_alert(alert: Alert) -> NearNames:
    if alert.wine is None:
        return near_search(alert.saved_search)
    similar = [each.row for each in list_similar_wines(alert.wine)]
    named_alike = near_search(SavedSearch(alert.wine.name)).wines
    others = {row.wine.pk: row for row in (*similar, *named_alike) if row.wine != alert.wine}
    return NearNames(list(others.values())[:WINES_SHOWN])
