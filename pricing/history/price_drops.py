"""Finds the wines whose best price has dropped: among all wines, and among some, such as those of a cellar.

Those of all wines are stored for the search, the home page and the weekly email, and a scheduled job refreshes them.
Both prices of a drop are converted by today's rates. A shop that we have only begun to read, or can read again, makes
no drop.
"""

from __future__ import annotations

import heapq
from collections.abc import Collection, Iterable, Iterator, Sequence
from datetime import datetime
from decimal import ROUND_HALF_UP, Decimal
from typing import NamedTuple

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.constants import LARGEST_PRICE, PRICE_CURRENCY
from pricing.currencies.display_currency import current_reader, latest_converter
from pricing.models import BiggestDrop
from pricing.money.conversion import CurrencyAmount, stated_price
from pricing.offers.arrivals import load_arrivals
from pricing.offers.selectors import EARLIER_PRICE, FIRST_PRICE, CurrentOffer, load_offers
from pricing.shopper import Shopper
from pricing.times import WEEK

MIN_PERCENT = 5  # among all wines
NOTABLE_PERCENT = 1  # among a person's own
WINES_AT_ONCE = 2_000
# A best price can have fallen only where an offer is cheaper than it was or than it began, or is new to an older wine.
# If it has come back with its price from a lapse that began earlier, the drop may be as old as the lapse.
CHEAPER_OFFERS = f"""
SELECT offer.wine_id, coalesce(nullif(offer.native_currency, ''), '{PRICE_CURRENCY}') AS currency,
       coalesce(offer.native_price, offer.price_usd) AS amount,
       CASE WHEN earlier.native_currency = offer.native_currency
           THEN coalesce(earlier.native_price, earlier.price_usd) END AS earlier_amount
FROM pricing_anyoffer offer
LEFT JOIN {EARLIER_PRICE} ON true LEFT JOIN {FIRST_PRICE} ON true
WHERE offer.occurred_at > %(earlier)s AND offer.withdrawn_at IS NULL
  AND NOT (coalesce(offer.lapsed_at <= %(earlier)s, false) AND EXISTS (
      SELECT FROM pricing_availability change
      WHERE change.wine_id = offer.wine_id AND change.merchant_id = offer.merchant_id AND change.terms = offer.terms
        AND change.observed_at = offer.occurred_at))
  AND CASE WHEN earlier.native_currency = offer.native_currency
      THEN coalesce(offer.native_price, offer.price_usd)
           <= coalesce(earlier.native_price, earlier.price_usd) * %(share)s
      ELSE first.native_currency <> offer.native_currency
           OR coalesce(offer.native_price, offer.price_usd) <= coalesce(first.native_price, first.price_usd) * %(share)s
           OR EXISTS (SELECT FROM pricing_pricehistory WHERE wine_id = offer.wine_id AND observed_at <= %(earlier)s) END
"""  # noqa: S608  (constants)
CANDIDATES_OF_ALL = f"""
SELECT id FROM pricing_wine
WHERE retired_at IS NULL AND visibility = 'public' AND id IN (SELECT wine_id FROM ({CHEAPER_OFFERS}) cheaper)
"""  # noqa: S608  (constants)
# OFFSET 0 makes Postgres look up each wine by its index, and only those that it finds in pricing_wine.
# The subquery hides the number of wines, which would raise the estimated cost to where Postgres compiles the plan.
CHEAPER_OFFERS_AMONG = f"""
SELECT cheaper.* FROM unnest((SELECT %(wines)s::text[])) given,
LATERAL ({CHEAPER_OFFERS} AND offer.wine_id = given OFFSET 0) cheaper
WHERE (SELECT retired_at IS NULL FROM pricing_wine WHERE id = cheaper.wine_id)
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
        return _percent_less(self.before, self.now)


def _percent_less(before: Decimal, now: Decimal) -> Decimal:
    return (before - now) / before * 100


def has_dropped(before: Decimal, now: Decimal, *, percent: int = NOTABLE_PERCENT) -> bool:
    return (before - now) * 100 >= before * percent


class DropFinder:
    """Compares the best prices of some wines with those at an earlier time, for any shopper.

    Makes 1 query, and another if a wine has both offers that had a price then and others.
    """

    def __init__(self, wine_ids: Collection[str], *, earlier: datetime) -> None:
        self.offers = load_offers(wine_ids, earlier=earlier)
        mixed = [id_ for id_ in wine_ids if len({offer.earlier is None for offer in self.offers.of(id_)}) > 1]
        self._arrivals = load_arrivals(mixed, since=earlier)

    def find(self, wine_ids: Iterable[str], shopper: Shopper, *, percent: int) -> list[WinePriceDrop]:
        """Returns the drops of at least `percent`, the biggest first."""
        drops = []
        for wine_id in wine_ids:
            best, before = self.offers.best(shopper, wine_id), self._find_earlier_best(shopper, wine_id)
            if best and before and has_dropped(before, best.price, percent=percent):
                drops.append(WinePriceDrop(best, before))
        return sorted(drops, key=_biggest_first)

    def _find_earlier_best(self, shopper: Shopper, wine_id: str) -> Decimal | None:
        """An offer that we got to know since then, and that is no arrival, may have had its first price all along."""
        before = self.offers.earlier_best(shopper, wine_id)
        if before is None:
            return None
        for offer in filter(shopper.counts, self.offers.in_stock(shopper, wine_id)):
            if not offer.earlier and (wine_id, offer.key) not in self._arrivals:
                first_price = stated_price(offer.first or offer.current)
                before = min(before, self.offers.converter.convert(first_price, shopper.currency))
        return before


def _biggest_first(drop: WinePriceDrop) -> tuple[Decimal, str]:
    return -drop.percent, drop.wine_id


def refresh(run: Run) -> None:
    """Refreshes the stored list. A scheduled job."""
    with run.fenced():
        found = find_biggest_drops(now=database.now())
    run.progress(found, drops=found)


def find_biggest_drops(*, now: datetime) -> int:
    """Replaces the list of all the week's drops, inside the caller's transaction. Returns their number."""
    earlier = now - WEEK
    values = {"earlier": earlier, "share": 1 - Decimal(MIN_PERCENT) / 100}
    wine_ids = [wine_id for (wine_id,) in database.fetch_tuples(CANDIDATES_OF_ALL, values)]
    rows = [
        BiggestDrop(
            wine_id=drop.wine_id,
            price_usd=min(drop.now, LARGEST_PRICE),
            earlier_price_usd=min(drop.before, LARGEST_PRICE),
            percent=drop.percent.quantize(Decimal("0.1"), ROUND_HALF_UP),
        )
        for drop in _find_drops(wine_ids, Shopper(), earlier=earlier, percent=MIN_PERCENT)
    ]
    BiggestDrop.objects.all().delete()
    return len(BiggestDrop.objects.bulk_create(rows, batch_size=WINES_AT_ONCE))


def biggest_drops(wine_ids: Iterable[str], *, earlier: datetime, limit: int) -> list[WinePriceDrop]:
    """Returns the wines whose best price for the reader fell most since `earlier`, in percent.

    Prices the most promising wines first, in growing batches, until no other can beat them: usually 1 to 3 queries.
    """
    reader = current_reader()
    waiting = _rank_candidates(wine_ids, reader.currency, earlier=earlier)
    drops: list[WinePriceDrop] = []
    batch_size = 4 * limit
    while waiting and (len(drops) < limit or waiting[0] < _biggest_first(drops[-1])):
        batch = [wine_id for _, wine_id in waiting[:batch_size]]
        found = _find_drops(batch, reader, earlier=earlier, percent=NOTABLE_PERCENT)
        drops = heapq.nsmallest(limit, [*drops, *found], key=_biggest_first)
        del waiting[:batch_size]
        batch_size *= 2
    return drops


def _rank_candidates(wine_ids: Iterable[str], currency: str, *, earlier: datetime) -> list[tuple[Decimal, str]]:
    """Returns the best key of `_biggest_first` that each wine with a cheaper offer can have, in their order: 1 query.

    A best price has fallen no more than the offer that has it now. An offer without an earlier price sets no limit.
    """
    values = {"earlier": earlier, "share": 1 - Decimal(NOTABLE_PERCENT) / 100, "wines": list(wine_ids)}
    convert = latest_converter().convert
    at_most: dict[str, Decimal] = {}
    for offer in database.fetch_all(CHEAPER_OFFERS_AMONG, values):
        percent = Decimal(100)
        if offer.earlier_amount:
            before = convert(CurrencyAmount(offer.earlier_amount, offer.currency), currency)
            now = convert(CurrencyAmount(offer.amount, offer.currency), currency)
            percent = _percent_less(before, now)
        at_most[offer.wine_id] = max(percent, at_most.get(offer.wine_id, percent))
    return sorted((-percent, wine_id) for wine_id, percent in at_most.items())


def _find_drops(
    wine_ids: Sequence[str], shopper: Shopper, *, earlier: datetime, percent: int
) -> Iterator[WinePriceDrop]:
    for start in range(0, len(wine_ids), WINES_AT_ONCE):
        chunk = wine_ids[start : start + WINES_AT_ONCE]
        yield from DropFinder(chunk, earlier=earlier).find(chunk, shopper, percent=percent)
