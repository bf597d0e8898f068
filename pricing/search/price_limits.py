"""Finds a price limit in a search: “under €100”, “over 50”, “$20-40”."""

from __future__ import annotations

import re
from dataclasses import dataclass
from decimal import Decimal

from pricing.money.amounts import format_money, read_amount

CODES = ("USD", "EUR", "GBP", "JPY", "CHF", "CAD", "AUD", "NZD", "SEK", "NOK", "DKK", "PLN", "CZK", "HKD", "SGD", "ZAR")
CURRENCIES = {
    **{"$": "USD", "€": "EUR", "£": "GBP", "¥": "JPY"},
    **{code.lower(): code for code in CODES},
    **{"dollar": "USD", "euro": "EUR", "pound": "GBP", "yen": "JPY", "franc": "CHF"},
}
_CURRENCY = "(?:{})s?(?![a-z])".format("|".join(map(re.escape, CURRENCIES)))
_NUMBER = r"[0-9](?:[0-9.,']{0,10}[0-9])?"
# Not an age or a size: “over 40 years”, “under 1.5 l”.
_OTHER_UNIT = r"(?![.,]?[0-9]|\s*(?:years?|yrs?|yo|[mc]?l|%)(?![a-z]))"
_AMOUNT = rf"(?:{_CURRENCY}\s?)?{_NUMBER}{_OTHER_UNIT}(?:\s?{_CURRENCY}|(?!\w))"
_LIMIT = re.compile(
    rf"""(?<![\w.,])(?:
        (?:under|below|less\ than|cheaper\ than|up\ to|at\ most|unter|bis|moins\ de|<=?)\ ?(?P<only_high>{_AMOUNT})
      | (?:over|above|more\ than|at\ least|über|plus\ de|>=?)\ ?(?P<only_low>{_AMOUNT})
      | (?P<between>between\ )?(?:from\ )?(?P<low>{_AMOUNT})\ ?(?:-|–|to|and)\ ?(?P<high>{_AMOUNT})
    )""",
    re.VERBOSE,
)
_YEAR = re.compile(r"19[0-9]{2}|20[0-9]{2}")


@dataclass(frozen=True, slots=True)
class PriceLimit:
    """The lowest and the highest price. An empty `currency` means the reader's."""

    low: Decimal | None
    high: Decimal | None
    currency: str

    def __str__(self) -> str:
        low, high = (amount and format_money(amount, self.currency, short=True) for amount in (self.low, self.high))
        return f"from {low} to {high}" if low and high else f"from {low}" if low else f"up to {high}"


def find_price_limit(search: str) -> tuple[PriceLimit | None, str]:
    """Returns the limit, or None, and the rest of the search."""
    rest = " ".join(search.lower().split())
    low = high = None
    currency = ""
    for found in list(_LIMIT.finditer(rest)):
        written = (found["low"] or found["only_low"], found["high"] or found["only_high"])
        named = re.search(_CURRENCY, " ".join(filter(None, written)))
        if not named and ((found["low"] and not found["between"]) or any(_YEAR.fullmatch(w or "") for w in written)):
            continue  # “2015-2016”, “Down Under 2019”
        try:
            lowest, highest = (read_amount(re.sub(_CURRENCY, "", each)) if each else None for each in written)
        except ValueError:
            continue
        if lowest and highest and lowest > highest:
            continue  # “Bin 389 - $60”
        low, high = lowest or low, highest or high
        currency = CURRENCIES[named[0].removesuffix("s")] if named else currency
        rest = rest.replace(found[0], " ", 1)
    return (PriceLimit(low, high, currency), rest.strip()) if low or high else (None, search)
