"""Holds the offers of a batch's wines, and picks those that count for an alert after an event.

Each event sees the prices of its wine up to it, as matching has processed them. The offers in the database may be
ahead: they tell whether a price is still current, on what conditions it is offered, and what other wines cost.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal
from typing import NamedTuple

from alerts.decide.inputs import AlertKind, AlertTerms
from alerts.decide.replay import EventContext, Offers
from pricing.currencies.display_currency import latest_converter
from pricing.money.conversion import Converter, stated_price
from pricing.price_rules import OfferState
from pricing.shopper import OfferConditions, OfferKey, Shopper, assumed_conditions


class WineOffer(NamedTuple):
    wine_id: str
    key: OfferKey
    state: OfferState


class Viewpoint(NamedTuple):
    """What decides how an alert sees an event. Alerts with the same viewpoint share the result."""

    shopper: Shopper
    wine_ids: tuple[str, ...]
    follows_best_price: bool
    wants_lows: bool
    low_days: int | None

    @classmethod
    def of(cls, terms: AlertTerms, shopper: Shopper, wine_ids: tuple[str, ...]) -> Viewpoint:
        return cls(shopper, wine_ids, terms.follows_best_price, terms.kind is AlertKind.LOW, terms.low_days)


@dataclass
class BatchOffers:
    """The offers as they are in the database, by wine. The others are by wine and offer."""

    current_offers: dict[str, Offers]
    conditions: dict[tuple[str, OfferKey], OfferConditions]
    arrivals: Mapping[tuple[str, OfferKey], datetime] = field(default_factory=dict)
    converter: Converter = field(default_factory=latest_converter)

    def stated_currencies(self) -> set[str]:
        return {stated_price(offer).currency for offers in self.current_offers.values() for offer in offers.values()}

    def price(self, offer: OfferState, currency: str) -> Decimal:
        return self.converter.convert(stated_price(offer), currency)

    def in_stock(self, event: EventContext, viewpoint: Viewpoint) -> list[WineOffer]:
        """Returns the offers that count after an event."""
        return only_in_stock(self.counted(self.offers_after(event, viewpoint), viewpoint))

    def conditions_of(self, wine_id: str, key: OfferKey) -> OfferConditions:
        return self.conditions.get((wine_id, key)) or assumed_conditions(key)

    def offers_after(self, event: EventContext, viewpoint: Viewpoint) -> Iterator[WineOffer]:
        for wine_id in viewpoint.wine_ids:
            offers = event.offers if wine_id == event.event.wine_id else self.current_offers.get(wine_id, {})
            yield from (WineOffer(wine_id, key, offer) for key, offer in offers.items())

    def counts(self, shopper: Shopper, wine_id: str, key: OfferKey) -> bool:
        return shopper.counts(self.conditions_of(wine_id, key))

    def counted(self, offers: Iterable[WineOffer], viewpoint: Viewpoint) -> list[WineOffer]:
        return [offer for offer in offers if self.counts(viewpoint.shopper, offer.wine_id, offer.key)]

    def cheapest(self, offers: Sequence[WineOffer], viewpoint: Viewpoint) -> WineOffer | None:
        def rank(offer: WineOffer) -> tuple[Decimal, str, str]:
            """At an equal price, an offer without special terms comes first."""
            return self.price(offer.state, viewpoint.shopper.currency), offer.key.terms, offer.key.merchant_id

        return offers[0] if len(offers) == 1 else min(offers, key=rank, default=None)

    def current(self, offer: WineOffer) -> OfferState | None:
        """Returns the offer as it is in the database, if it is in stock."""
        current = self.current_offers.get(offer.wine_id, {}).get(offer.key)
        return None if current is None or current.withdrawn_at else current

    def is_current(self, offer: WineOffer) -> bool:
        current = self.current(offer)
        return current is not None and current.event_id == offer.state.event_id

    def subject(self, event: EventContext, viewpoint: Viewpoint, in_stock: Sequence[WineOffer]) -> WineOffer | None:
        """Returns the offer that an email would name. Another shop's price that has been replaced does not hide it."""
        if event.after is None:
            return self.cheapest(in_stock, viewpoint)
        offers = only_in_stock([WineOffer(event.event.wine_id, event.key, event.after)])
        if viewpoint.follows_best_price:
            offers += [offer for offer in in_stock if not is_of(event, offer) and self.is_current(offer)]
        return self.cheapest(offers, viewpoint)


def only_in_stock(offers: Iterable[WineOffer]) -> list[WineOffer]:
    return [offer for offer in offers if not offer.state.withdrawn_at]


def is_of(event: EventContext, offer: WineOffer | None) -> bool:
    return offer is not None and offer.key == event.key and offer.wine_id == event.event.wine_id
