"""Reads what a price in the markup of a page can mean."""

from __future__ import annotations

import re
from decimal import ROUND_HALF_UP, Decimal

from pricing.constants import LARGEST_NATIVE_PRICE
from pricing.money import CENT
from pricing.money.amount_text import NUMBER, amount_of

PLAIN = re.compile(r"[0-9]{1,12}(?:\.[0-9]{1,20})?")  # as schema.org asks for
MAX_DRIFT = Decimal("1.5")  # of variants that differ only in their prices. A half or a magnum is further away.


def read_amounts(text: str) -> list[Decimal]:
    """Returns what a price in markup can mean.

    “1.250” is 1.25 by the standard, but 1,250 to many shops. An element may hold the former price too.
    """
    amounts = [] if text.startswith("-") else [amount_of(each) for each in NUMBER.finditer(text)]
    if PLAIN.fullmatch(text):
        amounts = [Decimal(text).quantize(CENT, ROUND_HALF_UP), *(amounts if len(amounts) == 1 else [])]
    return [each for each in dict.fromkeys(amounts) if 0 < each <= LARGEST_NATIVE_PRICE]


def are_near(one: Decimal, other: Decimal) -> bool:
    """Returns whether two prices are too close to be those of two sizes."""
    return max(one, other) < min(one, other) * MAX_DRIFT
