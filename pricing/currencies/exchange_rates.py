"""Converts prices by the exchange rates in the database, or by the reference rates that come with the package.

Nothing is published on weekends and holidays, so a day's rate is that of the last published day before it. Without
one, or if the reference rate is nearer by more than a year, the reference rate counts. So every currency has a rate.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from datetime import UTC, date, timedelta
from decimal import Decimal

from django.db import router

from jobs.lib.database import fetch_tuples
from jobs.messages import dumps
from pricing.models import ExchangeRate, HeldPrice
from pricing.money.rates import PublishedRate, Rate
from pricing.money.reference_rates import reference_rates
from pricing.price_rules import PriceObservation, WineTerms

LOADED_RATES_FIRST = timedelta(days=365)
# Skips from currency to currency in the index, since a site may have all days since 1999.
LATEST_RATES = """
WITH RECURSIVE latest AS (
    (SELECT day, currency, per_eur FROM pricing_exchangerate ORDER BY currency DESC, day DESC LIMIT 1)
    UNION ALL
    SELECT following.* FROM latest CROSS JOIN LATERAL (
        SELECT day, currency, per_eur FROM pricing_exchangerate WHERE currency < latest.currency
        ORDER BY currency DESC, day DESC LIMIT 1
    ) following
)
SELECT * FROM latest
"""
# The euro has rows too, with the rate 1, so that it needs no special case.
FIND_RATES = """
SELECT wanted.currency, wanted.day, found.*
FROM jsonb_to_recordset(%(wanted)s::jsonb) AS wanted (currency text, day date)
CROSS JOIN LATERAL (
    SELECT rate.day, rate.per_eur, dollar.per_eur
    FROM pricing_exchangerate rate JOIN pricing_exchangerate dollar ON dollar.day = rate.day
    WHERE rate.currency = wanted.currency AND dollar.currency = 'USD' AND rate.day <= wanted.day
    ORDER BY rate.day DESC LIMIT 1
) found
"""


def convert_to_usd(observations: Sequence[PriceObservation]) -> list[PriceObservation]:
    """Adds the price in dollars to observations in other currencies, unless it would be no valid price.

    1 query, or none if all prices are in dollars.
    """
    wanted = {rate_key(each) for each in observations if each.native_currency}
    if not wanted:
        return list(observations)
    rates = find_rates(wanted)
    return [_convert(observation, rates.get(rate_key(observation))) for observation in observations]


def rate_key(price: PriceObservation | HeldPrice) -> tuple[str, date]:
    """Returns the currency and the day of the rate that converts a price."""
    return price.native_currency, price.occurred_at.astimezone(UTC).date()


def _convert(observation: PriceObservation, rate: Rate | None) -> PriceObservation:
    if rate is None or observation.native_price is None:
        return observation
    return replace(observation, price_usd=rate.to_usd(observation.native_price))


def cheapest_by_offer(observations: Iterable[PriceObservation]) -> dict[WineTerms, PriceObservation]:
    """Finds the lowest price of each wine on each set of terms; of equal ones the first.

    Prices in several currencies are compared in dollars (1 query).
    """
    by_offer: dict[WineTerms, list[PriceObservation]] = {}
    for observation in observations:
        by_offer.setdefault(observation.wine_terms, []).append(observation)
    mixed = [
        each for prices in by_offer.values() if len({each.quoted_price[0] for each in prices}) > 1 for each in prices
    ]
    converted = dict(zip(mixed, convert_to_usd(mixed), strict=True))

    def sort_key(observation: PriceObservation) -> tuple[bool, Decimal]:
        price = converted.get(observation, observation).price_usd
        return price is None, price or observation.native_price or Decimal(0)

    return {key: min(prices, key=sort_key) for key, prices in by_offer.items()}


def find_rates(wanted: Iterable[tuple[str, date]]) -> dict[tuple[str, date], Rate]:
    """Finds the rates of these currencies on these days: 1 query."""
    keys = list(wanted)
    rows = dumps([{"currency": currency, "day": day} for currency, day in keys])
    rates = {(currency, day): Rate(*found) for currency, day, *found in fetch_tuples(FIND_RATES, {"wanted": rows})}
    for currency, day in keys:
        stored, reference = rates.get((currency, day)), reference_rates().get(currency)
        if reference and (not stored or day - stored.day > abs(day - reference.day) + LOADED_RATES_FIRST):
            rates[currency, day] = reference
    return rates


def latest_rates() -> list[PublishedRate]:
    """Returns each currency's newest stored rate, or its reference rate if that is over a year newer: 1 query."""
    rates = {code: PublishedRate(rate.day, code, rate.per_eur, True) for code, rate in reference_rates().items()}
    for day, currency, per_eur in fetch_tuples(LATEST_RATES, using=router.db_for_read(ExchangeRate)):
        if currency not in rates or day >= rates[currency].day - LOADED_RATES_FIRST:
            rates[currency] = PublishedRate(day, currency, per_eur)
    return [rates[currency] for currency in sorted(rates)]
