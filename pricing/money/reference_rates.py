"""Provides the dated exchange rates that come with the package. They count where the site has no better ones. Pure.

data/eurofxref.csv is the European Central Bank's file of one day. data/other_currencies.csv has the currencies that
the ECB does not publish, from https://github.com/fawazahmed0/exchange-api. tests/tools/reference_rates.py renews them.
"""

from __future__ import annotations

from datetime import date
from functools import cache
from pathlib import Path

from pricing.money.ecb_files import read_ecb_file
from pricing.money.rates import Rate

DATA = Path(__file__).with_name("data")
FILES = ("other_currencies.csv", "eurofxref.csv")  # both have the dollar and the euro: the later file counts


@cache
def reference_rates() -> dict[str, Rate]:
    """Returns the rate of each currency, with the dollar's of the same day."""
    rates: dict[str, Rate] = {}
    for name in FILES:
        published = read_ecb_file((DATA / name).read_bytes(), today=date(9999, 1, 1))
        usd_per_eur = next(each.per_eur for each in published if each.currency == "USD")
        rates |= {each.currency: Rate(each.day, each.per_eur, usd_per_eur) for each in published}
    return rates
