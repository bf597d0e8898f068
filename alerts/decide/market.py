"""Describes wines as they are now, by the offers that count for an alert. Similar alerts share the work. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime
from decimal import Decimal
from itertools import takewhile
from typing import NamedTuple

from alerts.decide.inputs import AlertKind, AlertTerms, OfferNow, WineNow
from alerts.decide.lows import FindRates, is_new_low
from alerts.decide.origins import StoredOffer, find_event, find_origin, is_lowered_by
from alerts.decide.triggers import Occasion, OfferEvent, Trigger
from pricing.history.past_prices import OfferHistory, PastPrices
from pricing.money.conversion import Converter
from pricing.shopper import OfferKey, Shopper


class Viewpoint(NamedTuple):
    """What decides how an alert sees its wines. To one that `is_checked`, every price is new."""

    shopper: Shopper
    wine_ids: tuple[str, ...]
    wants_lows: bool = False
    low_days: int | None = None
    is_checked: bool = False

    @classmethod
    def of(cls, terms: AlertTerms, shopper: Shopper, wine_ids: tuple[str, ...], *, is_checked: bool) -> Viewpoint:
        return cls(shopper, wine_ids, terms.kind is AlertKind.LOW, terms.low_days, is_checked)


class WineMarket:
    """The `offers` of some wines, by wine, and the `triggers` of a batch for them. Their past is added where needed."""

    def __init__(
        self,
        offers: Mapping[str, Sequence[StoredOffer]],
        triggers: Iterable[Trigger],
        *,
        converter: Converter,
        find_rates: FindRates,
        now: datetime,
    ) -> None:
        self.offers = offers
        self.converter = converter
        self.now = now
        self.triggers_by_wine: dict[str, list[Trigger]] = defaultdict(list)
        self.triggers_by_alert: dict[int, list[Trigger]] = defaultdict(list)
        self.histories: dict[str, Sequence[OfferHistory]] = {}
        self.price_events: dict[str, OfferEvent] = {}  # by the ID with which an offer names its price
        self._find_rates = find_rates
        self._described: dict[Viewpoint, WineNow] = {}
        self._triggers_for: dict[Viewpoint, list[Trigger]] = {}
        for trigger in triggers:
            if trigger.alert_id is not None:
                self.triggers_by_alert[trigger.alert_id].append(trigger)
            else:
                self.triggers_by_wine[trigger.wine_id].append(trigger)
                self._add_price_event(trigger.offer)

    def add_past(self, histories: Mapping[str, Sequence[OfferHistory]], events: Iterable[OfferEvent]) -> None:
        """Adds the price histories. `events` are those of best offers, where the batch lacks them."""
        self.histories |= histories
        for event in events:
            self._add_price_event(event)
        self._described.clear()

    def _add_price_event(self, event: OfferEvent | None) -> None:
        """Joins the two events of a return at another price."""
        if event is not None and event.price is not None:
            first = self.price_events.get(event.price_event_id, event)
            self.price_events[event.price_event_id] = first._replace(is_return=event.is_return)

    def all_offers(self, wine_ids: Iterable[str] | None = None) -> list[StoredOffer]:
        wanted = self.offers if wine_ids is None else wine_ids
        return [offer for wine_id in wanted for offer in self.offers.get(wine_id, ())]

    def stored(self, offer: OfferNow) -> StoredOffer:
        return next(each for each in self.offers[offer.wine_id] if each.conditions.key == offer.key)

    def counts(self, shopper: Shopper, wine_id: str, key: OfferKey) -> bool:
        return any(
            each.conditions.key == key and shopper.counts(each.conditions) for each in self.all_offers([wine_id])
        )

    def triggers_for(self, viewpoint: Viewpoint) -> list[Trigger]:
        """Returns the triggers for these wines and their offers that count: the best offer's, and then the latest."""
        if viewpoint not in self._triggers_for:
            shopper, best = viewpoint.shopper, self.describe(viewpoint).best
            triggers = (trigger for wine_id in viewpoint.wine_ids for trigger in self.triggers_by_wine.get(wine_id, ()))
            counted = [
                trigger
                for trigger in triggers
                if not trigger.offer or self.counts(shopper, trigger.wine_id, trigger.offer.key)
            ]
            counted.reverse()
            self._triggers_for[viewpoint] = sorted(counted, key=lambda trigger: _rank(trigger, best))
        return self._triggers_for[viewpoint]

    def describe(self, viewpoint: Viewpoint) -> WineNow:
        if viewpoint not in self._described:
            self._described[viewpoint] = self._add_past_to(self._describe_offers(viewpoint), viewpoint)
        return self._described[viewpoint]

    def _describe_offers(self, viewpoint: Viewpoint) -> WineNow:
        shopper, stored = viewpoint.shopper, self.all_offers(viewpoint.wine_ids)
        counted = [offer for offer in stored if shopper.counts(offer.conditions)]
        in_stock = [self._describe_offer(offer, viewpoint) for offer in counted if not offer.withdrawn_at]
        lapsed = [
            (self.converter.convert(offer.stated, shopper.currency), offer.updated_at)
            for offer in counted
            if offer.is_lapsed
        ]
        lapsed_price, lapsed_since = min(lapsed, default=(None, None))
        last = max(counted, key=lambda offer: (offer.updated_at, offer.withdrawn_at or offer.occurred_at), default=None)
        of_shop = (offer for offer in stored if shopper.merchant_id in (None, offer.conditions.merchant_id))
        return WineNow(
            offers=tuple(sorted(in_stock, key=_best_first)),
            lapsed_price=lapsed_price,
            lapsed_since=lapsed_since,
            has_sold_out=last is not None and last.withdrawn_at is not None and not last.is_lapsed,
            has_other_offers=any(not offer.withdrawn_at for offer in of_shop),
        )

    def _describe_offer(self, offer: StoredOffer, viewpoint: Viewpoint) -> OfferNow:
        key, currency = offer.conditions.key, viewpoint.shopper.currency
        arrived_at = next((each.arrived_at for each in self.histories.get(offer.wine_id, ()) if each.key == key), None)
        triggers = self.triggers_by_wine.get(offer.wine_id, ())
        event = find_event(offer, triggers, self.price_events, has_arrived=arrived_at is not None)
        return OfferNow(
            wine_id=offer.wine_id,
            key=key,
            price=self.converter.convert(offer.stated, currency),
            currency=currency,
            occurred_at=offer.occurred_at,
            changed_at=offer.updated_at,
            event_id=offer.event_id,
            is_lowered=viewpoint.is_checked
            or any(is_lowered_by(trigger, offer, self.converter) for trigger in triggers),
            origin=find_origin(offer, triggers, event, has_arrived=arrived_at is not None),
            old_price=self.converter.convert(event.old_price, currency) if event and event.old_price else None,
            lapsed_at=event.lapsed_at if event else None,
            arrived_at=arrived_at,
        )

    def _add_past_to(self, wine: WineNow, viewpoint: Viewpoint) -> WineNow:
        best, shopper = wine.best, viewpoint.shopper
        if best is None or not self.histories.keys() >= set(viewpoint.wine_ids):
            return wine
        if not viewpoint.wants_lows:
            return wine._replace(past=self.past(shopper, best.wine_id))
        pasts = {wine_id: self.past(shopper, wine_id) for wine_id in viewpoint.wine_ids}
        before = takewhile(
            lambda trigger: trigger.event_id != best.event_id, self.triggers_by_wine.get(best.wine_id, ())
        )
        events = (
            trigger.offer for trigger in before if trigger.offer and trigger.offer.price_event_id != best.event_id
        )
        recent = [event.price for event in events if event.price and self.counts(shopper, event.wine_id, event.key)]
        is_low = is_new_low(best, pasts, recent, viewpoint.low_days, self.converter, self._find_rates)
        return wine._replace(past=pasts[best.wine_id], is_new_low=is_low)

    def past(self, shopper: Shopper, wine_id: str) -> PastPrices:
        """Returns the best prices of a wine whose history has been added."""
        offers = (offer.conditions for offer in self.all_offers([wine_id]))
        return PastPrices(self.histories[wine_id], offers, shopper, self.converter, now=self.now)

    def best_price_before(self, shopper: Shopper, wine_id: str) -> Decimal | None:
        """Returns a wine's best price before the events of the batch."""
        prices = {
            offer.conditions.key: None if offer.withdrawn_at else offer.stated for offer in self.all_offers([wine_id])
        }
        for trigger in reversed(self.triggers_by_wine.get(wine_id, ())):
            if trigger.offer and trigger.offer.price:
                prices[trigger.offer.key] = None if trigger.offer.is_return else trigger.offer.old_price
        counted = (price for key, price in prices.items() if price and self.counts(shopper, wine_id, key))
        return min((self.converter.convert(price, shopper.currency) for price in counted), default=None)


def _best_first(offer: OfferNow) -> tuple[Decimal, str, datetime, str]:
    """Ranks offers by price.

    At an equal price, an offer without special terms comes first, and then the one that had the price first.
    """
    return offer.price, offer.key.terms, offer.occurred_at, offer.key.merchant_id


def _rank(trigger: Trigger, best: OfferNow | None) -> tuple[bool, ...]:
    """Puts a correction first, and then the event that has set the best price."""
    has_set_price = best is not None and trigger.event_id == best.event_id
    return (
        trigger.occasion is not Occasion.CORRECTION,
        not has_set_price,
        not trigger.is_about(best),
        trigger.offer is None,
    )
