"""Detects shops that stop sending webhooks.

WooCommerce does not repeat a failed webhook, and both shop systems disable webhooks after several failures. Without an
alarm the merchant's prices would become outdated unnoticed.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime

from django.conf import settings
from django.db.models import F
from django.db.models.functions import Greatest

from jobs.admin.base import change_url
from jobs.incidents.alarms import WARN, Alarm, Condition, HealthCheck
from jobs.lib.database import execute
from jobs.lib.time_format import span
from pricing.models import Merchant, ShopRhythm, SigningSecret

ALARM = "shop-silent"
# At most once a minute, so that a shop's webhooks do not wait for each other.
RECORD_WEBHOOK = """
WITH known AS (
    UPDATE pricing_shoprhythm SET
        last_at = %(now)s,
        longest = greatest(%(now)s - last_at, CASE WHEN period_began_at > %(period)s THEN longest ELSE '0' END),
        longest_before = CASE WHEN period_began_at > %(period)s THEN longest_before ELSE longest END,
        period_began_at = CASE WHEN period_began_at > %(period)s THEN period_began_at ELSE %(now)s END
    WHERE merchant_id = %(merchant)s AND system = %(system)s AND last_at < %(now)s - interval '1 minute'
)
INSERT INTO pricing_shoprhythm (merchant_id, system, since, last_at, period_began_at, longest, longest_before)
SELECT %(merchant)s, %(system)s, %(now)s, %(now)s, %(now)s, '0', '0'
WHERE NOT EXISTS (SELECT FROM pricing_shoprhythm WHERE merchant_id = %(merchant)s AND system = %(system)s)
ON CONFLICT DO NOTHING
"""


def record_webhook(*, merchant: Merchant, system: str, now: datetime) -> None:
    period = now - settings.SHOP_RHYTHM_PERIOD
    execute(RECORD_WEBHOOK, {"merchant": merchant.pk, "system": system, "now": now, "period": period})


def find_silent_shops(now: datetime) -> Iterator[Condition]:
    """Finds shops that have been silent for twice their longest pause of the last weeks: 1 query.

    Shops that are silent for longer than SHOP_GONE_AFTER no longer count.
    """
    silent = ShopRhythm.objects.filter(
        last_at__lt=now - settings.SHOP_SILENT_AFTER,
        last_at__gt=now - settings.SHOP_GONE_AFTER,
        last_at__gte=F("since") + settings.SHOP_RHYTHM_KNOWN_AFTER,
    ).annotate(pause=Greatest("longest", "longest_before"))
    for shop in silent.select_related("merchant").order_by("merchant", "system"):
        if now - shop.last_at > 2 * shop.pause:
            system = SigningSecret.Kind(shop.system).label
            summary = (
                f"{shop.merchant.name}’s {system} shop has sent nothing for {span(now - shop.last_at)}. Its longest"
                f" pause before was {span(shop.pause)}."
            )
            title = f"{shop.merchant.name}’s shop has stopped sending prices"
            yield Condition(ALARM, f"{shop.merchant_id} {shop.system}", WARN, summary, title)


def merchant_url(subject: str) -> str:
    """Returns the admin page of the merchant that an incident is about."""
    return change_url(Merchant, subject.partition(" ")[0])


HEALTH_CHECK = HealthCheck(
    {ALARM: Alarm("A shop has stopped sending prices: {subject}", WARN, "silent-shop")},
    find_silent_shops,
    page=merchant_url,
)
