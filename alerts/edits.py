"""Adapts an edited alert's notifications and memory to what it asks for now. services.py has locked the alert.

An outdated notification is neither sent nor repeated in a summary. An alert that *starts anew* also forgets what it has
reported, so its check finds all that meets it now.
"""

from __future__ import annotations

import time
from collections.abc import Collection, Mapping
from decimal import Decimal

from django.db import OperationalError, transaction
from django.db.models import Exists, OuterRef, Q, QuerySet

from alerts.constants import WINES_PER_ALERT
from alerts.cover.searches import list_covered
from alerts.cover.wines import wines_of
from alerts.models import Alert, AlertMatch, ChannelDelivery, Decision, Notification, ReportDraft, was_met
from jobs.lib.database import is_locked, run
from pricing.currencies.display_currency import latest_converter
from pricing.models import Wine
from pricing.money.conversion import CurrencyAmount

WAITS_FOR_EMAIL = Q(state__in=[Notification.State.QUEUED, Notification.State.COLLECTED])
LOCK_TRIES = 40
LOCK_PAUSE_SECONDS = 0.05
# Django would load each row first, and a search may have a hundred thousand. The notification of an alert for one
# bottle stays, so that its history says that it was not sent.
DELETE_WAITING = """
DELETE FROM alerts_notification
WHERE alert_id = %s AND report_after IS NOT NULL AND is_found_wine
  AND coalesce(vintage_id, '') <> ALL(%s::text[])
"""


def start_anew(alert: Alert, *, kept_ids: Collection[str] = ()) -> None:
    """Outdates the alert's notifications and deletes its matches, except those about the wines with `kept_ids`."""
    run(DELETE_WAITING, [alert.pk, list(kept_ids)], keep_plan=False)
    current = Notification.objects.filter(alert=alert, is_outdated=False)
    _update(current.exclude(vintage__in=kept_ids), is_outdated=True)
    AlertMatch.objects.filter(alert=alert).exclude(wine__in=kept_ids).delete()


def convert_amount(amount: Decimal | None, alert: Alert, currency: str) -> Decimal | None:
    """Converts an amount of an alert to the currency that it is about to get, at the latest rate."""
    if amount is None:
        return None
    return Decimal(latest_converter().convert(CurrencyAmount(amount, alert.currency), currency))


def keep_currency_of_history(alerts: Collection[Alert]) -> None:
    """Writes the present currency into the decisions of alerts that are about to get another."""
    for currency in {alert.currency for alert in alerts}:
        of_currency = [alert for alert in alerts if alert.currency == currency]
        Decision.objects.filter(alert__in=of_currency, currency="").update(currency=currency)


def _select_unsent(alert: Alert) -> QuerySet[Notification]:
    """Selects the alert's notifications that wait for their email, summary, push or webhook."""
    queued = ChannelDelivery.objects.filter(notification=OuterRef("pk"), state=ChannelDelivery.State.QUEUED)
    return Notification.objects.filter(WAITS_FOR_EMAIL | Exists(queued), alert=alert, is_outdated=False)


def find_kept_wines(before: Alert, after: Alert) -> set[str]:
    """Returns the wines whose unsent news survives a change of a search's words or filters.

    With a price, the check finds each wine again. Without one, it would miss a drop before a wine's last change.
    """
    has_same_offers = before.shopper("") == after.shopper("") and before.saved_search.low == after.saved_search.low
    unsent = _select_unsent(before)
    if after.target is not None or not has_same_offers or _may_lack_wines(before, unsent):
        return set()
    unsent_ids = set(unsent.values_list("vintage", flat=True))
    if not unsent_ids:
        return set()
    return unsent_ids.intersection(list_covered(after.saved_search, limit=None))


def must_start_anew(before: Alert, after: Alert) -> bool:
    """Returns whether an alert's unsent news cannot follow a change of its vintages or similar wines."""
    for_email = Notification.objects.filter(WAITS_FOR_EMAIL, alert=before, is_outdated=False)
    return bool(_find_dropped_wines(before, after)) and _may_lack_wines(before, for_email)


