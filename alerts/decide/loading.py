"""Loads the offers that a batch of events needs, and replays the events over them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence

from django.db.backends.utils import CursorWrapper
from django.utils import timezone

from alerts.cover.searches import CURRENCIES
from alerts.decide.batch_offers import BatchOffers
from alerts.decide.context import MatchingContext
from alerts.decide.inputs import WineCause
from alerts.decide.last_prices import LAST_PRICES, fetch_last_prices
from alerts.decide.replay import Event, Look, Offers, make_offer, replay
from jobs.lib.database import by_index, pipelined, run
from pricing.constants import PRICE_CURRENCY
from pricing.events import AFTER_LAPSE_ATTRIBUTE, lapse_time
from pricing.offers.arrivals import load_arrivals
from pricing.offers.store import SHOP_OFFERS
from pricing.shopper import CONDITIONS, OfferConditions, OfferKey
from pricing.times import WEEK

# The columns after the conditions are the arguments of `make_offer`.
OFFERS = f"""
SELECT wine_id, {", ".join(CONDITIONS)},
       price_usd, coalesce(withdrawn_at, occurred_at), event_id, withdrawn_at IS NOT NULL, native_price, native_currency
FROM {SHOP_OFFERS} offer WHERE wine_id = ANY(%(wines)s)
"""  # noqa: S608  (constants)
# Which events have decisions already: hardly ever one, after a redrive that the ledger no longer knows. Goes by the
# next id in the index, since the planner expects few decisions for an event and would read them all.
DECIDED_EVENTS = """
SELECT event.id FROM unnest(%(events)s::text[]) AS event (id) CROSS JOIN LATERAL (
    SELECT event_id FROM alerts_decision WHERE event_id >= event.id ORDER BY event_id LIMIT 1
) next WHERE next.event_id = event.id
"""


def load_context(
    events: Sequence[Event],
    other_wines: Iterable[Iterable[str]],
    attributes: Mapping[str, Mapping[str, str]],
    *,
    in_order: bool,
) -> MatchingContext:
    """Loads the events' wines and the other wines of their alerts. `attributes` are by event.

    Only alert-matching has a wine's events `in_order`, and continues from the prices that it has processed. Others
    begin with the offers as they are now.
    """
    wine_ids = list({event.wine_id for event in events}.union(*other_wines))
    with pipelined(), by_index():
        currencies = run(CURRENCIES, [])
        offers = run(OFFERS, {"wines": wine_ids})
        last_prices = run(LAST_PRICES, {"wines": wine_ids if in_order else []})
        decided = run(DECIDED_EVENTS, {"events": [event.event_id for event in events]})
    current, conditions = _fetch_offers(offers)
    after_lapse = {event_id for event_id, of_event in attributes.items() if AFTER_LAPSE_ATTRIBUTE in of_event}
    replayed, offers_after = replay(
        events, last_prices=fetch_last_prices(last_prices), current=current, after_lapse=after_lapse
    )
    arrivals = load_arrivals(wine_ids, since=timezone.now() - WEEK)
    for each in replayed:
        each.lapse_time = lapse_time(attributes.get(each.event.event_id, {}))
        each.is_arrival = (each.event.wine_id, each.key) in arrivals
    return MatchingContext(
        events=replayed,
        offers=BatchOffers(current, conditions, arrivals),
        last_prices=offers_after,
        currencies=[PRICE_CURRENCY, *(currency for (currency,) in currencies.fetchall())],
        decided_events=[event_id for (event_id,) in decided.fetchall()],
    )


def load_current(wine_ids: Iterable[str]) -> MatchingContext:
    """Returns a context whose only event looks at these wines as they are now, even if matching is behind: 1 query."""
    with pipelined(), by_index():
        offers = run(OFFERS, {"wines": list(wine_ids)})
    current, conditions = _fetch_offers(offers)
    replayed, _ = replay([Look("", WineCause.RECHECK)], last_prices={}, current=current)
    return MatchingContext(replayed, BatchOffers(current, conditions), last_prices=current)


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
