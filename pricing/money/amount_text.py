"""Splits an amount into its number and its currency signs: “kr 1 250,50”, “A$45” or “Fr. 45.–”. Pure.

Forms, search, price lists, cellar files and shops' pages all read amounts here. They differ only in what they make of
“1.250”: amounts.py asks the reader's region, and number_format.py the other cells of the column.
"""

from __future__ import annotations

import re
from decimal import Decimal
from typing import NamedTuple

from pricing.money.currency_marks import CURRENCY_SIGNS, NAMES, currencies_of, pattern_of

SPACES = "\u00a0\u2007\u2009\u202f"  # separate thousands like a plain space
APOSTROPHES = "’‘`´"
DASHES = "−–—"
_PLAIN_MARKS = str.maketrans(dict.fromkeys(SPACES, " ") | dict.fromkeys(APOSTROPHES, "'") | dict.fromkeys(DASHES, "-"))
_AROUND_SIGN = " -()/:"
_AMOUNT = re.compile(
    r"""(?P<before>(?:s?fr|kr|r[sp]|р|руб|грн|дин|ден)\.\s*|[^0-9.,]*?)
        (?P<number>[.,]?[0-9](?:[0-9.,\ ']*[0-9])?)
        (?:(?P<mark_without_cents>[.,])--?|:-)?     # “12.-”, and in Sweden “12:-”
        (?P<after>[^0-9]*)""",
    re.ASCII | re.IGNORECASE | re.VERBOSE,
)
# Parker's points and grams of residual sugar. No bottle costs so few rupiahs or rupees.
_SMALL = r"(?:100|[1-9][0-9]?(?:[.,][0-9])?)"
_POINTS_OR_SUGAR = re.compile(rf"r[ps]\.? ?{_SMALL}|{_SMALL} ?r[ps]\.?", re.IGNORECASE)
# A number that needs no other to be understood: thousands in groups of three, and at most two decimals.
NUMBER = re.compile(
    r"(?<![0-9])(?P<whole>[1-9][0-9]{0,2}(?P<separator>[., '’])[0-9]{3}(?:(?P=separator)[0-9]{3})*|[0-9]+)"
    r"(?:(?P<mark>[.,])(?P<cents>[0-9]{1,2}))?(?![0-9])"
)
# In running text, a code must be in capitals, and “R” or “Franc” is more likely part of a name.
SIGN_IN_TEXT = f"(?-i:[A-Z]{{3}})|{pattern_of(CURRENCY_SIGNS.keys() - NAMES - {'r'})}"
_SIGN_BEFORE = re.compile(rf"(?<![^\W\d])({SIGN_IN_TEXT})\.?\s*$|([$€£])\s*$", re.IGNORECASE)
_SIGN_AFTER = re.compile(rf"(?:[.,][-–]{{1,2}})?\s*({SIGN_IN_TEXT})(?![^\W\d])", re.IGNORECASE)
_SIGN_REACH = 10  # characters before a number


class AmountText(NamedTuple):
    """A number and the texts around it. `number` ends with the decimal sign if a dash replaces the cents: “12,-”."""

    before: str
    number: str
    after: str

    @property
    def signs(self) -> list[str]:
        """Returns what is written beside the number. It may be something other than a currency."""
        stripped = (self.before.strip(_AROUND_SIGN), self.after.strip(_AROUND_SIGN))
        return [sign for sign in stripped if sign]

    @property
    def is_negative(self) -> bool:
        return "-" in self.before or "(" in self.before or self.after == "-"

    @property
    def is_money(self) -> bool:
        """Returns whether it is a number that is not negative, with nothing but currencies beside it."""
        return not self.is_negative and all(currencies_of(sign) for sign in self.signs)


def split_amount(text: str) -> AmountText | None:
    """Splits a text that is one amount, such as a cell. Returns None if it has no number, or more than one."""
    plain = text.translate(_PLAIN_MARKS).strip()
    parts = _AMOUNT.fullmatch(plain)
    if parts is None or _POINTS_OR_SUGAR.fullmatch(plain):
        return None
    number = parts["number"] + (parts["mark_without_cents"] or "")
    return AmountText(parts["before"].strip(), number, parts["after"].strip())


def amount_of(number: re.Match[str]) -> Decimal:
    """Returns the value of a match of NUMBER, with two decimals."""
    whole = re.sub("[^0-9]", "", number["whole"])
    cents = (number["cents"] or "").ljust(2, "0")
    return Decimal(f"{whole}.{cents}")


def currencies_around(number: re.Match[str]) -> frozenset[str]:
    """Returns the currencies that the signs next to a match of NUMBER in running text can mean."""
    text, start = number.string, number.start()
    currencies: frozenset[str] = frozenset()
    if before := _SIGN_BEFORE.search(text[max(start - _SIGN_REACH, 0) : start]):
        currencies |= currencies_of(before[1] or before[2])
    if after := _SIGN_AFTER.match(text, number.end()):
        currencies |= currencies_of(after[1])
    return currencies
