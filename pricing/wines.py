"""Publishes `wine.described`. Call `describe()` after creating or changing a wine in code, or search misses it."""

from collections.abc import Iterable
from datetime import datetime

from jobs import outbox
from jobs.messages import NewMessage, new_event_id
from pricing.events import WINE_DESCRIBED
from pricing.models import Wine
from pricing.times import format_time


def describe(*, wines: Iterable[Wine], now: datetime) -> None:
    """Publishes that these wines were created or changed. Call it in the transaction that changes them."""
    messages = []
    for wine in sorted(wines, key=lambda wine: wine.pk):
        event_id = new_event_id()
        body = {
            "event_id": event_id,
            "type": WINE_DESCRIBED,
            "occurred_at": format_time(now),
            "wine_id": wine.pk,
            "wine_name": wine.full_name,
        }
        messages.append(NewMessage(type=WINE_DESCRIBED, key=wine.pk, body=body, event_id=event_id))
    outbox.publish(messages)


def follow_merges(wine_ids: Iterable[str]) -> dict[str, str]:
    """Returns the ID of the wine that replaces each merged wine among these: 1 query."""
    merged = Wine.objects.filter(pk__any_of=set(wine_ids), merged_into__isnull=False)
    return {old: new for old, new in merged.values_list("pk", "merged_into") if new}
