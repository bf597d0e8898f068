"""Handles the purchases of a buyer who erases their account.

Nobody is charged for bottles that cannot reach them. Unpaid purchases are cancelled in the transaction that erases the
account. Paid ones keep the buyer's addresses until they have ended, so that the merchant gets them. Ended ones name
neither the buyer, their card nor the parcel, and the payment provider deletes the customer.
"""

from __future__ import annotations

from datetime import datetime

from django.db.models import Q, QuerySet
from django.utils import timezone

from winecellar.purchases.models import HAS_ENDED, Card, Entry, Purchase
from winecellar.purchases.payments.cards import request_deletion
from winecellar.purchases.state_machine import Event, PurchaseState
from winecellar.purchases.transitions import StepResult, apply, lock_purchases

# Not known to be paid. Purchases in other states are paid, are already being undone, or have ended.
UNPAID = (PurchaseState.CHARGING, PurchaseState.ASKING, PurchaseState.LAPSED, PurchaseState.CHARGE_UNCLEAR)
WITHOUT_BUYER = {"buyer_email": "", "ship_to": "", "tracking": "", "customer_id": "", "method_id": "", "card_label": ""}
BATCH = 1_000


def detach_buyer(*, user_id: int, email: str) -> None:
    """Cancels a user's unpaid purchases and removes their data from ended ones.

    Call it in the transaction that erases the user, before the user is locked, and again afterwards. It locks the
    purchases and their stock. Buying locks stock first and then, through the foreign key, the user, so another order
    could deadlock.
    """
    now = timezone.now()
    purchases = Purchase.objects.filter(buyer_id=user_id)
    unpaid = [purchase.pk for purchase in lock_purchases(purchases) if purchase.state in UNPAID]
    detail = "The buyer erased their account."
    apply([StepResult(pk, Event.COMPENSATE, detail=detail) for pk in unpaid], now=now)
    _remove_buyer(purchases.filter(HAS_ENDED))
    purchases.exclude(HAS_ENDED).update(buyer_email=email)
    for card in Card.objects.filter(user_id=user_id):
        request_deletion(customer_id=card.customer_id, now=now)
        card.delete()


def forget_buyers(*, now: datetime) -> None:
    """Removes the buyer's data from a batch of purchases that ended after their buyer erased their account."""
    ended = Purchase.objects.filter(HAS_ENDED, buyer__isnull=True)
    for column in ("customer_id", "ship_to", "tracking"):  # one index each
        purchases = lock_purchases(ended.exclude(**{column: ""}), limit=BATCH, skip=True)
        for customer_id in sorted({purchase.customer_id for purchase in purchases} - {""}):
            request_deletion(customer_id=customer_id, now=now)
        _remove_buyer(Purchase.objects.filter(pk__in=[purchase.pk for purchase in purchases]))


def _remove_buyer(purchases: QuerySet[Purchase]) -> None:
    with_tracking = Entry.objects.filter(purchase__in=purchases, kind__in=[Entry.Kind.SHIPPED, Entry.Kind.TRACKING])
    with_tracking.exclude(detail="").update(detail="")
    # An order that had an address can still be cancelled until it is shipped.
    purchases.update(is_address_erased=Q(is_address_erased=True) | ~Q(ship_to=""), **WITHOUT_BUYER)
