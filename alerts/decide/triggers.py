"""Reads from a message which wine or alert to evaluate. The result depends only on the current offers."""

from __future__ import annotations

from datetime import datetime
from decimal import Decimal
from enum import StrEnum, auto
from typing import NamedTuple

from alerts.decide.inputs import OfferNow
from alerts.events import ALERT_CREATED
from jobs.errors import PermanentError
from jobs.messages import Message
from pricing.constants import PRICE_CURRENCY
from pricing.events import (
    AVAILABILITY_TYPES,
    CORRECTION_ATTRIBUTE,
    READ_AGAIN,
    RETURN_ATTRIBUTE,
    WINE_CORRECTED,
    WINE_INDEXED,
    WINE_REINDEXED,
    AvailabilityChanged,
    PriceChanged,
    lapse_time,
)
from pricing.money.conversion import CurrencyAmount
from pricing.shopper import OfferKey


class Occasion(StrEnum):
    """The cause of a trigger. It decides which alerts are concerned and what their history shows, not what is news."""

    OFFER = auto()  # an offer has changed
    CHECK = auto()  # the alert was created, changed or resumed
    RECHECK = auto()  # news that has waited is due
    COVERED = auto()  # the alert may only now watch the wine
    CORRECTION = auto()


class OfferEvent(NamedTuple):
    """What an event says about an offer. `price` is None if that has ended.

    `price_event_id` is the ID by which the offer names its price: a return at another price has two events.
    """

    price_event_id: str
    wine_id: str
    key: OfferKey
    price: CurrencyAmount | None
    old_price: CurrencyAmount | None = None
    is_return: bool = False
    is_correction: bool = False
    lapsed_at: datetime | None = None
    is_read_again: bool = False  # the correction is that of a misread price list

    @property
    def is_first_price(self) -> bool:
        return self.price is not None and self.old_price is None and not self.is_return


class Trigger(NamedTuple):
    """A request to evaluate all alerts of a wine, or with `alert_id` all wines of that alert.

    With `new_price_ids`, only the offers of these events can be news, and those that have changed since `asked_at`.
    """

    event_id: str
    occasion: Occasion
    wine_id: str = ""
    alert_id: int | None = None
    offer: OfferEvent | None = None
    new_price_ids: frozenset[str] | None = None
    asked_at: datetime | None = None

    def only_finds(self, event_id: str, changed_at: datetime) -> bool:
        """Returns whether search has merely learnt that an offer of this event and time fits."""
        if self.new_price_ids is None or self.asked_at is None:
            return False
        return event_id not in self.new_price_ids and changed_at < self.asked_at

    def is_about(self, offer: OfferNow | None) -> bool:
        return bool(offer and self.offer and (self.wine_id, self.offer.key) == (offer.wine_id, offer.key))


def read_trigger(message: Message) -> Trigger:
    """Returns what a message asks to evaluate. Raises PermanentError for an invalid message."""
    if message.type == ALERT_CREATED:
        alert_id, wine_id = message.body.get("alert_id"), message.body.get("wine_id")
        if not isinstance(alert_id, int) or not isinstance(wine_id, str):
            raise PermanentError("alert_id and wine_id required")
        return Trigger(message.event_id, Occasion.CHECK, wine_id, alert_id, asked_at=message.published_at)
    if message.type == WINE_CORRECTED:
        return Trigger(message.event_id, Occasion.CORRECTION, message.key)
    if message.type == WINE_INDEXED:
        return Trigger(message.event_id, Occasion.COVERED, message.key)
    if message.type == WINE_REINDEXED:
        new_price_ids = frozenset(message.body.get("price_event_ids", ()))
        trigger = Trigger(message.event_id, Occasion.COVERED, message.key)
        return trigger._replace(new_price_ids=new_price_ids, asked_at=message.published_at)
    offer = read_offer_event(message)
    occasion = Occasion.CORRECTION if offer.is_correction else Occasion.OFFER
    return Trigger(message.event_id, occasion, offer.wine_id, offer=offer)


def read_offer_event(message: Message) -> OfferEvent:
    """Raises PermanentError for an invalid message."""
    event = (AvailabilityChanged if message.type in AVAILABILITY_TYPES else PriceChanged).parse(message)
    price_event_id, price, old_price = event.event_id, None, None
    is_return = RETURN_ATTRIBUTE in message.attributes
    if isinstance(event, PriceChanged):
        price = _stated(event.new_price_usd, event.native_price, event.native_currency)
        old_price = _stated(event.old_price_usd, event.old_native_price, event.old_native_currency)
    elif event.offered:
        price_event_id, is_return = event.price_event_id or event.event_id, True
        price = _stated(event.price_usd, event.native_price, event.native_currency)
    lapsed_at = lapse_time(message.attributes) if price else None
    return OfferEvent(
        price_event_id=price_event_id,
        wine_id=event.wine_id,
        key=OfferKey(event.merchant_id, event.terms),
        price=price,
        old_price=old_price,
        is_return=is_return or lapsed_at is not None,
        is_correction=CORRECTION_ATTRIBUTE in message.attributes,
        lapsed_at=lapsed_at,
        is_read_again=message.attributes.get(CORRECTION_ATTRIBUTE) == READ_AGAIN,
    )


def _stated(dollars: Decimal | None, native_price: Decimal | None, native_currency: str) -> CurrencyAmount | None:
    if native_price:
        return CurrencyAmount(native_price, native_currency)
    return CurrencyAmount(dollars, PRICE_CURRENCY) if dollars else None
