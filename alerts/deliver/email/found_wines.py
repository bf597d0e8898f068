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
from alerts.deliver.same_offers import group_by_offer
from alerts.models import Alert, Notification
from alerts.report.counting import count_unnamed
from jobs.email.assembly import assemble_email
from pricing.money.amounts import format_price
from pricing.regions.formats import written_for
from pricing.text import one_line, words

WINES_SHOWN = 10


def count_wines(notifications: Sequence[Notification]) -> int:
    """Returns the number of wines in a report, by those of its notifications that are sent."""
    named = len({row.wine_id for row in notifications})
    groups = [row.wine_groups for row in notifications]
    return named + count_unnamed(groups, named=named, when_written=notifications[0].more_wines)


def compose_found_wines(notifications: Sequence[Notification]) -> EmailMultiAlternatives:
    """Returns the email, which is the same on every attempt. The best wine is first, and alerts and user are loaded."""
    with written_for(notifications[0].alert.user.format_region):
        return _compose(notifications)


def _compose(notifications: Sequence[Notification]) -> EmailMultiAlternatives:
    first, user = notifications[0], notifications[0].alert.user
    offers = _choose_offers(notifications)
    shown = [of_offer[0] for of_offer in offers]
    total = count_wines(notifications)
    alerts = {row.alert_id: row.alert for of_offer in offers for row in of_offer}.values()
    stop_all_url = unsubscribe_url(request_for(Scope.ALERTS, user))
    context = {
        "heading": labels.found_heading(total),
        "wines": [_describe_wine(row) for row in shown],
        "more": total - len({row.wine_id for row in shown}),
        "more_url": settings.SITE_URL + reverse("found-wines"),
        "rate_note": next(filter(None, map(labels.rate_note, shown)), ""),
        "alerts": [describe_alert(alert) for alert in alerts],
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


def _choose_offers(notifications: Sequence[Notification]) -> list[list[Notification]]:
    """Returns the notifications of the first offers, and of all others that the page of found wines does not list."""
    offers = group_by_offer(notifications)
    not_on_page = [of_offer for of_offer in offers[WINES_SHOWN:] if not any(row.is_found_wine for row in of_offer)]
    return offers[:WINES_SHOWN] + not_on_page


def _describe_wine(row: Notification) -> dict[str, object]:
    return {
        "wine": row.wine,
        "price": format_price(row.price, row.currency),
        "offer": labels.offer(row),
        "merchant": row.merchant_name,
        "reason": labels.reason(row),
        "history": labels.price_history(row),
        "facts": row.facts,
        "title": "" if has_same_words(row.facts.title, row.wine.display_name) else row.facts.title,
        "wine_url": labels.wine_url(row),
        "shop_url": labels.shop_url(row),
        "ask_url": labels.ask_url(row),
        "order_note": labels.order_note(row),
    }


def has_same_words(title: str, name: str) -> bool:
    """Returns whether a shop's title only repeats our name. The title's “by” stands before its producer."""
    return set(words(title)) - {"by"} == set(words(name)) - {"by"}


def describe_alert(alert: Alert) -> dict[str, str]:
    size = labels.size_note(alert.wine) if alert.wine else ""
    return {
        "title": one_line(f"{labels.title(alert)} {size}"),
        "condition": ", ".join(filter(None, (labels.condition(alert), labels.scope(alert)))),
        "url": settings.SITE_URL + reverse("alert", args=[alert.pk]),
        "stop_url": _stop_url(alert),
    }


def _stop_url(alert: Alert) -> str:
    return unsubscribe_url(request_for(Scope.ALERT, alert.user, alert))
