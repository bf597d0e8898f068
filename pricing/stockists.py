"""Finds the shops that list some wines, when we last heard from each, and whether its prices still reach us.

A shop counts even if its offer has sold out or lapsed: that is where the wine would return. We hear from a merchant
whose file is at a link when that file changes, and not when we check it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import StrEnum
from typing import Any, NamedTuple

from django.conf import settings
from django.db import router
from django.utils import timezone

from jobs.incidents.rules import Downtimes
from jobs.lib.database import fetch_all, fetch_tuples
from pricing.following.pasted.documents import PREFIX as PASTED_PREFIX
from pricing.following.sources.retries import time_tried
from pricing.freshness import missing_prices
from pricing.models import Merchant
from pricing.models.sources import IS_CHECKED, IS_FOLLOWED
from pricing.shopper import OfferConditions

SHORTEST_TRIAL = timedelta(days=2)  # of retries: workers may have stood still while the rest of the site ran

# The wines of each shop and pasted page. The listing of a page that nobody follows any more is not read.
OF_WINES = f"""
SELECT merchant_id, page_id, array_agg(wine_id) AS wine_ids FROM (
    SELECT listing.wine_id, listing.merchant_id, bottle.source_id AS page_id FROM pricing_listing listing
    LEFT JOIN pricing_followedbottle bottle ON bottle.listing_id = listing.source_id
    WHERE wine_id = ANY(%(wines)s) AND (bottle.id IS NOT NULL OR NOT starts_with(listing.source_id, '{PASTED_PREFIX}'))
    UNION
    SELECT private_wine_id, page.merchant_id, page.id
    FROM pricing_followedbottle JOIN pricing_pricesource page ON page.id = source_id
    WHERE private_wine_id = ANY(%(wines)s)
    UNION
    SELECT wine_id, merchant_id, NULL FROM pricing_anyoffer offer WHERE wine_id = ANY(%(wines)s)
      AND NOT EXISTS (SELECT FROM pricing_listing WHERE wine_id = offer.wine_id AND merchant_id = offer.merchant_id)
      AND NOT EXISTS (SELECT FROM pricing_followedbottle WHERE private_wine_id = offer.wine_id)
) sold GROUP BY merchant_id, page_id
"""  # noqa: S608  (constants)
OF_SITE = """
SELECT id AS merchant_id, NULL::bigint AS page_id, ARRAY[]::text[] AS wine_ids FROM pricing_merchant
UNION ALL
SELECT merchant_id, id, ARRAY[]::text[] FROM pricing_pricesource WHERE kind = 'page' AND followed_at IS NOT NULL
"""
FILES = "pricing_cataloguefile WHERE merchant_id = merchant.id"
IS_SENT = "(settings ? 'source') IS NOT TRUE"
HAS_PRICES = "status = 'done' AND rows > rejected"
#   source     the pasted page, or the shop if we follow it. A list that is only too short counts as read
#   sent       when the merchant itself last sent prices
#   linked     when the file at its link last changed
#   heard      when prices last reached us in any way
STOCKISTS = f"""
SELECT stockist.*, merchant.name, merchant.delivers_to, sent.at AS sent_at, heard.at AS heard_at,
       source.failures, source.is_only_short, source.unchecked_at, source.is_link, merchant.silence_warned_at,
       greatest(source.read_at, heard.at) AS reached_at,
       (SELECT min(received_at) FROM {FILES} AND ({IS_SENT} OR link_id IS NOT NULL)
           AND status = 'refused' AND coverage <> 'late' AND received_at > heard.at) AS refused_at
FROM ({{stockists}}) stockist JOIN pricing_merchant merchant ON merchant.id = stockist.merchant_id
LEFT JOIN LATERAL (
    SELECT failures, least(stopped_at, paused_at) AS unchecked_at, short.received_at >= checked_at AS is_only_short,
           greatest(coalesce(succeeded_at, followed_at), short.received_at) AS read_at,
           source.kind = 'feed' AS is_link
    FROM pricing_pricesource source
    LEFT JOIN pricing_cataloguefile short ON short.id = file_id AND short.coverage = 'unsure' AND short.status = 'done'
    WHERE followed_at IS NOT NULL
      AND (source.id = page_id OR page_id IS NULL AND source.merchant_id = merchant.id AND kind <> 'page')
    LIMIT 1
) source ON true
LEFT JOIN LATERAL (
    SELECT greatest(
        (SELECT max(last_at) FROM pricing_shoprhythm WHERE merchant_id = merchant.id),
        (SELECT received_at FROM {FILES} AND {IS_SENT} AND {HAS_PRICES} ORDER BY id DESC LIMIT 1)) AS at
    WHERE page_id IS NULL OFFSET 0
) sent ON true
LEFT JOIN LATERAL (
    SELECT received_at AS at FROM {FILES} AND source.is_link AND link_id IS NOT NULL AND {HAS_PRICES}
    ORDER BY id DESC LIMIT 1
) linked ON true
CROSS JOIN LATERAL (
    SELECT coalesce(greatest(CASE WHEN NOT source.is_link THEN source.read_at END, sent.at, linked.at),
                    (SELECT max(seen_at) FROM pricing_anyoffer WHERE merchant_id = merchant.id)) AS at OFFSET 0
) heard
"""  # noqa: S608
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
           bool_or({IS_FOLLOWED} AND paused_at IS NOT NULL) AS is_paused, max(stopped_at) AS stopped_at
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
                AND {IS_CHECKED})
"""  # noqa: S608  (constants)


