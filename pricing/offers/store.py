"""Locks wines, and reads and writes their offers and held prices: one statement for all wines of a batch."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import fields
from decimal import Decimal
from typing import Any

from django.db.backends.utils import CursorWrapper

from jobs.lib.database import by_index, run
from jobs.messages import dumps
from pricing.constants import TAX_EXCLUDED
from pricing.models import HeldPrice, Merchant, full_name
from pricing.models.offer_details import OFFER_DETAILS, UNKNOWN_DETAILS
from pricing.price_rules import OfferState, WineTerms
from pricing.terms import Basis

STATE_COLUMNS = tuple(each.name for each in fields(OfferState) if each.name != "details")
COLUMNS = (*STATE_COLUMNS, *OFFER_DETAILS)
# A released name for a FROM clause, with the columns in their released order. New code reads pricing_anyoffer.
ALL_OFFERS = f"""(
    SELECT wine_id, merchant_id, terms, case_price, {", ".join(name for name in COLUMNS if name != "case_price")}
    FROM pricing_anyoffer
)"""  # noqa: S608 (the names are those of our own columns)
# The offers with their merchants. Prices are stated without sales tax in the United States and Canada, and Hong Kong
# has none. Elsewhere, a price without tax is one for the trade.
SHOP_OFFERS = f"""(
    SELECT offer.*, merchant.name AS merchant_name, merchant.website, merchant.country, merchant.delivers_to,
           split_part(terms, ',', 1) IN ({", ".join(f"'{basis}'" for basis in Basis if basis)})
           OR offer.tax = '{TAX_EXCLUDED}' AND CASE WHEN merchant.country = ''
               THEN native_currency NOT IN ('', 'CAD', 'HKD') ELSE merchant.country NOT IN ('US', 'CA', 'HK') END
           AS is_untaxed
    FROM pricing_anyoffer offer JOIN pricing_merchant merchant ON merchant.id = offer.merchant_id
)"""  # noqa: S608
LOCK_WINES = """
SELECT id, name, vintage, vintage_unknown FROM pricing_wine
WHERE id = ANY(%s) AND retired_at IS NULL AND (visibility = 'private') = %s
ORDER BY id FOR NO KEY UPDATE
"""
# `|| ''` keeps a plan from the merchant's index, by which it would read all its offers for each batch.
READ_OFFERS = f"""
SELECT wine_id, terms, {", ".join(COLUMNS)} FROM pricing_anyoffer WHERE merchant_id || '' = %s AND wine_id = ANY(%s)
"""  # noqa: S608
# One JSON parameter: a thousand rows with a parameter per column take the client longer than the server.
UPSERT_OFFERS = f"""
INSERT INTO pricing_anyoffer (merchant_id, wine_id, terms, {", ".join(COLUMNS)})
SELECT %(merchant)s, wine_id, terms, {", ".join(COLUMNS)}
FROM jsonb_populate_recordset(null::pricing_anyoffer, %(offers)s::jsonb)
ON CONFLICT (wine_id, merchant_id, terms) DO UPDATE SET {", ".join(f"{name} = excluded.{name}" for name in COLUMNS)}
"""  # noqa: S608
LockedOffers = Callable[[], tuple[dict[str, str], dict[WineTerms, OfferState]]]


def lock_wines(merchant: Merchant, wine_ids: Iterable[str], *, private: bool = False) -> LockedOffers:
    """Locks the wines and reads the merchant's offers of them. Call it inside `pipelined`.

    Private wines are unknown, except to their pages, which pass `private`.

    Returns a function that waits for the results, so that both can be part of a pipeline: the names of the listed wines
    by their IDs, and the offers. Until the transaction ends nobody else can get a message id for these wines. The lock
    also gives the transaction its id, without which a claim might overtake it. The offers need a statement of their own
    to see what was committed while the first one waited for the lock.
    """
    ids = list(set(wine_ids))
    with by_index():
        wines = run(LOCK_WINES, [ids, private])
        offers = run(READ_OFFERS, [merchant.pk, ids])
    return lambda: (_fetch_names(wines, private=private), _fetch_offers(offers))


def read_offers(merchant: Merchant, wine_ids: list[str]) -> dict[WineTerms, OfferState]:
    """Returns the merchant's offers of these wines, on any terms."""
    return _fetch_offers(run(READ_OFFERS, [merchant.pk, wine_ids], keep_plan=False))


def _fetch_names(wines: CursorWrapper, *, private: bool) -> dict[str, str]:
    rows = wines.fetchall()
    if private:  # see Wine.name_in_events
        return {wine_id: "" for wine_id, *_ in rows}
    return {wine_id: full_name(name, vintage, vintage_unknown=unknown) for wine_id, name, vintage, unknown in rows}


def _fetch_offers(cursor: CursorWrapper) -> dict[WineTerms, OfferState]:
    rows = cursor.fetchall()
    return {(wine_id, terms): _offer_state(dict(zip(COLUMNS, values, strict=True))) for wine_id, terms, *values in rows}


def _offer_state(row: dict[str, Any]) -> OfferState:
    details = {name: row.pop(name) for name in OFFER_DETAILS}
    return OfferState(**row, details=details)


def _offer_row(offer: OfferState) -> dict[str, Any]:
    if unknown := offer.details.keys() - OFFER_DETAILS.keys():
        raise TypeError(f"OfferDetails has no field {', '.join(sorted(unknown))}")
    return {name: getattr(offer, name) for name in STATE_COLUMNS} | UNKNOWN_DETAILS | dict(offer.details)


def write_offers(merchant: Merchant, offers: Mapping[WineTerms, OfferState]) -> None:
    """Writes these offers of the merchant; the others stay as they are."""
    rows = [{"wine_id": wine_id, "terms": terms, **_offer_row(offer)} for (wine_id, terms), offer in offers.items()]
    if rows:
        run(UPSERT_OFFERS, {"merchant": merchant.pk, "offers": dumps(rows)})


def write_held_prices(merchant: Merchant, prices: Sequence[HeldPrice]) -> None:
    """Stores prices that wait for a person or for an exchange rate, unless they are waiting already.

    A feed that repeats a price every night adds one row. A price without a rate is stored again when another one came
    in between: released in their order, they must end with the right price.
    """
    wine_ids = {price.wine_id for price in prices}
    stored = list(HeldPrice.objects.filter(merchant=merchant, wine__in=wine_ids).order_by("occurred_at", "id"))
    jumps = {_identity(price) for price in stored if price.cause == HeldPrice.Cause.JUMP}
    latest = {(price.wine_id, price.terms): price for price in stored if price.cause == HeldPrice.Cause.NO_RATE}
    new: list[HeldPrice] = []
    repeated: list[HeldPrice] = []
    for price in prices:
        last = latest.get((price.wine_id, price.terms))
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
                latest[price.wine_id, price.terms] = price
    HeldPrice.objects.bulk_create(new)
    HeldPrice.objects.bulk_update({price.pk: price for price in repeated}.values(), ["seen_at"])


def _identity(price: HeldPrice) -> tuple[str, str, str, Decimal | None]:
    amount = price.native_price if price.native_currency else price.price_usd
    return price.wine_id, price.terms, price.native_currency, amount
