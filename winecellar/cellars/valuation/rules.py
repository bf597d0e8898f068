"""Decides what a bottle is worth. The rule is SQL, which pages and the nightly valuation share."""

from __future__ import annotations

import json
from collections.abc import Mapping
from decimal import Decimal
from functools import cache
from zoneinfo import available_timezones

from pricing.countries import ANYWHERE, country_of_zone
from winecellar.cellars.value_sources import Source

USD = "USD"


def in_cellar_currency(amount: str, currency: str) -> str:
    """Returns SQL that converts a column of a bottle. It is NULL if a rate is missing or the result rounds to 0."""
    return f"""nullif(CASE WHEN {amount} IS NULL OR {currency} = c.currency THEN {amount}
                           ELSE round({amount} * per_usd / (rates ->> {currency})::numeric, 2) END, 0)"""


def dump_rates(rates: Mapping[str, Decimal]) -> str:
    """Returns the units of each currency for one US dollar as JSON, with all their digits."""
    return json.dumps({currency: f"{rate:f}" for currency, rate in rates.items()})


@cache
def countries_of_zones() -> str:
    """Returns the country of each time zone as JSON: the parameter `zones` of JOIN_SHOPPER."""
    return json.dumps({zone: country for zone in available_timezones() if (country := country_of_zone(zone))})


# Joins `shopper` to a cellar `c`: which offers count for its owner, as on the pages of wines (`delivery_country`).
JOIN_SHOPPER = f"""
LEFT JOIN accounts_user owner ON owner.id = c.owner_id
CROSS JOIN LATERAL (
    SELECT coalesce(CASE owner.country WHEN '{ANYWHERE}' THEN '' WHEN '' THEN %(zones)s::jsonb ->> owner.time_zone
                    ELSE owner.country END, '') AS country,
           coalesce(owner.includes_untaxed, false) AS includes_untaxed
) shopper
"""
# Orders a wine's offers, so that the first is the best price on its page for the `shopper`. If the page has none, it is
# the cheapest offer that is not delivered to them, or else the one that ended last. Prices without tax come last.
BEST_PRICE_FIRST = """
is_untaxed AND NOT shopper.includes_untaxed,
ended_at DESC NULLS FIRST,
shopper.country <> '' AND delivers_to <> '{}' AND shopper.country <> ALL (delivers_to),
usd, currency, merchant_id
"""
# Whether the market explains the difference between a wine's `earlier` price, of a `night`, and a `later` one. It does
# not if the best shop is another one because we have lost a source, regained it, or begun to follow it.
IS_SAME_MARKET = """(
    later.merchant_id = earlier.merchant_id
    OR NOT ARRAY[earlier.merchant_id, later.merchant_id] && (earlier.lapsed_merchant_ids || later.lapsed_merchant_ids)
       AND (SELECT created_at <= night.slot FROM pricing_merchant WHERE id = later.merchant_id)
)"""
# What a bottle would be worth by each source, with their currencies and dates.
AMOUNTS = f"""
{in_cellar_currency("b.own_value", "b.own_currency")} AS by_owner,
nullif(round(CASE WHEN p.size_ml = b.size_ml THEN p.usd * per_usd
                  WHEN c.scales_by_size THEN p.usd * b.size_ml / p.size_ml * per_usd END, 2), 0) AS by_shop,
{in_cellar_currency("b.imported_value", "b.imported_currency")} AS by_file,
{in_cellar_currency("b.paid", "b.paid_currency")} AS by_paid,
b.own_currency, p.currency AS shop_currency, b.imported_currency, b.paid_currency, p.last_seen_on, b.imported_value_on
"""
# The first of these counts: the owner's estimate, a shop's price, an imported value, the price paid. A shop's last
# price gives way to an imported value that is newer.
SOURCE = f"""
CASE WHEN by_owner IS NOT NULL THEN {Source.OWN}
     WHEN by_shop IS NOT NULL AND last_seen_on IS NULL THEN {Source.OFFER}
     WHEN by_shop IS NOT NULL AND (by_file IS NULL OR last_seen_on >= imported_value_on) THEN {Source.LAST_OFFER}
     WHEN by_file IS NOT NULL THEN {Source.IMPORTED}
     WHEN by_paid IS NOT NULL THEN {Source.PAID}
     ELSE {Source.NONE} END AS source
"""
# `unit` is the value of one bottle, or NULL. `seen_on` is the date of a last or imported price.
VALUE = f"""
source IN ({Source.OFFER}, {Source.LAST_OFFER}) AS is_shop,
CASE source WHEN {Source.OWN} THEN by_owner WHEN {Source.IMPORTED} THEN by_file WHEN {Source.PAID} THEN by_paid
            ELSE by_shop END AS unit,
CASE source WHEN {Source.LAST_OFFER} THEN last_seen_on WHEN {Source.IMPORTED} THEN imported_value_on END AS seen_on,
CASE source WHEN {Source.OWN} THEN own_currency WHEN {Source.IMPORTED} THEN imported_currency
            WHEN {Source.PAID} THEN paid_currency WHEN {Source.NONE} THEN NULL
            ELSE shop_currency END AS stated_currency
"""


def select_values(*, columns: str, tables: str) -> str:
    """Returns a query of bottles with these columns and those of AMOUNTS, SOURCE and VALUE. `tables` has these names:

    b, c      a bottle and its cellar
    rates     the units of each currency for one US dollar, as JSON; per_usd: that of the cellar's currency
    p         the price of its wine, if any: size_ml, usd, currency, and last_seen_on if no shop has it any more
    """
    # OFFSET 0 makes Postgres calculate each column once, not wherever it is used.
    return f"""
    WITH amounts AS (SELECT {columns}, {AMOUNTS} FROM {tables} OFFSET 0),
         chosen AS (SELECT *, {SOURCE} FROM amounts OFFSET 0)
    SELECT *, {VALUE} FROM chosen
    """  # noqa: S608  (constants)
