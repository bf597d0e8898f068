"""Sends the emails about alerts (the notification-delivery subscription).

Just before the first attempt, an email is checked again: whether it is still wanted, and what the wine costs now
(matching/price_check.py). An attempt is written down before it begins. While its outcome is not known, because the
answer was lost or the worker died, each further attempt sends the same email with the same Message-ID, so that a
provider or mailbox that knows it shows one email.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from django.conf import settings
from django.core.mail import EmailMultiAlternatives
from django.db.models import F, QuerySet
from django.template.loader import render_to_string
from django.utils import timezone

from alerts import labels
from alerts.email import suppressions
from alerts.email.eligibility import gets_alert_emails, gets_summaries, is_still_wanted, with_owner
from alerts.email.unsubscribe import Scope, UnsubscribeRequest, unsubscribe_headers, unsubscribe_url
from alerts.matching.price_check import check_prices, withdraw_turned_off
from alerts.models import Digest, Notification, Suppression
from jobs.email.transport import REFUSED, SENT, stable_message_id
from jobs.errors import PermanentError, TransientError
from jobs.lib.database import fetch_tuples
from jobs.messages import Message
from pricing.currencies.amounts import format_money
from pricing.pictures.selectors import BottlePicture, email_picture_url, find_pictures

State = Notification.State


def prepare(messages: Sequence[Message]) -> list[EmailMultiAlternatives | None]:
    """Returns the email for each command, or None if it is no longer wanted, no longer true, or already sent."""
    now = timezone.now()
    commands = [notification_ids(message) for message in messages]
    ids = [pk for command in commands for pk in command]
    wanted = Notification.objects.filter(
        is_still_wanted(now), gets_alert_emails("alert__user"), ~gets_summaries("alert__user"), pk__in=ids
    )
    rows = _load(wanted)
    unsent = check_prices([row for row in rows.values() if not row.open_attempts], by_email=True, now=now)
    rows = {pk: row for pk, row in rows.items() if pk not in unsent}
    repeated = {
        pk for command in commands for pk in command if any(rows[o].open_attempts for o in command if o in rows)
    }
    if repeated - rows.keys():  # an alert was turned off, but the email stays the same while another one needs it
        rows |= _load(Notification.objects.filter(pk__in=repeated - rows.keys(), open_attempts__gt=0))
    begin_attempts(rows.values())
    emails = [[rows[pk] for pk in command if pk in rows] for command in commands]
    pictures = find_pictures({row.alert.wine_id for row in rows.values()}) if rows else {}
    return [
        compose(*notifications, picture=pictures.get(notifications[0].alert.wine_id)) if notifications else None
        for notifications in emails
    ]


def _load(rows: QuerySet[Notification]) -> dict[int, Notification]:
    queued = rows.filter(state=State.QUEUED).select_related("alert__wine")
    return {row.pk: row for row in with_owner(queued, "alert__user")}


def on_failure(message: Message) -> None:
    """Ends an attempt that certainly sent nothing, so that the next one checks the price again."""
    end_attempts(Notification.objects.filter(pk__in=notification_ids(message)))


def record(results: Sequence[tuple[Message, str | None]]) -> None:
    """Saves which notifications were sent, refused, left for a summary, or no longer wanted."""
    unsent = [pk for message, result in results if result is None for pk in notification_ids(message)]
    if unsent:
        now = timezone.now()
        withdraw_turned_off(unsent, now=now)
        queued = Notification.objects.filter(pk__in=unsent, state=State.QUEUED)
        collected = queued.filter(is_still_wanted(now), gets_alert_emails("alert__user"), gets_summaries("alert__user"))
        ids = list(collected.values_list("pk", flat=True))
        Notification.objects.filter(pk__in=ids).update(state=State.COLLECTED, settled_at=now)
    settle(Notification, "alert__user__email", [(notification_ids(message), result) for message, result in results])


def settle(
    model: type[Notification | Digest], email_path: str, results: Iterable[tuple[Sequence[int], str | None]]
) -> None:
    """Saves the results of emails, by the ids of their rows. Suppresses addresses that the provider refused."""
    now = timezone.now()
    results = list(results)
    for result, state in {SENT: "sent", REFUSED: "refused", None: "unwanted"}.items():
        ids = [pk for pks, each in results if each == result for pk in pks]
        if not ids:
            continue
        queued = model._default_manager.filter(pk__in=ids, state="queued")
        if result is REFUSED:
            for address in set(queued.values_list(email_path, flat=True)):
                suppressions.suppress(address=address, why=Suppression.Reason.BOUNCED, at=now)
        queued.update(state=state, settled_at=now)


def notification_ids(message: Message) -> list[int]:
    """Returns the notifications that one email is about: those of one person's alerts that the same event met.

    Raises PermanentError for an invalid command.
    """
    also = message.body.get("also", [])
    if not isinstance(also, list) or not all(isinstance(pk, int) for pk in also):
        raise PermanentError("also must be a list of numbers")
    return [message.number("notification_id"), *also]


# --- The email --------------------------------------------------------------------------------------------------


def message_id(notification: Notification) -> str:
    """Returns the same Message-ID for every attempt to send the email."""
    return stable_message_id(f"alert-{notification.alert_id}.{notification.event_id}")


def compose(
    notification: Notification, *others: Notification, picture: BottlePicture | None = None
) -> EmailMultiAlternatives:
    """Returns the email. The alert, its wine and its user must be loaded.

    `others` are about other alerts of the same person that the same event met. By now, those for one merchant may have
    another price. The email is the same on every attempt, since providers compare emails with the same key: nothing in
    it depends on the time of sending.
    """
    alert, currency, old_price = notification.alert, notification.currency, notification.old_price
    this_alert = UnsubscribeRequest(Scope.ALERT, alert.user_id, alert.pk)
    same = [other for other in others if _same_offer(other, notification)]
    context = {
        "wine": alert.wine,
        "merchant": notification.merchant_name,
        "new_price": format_money(notification.new_price, currency),
        "old_price": None if old_price is None else format_money(old_price, currency),
        "change": labels.price_change(old_price, notification.new_price),
        "target": None if notification.target is None else format_money(notification.target, currency),
        "headline": labels.headline(notification),
        "reason": labels.reason(notification),
        "why_emailed": labels.why_emailed(alert),
        "notify_again": labels.notify_again(alert),
        "occurred_at": labels.email_time(notification.occurred_at, alert.user.time_zone),
        "shop_url": labels.shop_url(notification),
        "picture_url": email_picture_url(alert.wine, picture),
        "wine_url": labels.wine_url(notification),
        "alert_url": labels.alert_url(notification),
        "same_offer": [{"text": labels.reason(other), "alert_url": labels.alert_url(other)} for other in same],
        "other_offers": [
            {"text": labels.offer(other), "alert_url": labels.alert_url(other)} for other in others if other not in same
        ],
        "stop_url": unsubscribe_url(this_alert),
        "stop_all_url": unsubscribe_url(UnsubscribeRequest(Scope.ALERTS, alert.user_id)),
    }
    email = EmailMultiAlternatives(
        subject=labels.alert_subject(notification),
        body=render_to_string("alerts/email/alert.txt", context),
        from_email=settings.MAIL_FROM,
        to=[alert.user.email],
        headers={
            "Message-ID": message_id(notification),
            "X-Winecellar-Event-ID": notification.event_id,
            "X-Winecellar-Alert-ID": str(notification.alert_id),
            "Auto-Submitted": "auto-generated",
            **unsubscribe_headers(this_alert),
        },
    )
    email.attach_alternative(render_to_string("alerts/email/alert.html", context), "text/html")
    return email


def _same_offer(one: Notification, other: Notification) -> bool:
    """Returns whether both are about the same offer, perhaps in different currencies."""
    return (one.merchant_name, one.occurred_at) == (other.merchant_name, other.occurred_at)


# --- Attempts whose outcome is not known ------------------------------------------------------------------------

# For everything that is sent: emails, summaries, and notifications on other channels. An attempt is counted on its row
# before it begins. Success settles the row, and a certain failure takes the attempt back. So while the count is above
# 0, an attempt may have succeeded: its answer was lost, or its worker died.
BEGIN = """
UPDATE {table} row SET open_attempts = row.open_attempts + 1
FROM unnest(%s::bigint[], %s::int[], %s::text[]) AS seen (id, open_attempts, state)
WHERE row.id = seen.id AND row.open_attempts = seen.open_attempts AND row.state = seen.state
RETURNING row.id
"""


def begin_attempts(rows: Iterable[Any]) -> None:
    """Counts an attempt for each of these rows of a table.

    Raises TransientError if one has changed since it was read: another worker, whose lease has expired, is sending it.
    """
    rows = list(rows)
    if not rows:
        return
    columns = [[row.pk for row in rows], [row.open_attempts for row in rows], [row.state for row in rows]]
    begun = fetch_tuples(BEGIN.format(table=rows[0]._meta.db_table), columns)
    if len(begun) < len(rows):
        raise TransientError("Another worker is sending this at the same time.")


def end_attempts(rows: QuerySet[Any]) -> None:
    """Removes an attempt from the open count once it is known to have had no effect."""
    rows.filter(open_attempts__gt=0).update(open_attempts=F("open_attempts") - 1)