class WantedWine(NamedTuple):
    """A row of `wanted`. A search has no wine. `awaits_others`: wines that shops add later count too."""

    wine_id: str | None
    merchant_id: str | None = None
    awaits_others: bool = False


class Trouble(StrEnum):
    UNREADABLE = "unreadable"  # our checks fail
    UNCHECKED = "unchecked"  # we have paused or stopped them
    SILENT = "silent"  # its own prices are overdue, or we have to refuse them


@dataclass(frozen=True, slots=True, eq=False)
class Stockist:
    """A shop, or one pasted page of it. The wines of one query share the object.

    `reached_at` is later than `heard_at` if we have since found the file at its link unchanged.
    """

    merchant_id: str
    name: str
    heard_at: datetime | None
    reached_at: datetime | None = None
    page_id: int | None = None
    delivers_to: tuple[str, ...] = ()
    trouble: Trouble | None = None
    trouble_since: datetime | None = None
    failures: int = 0

    @property
    def conditions(self) -> OfferConditions:
        """Returns those of a plain offer, by which a Shopper tells whether the shop counts."""
        return OfferConditions(merchant_id=self.merchant_id, merchant_name=self.name, delivers_to=self.delivers_to)

    def is_out_for(self, period: timedelta, downtimes: Downtimes, *, now: datetime) -> bool:
        """Returns whether its trouble has lasted this long, without the time in which the site was off.

        A site that runs for an hour a day notices an unreadable shop by the number of its attempts.
        """
        if self.trouble_since is None or now - self.trouble_since < period:
            return False
        has_run_long = downtimes.running_time(self.trouble_since, now) >= period
        if self.trouble is Trouble.UNREADABLE:
            return time_tried(self.failures) >= (SHORTEST_TRIAL if has_run_long else period)
        return has_run_long or self.trouble is Trouble.UNCHECKED


def find_stockists(wine_ids: Collection[str]) -> dict[str, list[Stockist]]:
    """Returns the stockists by wine: 1 query, and one more if any sends its prices itself."""
    by_wine = defaultdict(list)
    for stockist, its_wines in _load(OF_WINES, wine_ids).items() if wine_ids else ():
        for wine_id in its_wines:
            by_wine[wine_id].append(stockist)
    return dict(by_wine)


def list_all_stockists() -> list[Stockist]:
    return list(_load(OF_SITE, ()))


def find_intervals(wanted: Collection[WantedWine]) -> set[str]:
    """Returns how often we learn these wines' prices: “continuous”, “daily”, “page” or “never”. Makes 1 query."""
    columns = [[getattr(row, name) for row in wanted] for name in WantedWine._fields]
    return {name for (name,) in fetch_tuples(INTERVALS, columns, using=router.db_for_read(Merchant))}


def _load(stockists: str, wine_ids: Collection[str]) -> dict[Stockist, list[str]]:
    statement = STOCKISTS.format(stockists=stockists)
    rows = fetch_all(statement, {"wines": list(wine_ids)}, using=router.db_for_read(Merchant))
    alarms = missing_prices.find_open_alarms() if any(row.sent_at or row.is_link for row in rows) else {}
    return {_make_stockist(row, alarms.get(row.merchant_id)): row.wine_ids for row in rows}


def _make_stockist(row: Any, alarm_at: datetime | None) -> Stockist:
    trouble, since = _find_trouble(row, alarm_at)
    return Stockist(
        merchant_id=row.merchant_id,
        name=row.name,
        heard_at=row.heard_at,
        reached_at=row.reached_at,
        page_id=row.page_id,
        delivers_to=tuple(row.delivers_to or ()),
        trouble=trouble,
        trouble_since=since,
        failures=row.failures or 0,
    )


def _find_trouble(row: Any, alarm_at: datetime | None) -> tuple[Trouble | None, datetime | None]:
    """Returns why a stockist's prices do not reach us, and since when. A shop that we follow may send them too."""
    is_checked = row.failures is not None and row.unchecked_at is None
    if is_checked:
        sends_changes = row.sent_at and timezone.now() - row.sent_at < settings.SOURCE_GRACE_PERIOD
        if row.failures and not (row.is_only_short or sends_changes):
            return Trouble.UNREADABLE, row.reached_at
        if not row.is_link:
            return None, None
    has_taken_over = row.sent_at == row.heard_at
    if row.unchecked_at and not has_taken_over:
        return Trouble.UNCHECKED, row.reached_at if row.failures else row.unchecked_at
    signs = (row.refused_at, alarm_at, row.silence_warned_at)
    since_heard = [at for at in signs if at and row.heard_at and at > row.heard_at]
    return (Trouble.SILENT, min(since_heard)) if since_heard else (None, None)
