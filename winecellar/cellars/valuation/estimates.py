"""Estimates the price of a vintage from the nearest ones. Pure.

docs/operating/accuracy.md has the error behind each limit.

>>> estimate_price(2010, {2009: Decimal(180), 2012: Decimal(205), 2019: Decimal(130)}, year=2026)
VintageEstimate(amount=Decimal('192.00'), years=[2009, 2012])
"""

from __future__ import annotations

from collections.abc import Mapping
from decimal import Context, Decimal
from statistics import mean
from typing import NamedTuple

from pricing.money import CENT

NEIGHBOURS = 2
MAX_YEARS_APART = 3
MAX_AGE = 25  # years; the price of an older bottle depends on its vintage's fame and its condition
MAX_PRICE_FACTOR = 2  # between the neighbours
THREE_DIGITS = Context(prec=3)


class VintageEstimate(NamedTuple):
    """The price of one bottle, and the vintages that it rests on."""

    amount: Decimal
    years: list[int]


def estimate_price(vintage: int, prices: Mapping[int, Decimal], *, year: int) -> VintageEstimate | None:
    """Returns None where an estimate would be poor. `prices` are those of other vintages, and `year` is this one."""
    near = [other for other in prices if abs(other - vintage) <= MAX_YEARS_APART]
    if not near or year - vintage > MAX_AGE:
        return None
    nearest = sorted(near, key=lambda other: (abs(other - vintage), other))[:NEIGHBOURS]
    amounts = [Decimal(prices[other]) for other in nearest]
    if max(amounts) > MAX_PRICE_FACTOR * min(amounts):
        return None
    return VintageEstimate(THREE_DIGITS.plus(mean(amounts)).quantize(CENT), sorted(nearest))
