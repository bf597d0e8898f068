"""Finds the biggest price drops for the home page: among all wines, and among some, such as those of a cellar.

Those of all wines are stored, and a scheduled job refreshes them. Both prices of a drop are converted by today's rates.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime
from decimal import ROUND_HALF_UP, Decimal
from typing import NamedTuple

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.constants import LARGEST_PRICE
from pricing.currencies.display_currency import current_reader
from pricing.models import BiggestDrop
from pricing.offers.selectors import EARLIER_PRICE, FIRST_PRICE, CurrentOffer, load_offers
from pricing.shopper import Shopper
from pricing.times import WEEK

MAX_DROPS = 48
MIN_PERCENT = 5  # among all wines
NOTABLE_PERCENT = 1  # among a person's own
WINES_AT_ONCE = 2_000
# A best price can have fallen only where an offer is cheaper than it was or than it began, or is new to an older wine.
CHEAPER_OFFERS = f"""
SELECT offer.wine_id FROM pricing_anyoffer offer
LEFT JOIN {EARLIER_PRICE} ON true LEFT JOIN {FIRST_PRICE} ON true
WHERE offer.occurred_at > %(earlier)s AND offer.withdrawn_at IS NULL
  AND CASE WHEN earlier.native_currency = offer.native_currency
      THEN coalesce(offer.native_price, offer.price_usd)
           <= coalesce(earlier.native_price, earlier.price_usd) * %(share)s
      ELSE first.native_currency <> offer.native_currency
           OR coalesce(offer.native_price, offer.price_usd) <= coalesce(first.native_price, first.price_usd) * %(share)s
           OR EXISTS (SELECT FROM pricing_pricehistory WHERE wine_id = offer.wine_id AND observed_at <= %(earlier)s) END
"""  # noqa: S608  (constants)
CANDIDATES_OF_ALL = f"""
SELECT id FROM pricing_wine WHERE retired_at IS NULL AND visibility = 'public' AND id IN ({CHEAPER_OFFERS})
"""  # noqa: S608  (constants)
# OFFSET 0 and ARRAY() make Postgres look up each wine by its index, and only those that it finds in pricing_wine.
CANDIDATES_AMONG = f"""
SELECT id FROM pricing_wine WHERE retired_at IS NULL AND id = ANY(ARRAY(
    SELECT given FROM unnest(%(wines)s::text[]) given WHERE EXISTS ({CHEAPER_OFFERS} AND offer.wine_id = given OFFSET 0)
))
"""  # noqa: S608  (constants)


class WinePriceDrop(NamedTuple):
    offer: CurrentOffer
    before: Decimal

    @property
    def wine_id(self) -> str:
        return self.offer.wine_id

    @property
    def now(self) -> Decimal:
        return self.offer.price

    @property
    def percent(self) -> Decimal:
        return (self.before - self.now) / self.before * 100


def has_dropped(before: Decimal, now: Decimal, *, percent: int = NOTABLE_PERCENT) -> bool:
    return (before - now) * 100 >= before * percent


def refresh(run: Run) -> None:
    """Refreshes the stored list. A scheduled job."""
    with run.fenced():
        found = find_biggest_drops(now=database.now())
    run.progress(found, drops=found)


def find_biggest_drops(*, now: datetime) -> int:
    """Replaces the list of the biggest drops, inside the caller's transaction. Returns their number."""
    earlier = now - WEEK
    values = {"earlier": earlier, "share": 1 - Decimal(MIN_PERCENT) / 100}
    wine_ids = [wine_id for (wine_id,) in database.fetch_tuples(CANDIDATES_OF_ALL, values)]
    drops = _find_drops(wine_ids, Shopper(), earlier=earlier, limit=MAX_DROPS)
    BiggestDrop.objects.all().delete()
    rows = [
        BiggestDrop(
            wine_id=drop.wine_id,
            price_usd=min(drop.now, LARGEST_PRICE),
            earlier_price_usd=min(drop.before, LARGEST_PRICE),
            percent=drop.percent.quantize(Decimal("0.1"), ROUND_HALF_UP),
        )
        for drop in drops
        if drop.percent >= MIN_PERCENT
    ]
    return len(BiggestDrop.objects.bulk_create(rows))


def biggest_drops_of_all(limit: int) -> list[str]:
    """Returns the wines whose best price fell most in a week: 1 query."""
    return list(BiggestDrop.objects.order_by("-percent", "wine_id").values_list("wine_id", flat=True)[:limit])


def biggest_drops(wine_ids: Iterable[str], *, earlier: datetime, limit: int) -> list[WinePriceDrop]:
    """Returns the wines whose best price for the reader fell most since `earlier`, in percent: 1 or 2 queries."""
    values = {"earlier": earlier, "share": 1 - Decimal(NOTABLE_PERCENT) / 100, "wines": list(wine_ids)}
    rows = database.fetch_tuples(CANDIDATES_AMONG, values)
    return _find_drops([wine_id for (wine_id,) in rows], current_reader(), earlier=earlier, limit=limit)


def _find_drops(wine_ids: Sequence[str], shopper: Shopper, *, earlier: datetime, limit: int) -> list[WinePriceDrop]:
    drops: list[WinePriceDrop] = []
    for start in range(0, len(wine_ids), WINES_AT_ONCE):
        chunk = wine_ids[start : start + WINES_AT_ONCE]
        offers = load_offers(chunk, earlier=earlier)
        for wine_id in chunk:
            best, before = offers.best(shopper, wine_id), offers.earlier_best(shopper, wine_id)
            if best and before and has_dropped(before, best.price):
                drops.append(WinePriceDrop(best, before))
        drops = sorted(drops, key=lambda drop: (-drop.percent, drop.wine_id))[:limit]
    return drops
