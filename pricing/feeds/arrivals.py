"""Records when a merchant's prices arrive, and when its requests are refused. missing_prices.py reads both."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime

from django.conf import settings

from jobs.lib.database import execute, run
from jobs.messages import replace_unstorable
from pricing.feeds.errors import FeedError
from pricing.models import Merchant, RefusedRequests, SigningSecret

API = SigningSecret.Kind.STANDARD  # the `system` of requests to /feeds/v1/price-changes
LONGEST_REASON = 500
PAUSE = "interval '1 minute'"  # between two writes, so that a merchant's requests do not wait for each other
RECORD_ARRIVAL = f"""
WITH known AS (
    UPDATE pricing_shoprhythm SET
        last_at = %(now)s,
        longest = greatest(%(now)s - last_at, CASE WHEN period_began_at > %(period)s THEN longest ELSE '0' END),
        longest_before = CASE WHEN period_began_at > %(period)s THEN longest_before ELSE longest END,
        period_began_at = CASE WHEN period_began_at > %(period)s THEN period_began_at ELSE %(now)s END
    WHERE merchant_id = %(merchant)s AND system = %(system)s AND last_at < %(now)s - {PAUSE}
), no_longer_refused AS (
    DELETE FROM pricing_refusedrequests WHERE merchant_id = %(merchant)s AND %(is_api)s
)
INSERT INTO pricing_shoprhythm (merchant_id, system, since, last_at, period_began_at, longest, longest_before)
SELECT %(merchant)s, %(system)s, %(now)s, %(now)s, %(now)s, '0', '0'
WHERE NOT EXISTS (SELECT FROM pricing_shoprhythm WHERE merchant_id = %(merchant)s AND system = %(system)s)
ON CONFLICT DO NOTHING
"""  # noqa: S608 (our own constants)
# Whether RECORD_ARRIVAL would change anything for a request to the API. Most requests can leave it out.
IS_API_ARRIVAL_DUE = f"""
EXISTS (SELECT FROM pricing_refusedrequests WHERE merchant_id = %(merchant)s::text) OR NOT EXISTS (
    SELECT FROM pricing_shoprhythm
    WHERE merchant_id = %(merchant)s::text AND system = '{API}' AND last_at >= %(received_at)s::timestamptz - {PAUSE})
"""  # noqa: S608 (our own constants)
COUNT_REFUSAL = """
INSERT INTO pricing_refusedrequests AS stored (merchant_id, count, since, last_at, reason)
VALUES (%(merchant)s, 1, %(now)s, %(now)s, %(reason)s)
ON CONFLICT (merchant_id) DO UPDATE SET count = stored.count + 1, last_at = excluded.last_at, reason = excluded.reason
"""


def record_arrival(*, merchant: Merchant, system: str, now: datetime) -> None:
    """Records a shop system's webhook, or an accepted request to the API."""
    period = now - settings.SHOP_RHYTHM_PERIOD
    parameters = {"merchant": merchant.pk, "system": str(system), "is_api": system == API, "now": now, "period": period}
    run(RECORD_ARRIVAL, parameters)


def forget_refusals(*, merchant: Merchant) -> None:
    RefusedRequests.objects.filter(merchant=merchant).delete()


@contextmanager
def counting_refusal(merchant: Merchant, now: datetime) -> Iterator[None]:
    """Counts a FeedError that is the merchant's to correct, and raises it again. Use it outside any transaction."""
    try:
        yield
    except FeedError as error:
        if error.status < 500:
            reason = replace_unstorable(str(error)[:LONGEST_REASON])
            execute(COUNT_REFUSAL, {"merchant": merchant.pk, "now": now, "reason": reason})
        raise
