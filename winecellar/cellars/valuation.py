"""Values all cellars each night, by the prices and exchange rates at 02:00 UTC. Only this module writes valuations.

Prices and rates are frozen before the first cellar, and each cellar gets at most one valuation a day. A run that was
interrupted continues where it stopped, and one that lost its lock writes nothing more.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import asdict, dataclass
from datetime import date, datetime
from typing import Any

from django.conf import settings
from django.utils import timezone

from jobs.lib.database import execute, fetch_tuples
from jobs.messages import dumps
from jobs.scheduler.job import Run
from pricing.offers.store import SHOP_OFFERS
from winecellar.cellars.models import Cellar, Night
from winecellar.cellars.selectors import rates_on
from winecellar.cellars.valuation_rules import JOIN_VALUE, Source

Fenced = Callable[[], AbstractContextManager[Any]]
Progress = Callable[..., object]


@dataclass(frozen=True, slots=True)
class ValuationTotals:
    """The totals of a run or of one chunk."""

    cellars: int = 0
    bottles: int = 0
    without_value: int = 0

    def __add__(self, other: ValuationTotals) -> ValuationTotals:
        return ValuationTotals(
            self.cellars + other.cellars, self.bottles + other.bottles, self.without_value + other.without_value
        )


def run(run: Run) -> None:
    """Values all cellars as of the run's slot. The scheduled job `value-cellars`."""
    value_cellars(slot=run.scheduled_for, fenced=run.fenced, progress=run.progress, now=timezone.now())


def value_cellars(*, slot: datetime, fenced: Fenced, progress: Progress, now: datetime) -> ValuationTotals:
    """Values every cellar that has no valuation of the slot's day yet.

    `fenced` opens the transaction of each chunk, and raises if this run may no longer write. After each chunk,
    `progress(done, total, **counts)` is called.
    """
    day, totals = slot.date(), ValuationTotals()
    with fenced():
        _freeze_prices(day, slot, now)
    night = Night.objects.get(pk=day)
    # An interrupted run may have valued some already.
    done = Cellar.objects.filter(pk__lte=night.valued_to).count()
    cellar_count = Cellar.objects.count()
    while True:
        with fenced():
            chunk_size, chunk = _value_chunk(night, now)
        if not chunk_size:
            break
        done, totals = done + chunk_size, totals + chunk
        progress(done, max(cellar_count, done), **asdict(totals))
    with fenced():
        _purge_details(day - settings.VALUATION_DETAIL_RETENTION)
    return totals


