"""Values a cellar's bottles by the prices and exchange rates of this moment."""

from __future__ import annotations

from collections.abc import Collection
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any

from jobs.lib.database import fetch_all
from pricing.currencies.display_currency import latest_converter
from pricing.money.conversion import Converted, CurrencyAmount
from pricing.offers.store import SHOP_OFFERS
from winecellar.cellars.models import EXACT_DECIMALS, Cellar
from winecellar.cellars.valuation.rates import rates_on
from winecellar.cellars.valuation.rules import (
    BEST_PRICE_FIRST,
    JOIN_SHOPPER,
    countries_of_zones,
    dump_rates,
    select_values,
)
from winecellar.cellars.valuation.value_changes import ZERO, ValuationLine
from winecellar.cellars.valuation.worth import Worth
from winecellar.cellars.value_sources import Source

# The price of a bottle's wine for the `shopper`, with the columns of FrozenPrice.
PRICE_OF_WINE = f"""
SELECT (SELECT size_ml FROM pricing_wine WHERE id = b.wine_id), usd, amount, currency, merchant_id,
       (ended_at AT TIME ZONE 'UTC')::date AS last_seen_on,
       ARRAY(SELECT merchant_id FROM pricing_anyoffer WHERE wine_id = b.wine_id AND state = 'unconfirmed')
       AS lapsed_merchant_ids
FROM (
    SELECT coalesce(round(native_price / (rates ->> native_currency)::numeric, {EXACT_DECIMALS}), price_usd) AS usd,
           coalesce(native_price, price_usd) AS amount,
           coalesce(nullif(native_currency, ''), 'USD') AS currency,
           withdrawn_at AS ended_at, merchant_id, is_untaxed, delivers_to
    FROM {SHOP_OFFERS} offer WHERE wine_id = b.wine_id
) price
ORDER BY {BEST_PRICE_FIRST}
LIMIT 1
"""  # noqa: S608  (constants)
# The bottles with these IDs, or else all that are in the cellar. Postgres hashes the IDs only if they have its type.
PRICED_BOTTLES = f"""
(SELECT %(currency)s::text AS currency, %(scales_by_size)s AS scales_by_size, %(owner)s::bigint AS owner_id) c
{JOIN_SHOPPER}
CROSS JOIN (SELECT %(rates)s::jsonb AS rates, %(per_usd)s::numeric AS per_usd) rate
JOIN cellars_bottle b
  ON b.cellar_id = %(cellar)s
 AND CASE WHEN %(ids)s::bigint[] IS NULL THEN b.quantity > 0 ELSE b.id = ANY (%(ids)s::bigint[]) END
LEFT JOIN LATERAL ({PRICE_OF_WINE}) p ON true
"""
VALUED_BOTTLES = select_values(
    columns="b.id, b.quantity, CASE WHEN p.size_ml = b.size_ml THEN p.amount END AS amount", tables=PRICED_BOTTLES
)
LIST_VALUES = f"""
SELECT id, quantity, unit, source, seen_on, stated_currency, CASE WHEN is_shop THEN amount END AS shop_amount
FROM ({VALUED_BOTTLES}) bottle
ORDER BY id
"""  # noqa: S608  (constants)
SUM_VALUES = f"""
SELECT source, stated_currency, sum(quantity) AS bottles, coalesce(sum(quantity * unit), 0) AS value,
       coalesce(sum(quantity) FILTER (WHERE by_paid IS NOT NULL), 0) AS with_paid,
       coalesce(sum(quantity * by_paid), 0) AS paid,
       coalesce(sum(quantity * (unit - by_paid)), 0) AS gain
FROM ({VALUED_BOTTLES}) bottle
GROUP BY source, stated_currency
"""  # noqa: S608  (constants)


def list_values(cellar: Cellar, *, now: datetime, ids: Collection[int] | None = None) -> list[ValuationLine]:
    """Returns the values of the bottles with these IDs, or of all that are in the cellar: 2 queries."""
    lines = []
    for row in fetch_all(LIST_VALUES, _parameters(cellar, now, ids)):
        unit = row.unit
        if row.stated_currency not in (None, cellar.currency):
            original = row.shop_amount and CurrencyAmount(row.shop_amount, row.stated_currency)
            unit = _mark_converted(unit, {row.stated_currency}, cellar, original)
        lines.append(ValuationLine(row.id, row.quantity, unit, Source(row.source), row.seen_on, row.stated_currency))
    return lines


def sum_worth(cellar: Cellar, *, now: datetime, ids: Collection[int] | None = None) -> Worth:
    """Adds up the same bottles: 2 queries."""
    sums = fetch_all(SUM_VALUES, _parameters(cellar, now, ids))
    value = sum((row.value for row in sums), ZERO)
    if other_currencies := {row.stated_currency for row in sums} - {None, cellar.currency}:
        value = _mark_converted(value, other_currencies, cellar)
    by_source = dict.fromkeys(Source, 0)
    for row in sums:
        by_source[Source(row.source)] += row.bottles
    compared = [row for row in sums if row.source != Source.PAID]
    return Worth(
        value=value,
        by_source=by_source,
        compared=sum(row.with_paid for row in compared),
        paid=sum((row.paid for row in compared), ZERO),
        gain=sum((row.gain for row in compared), ZERO),
    )


def _parameters(cellar: Cellar, now: datetime, ids: Collection[int] | None) -> dict[str, Any]:
    rates = rates_on(now.astimezone(UTC).date())
    return {
        "cellar": cellar.pk,
        "ids": None if ids is None else list(ids),
        "currency": cellar.currency,
        "scales_by_size": cellar.scales_by_size,
        "rates": dump_rates(rates),
        "per_usd": rates.get(cellar.currency),
        "owner": cellar.owner_id,
        "zones": countries_of_zones(),
    }


def _mark_converted(
    amount: Decimal, currencies: Collection[str], cellar: Cellar, original: CurrencyAmount | None = None
) -> Converted:
    """Gives an amount the oldest rate that went into it, so that the page can name its date."""
    converter = latest_converter()
    return Converted(amount, original, min(converter.older_rate(code, cellar.currency) for code in currencies))
