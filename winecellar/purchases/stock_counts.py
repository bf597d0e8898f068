"""Sets a merchant's stock as an operator enters it or as the feed counts it, and moves it to a corrected wine."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import asdict
from datetime import datetime
from decimal import Decimal

from django.core.exceptions import ValidationError
from django.db import transaction

from jobs.lib.database import pipelined, run
from jobs.messages import dumps
from pricing.callbacks import StockCount
from pricing.constants import CURRENCIES, TAX_INCLUDED, TAX_UNKNOWN
from pricing.models import AnyOffer, Merchant, Wine
from pricing.offers.services import UnknownWineError, record_observations
from pricing.price_rules import PriceObservation
from pricing.terms import PLAIN
from winecellar.purchases import labels
from winecellar.purchases.models import Entry, Seller, StockItem
from winecellar.purchases.selectors import get_item
from winecellar.purchases.state_machine import SOLD
from winecellar.purchases.stock import count_bottles
from winecellar.purchases.transitions import read_rows, to_records


def set_stock(
    *, merchant: Merchant, wine: Wine, on_hand: int | None, price: Decimal, currency: str, now: datetime
) -> StockItem:
    """Sets a merchant's stock of a wine, and the price of its offer, which includes tax.

    Without `on_hand`, an item keeps its count. Raises ValidationError, also for fewer bottles than are reserved.
    """
    with transaction.atomic():
        _record_price(merchant, wine, price, currency, now)
        existing = StockItem.objects.select_for_update(no_key=True).filter(merchant=merchant, wine=wine).first()
        item = existing or StockItem(merchant=merchant, wine=wine)
        item.price, item.currency = price, currency
        if on_hand is not None:
            item.on_hand, item.changed_at = on_hand, now
            item.missing, item.counted, item.counted_at = 0, None, None
        item.full_clean()
        # Does not write `reserved`.
        changed = ["on_hand", "price", "currency", "changed_at", "missing", "counted", "counted_at"]
        item.save(update_fields=changed if existing else None)
    return item


def _record_price(merchant: Merchant, wine: Wine, price: Decimal, currency: str, now: datetime) -> None:
    if price <= 0 or currency not in CURRENCIES:
        return  # full_clean reports the error
    adds_tax = Seller.objects.filter(merchant=merchant, tax_percent__gt=0).exists()
    if adds_tax and _is_offered_at(merchant, wine, price, currency):
        return  # its own price may be without tax
    tax = TAX_INCLUDED if adds_tax else TAX_UNKNOWN
    observation = PriceObservation.of(wine.pk, price, currency, now, tax=tax)
    try:
        record_observations(merchant=merchant, observations=[observation], attributes={}, now=now, trusted=True)
    except UnknownWineError as error:
        raise ValidationError({"wine": labels.WINE_NOT_LISTED}) from error


def _is_offered_at(merchant: Merchant, wine: Wine, price: Decimal, currency: str) -> bool:
    """Returns whether buyers pay this price already, with tax."""
    item = StockItem.objects.filter(merchant=merchant, wine=wine).first()
    offer = AnyOffer.objects.filter(merchant=merchant, wine=wine, terms=PLAIN, withdrawn_at=None)
    if item is None or not offer.exists():
        return False
    present = get_item(item.pk)
    return (present.price, present.currency) == (price, currency)


# A wine that comes with a number of bottles is for sale here from then on.
ADD_COUNTED = """
INSERT INTO purchases_stockitem (merchant_id, wine_id, on_hand, price, currency, changed_at)
SELECT seller.merchant_id, new.wine_id, 0, new.price, new.currency, new.at
FROM jsonb_to_recordset(%(counts)s::jsonb)
    AS new (wine_id text, quantity bigint, price numeric, currency text, at timestamptz)
JOIN purchases_seller seller ON seller.merchant_id = %(merchant)s AND seller.stock_from_feed
WHERE new.quantity > 0 ORDER BY new.wine_id
ON CONFLICT (merchant_id, wine_id) DO NOTHING
"""
LOCK_COUNTED = f"""
SELECT {", ".join(str(field.column) for field in StockItem._meta.concrete_fields)} FROM purchases_stockitem item
WHERE merchant_id = %(merchant)s AND wine_id = ANY(%(wines)s)
    AND EXISTS (SELECT FROM purchases_seller seller WHERE seller.merchant_id = item.merchant_id AND stock_from_feed)
