"""Parses a batch of events, and replays it over each wine's offers, so that an event sees the prices up to it."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import NamedTuple

from alerts.events import ALERT_CREATED
from jobs.errors import PermanentError
from jobs.messages import Message
from pricing.events import OFFER_RETURNED, OFFER_WITHDRAWN, AvailabilityChanged, PriceChanged
from pricing.offers.rules import OfferState

OfferEvent = PriceChanged | AvailabilityChanged
BEFORE_ALL_EVENTS = datetime(1970, 1, 1, tzinfo=UTC)
Window = tuple[str | None, int | None]  # what a “new low” alert covers: merchant (or any), days (or ever)


# Of one wine, by merchant id. Matching learns of an offer only through events, so `seen_at` is the time of the last.
Offers = dict[str, OfferState]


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
    """Returns the merchant's offer after an event."""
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
    if before is not None and before.price_usd == event.price_usd:
        return replace(offer, native_price=before.native_price, native_currency=before.native_currency)
    return offer


def _offer_before(event: OfferEvent, later: OfferState | None) -> OfferState | None:
    """Returns what an event reveals of the offer before it. `later` is the offer at some time after the event."""
    if isinstance(event, PriceChanged):
        if event.old_price_usd is None:
            return None
        return replace(make_offer(event.old_price_usd, event.occurred_at), seen_at=BEFORE_ALL_EVENTS)
    if later is None or later.price_usd != event.price_usd:
        later = make_offer(event.price_usd, event.occurred_at)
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
        later = others[event.wine_id].pop(event.merchant_id, None) or offers.pop(event.merchant_id, None)
        if before := _offer_before(event, later):
            offers[event.merchant_id] = before
    for wine_id, last in last_prices.items():
        processed[wine_id] |= last
        for merchant_id in last:
            others[wine_id].pop(merchant_id, None)
    return processed, others


def latest_offers(events: Iterable[PriceChanged]) -> dict[str, Offers]:
    """Returns the offers after these events, for wines whose earlier prices nobody needs."""
    offers: dict[str, Offers] = defaultdict(dict)
    for event in events:
        known = offers[event.wine_id].get(event.merchant_id)
        if known is None or known.seen_at <= event.occurred_at:
            offers[event.wine_id][event.merchant_id] = offer_after(event)
    return offers


def in_stock(offers: Offers, merchant_id: str | None) -> Offers:
    """Returns the offers that are not withdrawn, of one merchant or of any."""
    return {
        merchant: offer
        for merchant, offer in offers.items()
        if merchant_id in (None, merchant) and not offer.withdrawn_at
    }


def cheapest(
    offers: Offers, merchant_id: str | None, price: Callable[[OfferState], Decimal | None]
) -> tuple[str, OfferState] | None:
    """Returns the merchant and its offer. Offers whose `price` is not known come last."""

    def rank(item: tuple[str, OfferState]) -> tuple[bool, Decimal, str]:
        amount = price(item[1])
        return amount is None, amount or Decimal(0), item[0]

    return min(in_stock(offers, merchant_id).items(), key=rank, default=None)


class LowestPriceQuery(NamedTuple):
    """Asks for the lowest price in dollars before an event."""

    wine_id: str
    merchant_id: str | None
    since: datetime | None
    until: datetime
    event_id: str


@dataclass(frozen=True)
class FirstCheck:
    """A parsed `alert.created`."""

    event_id: str
    alert_id: int
    wine_id: str


Event = FirstCheck | OfferEvent


def parse_event(message: Message) -> Event:
    """Returns the event in a message. Raises PermanentError if it is invalid."""
    if message.type == ALERT_CREATED:
        alert_id, wine_id = message.body.get("alert_id"), message.body.get("wine_id")
        if not isinstance(alert_id, int) or not isinstance(wine_id, str):
            raise PermanentError("alert_id and wine_id required")
        return FirstCheck(message.event_id, alert_id, wine_id)
    if message.type in (OFFER_WITHDRAWN, OFFER_RETURNED):
        return AvailabilityChanged.parse(message)
    return PriceChanged.parse(message)


@dataclass
class EventContext:
    """An event with the wine's offers after it. `before` and `after` are the offer of its merchant."""

    event: Event
    position: int
    offers: Offers
    before: OfferState | None = None
    after: OfferState | None = None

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

    def concerns(self, merchant_id: str | None) -> bool:
        return isinstance(self.event, FirstCheck) or merchant_id in (None, self.event.merchant_id)

    def lowest_price_before(self, merchant_id: str | None) -> Decimal | None:
        """Returns the lowest price until the event, which the price history may not have yet."""
        if isinstance(self.event, FirstCheck):
            return None
        offers = {merchant: offer for merchant, offer in self.offers.items() if merchant != self.event.merchant_id}
        if self.before is not None:
            offers[self.event.merchant_id] = self.before
        return min((offer.price_usd for offer in in_stock(offers, merchant_id).values()), default=None)

    def lowest_price_query(self, window: Window) -> LowestPriceQuery | None:
        merchant_id, days = window
        if isinstance(self.event, FirstCheck):
            best = cheapest(self.offers, merchant_id, lambda offer: offer.price_usd)
            if best is None:
                return None
            until, event_id = best[1].seen_at, best[1].event_id
        else:
            until, event_id = self.event.occurred_at, self.event.event_id
        since = None if days is None else until - timedelta(days=days)
        return LowestPriceQuery(self.event.wine_id, merchant_id, since, until, event_id)


def replay(
    events: Sequence[Event], *, last_prices: Mapping[str, Offers], current: Mapping[str, Offers]
) -> tuple[list[EventContext], dict[str, Offers]]:
    """Returns each event with the offers up to it, and the offers after the last event."""
    changes = [event for event in events if not isinstance(event, FirstCheck)]
    processed, others = offers_before(changes, last_prices=last_prices, current=current)
    contexts = []
    for position, event in enumerate(events):
        if isinstance(event, FirstCheck):  # sees every offer there is
            offers = {**others[event.wine_id], **processed[event.wine_id]}
            contexts.append(EventContext(event, position, offers))
            continue
        earlier = {m: offer for m, offer in others[event.wine_id].items() if offer.seen_at <= event.occurred_at}
        offers = {**earlier, **processed[event.wine_id]}
        before = offers.get(event.merchant_id)
        after = offer_after(event, before)
        if before is None or before.seen_at <= event.occurred_at:  # a redriven event may be older
            offers[event.merchant_id] = after
        processed[event.wine_id] = offers
        contexts.append(EventContext(event, position, offers, before, after))
    return contexts, processed
