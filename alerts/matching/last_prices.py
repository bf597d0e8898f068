"""Saves the last prices that matching has processed."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from alerts.matching.replay import OfferEvent, Offers
from jobs.lib.database import run
from jobs.messages import dumps

# A redriven event may be older than the last price, which then stays.
SAVE_LAST_PRICES = """
INSERT INTO alerts_seenprice AS last (wine_id, merchant_id, price_usd, withdrawn, occurred_at, event_id, native_price,
                                      native_currency)
SELECT * FROM jsonb_to_recordset(%(offers)s::jsonb) AS offer (
    wine_id text, merchant_id text, price_usd numeric, withdrawn boolean, occurred_at timestamptz, event_id text,
    native_price numeric, native_currency text)
ON CONFLICT (wine_id, merchant_id) DO UPDATE SET
    price_usd = excluded.price_usd, withdrawn = excluded.withdrawn, occurred_at = excluded.occurred_at,
    event_id = excluded.event_id, native_price = excluded.native_price, native_currency = excluded.native_currency
WHERE last.occurred_at <= excluded.occurred_at
"""


def save_last_prices(events: Iterable[OfferEvent], offers: Mapping[str, Offers]) -> None:
    """Saves the offers that these events changed, for the next batch. Those in the database may be ahead of them."""
    rows = [
        {
            "wine_id": wine_id,
            "merchant_id": merchant_id,
            "price_usd": offer.price_usd,
            "withdrawn": offer.withdrawn_at is not None,
            "occurred_at": offer.occurred_at,
            "event_id": offer.event_id,
            "native_price": offer.native_price,
            "native_currency": offer.native_currency,
        }
        for wine_id, merchant_id in sorted({(event.wine_id, event.merchant_id) for event in events})
        for offer in [offers[wine_id][merchant_id]]
    ]
    run(SAVE_LAST_PRICES, {"offers": dumps(rows)})
