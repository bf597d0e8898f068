"""Finds a price limit in a search: “under €100”, “over 50”, “$20-40”."""

from __future__ import annotations

import re
from dataclasses import dataclass
from decimal import Decimal
from functools import cache

from pricing import labels
from pricing.constants import PRICE_CURRENCY
from pricing.money.amount_text import split_amount
from pricing.money.amounts import SIGNS, format_money, read_amount
from pricing.money.currency_marks import CURRENCY_SIGNS, NAMES, currencies_of, pattern_of

# Other codes count only for a reader with that currency, since many are words: “ron”, “dop”, “top”.
CODES = ("USD", "EUR", "GBP", "JPY", "CHF", "CAD", "AUD", "NZD", "SEK", "NOK", "DKK", "PLN", "CZK", "HKD", "SGD", "ZAR")
_NUMBER = r"[0-9](?:[0-9.,'’]{0,10}[0-9])?(?:[.,:][-–](?![0-9]))?"
_SPACED_NUMBER = r"[1-9][0-9]{0,2}(?:\ [0-9]{3})+(?:[.,][0-9]{1,2})?"  # only with a currency: “1 200 kr”
# Not an age or a size: “over 40 years”, “under 1.5 l”.
_OTHER_UNIT = r"(?![.,]?[0-9]|\s*(?:years?|yrs?|yo|[mc]?l|%)(?![a-z]))"
_YEAR = re.compile(r"19[0-9]{2}|20[0-9]{2}")


@dataclass(frozen=True, slots=True)
class PriceLimit:
    """The lowest and the highest price. It cannot be applied if it has no `currency`, but an `unclear_sign`."""

    low: Decimal | None
    high: Decimal | None
    currency: str
    unclear_sign: str = ""

    def __str__(self) -> str:
        """Returns what follows the number of results."""
        if self.unclear_sign:
            *codes, last = sorted(currencies_of(self.unclear_sign))
            return labels.UNCLEAR_PRICE_LIMIT.format(codes=", ".join(codes), last=last, sign=self.unclear_sign)
        low, high = (amount and format_money(amount, self.currency, short=True) for amount in (self.low, self.high))
        if low and high:
            return f"from {low} to {high}"
        return f"from {low}" if low else f"up to {high}"


@dataclass(frozen=True, slots=True)
class _Bounds:
    """What one phrase says about the price. `signs` are its currencies, as written."""

    low: Decimal | None
    high: Decimal | None
    signs: list[str]


def find_price_limit(search: str, own_currency: str = PRICE_CURRENCY) -> tuple[PriceLimit | None, str]:
    """Returns the limit, or None, and the rest of the search. `own_currency` is the reader's."""
    rest = " ".join(search.lower().split())
    low = None
    high = None
    signs: list[str] = []
    for phrase in list(_limit_pattern(own_currency).finditer(rest)):
        if bounds := _read_bounds(phrase):  # phrases add up: “over €20 under €40”
            low = bounds.low or low
            high = bounds.high or high
            signs = bounds.signs or signs
            rest = rest.replace(phrase[0], " ", 1)

    if not (low or high):
        return None, search
    currency = _choose_currency(signs, own_currency)
    return PriceLimit(low, high, currency, unclear_sign="" if currency else signs[0]), rest.strip()


def _read_bounds(phrase: re.Match[str]) -> _Bounds | None:
    """Returns the prices in a phrase, or None if its numbers are something else."""
    low_text = phrase["low"] or phrase["only_low"] or ""
    high_text = phrase["high"] or phrase["only_high"] or ""
    signs = _read_signs(low_text) + _read_signs(high_text)

    if not signs:
        if phrase["low"] and not phrase["between"]:  # “2015-2016”
            return None
        if _YEAR.fullmatch(low_text) or _YEAR.fullmatch(high_text):  # “Down Under 2019”
            return None

    try:
        low = read_amount(low_text) if low_text else None
        high = read_amount(high_text) if high_text else None
    except ValueError:
        return None
    if low and high and low > high:  # “Bin 389 - $60”
        return None
    return _Bounds(low, high, signs)


def _read_signs(text: str) -> list[str]:
    if text and (parts := split_amount(text)):
        return list(parts.signs)
    return []


def _choose_currency(signs: list[str], own_currency: str) -> str:
    """Returns the currency that the signs mean for this reader, or "" if that is unclear."""
    meanings = [currencies_of(sign, own=own_currency) for sign in signs]
    if all(own_currency in meaning for meaning in meanings):
        return own_currency
    possible = frozenset.intersection(*meanings) or meanings[0]
    if len(possible) > 1:
        possible &= frozenset(SIGNS)  # our pages write “$” only for US dollars, and “¥” only for yen
    return min(possible, default="")


@cache
def _limit_pattern(own_currency: str) -> re.Pattern[str]:
    signs = {*CURRENCY_SIGNS, *(code.lower() for code in (*CODES, own_currency))}
    if own_currency not in CURRENCY_SIGNS["r"]:
        signs.remove("r")  # “under 200 R.D.”
    before = rf"(?:{pattern_of(signs - NAMES)})\.?\ ?"
    after = rf"\ ?(?:{pattern_of(signs)})(?![^\W\d])"
    amount = rf"""(?:
        {_SPACED_NUMBER}{after}
      | {before}(?<![$€£]){_SPACED_NUMBER}{_OTHER_UNIT}(?!\w)    # “kr 1 200”, but not “$900 707”
      | (?:{before})?{_NUMBER}{_OTHER_UNIT}(?:{after}|(?!\w))
    )"""
    return re.compile(
        rf"""(?<![\w.,])(?:
            (?:under|below|less\ than|cheaper\ than|up\ to|at\ most|unter|bis|moins\ de|<=?)\ ?(?P<only_high>{amount})
          | (?:over|above|more\ than|at\ least|über|plus\ de|>=?)\ ?(?P<only_low>{amount})
          | (?P<between>between\ )?(?:from\ )?(?P<low>{amount})\ ?(?:-|–|to|and)\ ?(?P<high>{amount})
        )""",
        re.VERBOSE,
    )
