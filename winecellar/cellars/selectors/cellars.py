"""Finds a cellar, and the exchange rates for its values."""

from __future__ import annotations

from datetime import date
from decimal import ROUND_HALF_UP, Decimal

from jobs.lib.database import fetch_tuples
from winecellar.cellars.models import Cellar
from winecellar.cellars.valuation_rules import USD

TEN_PLACES = Decimal("0.0000000001")
# Rates are published against the euro. Of each currency the last day counts, however old: a cellar whose currency is no
# longer published is valued at its last rate rather than not at all. The recursion jumps from currency to currency in
# the index, instead of reading all days.
LATEST_RATES = """
WITH RECURSIVE code (currency) AS (
    SELECT min(currency) FROM pricing_exchangerate
    UNION ALL
    SELECT (SELECT min(currency) FROM pricing_exchangerate WHERE currency > code.currency) FROM code
    WHERE code.currency IS NOT NULL
)
SELECT code.currency, latest.per_usd FROM code CROSS JOIN LATERAL (
    SELECT rate.per_eur / dollar.per_eur AS per_usd
    FROM pricing_exchangerate rate JOIN pricing_exchangerate dollar ON dollar.day = rate.day AND dollar.currency = 'USD'
    WHERE rate.currency = code.currency AND rate.day <= %s ORDER BY rate.day DESC LIMIT 1
) latest
"""


def rates_on(day: date) -> dict[str, Decimal]:
    """Returns the units of each currency for one US dollar: 1 query. Currencies without a rate are absent."""
    rates = {currency: rate.quantize(TEN_PLACES, ROUND_HALF_UP) for currency, rate in fetch_tuples(LATEST_RATES, [day])}
    return {**rates, USD: Decimal(1)}


def find_cellar(user_id: int) -> Cellar | None:
    return Cellar.objects.filter(owner_id=user_id).first()
