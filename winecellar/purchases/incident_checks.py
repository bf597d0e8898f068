"""Raises alarms about purchases that are stuck, unclear or disputed."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime

from django.conf import settings
from django.db.models import Count, Min
from django.urls import reverse

from jobs.incidents.alarms import PAGE, SCHEDULER, WARN, WORKER, Alarm, Condition, HealthCheck, Severity
from jobs.lib.plurals import count_of
from jobs.lib.time_format import span, utc
from winecellar.purchases import labels
from winecellar.purchases.models import HAS_ENDED, Dispute, Purchase
from winecellar.purchases.payments.handler import BREAKER
from winecellar.purchases.state_machine import NEEDS_OPERATOR

ALARMS = {
    "purchase-needs-person": Alarm("Purchases need a decision", PAGE, "purchases#purchase-needs-person"),
    "purchase-disputed": Alarm("A buyer disputes purchase {subject}", PAGE, "purchases#purchase-disputed"),
    "purchase-slow": Alarm(
        "Purchases are stuck: {subject}",
        WARN,
        "purchases#purchase-slow",
        symptom_of=("no-worker", "scheduler-silent", "provider-away"),
    ),
}
# Purchases make no progress without these. BREAKER is the payment provider's circuit breaker.
DEPENDS_ON = frozenset({WORKER, SCHEDULER, BREAKER})
DISPUTES_TO_ANSWER = ("needs_response", "warning_needs_response")  # Stripe's statuses


def find_conditions(now: datetime) -> Iterator[Condition]:
    """Yields the alarm conditions of purchases in progress and of disputes: 3 queries."""
    in_progress = Purchase.objects.order_by().exclude(HAS_ENDED)
    unclear = [state.value for state in sorted(NEEDS_OPERATOR)]
    waiting = in_progress.filter(state__in=unclear).aggregate(count=Count("pk"), oldest=Min("changed_at"))
    if waiting["count"]:
        text = labels.ONE_NEEDS_DECISION if waiting["count"] == 1 else labels.MANY_NEED_DECISION
        summary = text.format(count=waiting["count"], age=span(now - waiting["oldest"]))
        yield Condition("purchase-needs-person", "purchases", Severity.PAGE, summary)
    slow = in_progress.exclude(state__in=unclear).filter(changed_at__lt=now - settings.PURCHASE_SLOW_AFTER)
    for row in slow.values("state").annotate(count=Count("pk"), oldest=Min("changed_at")):
        purchases = count_of(row["count"], "purchase")
        summary = labels.STUCK.format(purchases=purchases, state=row["state"], age=span(now - row["oldest"]))
        yield Condition("purchase-slow", row["state"], Severity.WARN, summary, depends_on=DEPENDS_ON)
    for dispute in Dispute.objects.filter(status__in=DISPUTES_TO_ANSWER).select_related("purchase"):
        reference, deadline = dispute.purchase.reference, dispute.respond_by and utc(dispute.respond_by)
        text = labels.DISPUTED_WITH_DEADLINE if deadline else labels.DISPUTED
        summary = text.format(reference=reference, deadline=deadline)
        yield Condition("purchase-disputed", reference, Severity.PAGE, summary)


def page_url(subject: str) -> str:
    return f"{reverse('admin:purchases_purchase_changelist')}?standing=open"


HEALTH_CHECK = HealthCheck(ALARMS, find_conditions, page=page_url)