ORDER BY id FOR NO KEY UPDATE
"""  # noqa: S608  # the columns are the model's
SAVE_COUNTED = """
UPDATE purchases_stockitem item
SET on_hand = new.on_hand, missing = new.missing, counted = new.counted, counted_at = new.counted_at
FROM jsonb_to_recordset(%s::jsonb)
    AS new (id bigint, on_hand bigint, missing bigint, counted bigint, counted_at timestamptz)
WHERE item.id = new.id
"""


# Counts paid purchases, whose merchant is emailed at the time of their last change, and those refunded after shipping.
SOLD_SINCE = f"""
SELECT new.id, sum(purchase.quantity)
FROM jsonb_to_recordset(%s::jsonb) AS new (id bigint, since timestamptz)
JOIN purchases_purchase purchase ON purchase.item_id = new.id AND purchase.changed_at >= new.since
WHERE purchase.state IN ({", ".join(f"'{state.value}'" for state in sorted(SOLD))})
    OR purchase.created_at >= new.since AND coalesce(purchase.shipped_at, purchase.arrived_at) IS NOT NULL
GROUP BY new.id
"""  # noqa: S608  # constants
# The items of which the merchant could not deliver an order since then.
SOLD_OUT_SINCE = f"""
SELECT new.id FROM jsonb_to_recordset(%s::jsonb) AS new (id bigint, since timestamptz)
JOIN purchases_purchase purchase ON purchase.item_id = new.id AND purchase.changed_at >= new.since
JOIN purchases_entry entry ON entry.purchase_id = purchase.id AND entry.at >= new.since
WHERE entry.kind = '{Entry.Kind.UNDELIVERABLE}'
"""  # noqa: S608  # constants


def count_stock(*, merchant_id: str, counts: Mapping[str, StockCount]) -> None:
    """Applies a merchant's numbers of bottles, by wine, if the merchant sells here.

    Call it in the transaction that records the prices, which has locked the wines.
    """
    rows = [asdict(count) for count in counts.values()]
    with pipelined():
        run(ADD_COUNTED, {"merchant": merchant_id, "counts": dumps(rows)}, keep_plan=False)
        locked = run(LOCK_COUNTED, {"merchant": merchant_id, "wines": list(counts)}, keep_plan=False)
        items = read_rows(StockItem, locked)
        if not items:
            return
        sold = _sold_since({item: counts[item.wine_id] for item in items})
        for item in items:
            count_bottles(item, counts[item.wine_id], sold=sold.get(item.pk, 0))
        saved = to_records(items, ("id", "on_hand", "missing", "counted", "counted_at"))
        run(SAVE_COUNTED, [dumps(saved)], keep_plan=False)


def _sold_since(counts: Mapping[StockItem, StockCount]) -> dict[int, int]:
    """Returns how many bottles have gone since the counts' `since`, by stock item: all, if an order was undeliverable.

    The caller has locked the items. No query without sales.
    """
    outdated = {item.pk: count for item, count in counts.items() if count.since and count.since < item.changed_at}
    if not outdated:
        return {}
    rows = dumps([{"id": pk, "since": count.since} for pk, count in outdated.items()])
    sold = dict(run(SOLD_SINCE, [rows], keep_plan=False).fetchall())
    for (pk,) in run(SOLD_OUT_SINCE, [rows], keep_plan=False).fetchall():
        sold[pk] = outdated[pk].quantity or 0
    return sold


def move_stock(
    *, source_id: str, target_id: str, ids: Collection[int] | None, merchant_ids: Collection[str]
) -> list[int]:
    """Moves a wine's stock with these IDs or merchants, or all of it, to another wine.

    Returns the IDs of the moved items. A merchant who has stock of both wines keeps both items where they are.
    """
    rows = StockItem.objects.filter(wine__in=[source_id, target_id]).select_for_update(no_key=True)
    items = list(rows.order_by("pk"))
    has_both = {item.merchant_id for item in items if item.wine_id == target_id}
    moved = [
        item.pk
        for item in items
        if item.merchant_id not in has_both and (ids is None or item.pk in ids or item.merchant_id in merchant_ids)
    ]
    StockItem.objects.filter(pk__in=moved).update(wine=target_id)
    return moved
