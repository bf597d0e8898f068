"""Writes the email about one wine."""

from __future__ import annotations

from collections.abc import Sequence

from django.core.mail import EmailMultiAlternatives
from django.template.loader import render_to_string

from alerts import labels
from alerts.deliver.email.unsubscribe import Scope, request_for, unsubscribe_url
from alerts.deliver.same_offers import group_by_offer
from alerts.models import Notification
from jobs.email.assembly import assemble_email
from jobs.email.message_ids import stable_message_id
from pricing.money.amounts import format_money, format_original
from pricing.pictures.selectors import BottlePicture, email_picture_url
from pricing.regions.formats import written_for


def message_id(notification: Notification) -> str:
    """Returns the same Message-ID for every attempt to send the email."""
    return stable_message_id(f"alert-{notification.alert_id}.{notification.event_id}")


def compose(
    notification: Notification, *others: Notification, picture: BottlePicture | None = None
) -> EmailMultiAlternatives:
    """Returns the email. The alert, its wine and its user must be loaded.

    `others` are about other alerts of the same person that this wine has met. By now, those for one merchant may have
    another price. The email is the same on every attempt, since providers compare emails with the same key: nothing in
    it depends on the time of sending.
    """
    with written_for(notification.alert.user.format_region):
        return _compose(notification, others, picture)


def _compose(
    notification: Notification, others: Sequence[Notification], picture: BottlePicture | None
) -> EmailMultiAlternatives:
    alert = notification.alert
    stop_url = unsubscribe_url(request_for(Scope.ALERT, alert.user, alert))
    of_this_offer, *of_other_offers = group_by_offer([notification, *others])
    context = {
        "wine": notification.wine,
        "merchant": notification.merchant_name,
        "new_price": format_money(notification.price, notification.currency),
        "original": format_original(notification.price),
        "terms": notification.facts.terms_label,
        "last_seen_on": notification.facts.last_seen_on,
        "rows": labels.offer_rows(notification),
        "rate_note": labels.rate_note(notification),
        "headline": labels.headline(notification),
        "reason": labels.reason(notification),
        "why_emailed": labels.why_emailed(alert),
        "notify_again": labels.notify_again(alert),
        "shop_url": labels.shop_url(notification),
        "enquiry": notification.facts.enquiry,
        "picture_url": email_picture_url(notification.wine, picture),
        "wine_url": labels.wine_url(notification),
        "alert_url": labels.alert_url(notification),
        "same_offer": [
            {"text": labels.reason_of_other(other), "alert_url": labels.alert_url(other)} for other in of_this_offer[1:]
        ],
        "other_offers": [
            {"text": labels.offer(other), "alert_url": labels.alert_url(other)} for other, *_ in of_other_offers
        ],
        "stop_url": stop_url,
        "stop_all_url": unsubscribe_url(request_for(Scope.ALERTS, alert.user)),
    }
    return assemble_email(
        message_id=message_id(notification),
        to=[alert.user.email],
        subject=labels.alert_subject(notification),
        text=render_to_string("alerts/email/alert.txt", context),
        html=render_to_string("alerts/email/alert.html", context),
        unsubscribe_url=stop_url,
        headers={"X-Winecellar-Event-ID": notification.event_id, "X-Winecellar-Alert-ID": str(notification.alert_id)},
    )
