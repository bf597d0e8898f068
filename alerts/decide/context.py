"""Loads everything needed to match a batch of price events, and shows each event as an alert sees it.

Each event sees the prices of its wine up to it, as matching has processed them. The offers in the database may be
ahead: they tell whether a price is still current, on what conditions it is offered, and what other vintages cost. An
alert that is created after the wines were looked up is not missed, since its own `alert.created` comes after these
events.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal
from operator import attrgetter
from typing import Any, NamedTuple

from django.conf import settings
from django.db.backends.utils import CursorWrapper
from django.utils import timezone

from alerts.cover.countries import AlertWines, Vintages
from alerts.decide.last_prices import LAST_PRICES, fetch_last_prices
from alerts.decide.lows import LowQuestion, Lows
from alerts.decide.replay import Event, EventContext, FirstCheck, Offers, make_offer, old_offer, replay
from alerts.decide.rules import AlertKind, AlertSnapshot, OfferView, RepeatRules
from alerts.offer_facts import LowRank, OfferFacts, original
from jobs.lib.database import by_index, pipelined, run
from pricing.constants import PRICE_CURRENCY
from pricing.currencies.display_currency import latest_converter
from pricing.events import PriceChanged
from pricing.listings.shop_titles import load_titles
from pricing.money.conversion import Converted, CurrencyAmount, stated_price
from pricing.offers.labels import last_seen_day
from pricing.offers.store import SHOP_OFFERS
from pricing.price_rules import OfferState
from pricing.shopper import CONDITIONS, OfferConditions, OfferKey, Shopper, assumed_conditions

# Jumps from one currency to the next in the index, so that the cost does not grow with the number of alerts.
CURRENCIES = """
WITH RECURSIVE used AS (
    (SELECT currency FROM alerts_alert WHERE NOT (currency = 'USD') ORDER BY currency LIMIT 1)
    UNION ALL
    SELECT (SELECT currency FROM alerts_alert WHERE NOT (currency = 'USD') AND currency > used.currency
            ORDER BY currency LIMIT 1)
    FROM used WHERE used.currency IS NOT NULL
)
SELECT currency FROM used WHERE currency IS NOT NULL
"""
# The columns after the conditions are the arguments of `make_offer`.
OFFERS = f"""
SELECT wine_id, {", ".join(CONDITIONS)},
       price_usd, occurred_at, event_id, withdrawn_at IS NOT NULL, native_price, native_currency
