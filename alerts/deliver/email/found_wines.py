"""Writes the email about the wines that a person's alerts have found."""

from __future__ import annotations

from collections.abc import Sequence

from django.conf import settings
from django.core.mail import EmailMultiAlternatives
from django.template.loader import render_to_string
from django.urls import reverse

from alerts import labels
from alerts.deliver.email.compose import message_id
from alerts.deliver.email.unsubscribe import Scope, request_for, unsubscribe_url
from alerts.models import Alert, Notification
from jobs.email.assembly import assemble_email
from pricing.money.amounts import format_price
from pricing.regions.formats import written_for

WINES_SHOWN = 10


def compose_found_wines(notifications: Sequence[Notification]) -> EmailMultiAlternatives:
    """Returns the email, which is the same on every attempt. The best wine is first, and alerts and user are loaded."""
    with written_for(notifications[0].alert.user.format_region):
        return _compose(notifications)


def _compose(notifications: Sequence[Notification]) -> EmailMultiAlternatives:
    first, user = notifications[0], notifications[0].alert.user
    by_wine: dict[str, Notification] = {}
    for row in notifications:
        by_wine.setdefault(row.wine_id, row)
    shown = list(by_wine.values())[:WINES_SHOWN]
    total = len(by_wine) + first.more_wines
    alerts = {row.alert_id: row.alert for row in shown}.values()
    stop_all_url = unsubscribe_url(request_for(Scope.ALERTS, user))
    context = {
        "heading": labels.found_heading(total),
        "wines": [_describe_wine(row) for row in shown],
        "more": total - len(shown),
        "more_url": settings.SITE_URL + reverse("found-wines"),
        "rate_note": next(filter(None, map(labels.rate_note, shown)), ""),
        "alerts": [_describe_alert(alert) for alert in alerts],
        "stop_all_url": stop_all_url,
    }
    is_of_one_alert = len({row.alert_id for row in notifications}) == 1
    return assemble_email(
        message_id=message_id(first),
        to=[user.email],
        subject=labels.alert_subject(first, more_wines=total - 1),
        text=render_to_string("alerts/email/found_wines.txt", context),
        html=render_to_string("alerts/email/found_wines.html", context),
        unsubscribe_url=_stop_url(first.alert) if is_of_one_alert else stop_all_url,
        headers={"X-Winecellar-Event-ID": first.event_id, "X-Winecellar-Alert-ID": str(first.alert_id)},
    )


def _describe_wine(row: Notification) -> dict[str, object]:
    return {
        "wine": row.wine,
        "price": format_price(row.price, row.currency),
        "offer": labels.offer(row),
        "merchant": row.merchant_name,
        "reason": labels.reason(row),
        "facts": row.facts,
        "wine_url": labels.wine_url(row),
        "shop_url": labels.shop_url(row),
    }


def _describe_alert(alert: Alert) -> dict[str, str]:
    return {
        "title": labels.title(alert),
        "condition": labels.condition(alert),
        "url": settings.SITE_URL + reverse("alert", args=[alert.pk]),
        "stop_url": _stop_url(alert),
    }


def _stop_url(alert: Alert) -> str:
    return unsubscribe_url(request_for(Scope.ALERT, alert.user, alert))
