"""Locks wines, and reads and writes their offers and held prices: one statement for all wines of a batch."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import fields
from decimal import Decimal
from typing import Any

from django.db.backends.utils import CursorWrapper

from jobs.lib.database import by_index, run
from jobs.messages import dumps
from pricing.models import HeldPrice, Merchant, full_name
from pricing.models.offer_details import OFFER_DETAILS, UNKNOWN_DETAILS
from pricing.offers.rules import OfferState

STATE_COLUMNS = tuple(each.name for each in fields(OfferState) if each.name != "details")
COLUMNS = (*STATE_COLUMNS, *OFFER_DETAILS)
LOCK_WINES = """
SELECT id, name, vintage, vintage_unknown FROM pricing_wine WHERE id = ANY(%s) AND retired_at IS NULL
ORDER BY id FOR NO KEY UPDATE
"""
# `|| ''` keeps a plan from the merchant's index, by which it would read all its offers for each batch.
READ_OFFERS = (
    f"SELECT wine_id, {', '.join(COLUMNS)} FROM pricing_offer WHERE merchant_id || '' = %s AND wine_id = ANY(%s)"  # noqa: S608
)
# One JSON parameter: a thousand rows with a parameter per column take the client longer than the server.
UPSERT_OFFERS = f"""
INSERT INTO pricing_offer (merchant_id, wine_id, {", ".join(COLUMNS)})
SELECT %(merchant)s, wine_id, {", ".join(COLUMNS)}
FROM jsonb_populate_recordset(null::pricing_offer, %(offers)s::jsonb)
ON CONFLICT (wine_id, merchant_id) DO UPDATE SET {", ".join(f"{name} = excluded.{name}" for name in COLUMNS)}
"""  # noqa: S608 (the names are those of our own columns)
LockedOffers = Callable[[], tuple[dict[str, str], dict[str, OfferState]]]


def lock_wines(merchant: Merchant, wine_ids: Iterable[str]) -> LockedOffers:
    """Locks the wines and reads the merchant's offers of them. Call it inside `pipelined`.

    Returns a function that waits for the results, so that both can be part of a pipeline: the names of the listed wines
    and the offers, by wine id. Until the transaction ends nobody else can get a message id for these wines. The lock
    also gives the transaction its id, without which a claim might overtake it. The offers need a statement of their own
    to see what was committed while the first one waited for the lock.
    """
    ids = list(set(wine_ids))
    with by_index():
        wines = run(LOCK_WINES, [ids])
        offers = run(READ_OFFERS, [merchant.pk, ids])
    return lambda: (_fetch_names(wines), _fetch_offers(offers))


def read_offers(merchant: Merchant, wine_ids: list[str]) -> dict[str, OfferState]:
    """Returns the merchant's offers of these wines, by wine id."""
    return _fetch_offers(run(READ_OFFERS, [merchant.pk, wine_ids], keep_plan=False))


def _fetch_names(wines: CursorWrapper) -> dict[str, str]:
    rows = wines.fetchall()
    return {wine_id: full_name(name, vintage, vintage_unknown=unknown) for wine_id, name, vintage, unknown in rows}


def _fetch_offers(cursor: CursorWrapper) -> dict[str, OfferState]:
    rows = {wine_id: dict(zip(COLUMNS, values, strict=True)) for wine_id, *values in cursor.fetchall()}
    return {wine_id: _offer_state(row) for wine_id, row in rows.items()}


def _offer_state(row: dict[str, Any]) -> OfferState:
    details = {name: row.pop(name) for name in OFFER_DETAILS}
    return OfferState(**row, details=details)


def _offer_row(offer: OfferState) -> dict[str, Any]:
    if unknown := offer.details.keys() - OFFER_DETAILS.keys():
        raise TypeError(f"OfferDetails has no field {', '.join(sorted(unknown))}")
    return {name: getattr(offer, name) for name in STATE_COLUMNS} | UNKNOWN_DETAILS | dict(offer.details)


def write_offers(merchant: Merchant, offers: Mapping[str, OfferState]) -> None:
    """Writes the merchant's offers of these wines; the others stay as they are."""
    rows = [{"wine_id": wine_id, **_offer_row(offer)} for wine_id, offer in offers.items()]
    run(UPSERT_OFFERS, {"merchant": merchant.pk, "offers": dumps(rows)})


def write_held_prices(merchant: Merchant, prices: Sequence[HeldPrice]) -> None:
    """Stores prices that wait for a person or for an exchange rate, unless they are waiting already.

    A feed that repeats a price every night adds one row. A price without a rate is stored again when another one came
    in between: released in their order, they must end with the right price.
    """
    wine_ids = {price.wine_id for price in prices}
    stored = list(HeldPrice.objects.filter(merchant=merchant, wine__in=wine_ids).order_by("occurred_at", "id"))
    jumps = {_identity(price) for price in stored if price.cause == HeldPrice.Cause.JUMP}
    latest = {price.wine_id: price for price in stored if price.cause == HeldPrice.Cause.NO_RATE}
    new: list[HeldPrice] = []
    repeated: list[HeldPrice] = []
    for price in prices:
        last = latest.get(price.wine_id)
        if price.cause == HeldPrice.Cause.JUMP:
            if _identity(price) not in jumps:
                jumps.add(_identity(price))
                new.append(price)
        elif last and _identity(last) == _identity(price) and price.occurred_at >= last.occurred_at:
            last.seen_at = max(price.occurred_at, last.seen_at or price.occurred_at)
            repeated.append(last)
        else:
            new.append(price)
            if last is None or price.occurred_at >= last.occurred_at:
                latest[price.wine_id] = price
    HeldPrice.objects.bulk_create(new)
    HeldPrice.objects.bulk_update({price.pk: price for price in repeated}.values(), ["seen_at"])


def _identity(price: HeldPrice) -> tuple[str, str, Decimal | None]:
    return price.wine_id, price.native_currency, price.native_price if price.native_currency else price.price_usd
