"""Saves and reads the last prices that matching has processed."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping

from django.db.backends.utils import CursorWrapper

from alerts.decide.replay import OfferEvent, Offers, key_of, make_offer
from alerts.models import SeenPrice, SeenSpecialPrice
from jobs.lib.database import run
from jobs.messages import dumps
from pricing.shopper import OfferKey

COLUMNS = ("price_usd", "occurred_at", "event_id", "withdrawn", "native_price", "native_currency")  # of `make_offer`
LAST_PRICES = f"""
SELECT wine_id, merchant_id, '', {", ".join(COLUMNS)} FROM alerts_seenprice WHERE wine_id = ANY(%(wines)s)
UNION ALL
SELECT wine_id, merchant_id, terms, {", ".join(COLUMNS)} FROM alerts_seenspecialprice WHERE wine_id = ANY(%(wines)s)
"""  # noqa: S608  (constants)


def _upsert(table: str, key: str) -> str:
    # A redriven event may be older than the last price, which then stays.
    return f"""
INSERT INTO {table} AS last ({key}, {", ".join(COLUMNS)})
SELECT {key}, {", ".join(COLUMNS)} FROM jsonb_populate_recordset(null::{table}, %(offers)s::jsonb)
ON CONFLICT ({key}) DO UPDATE SET {", ".join(f"{name} = excluded.{name}" for name in COLUMNS)}
WHERE last.occurred_at <= excluded.occurred_at
"""  # noqa: S608


SAVE_PLAIN = _upsert("alerts_seenprice", "wine_id, merchant_id")
SAVE_SPECIAL = _upsert("alerts_seenspecialprice", "wine_id, merchant_id, terms")


def fetch_last_prices(cursor: CursorWrapper) -> dict[str, Offers]:
    """Returns the result of LAST_PRICES by wine."""
    last: dict[str, Offers] = defaultdict(dict)
    for wine_id, merchant_id, terms, *offer in cursor.fetchall():
        last[wine_id][OfferKey(merchant_id, terms)] = make_offer(*offer)
    return last


def save_last_prices(events: Iterable[OfferEvent], offers: Mapping[str, Offers]) -> None:
    """Saves the offers that these events changed, for the next batch. Those in the database may be ahead of them."""
    rows = [
        {
            "wine_id": wine_id,
            "merchant_id": key.merchant_id,
            "terms": key.terms,
            "price_usd": offer.price_usd,
            "withdrawn": offer.withdrawn_at is not None,
            "occurred_at": offer.occurred_at,
            "event_id": offer.event_id,
            "native_price": offer.native_price,
            "native_currency": offer.native_currency,
        }
        for wine_id, key in sorted({(event.wine_id, key_of(event)) for event in events})
        for offer in [offers[wine_id][key]]
    ]
    if plain := [row for row in rows if not row["terms"]]:
        run(SAVE_PLAIN, {"offers": dumps(plain)})
    if special := [row for row in rows if row["terms"]]:
        run(SAVE_SPECIAL, {"offers": dumps(special)})


def forget_last_prices(wine_ids: set[str]) -> None:
    """Makes matching start from the offers that these wines have now."""
    for model in (SeenPrice, SeenSpecialPrice):
        model.objects.filter(wine__in=wine_ids).delete()
