"""Gives each alert the events of a batch that concern it, and what each means to it. Similar alerts share the work.

An alert that is created after the wines were looked up is not missed, since its own check comes after these events.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from functools import partial
from operator import attrgetter

from alerts.decide.batch_offers import BatchOffers, Viewpoint, WineOffer, is_of
from alerts.decide.inputs import OfferAfterEvent, WineCause, WineSituation
from alerts.decide.lows import LowQuestion, Lows
from alerts.decide.replay import EventContext, Look, Offers
from alerts.decide.situations import describe_wine
from alerts.offer_facts import LowRank, OfferFacts
from pricing.listings.shop_titles import load_titles
from pricing.money.conversion import CurrencyAmount, stated_price
from pricing.shopper import OfferKey

POSITION = attrgetter("position")


@dataclass
class MatchingContext:
    """A batch of events. Exchange rates and lowest prices are loaded when an alert needs them."""

    events: list[EventContext]
    offers: BatchOffers
    last_prices: Mapping[str, Offers]  # by wine, after the last event
    currencies: Sequence[str] = ()
    decided_events: Sequence[str] = ()

    def __post_init__(self) -> None:
        self.wine_events: dict[str, list[EventContext]] = defaultdict(list)
        self.looks: dict[int, list[EventContext]] = defaultdict(list)  # by alert
        self.changed_wine_ids = {each.event.wine_id for each in self.events if each.after}
        self._lows = Lows(self.offers.converter)
        self._events_for: dict[Viewpoint, list[EventContext]] = {}
        self._situations: dict[tuple[int, Viewpoint], WineSituation] = {}
        self._questions: dict[tuple[int, Viewpoint], LowQuestion] = {}
        self._viewed: dict[OfferAfterEvent, tuple[EventContext, Viewpoint]] = {}
        for event in self.events:
            if event.alert_id is not None:
                self.looks[event.alert_id].append(event)
            elif not event.has_price_event:
                self.wine_events[event.event.wine_id].append(event)

    def events_for(self, alert_id: int, viewpoint: Viewpoint) -> list[EventContext]:
        """Returns the events that concern an alert, in order."""
        events, looks = self._wine_events_for(viewpoint), self.looks.get(alert_id)
        return sorted([*events, *looks], key=POSITION) if looks else events

    def lowest_new_prices(self) -> dict[tuple[str, str], Decimal]:
        """Returns each wine's lowest price after any of its events, in each currency that alerts use."""
        lowest: dict[tuple[str, str], Decimal] = {}
        for wine_id, events in self.wine_events.items():
            offers = [offer for each in events for offer in (each.after, *each.offers.values())]
            if prices := {stated_price(offer) for offer in offers if offer and not offer.withdrawn_at}:
                for currency in self.currencies:
                    lowest[wine_id, currency] = min(self.offers.converter.convert(price, currency) for price in prices)
        return lowest

    def first_arrival_or_lapse(self) -> datetime | None:
        """Returns the earliest time that the rule may compare with the creation of an alert."""
        lapses = (each.lapse_time for each in self.events if each.lapse_time)
        return min([*lapses, *self.offers.arrivals.values()], default=None)

    def load_lows(self, wanted: Iterable[tuple[Viewpoint, Iterable[EventContext]]]) -> None:
        """Loads the lowest prices that alerts about new lows need for these events. Call it before `situation`."""
        self._lows.load(
            (self._question(event, viewpoint), viewpoint.low_days)
            for viewpoint, events in wanted
            if viewpoint.wants_lows
            for event in events
            if self.offers.subject(event, viewpoint, self.offers.in_stock(event, viewpoint))
        )

    def situation(self, event: EventContext, viewpoint: Viewpoint) -> WineSituation:
        key = event.position, viewpoint
        if (situation := self._situations.get(key)) is None:
            situation = describe_wine(self.offers, event, viewpoint, partial(self._is_new_low, event, viewpoint))
            self._situations[key] = situation
            if situation.offer:
                self._viewed[situation.offer] = event, viewpoint
        return situation

    def facts_with_lows(self, offers: Collection[OfferAfterEvent]) -> dict[OfferAfterEvent, OfferFacts]:
        """Returns `facts_with_titles`, and whether each offer is a record low: at most 3 queries."""
        questions = {offer: self._question(*self._viewed[offer]) for offer in offers}
        self._lows.load((question, None) for question in questions.values())
        facts = self.facts_with_titles(questions)
        return {
            offer: facts[offer]._replace(
                low_rank=self._lows.rank(question, None), recorded_days=self._lows.recorded_days(question)
            )
            for offer, question in questions.items()
        }

    def facts_with_titles(self, offers: Collection[OfferAfterEvent]) -> dict[OfferAfterEvent, OfferFacts]:
        """Returns the facts of these offers, with what their shops call the wine: 1 query, or none."""
        titles = load_titles({offer.wine_id for offer in offers})
        facts = {}
        for offer in offers:
            key = OfferKey(offer.merchant_id, offer.facts.terms)
            facts[offer] = offer.facts._replace(title=titles.get((offer.wine_id, key), ""))
        return facts

    def _wine_events_for(self, viewpoint: Viewpoint) -> list[EventContext]:
        if (events := self._events_for.get(viewpoint)) is None:
            counted = (
                event
                for wine_id in viewpoint.wine_ids
                for event in self.wine_events.get(wine_id, ())
                if isinstance(event.event, Look) or self.offers.counts(viewpoint.shopper, wine_id, event.key)
            )
            events = self._events_for[viewpoint] = sorted(counted, key=POSITION)
        return events

    def _is_new_low(self, event: EventContext, viewpoint: Viewpoint, offer: WineOffer) -> bool:
        """A low needs an earlier price. For a check, dearer vintages and shops are none, unless this offer is new."""
        question = self._question(event, viewpoint)
        if self._lows.rank(question, viewpoint.low_days) is not LowRank.LOWER:
            return False
        if event.lapse_time and event.before:
            return self.offers.price(event.before, question.stated.currency) > question.stated.amount
        earlier = self._lows.offers_seen_before(question, viewpoint.low_days)
        if event.cause is WineCause.CHECK:
            is_arrival = (offer.wine_id, offer.key) in self.offers.arrivals
            return any(wine_id == offer.wine_id and (is_arrival or key == offer.key) for wine_id, key in earlier)
        if event.after and event.before is None:
            others = self.offers.counted(self.offers.offers_after(event, viewpoint), viewpoint)
            return bool(earlier) or any(other.state.occurred_at < question.at for other in others)
        return True

    def _question(self, event: EventContext, viewpoint: Viewpoint) -> LowQuestion:
        """Returns the question whether the offer that an event is about is a low."""
        if (event.position, viewpoint) not in self._questions:
            in_stock = self.offers.in_stock(event, viewpoint)
            offer = self.offers.subject(event, viewpoint, in_stock)
            assert offer is not None
            self._questions[event.position, viewpoint] = LowQuestion(
                stated=stated_price(offer.state),
                at=offer.state.occurred_at,
                event_id=offer.state.event_id,
                wine_ids=viewpoint.wine_ids,
                counts=lambda wine_id, key: self.offers.counts(viewpoint.shopper, wine_id, key),
                processed=self._processed_before(event, viewpoint, offer, in_stock) if is_of(event, offer) else [],
                is_current=not is_of(event, offer),
            )
        return self._questions[event.position, viewpoint]

    def _processed_before(
        self, event: EventContext, viewpoint: Viewpoint, offer: WineOffer, in_stock: Sequence[WineOffer]
    ) -> list[tuple[datetime, CurrencyAmount]]:
        """Returns the prices that were valid until an event, and the earlier ones of its batch."""
        valid = [each.state for each in in_stock if not is_of(event, each)]
        valid += [event.before] if event.before and not event.before.withdrawn_at else []
        earlier = [
            each.after
            for each in self._wine_events_for(viewpoint)
            if each.position < event.position and each.after and not each.after.withdrawn_at
        ]
        return [
            *((offer.state.occurred_at, stated_price(each)) for each in valid),
            *((each.occurred_at, stated_price(each)) for each in earlier),
        ]
