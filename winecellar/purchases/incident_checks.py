"""Raises alarms about purchases that need an operator, payments without an order, and paused sellers."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime, timedelta
from urllib.parse import urlencode

from django.conf import settings
from django.db.models import Count, Min, QuerySet
from django.urls import reverse

from jobs.incidents.alarms import PAGE, SCHEDULER, WARN, WORKER, Alarm, Condition, HealthCheck, Severity
from jobs.lib.plurals import count_of
from jobs.lib.time_format import span, utc
from winecellar.purchases import labels
from winecellar.purchases.models import (
    AWAITS_SHIPPING,
    GIVEN_UP,
    HAS_ENDED,
    ORDER_UNSENT,
    UNSETTLED,
    Dispute,
    LostPayment,
    Purchase,
    Seller,
)
from winecellar.purchases.payments.handler import BREAKER
from winecellar.purchases.selectors import select_orders_in_doubt, select_owed_refunds
from winecellar.purchases.state_machine import NEEDS_OPERATOR, DisputeState, PurchaseState

ALARMS = {
    "purchase-needs-person": Alarm("Purchases need a decision", PAGE, "purchases#purchase-needs-person"),
    "purchase-disputed": Alarm("A buyer disputes purchase {subject}", PAGE, "purchases#purchase-disputed"),
    "purchase-slow": Alarm(
        "Purchases are stuck: {subject}",
        WARN,
        "purchases#purchase-slow",
        symptom_of=("no-worker", "scheduler-silent", "provider-away"),
    ),
    "seller-paused": Alarm("Sales of {subject} are paused", PAGE, "purchases#seller-paused"),
    "order-unsent": Alarm("Paid orders did not reach {subject}", PAGE, "purchases#order-unsent"),
    "order-unshipped": Alarm("Paid orders are not shipped by {subject}", WARN, "purchases#order-unshipped"),
    "order-unchecked": Alarm(
        "Orders of {subject} are on hold",
        WARN,
        "purchases#order-unchecked",
        symptom_of=("no-worker", "provider-away"),
    ),
    "order-in-doubt": Alarm("Ask {subject} whether orders were shipped", WARN, "purchases#order-in-doubt"),
    "payment-without-order": Alarm("Payments have no order", PAGE, "purchases#payment-without-order"),
    "transfer-unsettled": Alarm(
        "Payments are not settled with {subject}",
        WARN,
        "purchases#transfer-unsettled",
        symptom_of=("no-worker", "scheduler-silent", "provider-away"),
    ),
}
# Purchases make no progress without these. BREAKER is the payment provider's circuit breaker.
DEPENDS_ON = frozenset({WORKER, SCHEDULER, BREAKER})
LOST_PAYMENTS = "lost payments"  # the subject of their alarm
CHECK_WITHIN = timedelta(minutes=15)  # a held order's payment is normally looked up in seconds
LISTED = 20  # references in an alarm
DISPUTES_TO_ANSWER = ("needs_response", "warning_needs_response")  # Stripe's statuses


def find_conditions(now: datetime) -> Iterator[Condition]:
    for merchant_id, reason in Seller.objects.exclude(paused_because="").values_list("merchant", "paused_because"):
        yield Condition("seller-paused", merchant_id, Severity.PAGE, reason)
    if lost := LostPayment.objects.filter(is_charged=True, resolution=""):
        summary = labels.LOST_PAYMENTS.format(orders=count_of(len(lost), "order"))
        details = "\n".join(str(payment) for payment in lost[:LISTED])
        yield Condition("payment-without-order", LOST_PAYMENTS, Severity.PAGE, summary, details=details)
    if Purchase.objects.exists():  # most sites sell nothing
        yield from _find_payment_conditions(now)
        yield from _find_merchant_conditions(now)


def _find_payment_conditions(now: datetime) -> Iterator[Condition]:
    in_progress = Purchase.objects.order_by().exclude(HAS_ENDED)
    unclear = [state.value for state in sorted(NEEDS_OPERATOR)]
    waiting_since = dict(in_progress.filter(state__in=unclear).values_list("pk", "changed_at"))
    for purchase_id, failed_at in select_owed_refunds().values_list("purchase", "at"):
        waiting_since.setdefault(purchase_id, failed_at)
    if waiting_since:
        text = labels.ONE_NEEDS_DECISION if len(waiting_since) == 1 else labels.MANY_NEED_DECISION
        summary = text.format(count=len(waiting_since), age=span(now - min(waiting_since.values())))
        yield Condition("purchase-needs-person", "purchases", Severity.PAGE, summary)
    slow = in_progress.exclude(state__in=unclear).filter(changed_at__lt=now - settings.PURCHASE_SLOW_AFTER)
    slow = slow.exclude(dispute=DisputeState.OPEN.value)  # a refund waits for the bank, which takes months
    for row in slow.values("state").annotate(count=Count("pk"), oldest=Min("changed_at")):
        purchases = count_of(row["count"], "purchase")
        summary = labels.STUCK.format(purchases=purchases, state=row["state"], age=span(now - row["oldest"]))
        yield Condition("purchase-slow", row["state"], Severity.WARN, summary, depends_on=DEPENDS_ON)
    disputes = Dispute.objects.filter(status__in=DISPUTES_TO_ANSWER, purchase__in=Purchase.objects.exclude(GIVEN_UP))
    for dispute in disputes.select_related("purchase"):
        reference, deadline = dispute.purchase.reference, dispute.respond_by and utc(dispute.respond_by)
        text = labels.DISPUTED_WITH_DEADLINE if deadline else labels.DISPUTED
        summary = text.format(reference=reference, deadline=deadline)
        yield Condition("purchase-disputed", reference, Severity.PAGE, summary)


def _find_merchant_conditions(now: datetime) -> Iterator[Condition]:
    waiting = Purchase.objects.filter(AWAITS_SHIPPING, dispute="")
    late = waiting.filter(created_at__lt=now - settings.PURCHASE_SHIP_WITHIN)
    unsettled = Purchase.objects.filter(UNSETTLED, unsettled_since__lt=now - settings.PURCHASE_SETTLE_WITHIN)
    unchecked = Purchase.objects.filter(AWAITS_SHIPPING, unchecked_since__lt=now - CHECK_WITHIN)
    yield from _by_merchant("order-unchecked", unchecked, now, depends_on=DEPENDS_ON)
    yield from _by_merchant("order-in-doubt", select_orders_in_doubt(now), now)
    yield from _by_merchant("order-unsent", waiting.filter(ORDER_UNSENT), now)
    yield from _by_merchant("order-unshipped", late, now)
    yield from _by_merchant("transfer-unsettled", unsettled, now, depends_on=DEPENDS_ON)


def _by_merchant(
    alarm: str, purchases: QuerySet[Purchase], now: datetime, depends_on: frozenset[str] = frozenset()
) -> Iterator[Condition]:
    found: dict[str, list[tuple[str, datetime]]] = {}
    rows = purchases.order_by("created_at").values_list("item__merchant", "reference", "created_at")
    for merchant_id, reference, created_at in rows:
        found.setdefault(merchant_id, []).append((reference, created_at))
    for merchant_id, orders in found.items():
        summary = labels.MERCHANT_ALARMS[alarm].format(
            orders=count_of(len(orders), "order"), age=span(now - orders[0][1])
        )
        details = "\n".join(reference for reference, _ in orders[:LISTED])
        yield Condition(alarm, merchant_id, ALARMS[alarm].severity, summary, details=details, depends_on=depends_on)


def page_url(subject: str) -> str:
    """Returns the purchases that an incident is about. Its subject is a state, a reference or a merchant."""
    if subject == LOST_PAYMENTS:
        return reverse("admin:purchases_lostpayment_changelist")
    if subject == "purchases":
        query = {"standing": "person"}
    elif subject in tuple(PurchaseState):
        query = {"standing": "open"}
    else:
        query = {"q": subject}
    return f"{reverse('admin:purchases_purchase_changelist')}?{urlencode(query)}"


HEALTH_CHECK = HealthCheck(ALARMS, find_conditions, page=page_url)
