"""The health check of purchases: alarms for operators about purchases that are stuck, unclear or disputed."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime

from django.conf import settings
from django.db.models import Count, Min
from django.urls import reverse

from jobs.incidents.alarms import PAGE, SCHEDULER, WARN, WORKER, Alarm, Condition, HealthCheck, Severity
from jobs.labels import count_of
from jobs.lib.time_format import span, utc
from winecellar.purchases.models import Dispute, Purchase
from winecellar.purchases.payments.handler import BREAKER
from winecellar.purchases.state_machine import ENDED, NEEDS_PERSON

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
# What moves a purchase on. The last one is the payment provider's circuit breaker.
DEPENDS_ON = frozenset({WORKER, SCHEDULER, BREAKER})
DISPUTES_TO_ANSWER = ("needs_response", "warning_needs_response")  # Stripe's statuses


def find_conditions(now: datetime) -> Iterator[Condition]:
    """Makes 3 queries, over purchases in progress and disputes."""
    in_progress = Purchase.objects.order_by().exclude(state__in=[state.value for state in sorted(ENDED)])
    unclear = [state.value for state in sorted(NEEDS_PERSON)]
    waiting = in_progress.filter(state__in=unclear).aggregate(count=Count("pk"), oldest=Min("changed_at"))
    if waiting["count"]:
        summary = (
            f"{_need(waiting['count'])} a decision by an operator, the oldest for {span(now - waiting['oldest'])}."
        )
        yield Condition("purchase-needs-person", "purchases", Severity.PAGE, summary)
    slow = in_progress.exclude(state__in=unclear).filter(changed_at__lt=now - settings.PURCHASE_SLOW_AFTER)
    for row in slow.values("state").annotate(count=Count("pk"), oldest=Min("changed_at")):
        summary = (
            f"{count_of(row['count'], 'purchase')} in state {row['state']}, the oldest for {span(now - row['oldest'])}."
        )
        yield Condition("purchase-slow", row["state"], Severity.WARN, summary, depends_on=DEPENDS_ON)
    for dispute in Dispute.objects.filter(status__in=DISPUTES_TO_ANSWER).select_related("purchase"):
        until = f" by {utc(dispute.respond_by)}" if dispute.respond_by else ""
        summary = f"The buyer disputes the charge for {dispute.purchase.reference}. Respond{until}."
        yield Condition("purchase-disputed", dispute.purchase.reference, Severity.PAGE, summary)


def _need(count: int) -> str:
    return "1 purchase needs" if count == 1 else f"{count:,} purchases need"


def page_url(subject: str) -> str:
    return f"{reverse('admin:purchases_purchase_changelist')}?standing=open"


HEALTH_CHECK = HealthCheck(ALARMS, find_conditions, page=page_url)