def move_memory_to_match(alert: Alert) -> None:
    """Lets a match remember the wine of an alert for one bottle, which is gaining its first further wine."""
    notifications = Notification.objects.filter(alert=alert, is_outdated=False)
    price, currency = alert.last_notified_price, alert.currency
    last_sent = notifications.filter(withdrawn=False).first()
    if price and last_sent and last_sent.facts.original:
        price, currency = last_sent.facts.original  # a match has it as its shop stated it

    is_met = was_met(alert.state, alert.known_offer_id)
    memory = {
        "state": AlertMatch.State.FIRED if is_met else AlertMatch.State.ARMED,
        "price": price,
        "currency": currency,
        "last_notified_at": alert.last_notified_at,
        "reported_at": alert.last_notified_at,
        "highest_price": alert.highest_price,
        "highest_currency": alert.highest_currency,
        "recheck_at": alert.recheck_at,
        "known_offer_id": alert.known_offer_id,
    }
    AlertMatch.objects.update_or_create(alert=alert, wine_id=alert.wine_id, defaults=memory)
    Alert.objects.filter(pk=alert.pk).update(matched_email_at=alert.last_notified_at)
    _update(notifications, is_found_wine=True)


def take_memory_from_match(alert: Alert) -> dict[str, object]:
    """Deletes the matches of an alert that has lost its last further wine. Returns the memory for its own row."""
    _keep_own_notifications(alert)
    matches = AlertMatch.objects.filter(alert=alert)
    match = matches.filter(wine=alert.wine_id).first()
    matches.delete()
    if match is None and alert.last_notified_at != alert.matched_email_at:
        return {}  # the memory has never left its row (decide/first_matches.py)

    match = match or AlertMatch()
    emailed_price = None
    if match.price and match.reported_at:
        emailed_price = latest_converter().convert(CurrencyAmount(match.price, match.currency), alert.currency)
    return {
        "last_notified_price": emailed_price,
        "last_notified_at": match.last_notified_at if emailed_price else None,
        "highest_price": match.highest_price,
        "highest_currency": match.highest_currency,
        "recheck_at": match.recheck_at,
        # It tells the check that the alert was met, which an alert for one bottle is only after an email.
        "known_offer_id": match.known_offer_id if emailed_price else "",
    }


def _keep_own_notifications(alert: Alert) -> None:
    """Makes those about its wine ordinary ones, and outdates all others, also those of a vintage that is retired."""
    own_wines = Wine.objects.filter(Q(pk=alert.wine_id) | Q(merged_into=alert.wine_id))
    is_own = Q(vintage=None) | Q(vintage__in=own_wines)
    current = Notification.objects.filter(alert=alert, is_outdated=False)
    _update(current.exclude(is_own), is_outdated=True)
    _update(current.filter(is_own), is_found_wine=False)


def drop_wines(before: Alert, after: Alert) -> None:
    """Outdates what an alert has found about the vintages and similar wines that it no longer watches."""
    dropped_ids = _find_dropped_wines(before, after)
    dropped = Notification.objects.filter(alert=before, vintage__in=dropped_ids)
    dropped.filter(report_after__isnull=False).delete()
    _update(dropped, is_outdated=True)
    AlertMatch.objects.filter(alert=before, wine__in=dropped_ids).delete()


def _find_dropped_wines(before: Alert, after: Alert) -> set[str]:
    """Returns none for an alert without matches, whose notification is checked against all its present wines."""
    if not before.has_matches:
        return set()
    return set(wines_of([before])[before.pk].ids) - set(wines_of([after])[after.pk].ids)


def _may_lack_wines(alert: Alert, unsent: QuerySet[Notification]) -> bool:
    """Returns whether a report may have left some of the alert's wines out of `unsent`, and only counts them."""
    if ReportDraft.objects.filter(owner_id=alert.user_id).exists():
        return unsent.exists()
    return any(map(has_counted, unsent.filter(more_wines__gt=0).values_list("wine_groups", flat=True)))


def has_counted(wine_groups: Mapping[str, int] | None) -> bool:
    """Returns whether some of the wines that a report only counts are of the alert with these groups.

    A report has no groups if all its wines are of one alert.
    """
    return wine_groups is None or sum(wine_groups.values()) > WINES_PER_ALERT


def _update(notifications: QuerySet[Notification], **columns: bool) -> None:
    """Changes notifications that a worker may be sending.

    The worker locks them in any order, and not their alert. If we waited for it while we held some of
    them, that could deadlock. So we try to get them all at once, and wait only after LOCK_TRIES.
    """
    for _ in range(LOCK_TRIES):
        if _lock_all_or_none(notifications):
            break
        time.sleep(LOCK_PAUSE_SECONDS)
    notifications.update(**columns)


def _lock_all_or_none(notifications: QuerySet[Notification]) -> bool:
    try:
        with transaction.atomic():
            list(notifications.select_for_update(no_key=True, nowait=True).values_list("pk"))
    except OperationalError as error:
        if not is_locked(error):
            raise
        return False
    return True
