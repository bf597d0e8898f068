"""Moves prices from one wine's history to another's, for corrections.

The message log stays as it is: MovedPrice says which wine an event belongs to now. Events that are still queued are
appended to their old wine first, and move when the `wine.corrected` behind them is handled. A redriven event
comes after that message, so it moves in its own batch.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from datetime import datetime
from decimal import Decimal
from typing import NamedTuple

from django.db.models import TextField, Value
from django.db.models.functions import Cast, Coalesce

from jobs.errors import PermanentError
from jobs.lib.database import execute, fetch_tuples
from jobs.lib.database.schemas import take_lock
from jobs.messages import Message, dumps
from jobs.models import DeadLetter, Delivery, LoggedMessage
from jobs.subscriptions import Apply
from pricing.events import AVAILABILITY_TYPES, LATE_TYPES, WINE_CORRECTED, is_only_history
from pricing.history import daily_store, reduction_store
from pricing.models import Availability, MovedPrice, PriceHistory, RemovedPrice
from pricing.terms import PLAIN

CONSUMER = "price-history"
# Each batch asks this, and JSON is sent faster than a list.
WINES_OF_CORRECTED_EVENTS = """
SELECT wine_id FROM (
    SELECT event_id, logged_wine_id AS wine_id FROM pricing_movedprice
    UNION ALL SELECT event_id, wine_id FROM pricing_removedprice
) corrected WHERE event_id = ANY(ARRAY(SELECT json_array_elements_text(%s::json)))
"""


class WinePriceEvent(NamedTuple):
    """A row of a wine's history, or an event that will become one. A withdrawal has no price."""

    event_id: str
    merchant_id: str
    price_usd: Decimal | None
    at: datetime
    late: bool
    is_availability: bool
    terms: str = PLAIN
    native_price: Decimal | None = None
    native_currency: str = ""


def find_events(wine_id: str) -> list[WinePriceEvent]:
    """Returns all events that belong to a wine now, oldest first. Lock the wine, so that it gets no new ones."""
    return find_events_by_wine([wine_id])[wine_id]


def find_events_by_wine(wine_ids: Collection[str]) -> dict[str, list[WinePriceEvent]]:
    """Does the same as `find_events` for several wines."""
    moved_here = MovedPrice.objects.filter(wine_id__in=wine_ids)
    keys = {*wine_ids, *moved_here.values_list("logged_wine_id", flat=True).distinct()}
    moved = MovedPrice.objects.filter(logged_wine_id__in=keys).in_bulk()
    # The queue is read first: an event that leaves it meanwhile is then in the history.
    found = [*_queued_events(keys), *_stored_events(keys)]
    events: dict[str, dict[str, WinePriceEvent]] = {wine_id: {} for wine_id in wine_ids}
    for key, event in found:
        now = moved.get(event.event_id)
        if (wine_id := now.wine_id if now else key) in events:
            events[wine_id][event.event_id] = event._replace(terms=(now and now.terms) or event.terms)
    return {wine_id: sorted(each.values(), key=lambda event: event.at) for wine_id, each in events.items()}


def _queued_events(keys: Collection[str]) -> Iterator[tuple[str, WinePriceEvent]]:
    deliveries = Delivery.objects.filter(subscription__name=CONSUMER, key__in=keys)
    waiting = list(deliveries.values_list("event_id", flat=True))
    columns = ("key", Cast("body", TextField()))
    logged = LoggedMessage.objects.filter(event_id__in=waiting).values_list("event_id", "type", *columns)
    dead_letters = DeadLetter.objects.filter(subscription_name=CONSUMER, key__in=keys)  # they can outlast the log
    copies = dead_letters.order_by("id").values_list("event_id", "message_type", *columns)
    for event_id, type_, key, body in [*copies, *logged]:
        if type_ == WINE_CORRECTED:
            continue
        try:
            _, price = daily_store.parse_observation(Message(0, 0, event_id, type_, key, body, None, "", 1))
        except PermanentError:  # it never becomes a row
            continue
        kind = (type_ in LATE_TYPES, type_ in AVAILABILITY_TYPES)
        native = (price.native_price, price.native_currency)
        yield key, WinePriceEvent(event_id, price.merchant_id, price.price_usd, price.at, *kind, price.terms, *native)