FROM {SHOP_OFFERS} offer WHERE wine_id = ANY(%(wines)s)
"""  # noqa: S608  (constants)
# Which events have decisions already: hardly ever one, after a redrive that the ledger no longer knows. Goes by the
# next id in the index, since the planner expects few decisions for an event and would read them all.
DECIDED_EVENTS = """
SELECT event.id FROM unnest(%(events)s::text[]) AS event (id) CROSS JOIN LATERAL (
    SELECT event_id FROM alerts_decision WHERE event_id >= event.id ORDER BY event_id LIMIT 1
) next WHERE next.event_id = event.id
"""


POSITION = attrgetter("position")


class WineOffer(NamedTuple):
    wine_id: str
    key: OfferKey
    state: OfferState


@dataclass
class MatchingContext:
    """The offers for a batch of events. Exchange rates and lowest prices are loaded when an alert needs them."""

    events: list[EventContext]
    offers: dict[str, Offers]  # by wine, after the last event
    current_offers: dict[str, Offers]  # by wine, as in the database
    conditions: dict[tuple[str, OfferKey], OfferConditions]  # by wine and offer
    currencies: Sequence[str] = ()
    decided_events: Sequence[str] = ()
    vintages: Vintages = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.converter = latest_converter()
        self.offer_events: dict[str, list[EventContext]] = defaultdict(list)  # by wine
        self.first_checks: dict[int, list[EventContext]] = defaultdict(list)  # by alert
        self._lows = Lows(self.converter)
        self._offer_events_for: dict[tuple[Shopper, tuple[str, ...]], list[EventContext]] = {}
        self._views: dict[tuple[Any, ...], OfferView] = {}
        self._questions: dict[tuple[Any, ...], LowQuestion | None] = {}
        self._viewed: dict[OfferView, tuple[EventContext, AlertSnapshot]] = {}
        for context in self.events:
            if isinstance(context.event, FirstCheck):
                self.first_checks[context.event.alert_id].append(context)
            else:
                self.offer_events[context.event.wine_id].append(context)

    def events_for(self, alert: AlertSnapshot) -> list[EventContext]:
        """Returns the events that concern an alert, in order."""
        shopper, wine_ids = key = alert.shopper, self.wine_ids(alert)
        if (events := self._offer_events_for.get(key)) is None:
            of_wines = (each for wine_id in wine_ids for each in self.offer_events.get(wine_id, ()))
            counted = (each for each in of_wines if self._counts(shopper, each.event.wine_id, each.key))
            events = self._offer_events_for[key] = sorted(counted, key=POSITION)
        if checks := self.first_checks.get(alert.first_id):
            return sorted([*events, *(each for each in checks if each.event.wine_id == alert.wine_id)], key=POSITION)
        return events

    def wine_ids(self, alert: AlertSnapshot) -> tuple[str, ...]:
        if alert.all_wine_ids:
            return alert.all_wine_ids
        return (alert.wine_id, *self.vintages.get(alert.wine_id, ())) if alert.any_vintage else (alert.wine_id,)

    def lowest_new_prices(self) -> dict[tuple[str, str], Decimal]:
        """Returns the lowest price among the events of each wine, in each currency that alerts use."""
        lowest: dict[tuple[str, str], Decimal] = {}
        for wine_id, events in self.offer_events.items():
            if offers := [each.after for each in events if each.after is not None and not each.after.withdrawn_at]:
                for currency in self.currencies:
                    lowest[wine_id, currency] = min(self.price(offer, currency) for offer in offers)
        return lowest

    def price(self, offer: OfferState, currency: str) -> Decimal:
        return self.converter.convert(stated_price(offer), currency)

    def in_stock(self, context: EventContext, alert: AlertSnapshot) -> Iterator[WineOffer]:
        """Returns the offers that count for an alert after an event."""
        shopper = alert.shopper
        return (each for each in self._all_in_stock(context, alert) if self._counts(shopper, each.wine_id, each.key))

    def is_newly_within(self, context: EventContext, alert: AlertSnapshot, offer: OfferView) -> bool:
        """Returns whether an event has brought its wine within the alert's target, where no offer of it was before."""
        target = alert.target
        if target is None or offer.price is None or offer.price > target:
            return False
        others = [each for each in self.in_stock(context, alert) if each.wine_id == offer.wine_id]
        before = [self.price(each.state, alert.currency) for each in others if each.key != context.key]
        return all(price > target for price in (*before, offer.previous_price) if price is not None)

    def has_offers(self, context: EventContext, alert: AlertSnapshot) -> bool:
        """Returns whether the alert's shops have the wine after an event, on any terms and for any country."""
        return any(alert.merchant_id in (None, offer.key.merchant_id) for offer in self._all_in_stock(context, alert))

    def _all_in_stock(self, context: EventContext, alert: AlertSnapshot) -> Iterator[WineOffer]:
        for wine_id in self.wine_ids(alert):
            offers = context.offers if wine_id == context.event.wine_id else self.current_offers.get(wine_id, {})
            yield from (WineOffer(wine_id, key, offer) for key, offer in offers.items() if not offer.withdrawn_at)

    def conditions_of(self, wine_id: str, key: OfferKey) -> OfferConditions:
        return self.conditions.get((wine_id, key)) or assumed_conditions(key)

    def load_lows(self, wanted: Iterable[tuple[AlertSnapshot, Iterable[EventContext]]]) -> None:
        """Loads the lowest prices that alerts about new lows need for these events. Call it before `view_offer`."""
        self._lows.load(
            (question, alert.low_days)
            for alert, events in wanted
            if alert.kind is AlertKind.LOW
            for event in events
            if (question := self._question(event, alert))
        )

    def view_offer(self, context: EventContext, alert: AlertSnapshot) -> OfferView | None:
        """Returns the offer as the alert sees it, or None if there is none. Similar alerts share it.

        A first check sees the best offer, whenever it began.
        """
        key = (self._viewpoint(context, alert), alert.kind is AlertKind.LOW, alert.low_days)
        if (view := self._views.get(key)) is None and (offer := self._subject(context, alert)):
            view = self._views[key] = self._view(context, alert, offer)
            self._viewed[view] = context, alert
        return view

    def facts_with_lows(self, views: Collection[OfferView]) -> dict[OfferView, OfferFacts]:
        """Returns `facts_with_titles`, and whether each offer is a record low: at most 3 queries."""
        questions = {view: question for view in views if (question := self._question(*self._viewed[view]))}
        self._lows.load((question, None) for question in questions.values())
        facts = self.facts_with_titles(questions)
        return {
            view: facts[view]._replace(
                low_rank=self._lows.rank(question, None), recorded_days=self._lows.recorded_days(question)
            )
            for view, question in questions.items()
        }

    def facts_with_titles(self, views: Collection[OfferView]) -> dict[OfferView, OfferFacts]:
        """Returns the facts of these offers, with what their shops call the wine: 1 query, or none."""
        titles = load_titles({view.wine_id for view in views})
        facts = {}
        for view in views:
            offer = self._subject(*self._viewed[view])
            assert offer is not None  # it has a view
            facts[view] = view.facts._replace(title=titles.get((offer.wine_id, offer.key), ""))
        return facts

    def _counts(self, shopper: Shopper, wine_id: str, key: OfferKey) -> bool:
        return shopper.counts(self.conditions_of(wine_id, key))

    def _viewpoint(self, context: EventContext, alert: AlertSnapshot) -> tuple[Any, ...]:
        return context.position, alert.shopper, self.wine_ids(alert)

    def _subject(self, context: EventContext, alert: AlertSnapshot) -> WineOffer | None:
        """Returns the offer that an event is about."""
        if context.after is not None:
            return WineOffer(context.event.wine_id, context.key, context.after)
        offers = self.in_stock(context, alert)

        def rank(offer: WineOffer) -> tuple[Decimal, str, str]:
            """At an equal price, an offer without special terms comes first."""
            return self.price(offer.state, alert.currency), offer.key.terms, offer.key.merchant_id

        return min(offers, key=rank, default=None)

    def _view(self, context: EventContext, alert: AlertSnapshot, offer: WineOffer) -> OfferView:
        currency, conditions = alert.currency, self.conditions_of(offer.wine_id, offer.key)
        price, old_price = self.price(offer.state, currency), self._old_price(context, currency)
        previous = self.price(context.before, currency) if context.before and not context.before.withdrawn_at else None
        current = self.current_offers.get(offer.wine_id, {}).get(offer.key)
        current = None if current is None or current.withdrawn_at else current
        question = self._question(context, alert) if alert.kind is AlertKind.LOW else None
        stated = stated_price(offer.state)
        event_id = offer.state.event_id if isinstance(context.event, FirstCheck) else context.event.event_id
        return OfferView(
            price=None if context.is_withdrawal else price,
            is_current=current is not None and current.event_id == event_id,
            best_price=min((self.price(each.state, currency) for each in self.in_stock(context, alert)), default=None),
            previous_price=previous,
            current_price=self.price(current, currency) if current else None,
            is_converted=isinstance(price, Converted) or isinstance(previous, Converted),
            is_new_low=question is not None and self._lows.rank(question, alert.low_days) is LowRank.LOWER,
            is_return=context.is_return,
            merchant_name=conditions.merchant_name,
            old_price=old_price,
            occurred_at=offer.state.occurred_at,
            wine_id=offer.wine_id,
            facts=OfferFacts(
                terms=conditions.terms,
                is_untaxed=conditions.is_untaxed,
                tax=conditions.tax,
                country=conditions.country,
                original=original(price),
                old_original=original(old_price),
                case_price=self._case_price(conditions, current, stated),
                rate_day=price.rate.day if isinstance(price, Converted) and price.rate else None,
                last_seen_on=last_seen_day(conditions.seen_at, now=timezone.now()) if conditions.seen_at else None,
            ),
        )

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

    def _question(self, context: EventContext, alert: AlertSnapshot) -> LowQuestion | None:
        """Returns the question whether the offer of an event is a low for the alert."""
        viewpoint = self._viewpoint(context, alert)
        if viewpoint not in self._questions:
            offer, shopper = self._subject(context, alert), alert.shopper
            self._questions[viewpoint] = offer and LowQuestion(
                stated=stated_price(offer.state),
                at=offer.state.occurred_at,
                event_id=offer.state.event_id,
                wine_ids=self.wine_ids(alert),
                counts=lambda wine_id, key: self._counts(shopper, wine_id, key),
                processed=self._processed_before(context, alert, offer),
                is_current=isinstance(context.event, FirstCheck),
            )
        return self._questions[viewpoint]

    def _processed_before(
        self, context: EventContext, alert: AlertSnapshot, offer: WineOffer
    ) -> list[tuple[datetime, CurrencyAmount]]:
        """Returns the prices that were valid until an event, and the earlier ones of its batch."""
        if isinstance(context.event, FirstCheck):
            return []
        valid = [each.state for each in self.in_stock(context, alert) if each[:2] != offer[:2]]
        valid += [context.before] if context.before and not context.before.withdrawn_at else []
        earlier = [
            each.after
            for each in self.events_for(alert)
            if each.position < context.position and each.after and not each.after.withdrawn_at
        ]
        return [
            *((offer.state.occurred_at, stated_price(each)) for each in valid),
            *((each.occurred_at, stated_price(each)) for each in earlier),
        ]