FREEZE_NIGHT = """
INSERT INTO cellars_night (day, slot, rates, frozen_at, valued_to)
VALUES (%(day)s, %(slot)s, %(rates)s::jsonb, %(now)s, 0)
ON CONFLICT (day) DO NOTHING
"""
PREVIOUS_NIGHT = "SELECT day, rates FROM cellars_night WHERE day < %(day)s ORDER BY day DESC LIMIT 1"
# Each offer's price as of the slot: its own, or from the price history if it is newer. Prices in other currencies are
# converted at this night's rate. `ended_at` is set if the price was withdrawn by then, which the offer shows, or the
# availability history if the offer came back since. Wines without a current offer keep their last one. Prices without
# tax count only if a wine has no others.
FREEZE_PRICES = f"""
WITH rate AS MATERIALIZED (
    SELECT key AS currency, value::numeric AS per_usd
    FROM cellars_night, LATERAL jsonb_each_text(rates) WHERE day = %(day)s
), price AS (
    SELECT wine_id, merchant_id, terms, is_untaxed, price_usd, native_price, native_currency,
           least(seen_at, %(slot)s) AS seen_at, CASE WHEN withdrawn_at <= %(slot)s THEN withdrawn_at END AS ended_at
    FROM {SHOP_OFFERS} o WHERE occurred_at <= %(slot)s
    UNION ALL
    SELECT o.wine_id, o.merchant_id, o.terms, is_untaxed, past.*, %(slot)s, NULL
    FROM {SHOP_OFFERS} o CROSS JOIN LATERAL (
        SELECT h.price_usd, h.native_price, h.native_currency FROM pricing_pricehistory h
        WHERE h.wine_id = o.wine_id AND h.merchant_id = o.merchant_id AND h.terms = o.terms AND NOT h.late
          AND h.observed_at <= %(slot)s
        ORDER BY h.observed_at DESC, h.id DESC LIMIT 1
    ) past
    WHERE o.occurred_at > %(slot)s
), offer AS (
    SELECT price.wine_id, coalesce(round(native_price / per_usd, 8), price_usd) AS usd,
           coalesce(currency, 'USD') AS currency,
           coalesce(price.ended_at, availability.ended_at, seen_at) AS last_at,
           price.ended_at IS NULL AND availability.ended_at IS NULL AND seen_at >= %(fresh_since)s AS is_current,
           is_untaxed = bool_and(is_untaxed) OVER (PARTITION BY price.wine_id) AS counts
    FROM price LEFT JOIN rate ON currency = native_currency LEFT JOIN LATERAL (
        SELECT CASE WHEN a.price_usd IS NULL THEN a.observed_at END AS ended_at FROM pricing_availability a
        WHERE a.wine_id = price.wine_id AND a.merchant_id = price.merchant_id AND a.terms = price.terms
          AND a.observed_at <= %(slot)s
        ORDER BY a.observed_at DESC, a.id DESC LIMIT 1
    ) availability ON true
), previous_price AS (
    SELECT wine_id, size_ml, coalesce(offer_usd, last_usd) AS previous_usd FROM cellars_nightprice
    WHERE day = (SELECT day FROM ({PREVIOUS_NIGHT}) previous)
)
INSERT INTO cellars_nightprice (day, wine_id, size_ml, currency, offer_usd, last_usd, last_seen_on, previous_share)
SELECT DISTINCT ON (wine_id) %(day)s, wine_id, size_ml, currency, CASE WHEN is_current THEN usd END,
       CASE WHEN NOT is_current THEN usd END, CASE WHEN NOT is_current THEN last_at::date END,
       previous_usd::float8 / nullif(usd, 0)::float8
FROM offer JOIN pricing_wine wine ON wine.id = offer.wine_id LEFT JOIN previous_price USING (wine_id, size_ml)
WHERE counts
ORDER BY wine_id, is_current DESC, CASE WHEN NOT is_current THEN last_at END DESC, usd, currency
"""  # noqa: S608  (constants)


def _freeze_prices(day: date, slot: datetime, now: datetime) -> None:
    """Stores the night's rates and prices, unless an earlier run did."""
    rates = {currency: f"{rate:f}" for currency, rate in rates_on(day).items()}
    if execute(FREEZE_NIGHT, {"day": day, "slot": slot, "rates": dumps(rates), "now": now}):
        execute(FREEZE_PRICES, {"day": day, "slot": slot, "fresh_since": slot - settings.VALUATION_OFFER_FRESH})
        # Without statistics the planner expects one row for a new day, and a chunk takes half a minute.
        execute("SELECT jobs_analyze('{cellars_nightprice}')")


