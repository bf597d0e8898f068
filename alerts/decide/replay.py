"""Parses a batch of events, and replays it over each wine's offers, so that an event sees the prices up to it."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Container, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from decimal import Decimal
from functools import cached_property

from alerts.decide.inputs import WineCause
from alerts.events import ALERT_CREATED
from jobs.errors import PermanentError
from jobs.messages import Message
from pricing.events import (
    AVAILABILITY_TYPES,
    WINE_CORRECTED,
    WINE_INDEXED,
    WINE_REINDEXED,
    AvailabilityChanged,
    PriceChanged,
)
from pricing.price_rules import OfferState
from pricing.shopper import OfferKey

OfferEvent = PriceChanged | AvailabilityChanged
BEFORE_ALL_EVENTS = datetime(1970, 1, 1, tzinfo=UTC)
# Of one wine. Matching learns of an offer only through events, so `seen_at` is the time of the last.
Offers = dict[OfferKey, OfferState]
NO_KEY = OfferKey(merchant_id="", terms="")


def key_of(event: OfferEvent) -> OfferKey:
    return OfferKey(event.merchant_id, event.terms)


def make_offer(
    price_usd: Decimal,
    at: datetime,
    event_id: str = "",
    withdrawn: bool = False,
    native_price: Decimal | None = None,
    native_currency: str = "",
) -> OfferState:
    return OfferState(
        price_usd=price_usd,
        occurred_at=at,
        seen_at=at,
        event_id=event_id,
        updated_at=None,
        native_price=native_price,
        native_currency=native_currency,
        withdrawn_at=at if withdrawn else None,
    )


def offer_after(event: OfferEvent, before: OfferState | None = None) -> OfferState:
    """Returns the offer after an event."""
    if isinstance(event, PriceChanged):
        return make_offer(
            event.new_price_usd,
            event.occurred_at,
            event.event_id,
            native_price=event.native_price,
            native_currency=event.native_currency,
        )
    # A return at another price has a price event of its own, and the offer in the database names that one.
    event_id = event.price_event_id or event.event_id
    offer = make_offer(event.price_usd, event.occurred_at, event_id, withdrawn=not event.offered)
    # Some logged events have only the dollars.
    stated = before if before and before.price_usd == event.price_usd and not event.native_price else event
    return replace(offer, native_price=stated.native_price, native_currency=stated.native_currency)


def old_offer(event: PriceChanged) -> OfferState:
    """Returns the offer before a price event, which must have an old price."""
    assert event.old_price_usd is not None
    return make_offer(
        event.old_price_usd,
        event.occurred_at,
        event_id="",
        native_price=event.old_native_price,
        native_currency=event.old_native_currency,
    )


def _offer_before(event: OfferEvent, later: OfferState | None) -> OfferState | None:
    """Returns what an event reveals of the offer before it. `later` is the offer at some time after the event."""
    if isinstance(event, PriceChanged):
        if event.old_price_usd is None:
            return None
        return replace(old_offer(event), seen_at=BEFORE_ALL_EVENTS)
    if later is None or later.price_usd != event.price_usd:
        later = make_offer(event.price_usd, event.occurred_at, "", False, event.native_price, event.native_currency)
    return replace(later, seen_at=BEFORE_ALL_EVENTS, withdrawn_at=BEFORE_ALL_EVENTS if event.offered else None)


def offers_before(
    events: Sequence[OfferEvent], *, last_prices: Mapping[str, Offers], current: Mapping[str, Offers]
) -> tuple[dict[str, Offers], dict[str, Offers]]:
    """Returns each wine's offers before a batch: those that matching has processed, and the others.

    The others were imported without an event, or their first event is still queued. An offer whose first event is in
    this batch counts as it was before that event.
    """
    processed: dict[str, Offers] = defaultdict(dict)
    others: dict[str, Offers] = defaultdict(dict, {wine_id: dict(offers) for wine_id, offers in current.items()})
    for event in reversed(events):
        offers = processed[event.wine_id]
        later = others[event.wine_id].pop(key_of(event), None) or offers.pop(key_of(event), None)
        if before := _offer_before(event, later):
            offers[key_of(event)] = before
    for wine_id, last in last_prices.items():
        processed[wine_id] |= last
        for key in last:
            others[wine_id].pop(key, None)
    return processed, others


def latest_offers(events: Iterable[PriceChanged]) -> dict[str, Offers]:
    """Returns the offers after these events, for wines whose earlier prices nobody needs."""
    offers: dict[str, Offers] = defaultdict(dict)
    for event in events:
        known = offers[event.wine_id].get(key_of(event))
        if known is None or known.seen_at <= event.occurred_at:
            offers[event.wine_id][key_of(event)] = offer_after(event)
    return offers


@dataclass(frozen=True)
class Look:
    """A reason to look at wines whose offers have not changed.

    With `alert_id` it is for all wines of that alert, and otherwise for all alerts of its wine.
    With `new_price_ids`, only the offers of these events can be news.
    """

    event_id: str
    cause: WineCause
    wine_id: str = ""
    alert_id: int | None = None
    new_price_ids: frozenset[str] | None = None


Event = Look | OfferEvent


def parse_event(message: Message) -> Event:
    """Returns the event in a message. Raises PermanentError if it is invalid."""
    if message.type == ALERT_CREATED:
        alert_id, wine_id = message.body.get("alert_id"), message.body.get("wine_id")
        if not isinstance(alert_id, int) or not isinstance(wine_id, str):
            raise PermanentError("alert_id and wine_id required")
        return Look(message.event_id, WineCause.CHECK, wine_id, alert_id)
    if message.type == WINE_CORRECTED:
        return Look(message.event_id, WineCause.CORRECTION, message.key)
    if message.type == WINE_INDEXED:
        return Look(message.event_id, WineCause.COVERED, message.key)
    if message.type == WINE_REINDEXED:
        new_price_ids = frozenset(message.body.get("price_event_ids", ()))
        return Look(message.event_id, WineCause.COVERED, message.key, new_price_ids=new_price_ids)
    if message.type in AVAILABILITY_TYPES:
        return AvailabilityChanged.parse(message)
    return PriceChanged.parse(message)


@dataclass
class EventContext:
    """An event with the wine's offers after it. `before` and `after` are the offer that it is about, with its `key`.

    `lapse_time` is set if the offer lapses with this event, or returns from a lapse.
    """

    event: Event
    position: int
    offers: Offers
    before: OfferState | None = None
    after: OfferState | None = None
    key: OfferKey = NO_KEY
    lapse_time: datetime | None = None
    is_arrival: bool = False

    @cached_property
    def cause(self) -> WineCause:
        if isinstance(self.event, Look):
            return self.event.cause
        if self.is_withdrawal:
            return WineCause.LAPSE if self.lapse_time else WineCause.SOLD_OUT
        if self.before is None:
            return WineCause.ARRIVAL if self.is_arrival else WineCause.FIRST_IMPORT
        return WineCause.RETURN if self.before.withdrawn_at else WineCause.NEW_PRICE

    @property
    def alert_id(self) -> int | None:
        """Returns the only alert that the event is for, if there is one."""
        return self.event.alert_id if isinstance(self.event, Look) else None

    def is_old_price(self, offer: OfferState) -> bool:
        new_ids = self.event.new_price_ids if isinstance(self.event, Look) else None
        return new_ids is not None and offer.event_id not in new_ids

    @property
    def is_return(self) -> bool:
        return isinstance(self.event, AvailabilityChanged) and self.event.offered

    @property
    def is_withdrawal(self) -> bool:
        return isinstance(self.event, AvailabilityChanged) and not self.event.offered

    @property
    def has_price_event(self) -> bool:
        """Returns whether this is a return at another price, which has a price event of its own before it."""
        return isinstance(self.event, AvailabilityChanged) and self.event.offered and bool(self.event.price_event_id)


def replay(
    events: Sequence[Event],
    *,
    last_prices: Mapping[str, Offers],
    current: Mapping[str, Offers],
    after_lapse: Container[str] = (),
) -> tuple[list[EventContext], dict[str, Offers]]:
    """Returns each event with the offers up to it, and the offers after the last event.

    `after_lapse`: the IDs of the events with which a lapsed offer sells out. It has been without stock since the lapse.
    """
    changes = [event for event in events if not isinstance(event, Look)]
    processed, others = offers_before(changes, last_prices=last_prices, current=current)
    contexts = []
    for position, event in enumerate(events):
        if isinstance(event, Look):  # sees every offer there is
            offers = {**others[event.wine_id], **processed[event.wine_id]}
            contexts.append(EventContext(event, position, offers))
            continue
        earlier = {key: offer for key, offer in others[event.wine_id].items() if offer.seen_at <= event.occurred_at}
        offers = {**earlier, **processed[event.wine_id]}
        before = offers.get(key_of(event))
        after = offer_after(event, before)
        if event.event_id in after_lapse and before and before.withdrawn_at:
            after = replace(before, event_id=after.event_id)
        if before is None or before.seen_at <= event.occurred_at:  # a redriven event may be older
            offers[key_of(event)] = after
        processed[event.wine_id] = offers
        contexts.append(EventContext(event, position, offers, before, after, key_of(event)))
    return contexts, processed
