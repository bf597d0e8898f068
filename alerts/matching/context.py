"""Loads everything needed to match a batch of price events, and shows each event as an alert sees it.

Each event sees the prices up to it, as matching has processed them. The offers in the database may be ahead:
they only tell whether a price is still current. An alert that is created after the wines were looked up is not missed,
since its own `alert.created` comes after these events.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal

from django.conf import settings
from django.db.backends.utils import CursorWrapper

from alerts.matching.replay import (
    Event,
    EventContext,
    FirstCheck,
    LowestPriceQuery,
    Offers,
    Window,
    cheapest,
    in_stock,
    make_offer,
    replay,
)
from alerts.rules import AlertKind, AlertSnapshot, OfferView, RepeatRules
from jobs.lib.database import by_index, fetch_tuples, pipelined, run
from jobs.messages import dumps
from pricing.constants import PRICE_CURRENCY
from pricing.currencies.price_converter import PriceConverter
from pricing.events import PriceChanged
from pricing.offers.rules import OfferState

# Looks up each wine by itself (LIMIT). With EXISTS the planner may read all alerts, and keep that plan.
WINES_WITH_ALERTS = """
SELECT wine.id FROM unnest(%(wines)s::text[]) AS wine (id) CROSS JOIN LATERAL (
    SELECT FROM alerts_alert WHERE wine_id = wine.id AND NOT (state = 'paused') AND deleted_at IS NULL LIMIT 1
) AS alert
"""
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
# The columns after the names are the arguments of `make_offer`, here and in LAST_PRICES.
OFFERS = """
SELECT offer.wine_id, offer.merchant_id, merchant.name, price_usd, occurred_at,
       event_id, withdrawn_at IS NOT NULL, native_price, native_currency
FROM pricing_offer offer JOIN pricing_merchant merchant ON merchant.id = offer.merchant_id
WHERE offer.wine_id = ANY(%(wines)s)
"""
LAST_PRICES = """
SELECT wine_id, merchant_id, price_usd, occurred_at, event_id, withdrawn, native_price, native_currency
FROM alerts_seenprice WHERE wine_id = ANY(%(wines)s)
"""
LOW_WINDOWS = """
SELECT DISTINCT wine_id, merchant_id, low_days FROM alerts_alert
WHERE wine_id = ANY(%(wines)s) AND target IS NULL AND kind = 'low' AND deleted_at IS NULL
"""
# Which events have decisions already: hardly ever one, after a redrive that the ledger no longer knows. Goes by the
# next id in the index, since the planner expects few decisions for an event and would read them all.
DECIDED_EVENTS = """
SELECT event.id FROM unnest(%(events)s::text[]) AS event (id) CROSS JOIN LATERAL (
    SELECT event_id FROM alerts_decision WHERE event_id >= event.id ORDER BY event_id LIMIT 1
) next WHERE next.event_id = event.id
"""
# The lowest price within each window, and of those that were valid when it began.
LOWEST_PRICES = """
SELECT query.n, least(
    (SELECT min(price_usd) FROM pricing_pricehistory history
     WHERE history.wine_id = query.wine_id AND NOT history.late AND history.event_id <> query.event_id
       AND history.observed_at <= query.until AND (query.since IS NULL OR history.observed_at >= query.since)
       AND (query.merchant_id IS NULL OR history.merchant_id = query.merchant_id)),
    (SELECT min(first.price_usd) FROM (
        SELECT DISTINCT ON (merchant_id) merchant_id, price_usd FROM pricing_pricehistory history
        WHERE history.wine_id = query.wine_id AND NOT history.late AND history.observed_at < query.since
          AND (query.merchant_id IS NULL OR history.merchant_id = query.merchant_id)
        ORDER BY merchant_id, observed_at DESC, id DESC
     ) first
     WHERE (SELECT availability.price_usd IS NOT NULL FROM pricing_availability availability
            WHERE availability.wine_id = query.wine_id AND availability.merchant_id = first.merchant_id
              AND availability.observed_at < query.since
            ORDER BY availability.observed_at DESC, availability.id DESC LIMIT 1) IS NOT FALSE))
FROM jsonb_to_recordset(%s::jsonb) AS query (
    n int, wine_id text, merchant_id text, since timestamptz, until timestamptz, event_id text)
