"""Converts the prices of offers to dollars in SQL, at the latest rates."""

from __future__ import annotations

from jobs.messages import dumps
from pricing.constants import LARGEST_PRICE, PRICE_CURRENCY
from pricing.currencies.exchange_rates import latest_rates

# An offer's price at the latest rates, which `dollar_values` has.
DOLLARS_TODAY = f"""CASE WHEN native_currency = '' THEN price_usd
    ELSE least(round(native_price * (%(dollars)s::jsonb ->> native_currency)::numeric, 2), {LARGEST_PRICE}) END"""


def dollar_values() -> str:
    """Returns the value of each currency in dollars, as JSON: 1 query."""
    rates = {rate.currency: rate.per_eur for rate in latest_rates()}
    return dumps({currency: rates[PRICE_CURRENCY] / per_eur for currency, per_eur in rates.items()})
