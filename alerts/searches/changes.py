"""Reads what a batch of messages says about each wine. Prices come from the offers as they are now, and not from it."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field

from alerts.decide.replay import key_of, offer_after, old_offer, parse_event
from alerts.searches.rules import OfferCause
from jobs.messages import Message
from pricing.events import (
    CORRECTION_ATTRIBUTE,
    WINE_CORRECTED,
    WINE_INDEXED,
    AvailabilityChanged,
    PriceChanged,
    lapse_time,
)
from pricing.money.conversion import CurrencyAmount, stated_price
from pricing.shopper import OfferKey


@dataclass(slots=True)
class OfferChange:
    """The events of one offer. `previous` is its price before them, also if it was out of stock."""

    cause: OfferCause
    previous: CurrencyAmount | None = None
    event_id: str = ""


@dataclass(slots=True)
class WineChange:
    """The events of one wine, of which `event_id` is the last. `cause` applies to the offers without their own."""

    event_id: str
    cause: OfferCause = OfferCause.NONE
    offers: dict[OfferKey, OfferChange] = field(default_factory=dict)

    def of_offer(self, key: OfferKey) -> OfferChange:
        return self.offers.get(key) or OfferChange(self.cause, event_id=self.event_id)


def read_changes(messages: Iterable[Message]) -> dict[str, WineChange]:
    """Returns the changes by wine. Raises PermanentError for an invalid message."""
    changes: dict[str, WineChange] = {}
    for message in messages:
        change = changes.setdefault(message.key, WineChange(message.event_id))
        change.event_id = message.event_id
        if message.type == WINE_CORRECTED or CORRECTION_ATTRIBUTE in message.attributes:
            change.cause = OfferCause.CORRECTION
        elif message.type == WINE_INDEXED:
            change.cause = OfferCause.INDEXED if change.cause is OfferCause.NONE else change.cause
        else:
            _add_offer_event(change, message)
    return changes


def _add_offer_event(change: WineChange, message: Message) -> None:
    event = parse_event(message)
    if isinstance(event, PriceChanged):
        if event.old_price_usd is None:
            first = OfferChange(OfferCause.FIRST_PRICE)
        else:
            first = OfferChange(OfferCause.NEW_PRICE, stated_price(old_offer(event)))
        change.offers.setdefault(key_of(event), first).event_id = event.event_id
    elif isinstance(event, AvailabilityChanged) and event.offered:
        unchanged = OfferChange(OfferCause.NEW_PRICE, stated_price(offer_after(event)), event.event_id)
        offer = change.offers.setdefault(key_of(event), unchanged)
        if offer.cause is OfferCause.NEW_PRICE:
            offer.cause = OfferCause.CONFIRMED_AGAIN if lapse_time(message.attributes) else OfferCause.BACK_IN_STOCK
