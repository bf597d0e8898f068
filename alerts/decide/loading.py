"""Loads the offers of the wines that we evaluate, and the past of those that may be news."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from datetime import datetime, timedelta

from alerts.decide.market import Viewpoint, WineMarket
from alerts.decide.origins import StoredOffer
from alerts.decide.triggers import OfferEvent, Trigger, read_offer_event
from jobs.errors import PermanentError
from jobs.lib.database import by_index, pipelined, run
from jobs.queue.message_log import find_messages
from pricing.constants import PRICE_CURRENCY
from pricing.currencies.display_currency import latest_converter
from pricing.currencies.exchange_rates import find_rates
from pricing.history.past_prices import USUAL_PERIOD
from pricing.history.recent_prices import load_histories
from pricing.money.conversion import CurrencyAmount
from pricing.offers.store import IS_PAST_ITS_END, SHOP_OFFERS
from pricing.sale_states import SaleState
from pricing.shopper import CONDITIONS, OfferConditions

# The last columns are those of StoredOffer.
OFFERS = f"""
SELECT wine_id, {", ".join(CONDITIONS)},
       coalesce(native_price, price_usd), coalesce(nullif(native_currency, ''), '{PRICE_CURRENCY}'),
       occurred_at, offer.updated_at, event_id, coalesce(withdrawn_at, expired.at),
       state = '{SaleState.UNCONFIRMED}' OR state = '{SaleState.ON_SALE}' AND expired.at IS NOT NULL
FROM {SHOP_OFFERS} offer LEFT JOIN LATERAL (SELECT %(now)s::timestamptz AS at WHERE {IS_PAST_ITS_END}) expired ON true
WHERE wine_id = ANY(%(wines)s)
"""  # noqa: S608  (constants)
# Which events have decisions already: hardly ever one, after a redrive that the ledger no longer knows. Goes by the
# next id in the index, since the planner expects few decisions for an event and would read them all.
DECIDED_EVENTS = """
SELECT event.id FROM unnest(%(events)s::text[]) AS event (id) CROSS JOIN LATERAL (
    SELECT event_id FROM alerts_decision WHERE event_id >= event.id ORDER BY event_id LIMIT 1
) next WHERE next.event_id = event.id
"""


def drop_decided(triggers: Sequence[Trigger]) -> list[Trigger]:
    """Returns the triggers whose events have no decisions yet: 1 query."""
    with pipelined(), by_index():
        decided = run(DECIDED_EVENTS, {"events": [trigger.event_id for trigger in triggers]})
    decided_ids = {event_id for (event_id,) in decided.fetchall()}
    return [trigger for trigger in triggers if trigger.event_id not in decided_ids]


def load_market(wine_ids: Iterable[str], triggers: Sequence[Trigger] = (), *, now: datetime) -> WineMarket:
    """Loads the offers of these wines: 1 query."""
    with pipelined(), by_index():
        rows = run(OFFERS, {"wines": list(wine_ids), "now": now})
    offers = defaultdict(list)
    for wine_id, *values in rows.fetchall():
        conditions = OfferConditions(**dict(zip(CONDITIONS, values, strict=False)))
        amount, currency, *state = values[len(CONDITIONS) :]
        offers[wine_id].append(StoredOffer(wine_id, conditions, CurrencyAmount(amount, currency), *state))
    return WineMarket(dict(offers), triggers, converter=latest_converter(), find_rates=find_rates, now=now)


def load_past(market: WineMarket, viewpoints: Collection[Viewpoint]) -> None:
    """Adds the history of these wines, and the event that has set each best price: at most 2 queries."""
    if not viewpoints:
        return
    best_offers = (market.describe(viewpoint).best for viewpoint in viewpoints)
    event_ids = {offer.event_id for offer in best_offers if offer} - market.price_events.keys()
    period = max(USUAL_PERIOD, *(_period_of_low(market, viewpoint) for viewpoint in viewpoints))
    wine_ids = {wine_id for viewpoint in viewpoints for wine_id in viewpoint.wine_ids}
    histories = load_histories(wine_ids, since=market.now - period)
    market.add_past({wine_id: histories.get(wine_id, ()) for wine_id in wine_ids}, _load_events(event_ids))


def _period_of_low(market: WineMarket, viewpoint: Viewpoint) -> timedelta:
    best = market.describe(viewpoint).best
    if best is None or viewpoint.low_days is None:
        return timedelta(0)
    return market.now - best.occurred_at + timedelta(days=viewpoint.low_days)


def _load_events(event_ids: Collection[str]) -> list[OfferEvent]:
    events = []
    for message in find_messages(event_ids) if event_ids else ():
        with suppress(PermanentError):  # it is a dead letter, and says nothing about its offer
            events.append(read_offer_event(message))
    return events
