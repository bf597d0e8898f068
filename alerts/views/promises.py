"""Tells how often we check the prices of a wine or of alerts, and when their emails arrive.

A page has one such statement. Merchants send each change at once, but we read followed shops and pages once a day.
"""

from __future__ import annotations

from django.conf import settings
from django.db import router

from alerts import labels
from alerts.labels import CheckInterval
from alerts.models import Alert, EmailPreference
from jobs.lib.database import fetch_tuples

IS_CHECKED = "stopped_at IS NULL AND paused_at IS NULL"
# How the prices of each `wanted` wine reach us. A shop that we no longer follow may have begun to send them.
# The first offer of a wine, or one of another vintage or for a search, may come from any shop that we follow.
INTERVALS = f"""
WITH wanted (wine_id, merchant_id, any_vintage) AS ({{wanted}})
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
SELECT 'daily' FROM wanted
WHERE (any_vintage OR NOT EXISTS (SELECT FROM pricing_anyoffer offer WHERE offer.wine_id = wanted.wine_id))
  AND EXISTS (SELECT FROM pricing_pricesource
              WHERE merchant_id = coalesce(wanted.merchant_id, merchant_id) AND kind <> 'page'
                AND followed_at IS NOT NULL AND {IS_CHECKED})
"""  # noqa: S608  (constants)
WINE = "SELECT %s::text, %s::text, %s::boolean"
ACTIVE_ALERTS = """
SELECT wine_id, merchant_id, vintage_name <> '' OR wine_id IS NULL FROM alerts_alert
WHERE user_id = %s AND deleted_at IS NULL AND state <> 'paused'
"""


def interval_of_wine(wine_id: str) -> CheckInterval:
    """Makes 1 query, as do the next two."""
    return _find_interval(WINE, [wine_id, None, False])


def interval_of_alert(alert: Alert) -> CheckInterval:
    return _find_interval(WINE, [alert.wine_id, alert.merchant_id, alert.any_vintage or alert.is_search])


def interval_of_person(user_id: int) -> CheckInterval:
    return _find_interval(ACTIVE_ALERTS, [user_id])


def _find_interval(wanted: str, values: list[object]) -> CheckInterval:
    rows = fetch_tuples(INTERVALS.format(wanted=wanted), values, using=router.db_for_read(Alert))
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


def confirm_creation(alert: Alert, *, confirmed: bool) -> str:
    """Returns the message for a new alert: 1 query. The minute would contradict a daily check on the same page."""
    if not confirmed:
        return labels.CREATED_UNCONFIRMED
    if interval_of_alert(alert) is CheckInterval.CONTINUOUS:
        return labels.CREATED_WITH_CHECK.format(period=labels.first_check())
    return labels.CREATED
