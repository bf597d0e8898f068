"""Announces new and changed wines. Call `describe()` after creating or changing a wine in code, or search misses it."""

from collections.abc import Collection, Iterable, Mapping
from datetime import datetime

from jobs import outbox
from jobs.messages import NewMessage, new_event_id
from pricing.events import WINE_DESCRIBED, WINE_REGROUPED
from pricing.listings.identifying.families import place_in_families
from pricing.listings.identifying.known_wines import refresh_keys
from pricing.models import Wine
from pricing.times import format_time


def describe(*, wines: Iterable[Wine], now: datetime) -> None:
    """Lets the matcher and search find these wines as they are now. Call it in the transaction that changes them.

    A wine without a family gets one.
    """
    if names := {wine.pk: wine.name_in_events for wine in wines}:
        refresh_keys(list(names))
        publish_regrouped(place_in_families(names), now=now)
        publish_described(names, now=now)


def publish_described(names: Mapping[str, str], *, now: datetime) -> None:
    """Publishes `wine.described` for wines, whose full names are given by their IDs."""
    occurred_at = format_time(now)
    outbox.publish([_event(WINE_DESCRIBED, id_, occurred_at, wine_name=name) for id_, name in sorted(names.items())])


def publish_regrouped(wine_ids: Collection[str], *, now: datetime) -> None:
    if wine_ids:
        occurred_at = format_time(now)
        outbox.publish([_event(WINE_REGROUPED, wine_id, occurred_at) for wine_id in sorted(wine_ids)])


def _event(type_: str, wine_id: str, occurred_at: str, **more: str) -> NewMessage:
    event_id = new_event_id()
    body = {"event_id": event_id, "type": type_, "occurred_at": occurred_at, "wine_id": wine_id, **more}
    return NewMessage(type=type_, key=wine_id, body=body, event_id=event_id)


def follow_merges(wine_ids: Iterable[str]) -> dict[str, str]:
    """Returns the ID of the wine that replaces each merged wine among these: 1 query."""
    merged = Wine.objects.filter(pk__any_of=set(wine_ids), merged_into__isnull=False)
    return {old: new for old, new in merged.values_list("pk", "merged_into") if new}