def _stored_events(keys: Collection[str]) -> Iterator[tuple[str, WinePriceEvent]]:
    columns = ("wine_id", "event_id", "merchant_id", "price_usd", "observed_at")
    stated = ("terms", "native_price", Coalesce("native_currency", Value("")))
    for rows in (
        PriceHistory.objects.filter(wine__in=keys).values_list(*columns, "late", Value(False), *stated),
        Availability.objects.filter(wine__in=keys).values_list(*columns, Value(False), Value(True), "terms"),
        # A removed price counts as little as a late one.
        RemovedPrice.objects.filter(wine_id__in=keys).values_list(*columns, Value(True), Value(False), *stated),
    ):
        for key, *values in rows:
            yield key, WinePriceEvent(*values)


def move(event_ids: Iterable[str], *, source_id: str, target_id: str) -> None:
    """Gives events of one wine to another, in the caller's transaction, which must publish `wine.corrected` too."""
    lock()
    MovedPrice.objects.bulk_create(
        [MovedPrice(event_id=event_id, logged_wine_id=source_id, wine_id=target_id) for event_id in event_ids],
        update_conflicts=True,
        unique_fields=["event_id"],
        update_fields=["wine_id"],
        batch_size=1_000,
    )
    _move_rows([source_id])


def set_terms(event_ids: Iterable[str], *, wine_id: str, terms: str) -> None:
    """Gives terms to a wine's events. Call it like `move`."""
    lock()
    MovedPrice.objects.bulk_create(
        [MovedPrice(event_id=event_id, logged_wine_id=wine_id, wine_id=wine_id, terms=terms) for event_id in event_ids],
        update_conflicts=True,
        unique_fields=["event_id"],
        update_fields=["terms"],
        batch_size=1_000,
    )
    _move_rows([wine_id])


def delete_removed(wine_ids: Collection[str]) -> None:
    """Deletes the rows of these wines' removed prices and returns."""
    removed = RemovedPrice.objects.filter(wine_id__in=wine_ids).values("event_id")
    PriceHistory.objects.filter(wine__in=wine_ids, event_id__in=removed).delete()
    Availability.objects.filter(wine__in=wine_ids, event_id__in=removed).delete()


def lock() -> None:
    """Makes moves and rebuilds of the history wait for each other, until the transaction ends."""
    take_lock("moved prices")


def _move_rows(wine_ids: Sequence[str]) -> None:
    # The function runs with the owner's rights, since the web server may not update the history.
    fetch_tuples("SELECT pricing_move_history(%s)", [list(wine_ids)])


def following_corrections(handle: Apply) -> Apply:
    """Adds `wine.corrected` to the handler of the history or of the daily prices.

    Either subscription can be behind the other, so both move the rows and rebuild the days. The later one sees all.
    They do the same for an event whose price was moved or removed before it arrived, or that corrects an earlier
    list.
    """

    def apply(messages: Sequence[Message]) -> None:
        corrected = {message.key for message in messages if message.type == WINE_CORRECTED or is_only_history(message)}
        event_ids = dumps([message.event_id for message in messages])
        corrected.update(wine_id for (wine_id,) in fetch_tuples(WINES_OF_CORRECTED_EVENTS, [event_ids]))
        if not corrected:
            handle(messages)
            return
        execute(daily_store.LOCK_FOR_REBUILD)  # before the weaker lock of an update, or two partitions deadlock
        if prices := [message for message in messages if message.type != WINE_CORRECTED]:
            handle(prices)
        lock()
        receivers = MovedPrice.objects.filter(logged_wine_id__in=corrected).values_list("wine_id", flat=True)
        wine_ids = sorted(corrected | set(receivers.distinct()))
        _move_rows(wine_ids)
        delete_removed(wine_ids)
        daily_store.rebuild(wine_ids)
        reduction_store.forget_wines(wine_ids)

    return apply


def accepting_corrections(check: Callable[[Message], object]) -> Callable[[Message], object]:
    """Adds `wine.corrected`, of which only the key is read, to a route's check."""
    return lambda message: message.type == WINE_CORRECTED or check(message)