"""


@dataclass
class MatchingContext:
    """The offers, exchange rates and lowest prices for a batch of events."""

    events: list[EventContext]
    offers: dict[str, Offers]  # by wine, after the last event
    current_offers: dict[str, Offers]  # by wine, as in the database
    merchant_names: dict[str, str]
    currencies: Sequence[str]
    converter: PriceConverter
    lowest_prices: dict[LowestPriceQuery, Decimal]
    decided_events: Sequence[str]

    def __post_init__(self) -> None:
        self.offer_events: dict[str, list[EventContext]] = defaultdict(list)  # by wine
        self.first_checks: dict[int, list[EventContext]] = defaultdict(list)  # by alert
        self._views: dict[tuple[int, str, Window], OfferView | None] = {}
        for context in self.events:
            if isinstance(context.event, FirstCheck):
                self.first_checks[context.event.alert_id].append(context)
            else:
                self.offer_events[context.event.wine_id].append(context)

    def events_for(self, alert: AlertSnapshot) -> list[EventContext]:
        """Returns the events that concern an alert, in order."""
        offers = [each for each in self.offer_events.get(alert.wine_id, ()) if each.concerns(alert.merchant_id)]
        checks = [each for each in self.first_checks.get(alert.alert_ids[0], ()) if each.event.wine_id == alert.wine_id]
        return sorted(offers + checks, key=lambda each: each.position) if checks else offers

    def lowest_new_prices(self) -> dict[tuple[str, str], Decimal]:
        """Returns the lowest price among the events of each wine, in each currency that alerts use."""
        lowest: dict[tuple[str, str], Decimal] = {}
        for wine_id, events in self.offer_events.items():
            offers = [each.after for each in events if each.after is not None and not each.after.withdrawn_at]
            for currency in self.currencies:
                prices = [price for offer in offers if (price := self.converter.convert(offer, currency)) is not None]
                if prices:
                    lowest[wine_id, currency] = min(prices)
        return lowest

    def view_offer(self, context: EventContext, alert: AlertSnapshot) -> OfferView | None:
        """Returns the offer as the alert sees it, or None if there is none. Similar alerts share it."""
        window = (alert.merchant_id, alert.low_days)
        key = (context.position, alert.currency, window)
        if key not in self._views:
            view = self._view_best if isinstance(context.event, FirstCheck) else self._view_changed
            self._views[key] = view(context, alert.currency, window)
        return self._views[key]

    def _view_changed(self, context: EventContext, currency: str, window: Window) -> OfferView:
        event, offer, before = context.event, context.after, context.before
        assert offer is not None
        assert not isinstance(event, FirstCheck)
        previous = None if before is None or before.withdrawn_at else before
        prices = [self.converter.convert(each, currency) for each in in_stock(context.offers, window[0]).values()]
        return OfferView(
            price=None if context.is_withdrawal else self.converter.convert(offer, currency),
            is_current=self._is_current(event.wine_id, event.merchant_id, event.event_id),
            best_price=min((price for price in prices if price is not None), default=None),
            previous_price=self.converter.convert(previous, currency) if previous else None,
            native_price_held=previous is not None and _is_native_price_held(previous, offer),
            is_new_low=self._is_new_low(context, window, offer),
            is_return=context.is_return,
            merchant_name=self.merchant_names.get(event.merchant_id, event.merchant_id),
            old_price=self._old_price(context, currency),
            occurred_at=event.occurred_at,
        )

    def _view_best(self, context: EventContext, currency: str, window: Window) -> OfferView | None:
        """Returns the view for a first check: the best offer, whenever it began."""
        best = cheapest(context.offers, window[0], lambda offer: self.converter.convert(offer, currency))
        if best is None:
            return None
        merchant_id, offer = best
        price = self.converter.convert(offer, currency)
        return OfferView(
            price=price,
            is_current=self._is_current(context.event.wine_id, merchant_id, offer.event_id),
            best_price=price,
            is_new_low=self._is_new_low(context, window, offer),
            merchant_name=self.merchant_names.get(merchant_id, merchant_id),
            occurred_at=offer.occurred_at,
        )

    def _old_price(self, context: EventContext, currency: str) -> Decimal | None:
        event, before = context.event, context.before
        if not isinstance(event, PriceChanged) or event.old_price_usd is None:
            return None
        if before is None or before.price_usd != event.old_price_usd:
            before = make_offer(event.old_price_usd, event.occurred_at)
        return self.converter.convert(before, currency)

    def _is_new_low(self, context: EventContext, window: Window, offer: OfferState) -> bool:
        query = context.lowest_price_query(window) if self.lowest_prices else None
        lowest = self.lowest_prices.get(query) if query else None
        return lowest is not None and offer.price_usd < lowest

    def _is_current(self, wine_id: str, merchant_id: str, event_id: str) -> bool:
        offer = self.current_offers.get(wine_id, {}).get(merchant_id)
        return offer is not None and offer.event_id == event_id and not offer.withdrawn_at


def _is_native_price_held(before: OfferState, after: OfferState) -> bool:
    """Returns whether the merchant did not lower its price in its own currency, which is not dollars."""
    if not after.native_currency or after.native_currency != before.native_currency:
        return False
    if after.native_price is None or before.native_price is None:
        return False
    return after.native_price >= before.native_price


def load_repeat_rules() -> RepeatRules:
    return RepeatRules(further_fall=settings.ALERT_FURTHER_FALL, cooldown=settings.ALERT_COOLDOWN)


def find_wines_with_alerts(wine_ids: Iterable[str]) -> set[str]:
    """Returns the wines that have an alert which is not paused: 1 query."""
    with pipelined(), by_index():
        found = run(WINES_WITH_ALERTS, {"wines": list(wine_ids)})
    return {wine_id for (wine_id,) in found.fetchall()}


def load_current(checks: Sequence[FirstCheck], alerts: Collection[AlertSnapshot]) -> MatchingContext:
    """Loads the context to compare these alerts with the offers as they are now, even if matching is behind.

    Makes 1 query, another one for currencies other than dollars, and one for alerts about new lows.
    """
    with pipelined(), by_index():
        offers = run(OFFERS, {"wines": list({check.wine_id for check in checks})})
    current, names = _fetch_offers(offers)
    contexts, _ = replay(checks, last_prices={}, current=current)
    currencies = {alert.currency for alert in alerts}
    windows: dict[str, set[Window]] = defaultdict(set)
    for alert in alerts:
        if alert.kind is AlertKind.LOW:
            windows[alert.wine_id].add((alert.merchant_id, alert.low_days))
    return MatchingContext(
        events=contexts,
        offers=current,
        current_offers=current,
        merchant_names=names,
        currencies=list(currencies),
        converter=PriceConverter(currencies, (offer for each in current.values() for offer in each.values())),
        lowest_prices=_load_lowest_prices(contexts, windows),
        decided_events=[],
    )


def load_context(events: Sequence[Event]) -> MatchingContext:
    """Loads the context of a batch in one round trip, and exchange rates and lowest prices where alerts need them."""
    wines = {"wines": list({event.wine_id for event in events})}
    with pipelined(), by_index():
        currencies, offers, last_prices = run(CURRENCIES, []), run(OFFERS, wines), run(LAST_PRICES, wines)
        low_windows = run(LOW_WINDOWS, wines)
        decided = run(DECIDED_EVENTS, {"events": [event.event_id for event in events]})
    current, names = _fetch_offers(offers)
    last: dict[str, Offers] = defaultdict(dict)
    for wine_id, merchant_id, *offer in last_prices.fetchall():
        last[wine_id][merchant_id] = make_offer(*offer)
    windows: dict[str, set[Window]] = defaultdict(set)
    for wine_id, merchant_id, days in low_windows.fetchall():
        windows[wine_id].add((merchant_id, days))
    used = [PRICE_CURRENCY, *(currency for (currency,) in currencies.fetchall())]
    contexts, offers_after = replay(events, last_prices=last, current=current)
    known = [each for context in contexts for each in (*context.offers.values(), context.before, context.after) if each]
    return MatchingContext(
        events=contexts,
        offers=offers_after,
        current_offers=current,
        merchant_names=names,
        currencies=used,
        converter=PriceConverter(used, known),
        lowest_prices=_load_lowest_prices(contexts, windows),
        decided_events=[event_id for (event_id,) in decided.fetchall()],
    )


def _fetch_offers(cursor: CursorWrapper) -> tuple[dict[str, Offers], dict[str, str]]:
    """Returns the offers by wine, and the merchants' names."""
    offers: dict[str, Offers] = defaultdict(dict)
    names: dict[str, str] = {}
    for wine_id, merchant_id, name, *offer in cursor.fetchall():
        offers[wine_id][merchant_id], names[merchant_id] = make_offer(*offer), name
    return offers, names


def _load_lowest_prices(
    contexts: Iterable[EventContext], windows: Mapping[str, set[Window]]
) -> dict[LowestPriceQuery, Decimal]:
    """Returns the lowest price before each event, for each “new low” window on its wine: 1 query, or none.

    The price history may be seconds behind, so the prices that matching has processed count too.
    """
    processed: dict[LowestPriceQuery, Decimal | None] = {}
    for context in contexts:
        for window in windows.get(context.event.wine_id, ()):
            query = context.lowest_price_query(window)
            if query is not None and context.concerns(window[0]):
                processed[query] = context.lowest_price_before(window[0])
    if not processed:
        return {}
    history: dict[int, Decimal | None] = dict(
        fetch_tuples(LOWEST_PRICES, [dumps([{"n": n, **query._asdict()} for n, query in enumerate(processed)])])
    )
    lowest: dict[LowestPriceQuery, Decimal] = {}
    for n, (query, price) in enumerate(processed.items()):
        prices = [each for each in (history[n], price) if each is not None]
        if prices:
            lowest[query] = min(prices)
    return lowest