# Claims the next cellars by moving `valued_to` over them. A concurrent run of the same night waits for the row lock.
NEXT_CELLARS = """
WITH progress AS MATERIALIZED (SELECT valued_to FROM cellars_night WHERE day = %(day)s FOR NO KEY UPDATE),
next AS (SELECT id FROM cellars_cellar WHERE id > (SELECT valued_to FROM progress) ORDER BY id LIMIT %(chunk)s)
UPDATE cellars_night SET valued_to = (SELECT max(id) FROM next)
WHERE day = %(day)s AND EXISTS (SELECT FROM next)
RETURNING (SELECT valued_to FROM progress), valued_to, (SELECT count(*) FROM next)
"""
# A constant. As a column, the rates of all currencies would be unpacked or hashed again for each bottle.
RATES = "(SELECT %(rates)s::jsonb AS rates) night"
# With a range of cellars and one aggregate over one join, the planner estimates the rows well. OFFSET 0 makes it
# calculate each line before it sorts them, so that they fit into memory.
# `price_change` compares each wine's price with its own of the night before, so a bottle that has only just been added
# or matched is no gain. In stored lines, a price paid that has a date is an imported value.
VALUE_CELLARS = f"""
WITH cellar AS MATERIALIZED (
    SELECT id, currency, scales_by_size, (rates ->> currency)::numeric AS per_usd,
           (SELECT (previous.rates ->> c.currency)::float8 FROM ({PREVIOUS_NIGHT}) previous)
           / (rates ->> currency)::float8 AS previous_rate_share
    FROM cellars_cellar c CROSS JOIN {RATES}
    WHERE id > %(after)s AND id <= %(last)s AND rates ->> currency IS NOT NULL
), price AS (
    SELECT wine_id, size_ml, coalesce(offer_usd, last_usd) AS usd, currency, last_seen_on, previous_share
    FROM cellars_nightprice WHERE day = %(day)s
), line AS (
    SELECT c.id AS cellar_id, b.id AS bottle_id, b.quantity, unit, value.source, seen_on, stated_currency,
           CASE WHEN is_shop THEN 1 - p.previous_share * previous_rate_share END AS gained_share
    FROM cellar c CROSS JOIN {RATES}
    LEFT JOIN cellars_bottle b ON b.cellar_id = c.id AND b.quantity > 0
    LEFT JOIN price p ON p.wine_id = b.wine_id
    {JOIN_VALUE}
    OFFSET 0
), valued AS MATERIALIZED (
    SELECT cellar_id, coalesce(sum(quantity * unit), 0) AS value, coalesce(sum(quantity), 0) AS bottles,
           coalesce(sum(quantity) FILTER (WHERE unit IS NULL), 0) AS without_value,
           coalesce(sum(gained_share * quantity * unit), 0) AS price_change,
           array_agg(bottle_id) AS bottle_ids, array_agg(quantity) AS quantities, array_agg(unit) AS unit_values,
           array_replace(array_agg(source), {Source.IMPORTED}, {Source.PAID}) AS sources,
           array_agg(seen_on) AS seen_on, array_agg(stated_currency) AS currencies
    FROM line GROUP BY cellar_id
), totals AS (
    INSERT INTO cellars_valuation (cellar_id, day, currency, usd_rate, value, bottles, without_value, is_converted,
                                   price_change, valued_at)
    SELECT cellar_id, %(day)s, currency, per_usd, value, bottles, without_value,
           coalesce(currency <> ANY(currencies), false), price_change, %(now)s
    FROM valued JOIN cellar ON cellar.id = cellar_id
    ON CONFLICT (cellar_id, day) DO NOTHING
), lines AS (
    INSERT INTO cellars_valuationlines (cellar_id, day, bottle_ids, quantities, unit_values, sources, seen_on,
                                        currencies)
    SELECT cellar_id, %(day)s, bottle_ids, quantities, unit_values, sources, seen_on, currencies
    FROM valued WHERE bottles > 0
    ON CONFLICT (cellar_id, day) DO NOTHING
)
SELECT count(*), coalesce(sum(bottles), 0), coalesce(sum(without_value), 0) FROM valued
"""  # noqa: S608  (constants)
# Enough memory to join a chunk's bottles without temporary files. Sequential scans look cheaper while there are few
# bottles, but the cost of a night would grow with the square of their number. For JIT, see database.USE_INDEXES.
CHUNK_SETTINGS = "SET LOCAL work_mem = '32MB'; SET LOCAL enable_seqscan = off; SET LOCAL jit = off"


def _value_chunk(night: Night, now: datetime) -> tuple[int, ValuationTotals]:
    """Values the next cellars. Returns how many there were, 0 at the end, and the totals of those valued."""
    claimed = fetch_tuples(NEXT_CELLARS, {"day": night.day, "chunk": settings.VALUATION_CHUNK})
    if not claimed:
        return 0, ValuationTotals()
    [(after, last, chunk_size)] = claimed
    execute(CHUNK_SETTINGS)
    parameters = {"day": night.day, "rates": dumps(night.rates), "after": after, "last": last, "now": now}
    [(cellars, bottles, without_value)] = fetch_tuples(VALUE_CELLARS, parameters)
    return chunk_size, ValuationTotals(cellars, int(bottles), int(without_value))


def _purge_details(before: date) -> None:
    """Deletes the lines and prices of old nights. Their totals stay."""
    for table in ("cellars_valuationlines", "cellars_nightprice"):
        execute(f"DELETE FROM {table} WHERE day < %s", [before])  # noqa: S608  # constant names
