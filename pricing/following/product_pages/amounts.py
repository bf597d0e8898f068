"""Reads a price and its currency from the text of a page or its markup."""

from __future__ import annotations

import re
from decimal import ROUND_HALF_UP, Decimal

from pricing.catalogues.readers.prices import CENT
from pricing.constants import CURRENCIES, LARGEST_NATIVE_PRICE
from pricing.money.currency_marks import CURRENCY_SIGNS

_SIGNS = {sign: codes for sign, codes in CURRENCY_SIGNS.items() if sign != "r"} | {"kč": CURRENCY_SIGNS["kc"]}
_SIGN = "|".join(("(?-i:[A-Z]{3})", *map(re.escape, sorted(_SIGNS, key=len, reverse=True))))
_BEFORE = re.compile(rf"(?<![^\W\d])({_SIGN})\.?\s*$|([$€£])\s*$", re.IGNORECASE)
_AFTER = re.compile(rf"(?:[.,][-–]{{1,2}})?\s*({_SIGN})(?![^\W\d])", re.IGNORECASE)
NUMBER = re.compile(
    r"(?<![0-9])(?P<whole>[1-9][0-9]{0,2}(?P<sign>[., '’])[0-9]{3}(?:(?P=sign)[0-9]{3})*|[0-9]+)"
    r"(?:[.,](?P<cents>[0-9]{1,2}))?(?![0-9])"
)
PLAIN = re.compile(r"[0-9]{1,12}(?:\.[0-9]{1,20})?")  # as schema.org asks for


def read_amounts(text: str) -> list[Decimal]:
    """Returns what a price in markup can mean.

    “1.250” is 1.25 by the standard, but 1,250 to many shops. An element may hold the former price too.
    """
    amounts = [] if text.startswith("-") else [amount_of(each) for each in NUMBER.finditer(text)]
    if PLAIN.fullmatch(text):
        amounts = [Decimal(text).quantize(CENT, ROUND_HALF_UP), *(amounts if len(amounts) == 1 else [])]
    return [each for each in dict.fromkeys(amounts) if 0 < each <= LARGEST_NATIVE_PRICE]


def amount_of(number: re.Match[str]) -> Decimal:
    return Decimal(f"{re.sub('[^0-9]', '', number['whole'])}.{number['cents'] or '':0<2}")


def currencies_around(number: re.Match[str]) -> frozenset[str]:
    """Returns the currencies that the signs next to a number can stand for."""
    before = _BEFORE.search(number.string[max(number.start() - 10, 0) : number.start()])
    after = _AFTER.match(number.string, number.end())
    return currencies_of(before[1] or before[2] if before else "") | currencies_of(after[1] if after else "")


def currencies_of(sign: str) -> frozenset[str]:
    return frozenset({sign.upper()}) if sign.upper() in CURRENCIES else _SIGNS.get(sign.lower(), frozenset())
