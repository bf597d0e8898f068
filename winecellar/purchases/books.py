"""Compares the provider's status of a payment with the recorded money and disputes, for transitions.py.

The caller has locked the purchase.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from winecellar.purchases.models import Dispute, Money, Purchase
from winecellar.purchases.payments.status import DisputeStatus, Movement, PaymentStatus


def movements(purchase: Purchase, status: PaymentStatus) -> Iterator[Movement]:
    """Yields all money that has moved for a purchase, recorded or not."""
    if status.taken:
        yield Movement(Money.Kind.CHARGE.value, status.intent_id, status.taken, status.currency, status.fee)
    for refund in status.refunds:
        sent = Movement(Money.Kind.REFUND.value, refund.refund_id, refund.amount, status.currency)
        if refund.state == "made":
            yield sent
        # A purchase that stays sold has no state for a failed refund, so only its money shows that.
        elif refund.state == "failed" and (purchase.is_bought or _is_recorded(purchase, refund.refund_id)):
            yield sent
            yield replace(sent, kind=Money.Kind.RETURNED.value)
    yield from status.movements


def has_new_refund(purchase: Purchase, status: PaymentStatus) -> bool:
    return any(each.state == "made" and not _is_recorded(purchase, each.refund_id) for each in status.refunds)


def has_newly_returned_refund(purchase: Purchase, status: PaymentStatus) -> bool:
    """Returns whether a refund has failed since the last answer, as it can weeks later."""
    returned = [each for each in movements(purchase, status) if each.kind == Money.Kind.RETURNED]
    return any(not _is_recorded(purchase, each.provider_id, Money.Kind.RETURNED) for each in returned)


def _is_recorded(purchase: Purchase, refund_id: str, kind: Money.Kind = Money.Kind.REFUND) -> bool:
    return Money.objects.filter(purchase=purchase, kind=kind, provider_id=refund_id).exists()


def save_disputes(purchase: Purchase, disputes: Sequence[DisputeStatus]) -> bool:
    """Saves the disputes of one answer. Returns False, and saves nothing, if a later answer was saved already."""
    if purchase.disputes.filter(checked_at__gt=disputes[0].checked_at).exists():
        return False
    rows = [
        Dispute(
            dispute_id=each.dispute_id,
            purchase=purchase,
            status=each.status,
            respond_by=each.respond_by,
            reported_at=each.checked_at,
            checked_at=each.checked_at,
        )
        for each in disputes
    ]
    changed = ["status", "respond_by", "reported_at", "checked_at"]
    Dispute.objects.bulk_create(rows, update_conflicts=True, unique_fields=["dispute_id"], update_fields=changed)
    return True
