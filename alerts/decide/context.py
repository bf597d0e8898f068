"""Shows each event of a batch as an alert sees it.

Each event sees the prices of its wine up to it, as matching has processed them. The offers in the database may be
ahead: they tell whether a price is still current, on what conditions it is offered, and what other vintages cost. An
alert that is created after the wines were looked up is not missed, since its own `alert.created` comes after these
events.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from decimal import Decimal
from operator import attrgetter
from typing import NamedTuple

from django.utils import timezone

from alerts.decide.inputs import NO_STOCK, AlertKind, AlertTerms, OfferAfterEvent, WineCause, WineSituation
from alerts.decide.lows import LowQuestion, Lows
from alerts.decide.replay import BEFORE_ALL_EVENTS, EventContext, Look, Offers, old_offer
from alerts.offer_facts import LowRank, OfferFacts, original
from pricing.currencies.display_currency import latest_converter
from pricing.events import PriceChanged
from pricing.listings.shop_titles import load_titles
from pricing.money.conversion import Converted, CurrencyAmount, stated_price
from pricing.offers.labels import last_seen_day
from pricing.price_rules import OfferState
from pricing.shopper import OfferConditions, OfferKey, Shopper, assumed_conditions

POSITION = attrgetter("position")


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
class MatchingContext:
    """The offers for a batch of events. Exchange rates and lowest prices are loaded when an alert needs them."""

    events: list[EventContext]
    offers: dict[str, Offers]  # by wine, after the last event
    current_offers: dict[str, Offers]  # by wine, as in the database
    conditions: dict[tuple[str, OfferKey], OfferConditions]  # by wine and offer
    arrivals: Mapping[tuple[str, OfferKey], datetime] = field(default_factory=dict)
    currencies: Sequence[str] = ()
    decided_events: Sequence[str] = ()

    def __post_init__(self) -> None:
        self.converter = latest_converter()
        self.wine_events: dict[str, list[EventContext]] = defaultdict(list)
        self.looks: dict[int, list[EventContext]] = defaultdict(list)  # by alert
        self.changed_wine_ids = {each.event.wine_id for each in self.events if each.after}
        self._lows = Lows(self.converter)
        self._events_for: dict[Viewpoint, list[EventContext]] = {}
        self._situations: dict[tuple[int, Viewpoint], WineSituation] = {}
        self._questions: dict[tuple[int, Viewpoint], LowQuestion] = {}
        self._viewed: dict[OfferAfterEvent, tuple[EventContext, Viewpoint, WineOffer]] = {}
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
                    lowest[wine_id, currency] = min(self.converter.convert(price, currency) for price in prices)
        return lowest

    def first_arrival_or_lapse(self) -> datetime | None:
        """Returns the earliest time that the rule may compare with the creation of an alert."""
        lapses = (each.lapse_time for each in self.events if each.lapse_time)
        return min([*lapses, *self.arrivals.values()], default=None)

    def stated_currencies(self) -> set[str]:
        return {stated_price(offer).currency for offers in self.current_offers.values() for offer in offers.values()}

    def price(self, offer: OfferState, currency: str) -> Decimal:
        return self.converter.convert(stated_price(offer), currency)

    def in_stock(self, event: EventContext, viewpoint: Viewpoint) -> list[WineOffer]:
        """Returns the offers that count after an event."""
        return _in_stock(self._counted(self._offers_after(event, viewpoint), viewpoint))

    def conditions_of(self, wine_id: str, key: OfferKey) -> OfferConditions:
        return self.conditions.get((wine_id, key)) or assumed_conditions(key)

    def load_lows(self, wanted: Iterable[tuple[Viewpoint, Iterable[EventContext]]]) -> None:
        """Loads the lowest prices that alerts about new lows need for these events. Call it before `situation`."""
        self._lows.load(
            (self._question(event, viewpoint, offer), viewpoint.low_days)
            for viewpoint, events in wanted
            if viewpoint.wants_lows
            for event in events
            if (offer := self._subject(event, viewpoint, self.in_stock(event, viewpoint)))
        )

    def situation(self, event: EventContext, viewpoint: Viewpoint) -> WineSituation:
        key = event.position, viewpoint
        if (situation := self._situations.get(key)) is None:
            situation = self._situations[key] = self._describe_wine(event, viewpoint)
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
                if isinstance(event.event, Look) or self._counts(viewpoint.shopper, wine_id, event.key)
            )
            events = self._events_for[viewpoint] = sorted(counted, key=POSITION)
        return events

    def _offers_after(self, event: EventContext, viewpoint: Viewpoint) -> Iterator[WineOffer]:
        for wine_id in viewpoint.wine_ids:
            offers = event.offers if wine_id == event.event.wine_id else self.current_offers.get(wine_id, {})
            yield from (WineOffer(wine_id, key, offer) for key, offer in offers.items())

    def _counts(self, shopper: Shopper, wine_id: str, key: OfferKey) -> bool:
        return shopper.counts(self.conditions_of(wine_id, key))

    def _counted(self, offers: Iterable[WineOffer], viewpoint: Viewpoint) -> list[WineOffer]:
        return [offer for offer in offers if self._counts(viewpoint.shopper, offer.wine_id, offer.key)]

    def _cheapest(self, offers: Sequence[WineOffer], viewpoint: Viewpoint) -> WineOffer | None:
        def rank(offer: WineOffer) -> tuple[Decimal, str, str]:
            """At an equal price, an offer without special terms comes first."""
            return self.price(offer.state, viewpoint.shopper.currency), offer.key.terms, offer.key.merchant_id

        return offers[0] if len(offers) == 1 else min(offers, key=rank, default=None)

    def _current(self, offer: WineOffer) -> OfferState | None:
        """Returns the offer as it is in the database, if it is in stock."""
        current = self.current_offers.get(offer.wine_id, {}).get(offer.key)
        return None if current is None or current.withdrawn_at else current

    def _is_current(self, offer: WineOffer) -> bool:
        current = self._current(offer)
        return current is not None and current.event_id == offer.state.event_id

    def _subject(self, event: EventContext, viewpoint: Viewpoint, in_stock: Sequence[WineOffer]) -> WineOffer | None:
        """Returns the offer that an email would name. Another shop's price that has been replaced does not hide it."""
        if event.after is None:
            return self._cheapest(in_stock, viewpoint)
        offers = _in_stock([WineOffer(event.event.wine_id, event.key, event.after)])
        if viewpoint.follows_best_price:
            offers += [offer for offer in in_stock if not _is_of(event, offer) and self._is_current(offer)]
        return self._cheapest(offers, viewpoint)

    def _describe_wine(self, event: EventContext, viewpoint: Viewpoint) -> WineSituation:
        shopper = viewpoint.shopper
        all_offers = list(self._offers_after(event, viewpoint))
        counted = self._counted(all_offers, viewpoint)
        in_stock = _in_stock(counted)
        subject = self._subject(event, viewpoint, in_stock)
        best_price = min((self.price(offer.state, shopper.currency) for offer in in_stock), default=None)
        arrivals = [at for offer in in_stock if (at := self.arrivals.get((offer.wine_id, offer.key)))]
        wine = WineSituation(
            cause=event.cause,
            offer=subject and self._describe_offer(event, viewpoint, subject),
            best_price=best_price,
            lowered_to=best_price,  # to a look, every price is new
            arrived_at=min(arrivals, default=None) if len(arrivals) == len(in_stock) else None,
            has_ended_offers=len(counted) > len(in_stock),
            has_other_offers=any(shopper.merchant_id in (None, each.key.merchant_id) for each in _in_stock(all_offers)),
        )
        if event.after is None:
            return wine
        before = [offer for offer in counted if not _is_of(event, offer)]
        if event.before:
            before.append(WineOffer(event.event.wine_id, event.key, event.before))
        return self._add_change(wine, event, viewpoint, before, subject)

    def _add_change(
        self,
        wine: WineSituation,
        event: EventContext,
        viewpoint: Viewpoint,
        before: Sequence[WineOffer],
        subject: WineOffer | None,
    ) -> WineSituation:
        """Adds what the event of an offer has changed. `before` are the offers that counted until then."""
        assert event.after is not None
        currency = viewpoint.shopper.currency
        earlier, absence = self._cheapest(_in_stock(before), viewpoint), None
        if earlier is None:
            earlier = max(before, key=lambda offer: offer.state.withdrawn_at or BEFORE_ALL_EVENTS, default=None)
            absence = _time_since_end(earlier, until=event.after.occurred_at)
        price = self.price(event.after, currency)
        own_earlier_price = event.before and self.price(event.before, currency)
        is_not_lower = event.cause is WineCause.NEW_PRICE and own_earlier_price and price >= own_earlier_price
        ends_lapse = event.lapse_time is not None and not event.is_withdrawal
        return wine._replace(
            earlier_price=earlier and self.price(earlier.state, currency),
            absence=absence,
            lowered_to=None if event.is_withdrawal or is_not_lower else price,
            is_about_best=_is_of(event, subject) or _is_of(event, earlier),
            lapsed_at=event.lapse_time if ends_lapse else None,
            lapsed_price=own_earlier_price if ends_lapse else None,
            is_same_return=event.is_return and _is_of(event, subject),
            upcoming_offer_id=self._upcoming_offer_id(event.event.wine_id, viewpoint, before),
        )

    def _upcoming_offer_id(self, wine_id: str, viewpoint: Viewpoint, before: Sequence[WineOffer]) -> str | None:
        current = [WineOffer(wine_id, key, offer) for key, offer in self.current_offers.get(wine_id, {}).items()]
        best = self._cheapest(self._counted(_in_stock(current), viewpoint), viewpoint)
        if best is None:
            return NO_STOCK
        is_reached = any(offer.state.event_id == best.state.event_id for offer in _in_stock(before))
        return None if is_reached else best.state.event_id

    def _describe_offer(self, event: EventContext, viewpoint: Viewpoint, offer: WineOffer) -> OfferAfterEvent:
        currency, conditions = viewpoint.shopper.currency, self.conditions_of(offer.wine_id, offer.key)
        price, current = self.price(offer.state, currency), self._current(offer)
        old_price = self._old_price(event, currency) if _is_of(event, offer) else None
        described = OfferAfterEvent(
            price=price,
            occurred_at=offer.state.occurred_at,
            event_id=offer.state.event_id,
            is_current=self._is_current(offer),
            current_price=self.price(current, currency) if current else None,
            is_converted=isinstance(price, Converted) or isinstance(old_price, Converted),
            is_new_low=viewpoint.wants_lows and self._is_new_low(event, viewpoint, offer),
            old_price=old_price,
            wine_id=offer.wine_id,
            merchant_id=offer.key.merchant_id,
            merchant_name=conditions.merchant_name,
            facts=OfferFacts(
                terms=conditions.terms,
                is_untaxed=conditions.is_untaxed,
                tax=conditions.tax,
                country=conditions.country,
                original=original(price),
                old_original=original(old_price),
                case_price=self._case_price(conditions, current, stated_price(offer.state)),
                rate_day=price.rate.day if isinstance(price, Converted) and price.rate else None,
                last_seen_on=last_seen_day(conditions.seen_at, now=timezone.now()) if conditions.seen_at else None,
            ),
        )
        self._viewed[described] = event, viewpoint, offer
        return described

    @staticmethod
    def _case_price(
        conditions: OfferConditions, current: OfferState | None, stated: CurrencyAmount
    ) -> CurrencyAmount | None:
        """Returns the price of the case, which only the offer in the database has."""
        is_current = current is not None and stated_price(current) == stated
        return CurrencyAmount(conditions.case_price, stated.currency) if is_current and conditions.case_price else None

    def _old_price(self, context: EventContext, currency: str) -> Decimal | None:
        event, before = context.event, context.before
        if not isinstance(event, PriceChanged) or event.old_price_usd is None:
            return None
        if before is None or before.price_usd != event.old_price_usd or event.old_native_price:
            before = old_offer(event)
        return self.price(before, currency)

    def _is_new_low(self, event: EventContext, viewpoint: Viewpoint, offer: WineOffer) -> bool:
        """A low needs an earlier price. For a check, dearer vintages and shops are none, unless this offer is new."""
        question = self._question(event, viewpoint, offer)
        if self._lows.rank(question, viewpoint.low_days) is not LowRank.LOWER:
            return False
        if event.lapse_time and event.before:
            return self.price(event.before, question.stated.currency) > question.stated.amount
        earlier = self._lows.offers_seen_before(question, viewpoint.low_days)
        if event.cause is WineCause.CHECK:
            is_arrival = (offer.wine_id, offer.key) in self.arrivals
            return any(wine_id == offer.wine_id and (is_arrival or key == offer.key) for wine_id, key in earlier)
        if event.after and event.before is None:
            others = self._counted(self._offers_after(event, viewpoint), viewpoint)
            return bool(earlier) or any(other.state.occurred_at < question.at for other in others)
        return True

    def _question(self, event: EventContext, viewpoint: Viewpoint, offer: WineOffer) -> LowQuestion:
        """Returns the question whether the offer that an event is about is a low."""
        if (event.position, viewpoint) not in self._questions:
            self._questions[event.position, viewpoint] = LowQuestion(
                stated=stated_price(offer.state),
                at=offer.state.occurred_at,
                event_id=offer.state.event_id,
                wine_ids=viewpoint.wine_ids,
                counts=lambda wine_id, key: self._counts(viewpoint.shopper, wine_id, key),
                processed=self._processed_before(event, viewpoint, offer) if _is_of(event, offer) else [],
                is_current=not _is_of(event, offer),
            )
        return self._questions[event.position, viewpoint]

    def _processed_before(
        self, event: EventContext, viewpoint: Viewpoint, offer: WineOffer
    ) -> list[tuple[datetime, CurrencyAmount]]:
        """Returns the prices that were valid until an event, and the earlier ones of its batch."""
        valid = [each.state for each in self.in_stock(event, viewpoint) if not _is_of(event, each)]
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


def _in_stock(offers: Iterable[WineOffer]) -> list[WineOffer]:
    return [offer for offer in offers if not offer.state.withdrawn_at]


def _is_of(event: EventContext, offer: WineOffer | None) -> bool:
    return offer is not None and offer.key == event.key and offer.wine_id == event.event.wine_id


def _time_since_end(offer: WineOffer | None, *, until: datetime) -> timedelta:
    """Returns no time if there was no offer, or if matching has not seen it end."""
    ended_at = offer.state.withdrawn_at if offer else None
    return timedelta(0) if ended_at is None or ended_at == BEFORE_ALL_EVENTS else until - ended_at