def load_repeat_rules() -> RepeatRules:
    return RepeatRules(further_fall=settings.ALERT_FURTHER_FALL, cooldown=settings.ALERT_COOLDOWN)


def load_current(checks: Sequence[FirstCheck], vintages: Vintages, similar: AlertWines) -> MatchingContext:
    """Loads the context to compare alerts with the offers as they are now, even if matching is behind: 1 query."""
    with pipelined(), by_index():
        offers = run(OFFERS, {"wines": _wine_ids(checks, vintages, similar)})
    current, conditions = _fetch_offers(offers)
    contexts, _ = replay(checks, last_prices={}, current=current)
    return MatchingContext(contexts, current, current, conditions, vintages=vintages)


def load_context(events: Sequence[Event], vintages: Vintages, similar: AlertWines) -> MatchingContext:
    """Loads the context of a batch in one round trip. `vintages` are those of the alerts for any vintage."""
    wines = {"wines": _wine_ids(events, vintages, similar)}
    with pipelined(), by_index():
        currencies, offers, last_prices = run(CURRENCIES, []), run(OFFERS, wines), run(LAST_PRICES, wines)
        decided = run(DECIDED_EVENTS, {"events": [event.event_id for event in events]})
    current, conditions = _fetch_offers(offers)
    contexts, offers_after = replay(events, last_prices=fetch_last_prices(last_prices), current=current)
    return MatchingContext(
        events=contexts,
        offers=offers_after,
        current_offers=current,
        conditions=conditions,
        currencies=[PRICE_CURRENCY, *(currency for (currency,) in currencies.fetchall())],
        decided_events=[event_id for (event_id,) in decided.fetchall()],
        vintages=vintages,
    )


def _wine_ids(events: Iterable[Event], vintages: Vintages, similar: AlertWines) -> list[str]:
    others = (wine_id for of_wine in (*vintages.values(), *similar.values()) for wine_id in of_wine)
    return list({*(event.wine_id for event in events), *vintages, *others})


def _fetch_offers(cursor: CursorWrapper) -> tuple[dict[str, Offers], dict[tuple[str, OfferKey], OfferConditions]]:
    """Returns the offers by wine, and their conditions."""
    offers: dict[str, Offers] = defaultdict(dict)
    conditions = {}
    for wine_id, *values in cursor.fetchall():
        of_conditions, of_state = values[: len(CONDITIONS)], values[len(CONDITIONS) :]
        offer = OfferConditions(**dict(zip(CONDITIONS, of_conditions, strict=True)))
        conditions[wine_id, offer.key] = offer
        offers[wine_id][offer.key] = make_offer(*of_state)
    return offers, conditions
