"""Holds open orders after a restore until we know what became of them, for `restore` and `check_orders`.

The provider knows what happened to the money. Only the replaced database knows whether an order was shipped; without
it, the order stays in doubt until the merchant, the buyer or an operator says so.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import Decimal
from functools import partial

from django.db import transaction
from django.db.models import Max, Q, Sum

from jobs.outbox import publish
from winecellar.purchases import labels
from winecellar.purchases.events import CHECK_PAYMENT
from winecellar.purchases.models import AWAITS_SHIPPING, GIVEN_UP, HAS_ENDED, Entry, Money, Purchase
from winecellar.purchases.payments.status import ListedPayment
from winecellar.purchases.selectors import state_for_buyer
from winecellar.purchases.state_machine import RESERVES, Event, PurchaseState
from winecellar.purchases.transitions import StepResult, apply, lock_purchases, purchase_command

RECENT = timedelta(days=180)  # how long after a purchase we expect its refunds and disputes
# States that a paid order reaches only by a cancellation or a refund, besides those of Purchase.is_canceled.
LEFT_TO_OPERATOR = (PurchaseState.REFUND_UNCLEAR, PurchaseState.RESOLVED)


@dataclass(frozen=True, slots=True)
class KnownOrder:
    """A purchase as one database has it. `status` describes it for operators, as in “shipped, disputed”."""

    payment: ListedPayment
    status: str
    shipped_at: datetime | None
    tracking: str
    # For an unshipped copy of it in an older backup:
    doubt: str
    cancel_requested_at: datetime | None


def read_orders() -> dict[str, KnownOrder]:
    """Returns all purchases by reference, the oldest first."""
    purchases = Purchase.objects.order_by("pk").annotate(
        refunds=Sum("money__amount", filter=Q(money__kind=Money.Kind.REFUND), default=0),
        returned=Sum("money__amount", filter=Q(money__kind=Money.Kind.RETURNED), default=0),
    )
    return {each.reference: _to_known(each, each.refunds - each.returned) for each in purchases.iterator()}


def _to_known(purchase: Purchase, refunded: Decimal) -> KnownOrder:
    is_undone = purchase.is_canceled or purchase.state in LEFT_TO_OPERATOR
    payment = ListedPayment(
        reference=purchase.reference,
        intent_id=purchase.intent_id,
        customer_id=purchase.customer_id,
        description=purchase.description,
        amount=purchase.amount,
        currency=purchase.currency,
        is_charged=purchase.state not in (PurchaseState.RELEASED, PurchaseState.REFUNDED),
    )
    return KnownOrder(
        payment=payment,
        status=_describe(purchase, refunded),
        shipped_at=purchase.shipped_at or purchase.arrived_at,
        tracking=purchase.tracking,
        doubt=Purchase.Doubt.CANCELED if is_undone else purchase.doubt,
        cancel_requested_at=None if is_undone else purchase.cancel_requested_at,
    )


def _describe(purchase: Purchase, refunded: Decimal) -> str:
    parts = [labels.STATES[state_for_buyer(purchase)].lower()]
    if purchase.is_shipped:
        parts.append("delivered" if purchase.arrived_at else "shipped")
    if purchase.is_bought and refunded:
        parts.append(f"{purchase.currency} {refunded} refunded")
    if purchase.dispute:
        parts.append(f"dispute {purchase.dispute}")
    return ", ".join(parts)


def hold_open_orders(*, later: Mapping[str, KnownOrder], now: datetime) -> int:
    """Holds the orders that are unpaid or unshipped, and has them and other recent ones looked up at the provider.

    `later`: what the replaced database knew, by reference. Returns the number of held orders.
    """
    with transaction.atomic():
        purchases = lock_purchases(Purchase.objects.filter(~HAS_ENDED | AWAITS_SHIPPING))
        for purchase in purchases:
            _hold(purchase, later.get(purchase.reference), now)
        # The buyer may have given up long ago, so no card is charged now. A charge that was made still counts.
        unpaid = [purchase for purchase in purchases if purchase.state in RESERVES]
        apply([StepResult(purchase.pk, Event.RESERVATION_EXPIRED) for purchase in unpaid], now=now)
        ids = {purchase.pk for purchase in purchases} | _find_recent_sales()
        publish([purchase_command(pk, CHECK_PAYMENT) for pk in sorted(ids)])
    return len(purchases)


def _hold(purchase: Purchase, later: KnownOrder | None, now: datetime) -> None:
    log = partial(Entry.objects.create, purchase=purchase, state=purchase.state)
    purchase.unchecked_since = now
    if later:
        purchase.doubt, purchase.cancel_requested_at = later.doubt, later.cancel_requested_at
    elif not purchase.doubt and not purchase.cancel_requested_at:  # either one has the merchant asked already
        purchase.doubt = Purchase.Doubt.SHIPPED
    if later and later.shipped_at and not purchase.is_shipped:
        purchase.shipped_at, purchase.tracking = later.shipped_at, later.tracking
        log(kind=Entry.Kind.SHIPPED, detail=later.tracking, at=later.shipped_at)
    purchase.save(update_fields=["unchecked_since", "doubt", "cancel_requested_at", "shipped_at", "tracking"])
    log(kind=Entry.Kind.HELD, at=now)


def _find_recent_sales() -> set[int]:
    """Returns the purchases whose webhooks the replaced database may have received."""
    charged = Purchase.objects.exclude(intent_id="").exclude(state=PurchaseState.RELEASED.value).exclude(GIVEN_UP)
    latest = charged.aggregate(latest=Max("created_at"))["latest"]
    return set(charged.filter(created_at__gt=latest - RECENT).values_list("pk", flat=True)) if latest else set()
