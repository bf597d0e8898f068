"""Finds the shops whose prices arrive, but most of whose wines get no offer. missing_prices.py raises the alarm.

Only products that are surely wine count, so a supermarket's other goods do not. Nor do those that we leave out on
purpose: mixed cases, wines that have sold out, and whatever an operator has set aside.
"""

from __future__ import annotations

import json
from collections import Counter, defaultdict
from collections.abc import Iterator
from datetime import datetime
from typing import NamedTuple

from jobs.lib.database import fetch_tuples, fetch_value
from pricing import labels
from pricing.catalogues.rows.problems import Problems
from pricing.following import unread_prices
from pricing.models import Merchant
from pricing.search.unread import IS_CONFIRMED, SHOPS, confirmation_limits
from pricing.search.unread_index import IS_CURRENT

FEWEST_WINES = 3  # one or two show no habit of the shop
REASONS_NAMED = 3

CHECKED_SHOPS = f"shop AS MATERIALIZED (SELECT * FROM ({SHOPS}) shop WHERE paused_at IS NULL)"  # noqa: S608
COUNT_UNMATCHED = f"""
WITH {CHECKED_SHOPS}
SELECT shop.id, document.reason, count(*) FROM pricing_unreaddocument document
JOIN shop ON shop.id = document.merchant_id
JOIN pricing_listing listing ON {IS_CURRENT}
WHERE document.is_wine AND {IS_CONFIRMED} GROUP BY shop.id, document.reason
"""  # noqa: S608  (constants)
LAST_PROBLEMS = f"""
WITH {CHECKED_SHOPS}
SELECT shop.id, last.problems::text FROM shop CROSS JOIN LATERAL (
    SELECT problems, as_of FROM pricing_cataloguefile
    WHERE merchant_id = shop.id AND status = 'done' AND coverage <> 'late' ORDER BY id DESC LIMIT 1
) last
WHERE last.problems ? 'wines' AND last.as_of > CASE WHEN shop.is_followed THEN %(read_since)s ELSE %(sent_since)s END
"""  # noqa: S608
# Leaves out the listings that only keep an earlier price, because their row in the last file could not be read.
COUNT_READ = """
SELECT count(*) FROM (
    SELECT FROM pricing_listing listing
    LEFT JOIN pricing_cataloguesettings catalogue ON catalogue.merchant_id = listing.merchant_id
    WHERE listing.merchant_id = %s AND wine_id IS NOT NULL AND price IS NOT NULL
      AND (in_file AND file_asked IS NULL AND occurred_at < catalogue.as_of) IS NOT TRUE
    LIMIT %s
) read
"""


class UnreadShop(NamedTuple):
    """`reasons` counts its wines without an offer, and `read` the others."""

    merchant: Merchant
    reasons: Counter[str]
    read: int

    @property
    def summary(self) -> str:
        unread = self.reasons.total()
        commonest = sorted(self.reasons.items(), key=lambda each: (-each[1], each[0]))[:REASONS_NAMED]
        reasons = ", ".join(f"“{reason.removesuffix('.')}” ({count:,})" for reason, count in commonest)
        return labels.WINES_UNREAD.format(
            shop=self.merchant.name, unread=unread, wines=unread + self.read, reasons=reasons
        )


def find_unread_shops(now: datetime) -> Iterator[UnreadShop]:
    for merchant_id, reasons in _count_reasons(now).items():
        unread = reasons.total()
        if unread >= FEWEST_WINES and (read := fetch_value(COUNT_READ, [merchant_id, unread])) < unread:
            yield UnreadShop(Merchant.objects.get(pk=merchant_id), reasons, read)


def _count_reasons(now: datetime) -> dict[str, Counter[str]]:
    """Counts by merchant: listings without a wine, rows that its last file lost, and pages with an unclear price."""
    reasons: dict[str, Counter[str]] = defaultdict(Counter)
    for merchant_id, reason, count in fetch_tuples(COUNT_UNMATCHED, confirmation_limits(now)):
        reasons[merchant_id][reason] += count
    for merchant_id, problems in fetch_tuples(LAST_PROBLEMS, confirmation_limits(now)):
        reasons[merchant_id] += Problems(json.loads(problems)).count_lost_wines()
    for merchant_id, reason in unread_prices.list_reasons_of_wines():
        reasons[merchant_id][reason] += 1
    return reasons
