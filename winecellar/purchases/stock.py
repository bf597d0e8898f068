"""Keeps stock correct while purchases reduce it and merchants report their own counts.

Merchants count without our reservations, and often without our latest sales: they hear of a sale by email and subtract
it later. So a count replaces ours only if it has new information. The functions change stock items in memory; their
caller has locked them.
"""

from __future__ import annotations

from datetime import datetime

from pricing.callbacks import StockCount
from winecellar.purchases.models import StockItem
from winecellar.purchases.state_machine import StockChange


def move_bottles(item: StockItem, quantity: int, change: StockChange, *, now: datetime) -> None:
    """Applies a transition's stock change to reserved or sold bottles."""
    actual = item.actual
    if change in (StockChange.RELEASE, StockChange.SELL):
        item.reserved -= quantity
    if change in (StockChange.SELL, StockChange.TAKE):
        actual -= quantity
    if change is StockChange.RETURN:  # capped at the merchant's count, which may not include the returned bottles yet
        actual = actual + quantity if item.counted is None else max(min(actual + quantity, item.counted), actual)
    if actual != item.actual:
        item.changed_at = now
    _set(item, actual)


def sell_out(item: StockItem, *, now: datetime) -> None:
    """Notes that the merchant has no bottles. Its last count stays, so that repeating it changes nothing."""
    item.changed_at = now
    _set(item, 0)


def count_bottles(item: StockItem, count: StockCount, *, sold: int = 0) -> None:
    """Applies a merchant's count.

    A repeated number, or one from before our last sale, does not include our sales: then only its difference to the
    merchant's last count changes ours. If the count comes from one of several listings, the last count may have been
    another listing's. Then `sold` is subtracted: the bottles sold here since the merchant last changed this count.
    """
    if count.at < (item.counted_at or item.changed_at) or (count.quantity is None and item.counted is None):
        return
    quantity = count.quantity or 0  # a listing without a count does not inherit another listing's stock
    if count.since is not None:
        actual = max(quantity - sold, 0)
    elif item.counted is None or count.is_new or (quantity != item.counted and count.at >= item.changed_at):
        actual = quantity
    else:
        actual = max(item.actual + quantity - item.counted, 0)
    item.counted, item.counted_at = quantity, count.at
    _set(item, actual)


def _set(item: StockItem, actual: int) -> None:
    """Sets the stock. Reserved bottles count as on hand even if the merchant no longer has them.

    In that case the first buyers to pay get the remaining bottles, and the others get a refund.
    """
    item.on_hand = max(actual, item.reserved)
    item.missing = item.on_hand - actual
