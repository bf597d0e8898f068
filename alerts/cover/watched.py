"""Lists what people's alerts wait for, so that pricing can put those producers and shops first."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from django.db.models import QuerySet
from django.utils import timezone

from alerts.cover.wines import select_chosen_wines, select_wines_of
from alerts.eligibility import is_unexpired
from alerts.models import Alert
from alerts.saved_search import SavedSearch
from pricing.callbacks import PersonsWine, Watched


def list_watched(user_ids: Sequence[int]) -> Watched:
    """Returns the wines and searches of these people's alerts that are neither paused nor expired: 1 query."""
    alerts = _active().filter(is_unexpired(timezone.now()), user__in=user_ids).order_by()
    rows = alerts.values_list("user_id", "search", "wine__name", "wine__producer", "wine__family_id")
    watched = Watched(wines=[], searches=[])
    for user_id, search, name, producer, family_id in rows:
        if search is None:
            watched.wines.append(PersonsWine(user_id, name, producer, family_id))
        else:
            watched.searches.append((user_id, SavedSearch.from_json(search).text))
    return watched


def wines_with_alerts() -> QuerySet[Any, Any]:
    return select_wines_of(_active())


def wines_chosen_for_alerts() -> QuerySet[Any, Any]:
    return select_chosen_wines(_active())


def _active() -> QuerySet[Alert]:
    return Alert.live.exclude(state=Alert.State.PAUSED)
