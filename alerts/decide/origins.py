"""Says how a stored offer has come to its price, from its events and from the triggers for its wine. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import NamedTuple

from alerts.decide.inputs import PriceOrigin
from alerts.decide.triggers import Occasion, OfferEvent, Trigger
from pricing.money.conversion import Converter, CurrencyAmount
from pricing.shopper import OfferConditions


class StoredOffer(NamedTuple):
    """An offer as it is in the database. `updated_at` is when we learnt of its last change."""

    wine_id: str
    conditions: OfferConditions
    stated: CurrencyAmount
    occurred_at: datetime
    updated_at: datetime
    event_id: str
    withdrawn_at: datetime | None = None
    is_lapsed: bool = False


def is_lowered_by(trigger: Trigger, offer: StoredOffer, converter: Converter) -> bool:
    """Returns whether the shop has lowered the price, or put the offer on sale.

    After a correction, and to a search that finds the wine only now, every price is new.
    """
    event = trigger.offer
    if event is None:
        return True
    if event.key != offer.conditions.key or event.price is None:
        return False
    if event.is_return or event.old_price is None:
        return True
    return event.price.amount < converter.convert(event.old_price, event.price.currency)


def find_event(
    offer: StoredOffer, triggers: Sequence[Trigger], price_events: Mapping[str, OfferEvent], *, has_arrived: bool
) -> OfferEvent | None:
    """Returns the event of its price, or an earlier one of the batch that has put it on sale."""
    own = price_events.get(offer.event_id)
    for trigger in triggers:
        event = price_events.get(trigger.offer.price_event_id) if trigger.offer else None
        if event is None or event is own or event.is_read_again or event.key != offer.conditions.key:
            continue
        if event.is_return:
            return event._replace(old_price=event.old_price or event.price)
        if event.is_first_price and has_arrived:
            return event
    return own


def find_origin(
    offer: StoredOffer, triggers: Sequence[Trigger], event: OfferEvent | None, *, has_arrived: bool
) -> PriceOrigin:
    if any(trigger.only_finds(offer.event_id, offer.updated_at) for trigger in triggers):
        return PriceOrigin.INDEX
    if event is None:  # it is older than the log, or the offer was loaded without one
        is_corrected = any(trigger.occasion is Occasion.CORRECTION for trigger in triggers)
        return PriceOrigin.CORRECTION if is_corrected else PriceOrigin.CHANGE
    if event.is_correction or event.wine_id != offer.wine_id:
        return PriceOrigin.CORRECTION
    if event.is_first_price:
        return PriceOrigin.ARRIVAL if has_arrived else PriceOrigin.FIRST_IMPORT
    return PriceOrigin.RETURN if event.is_return else PriceOrigin.CHANGE
