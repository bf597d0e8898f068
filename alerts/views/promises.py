"""Tells how often we check the prices of a wine or of alerts, and when their emails arrive.

A page has one such statement. Merchants send each change at once, but we read followed shops and pages once a day.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

from django.conf import settings
from django.db import router

from alerts import labels
from alerts.cover.wines import wines_of
from alerts.labels import CheckInterval
from alerts.models import Alert, EmailPreference
from jobs.lib.database import fetch_tuples

IS_CHECKED = "stopped_at IS NULL AND paused_at IS NULL"
# How the prices of each `wanted` wine reach us. A shop that we no longer follow may have begun to send them.
# The first offer of a wine, or one of another vintage or for a search, may come from any shop that we follow.
# A pasted bottle, private or public, has no offer until it is first in stock.
INTERVALS = f"""
WITH wanted (wine_id, merchant_id, awaits_others) AS (SELECT * FROM unnest(%s::text[], %s::text[], %s::boolean[]))
SELECT CASE WHEN is_followed THEN 'daily' WHEN has_page THEN 'page'
            WHEN is_paused OR stopped_at >= seen_at THEN 'never' ELSE 'continuous' END
FROM wanted JOIN pricing_anyoffer offer
  ON offer.wine_id = wanted.wine_id AND offer.merchant_id = coalesce(wanted.merchant_id, offer.merchant_id)
CROSS JOIN LATERAL (
    SELECT bool_or({IS_CHECKED} AND kind <> 'page') AS is_followed, bool_or({IS_CHECKED}) AS has_page,
           bool_or(stopped_at IS NULL AND paused_at IS NOT NULL) AS is_paused, max(stopped_at) AS stopped_at
    FROM pricing_pricesource WHERE merchant_id = offer.merchant_id AND followed_at IS NOT NULL
) source
UNION
SELECT 'page' FROM wanted
JOIN pricing_followedbottle bottle ON bottle.private_wine_id = wanted.wine_id
JOIN pricing_pricesource source ON source.id = bottle.source_id AND {IS_CHECKED}
UNION
SELECT 'page' FROM wanted
JOIN pricing_listing listing
  ON listing.wine_id = wanted.wine_id AND listing.merchant_id = coalesce(wanted.merchant_id, listing.merchant_id)
JOIN pricing_pricesource source ON source.merchant_id = listing.merchant_id AND {IS_CHECKED}
JOIN pricing_followedbottle bottle ON bottle.source_id = source.id AND bottle.listing_id = listing.source_id
UNION
SELECT 'daily' FROM wanted
WHERE (awaits_others OR NOT EXISTS (SELECT FROM pricing_anyoffer offer WHERE offer.wine_id = wanted.wine_id))
  AND EXISTS (SELECT FROM pricing_pricesource
              WHERE merchant_id = coalesce(wanted.merchant_id, merchant_id) AND kind <> 'page'
                AND followed_at IS NOT NULL AND {IS_CHECKED})
"""  # noqa: S608  (constants)


class WantedWine(NamedTuple):
    """A row of `wanted`. A search has no wine. `awaits_others`: wines that shops add later count too."""

    wine_id: str | None
    merchant_id: str | None = None
    awaits_others: bool = False


def interval_of_wine(wine_id: str) -> CheckInterval:
    return _find_interval([WantedWine(wine_id)])


def interval_of_alert(alert: Alert) -> CheckInterval:
    return _find_interval(_list_wanted([alert]))


def interval_of_person(user_id: int) -> CheckInterval:
    active = Alert.live.filter(user=user_id).exclude(state=Alert.State.PAUSED)
    return _find_interval(_list_wanted(active.only("wine", "merchant", "vintage_name", "similar_wine_ids")))


def _list_wanted(alerts: Collection[Alert]) -> set[WantedWine]:
    watched = wines_of(alerts)
    wanted = set()
    for alert in alerts:
        if alert.is_search:
            wanted.add(WantedWine(None, awaits_others=True))
        else:
            wanted |= {WantedWine(wine_id, alert.merchant_id, alert.any_vintage) for wine_id in watched[alert.pk].ids}
    return wanted


def _find_interval(wanted: Collection[WantedWine]) -> CheckInterval:
    """Makes 1 query."""
    columns = [[getattr(row, name) for row in wanted] for name in WantedWine._fields]
    rows = fetch_tuples(INTERVALS, columns, using=router.db_for_read(Alert))
    found = {CheckInterval(name) for (name,) in rows}
    if len(found) > 1:
        found.discard(CheckInterval.NEVER)
    if len(found) > 1:
        return CheckInterval.MIXED if CheckInterval.CONTINUOUS in found else CheckInterval.DAILY
    return found.pop() if found else CheckInterval.CONTINUOUS


def describe_promise(*, user_id: int, interval: CheckInterval) -> str:
    """Describes how often we check a person's active alert, and when its emails arrive: 1 query."""
    if interval is CheckInterval.NEVER:
        return labels.CHECKS[interval]
    if not settings.EMAIL_URL:
        return f"{labels.NO_EMAIL_SERVER} {labels.CHECKS[interval]}"
    preference = EmailPreference.objects.filter(user_id=user_id).first() or EmailPreference()
    if preference.alerts_off_at:
        return f"{labels.NO_EMAILS} {labels.CHECKS[interval]}"
    if preference.frequency in labels.PROMISES_OF_SUMMARIES:
        return f"{labels.PROMISES_OF_SUMMARIES[preference.frequency]} {labels.CHECKS[interval]}"
    return labels.PROMISES[interval].format(minutes=int(settings.ALERT_PROMISE.total_seconds() // 60))


def describe_next_email(alert: Alert) -> str:
    """Says when the owner gets the alert's next email, or nothing if they get none: 1 query."""
    turned_off = EmailPreference.objects.filter(user_id=alert.user_id, alerts_off_at__isnull=False)
    return labels.notify_again(alert) if settings.EMAIL_URL and not turned_off.exists() else ""


def confirm_creation(alert: Alert, *, confirmed: bool) -> str:
    """Returns the message for a new alert. The minute would contradict a daily check on the same page."""
    if not confirmed:
        return labels.CREATED_UNCONFIRMED
    if interval_of_alert(alert) is CheckInterval.CONTINUOUS:
        return labels.CREATED_WITH_CHECK.format(period=labels.first_check())
    return labels.CREATED
