"""Knows the signs and codes of currencies, and finds them in column names and titles. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable

from pricing.constants import CURRENCIES
from pricing.text import fold

# All currencies that are written with $, including pesos.
_DOLLARS = frozenset(
    {
        *("USD", "AUD", "BBD", "BMD", "BND", "BSD", "BZD", "CAD", "FJD", "GYD", "HKD", "JMD", "KYD", "LRD", "NAD"),
        *("NZD", "SBD", "SGD", "SRD", "TTD", "TWD", "XCD", "MXN", "ARS", "CLP", "COP", "UYU"),
    }
)
# Outside these, “Fr.” is the Swiss franc.
_OTHER_FRANCS = frozenset({"BIF", "CDF", "DJF", "GNF", "KMF", "RWF", "XAF", "XOF", "XPF"})
# The currencies that each sign, abbreviation or name can mean, in lower case.
CURRENCY_SIGNS: dict[str, frozenset[str]] = {
    sign: frozenset(currencies)
    for signs, currencies in (
        ("€ euro euros", {"EUR"}),
        ("£ pound pounds", {"GBP"}),
        ("$ dollar dollars", _DOLLARS),
        ("us$ $us", {"USD"}),
        ("a$ au$", {"AUD"}),
        ("c$ ca$", {"CAD"}),
        ("hk$", {"HKD"}),
        ("s$", {"SGD"}),
        ("nz$", {"NZD"}),
        ("r$", {"BRL"}),
        ("nt$", {"TWD"}),
        ("¥", {"JPY", "CNY"}),
        ("yen", {"JPY"}),
        ("rmb", {"CNY"}),
        ("fr sfr franc francs", {"CHF"}),
        ("kr", {"DKK", "NOK", "SEK", "ISK"}),
        ("zł zl", {"PLN"}),
        ("kč kc", {"CZK"}),
        ("ft", {"HUF"}),
        ("lei", {"RON", "MDL"}),
        ("r", {"ZAR"}),
        ("₹", {"INR"}),
        ("₩", {"KRW"}),
        ("₽", {"RUB"}),
        ("₺", {"TRY"}),
        ("₴", {"UAH"}),
        ("₪", {"ILS"}),
        ("฿", {"THB"}),
    )
    for sign in signs.split()
}
# These count only beside an amount that stands alone. Elsewhere, “RM” is a grower and “RS” residual sugar.
_LOCAL_SIGNS = {
    sign: frozenset(currencies.split())
    for signs, currencies in (
        ("tl", "TRY"),
        ("円", "JPY"),
        ("元", "CNY TWD"),
        ("원", "KRW"),
        ("rm", "MYR"),
        ("rp", "IDR"),
        ("rs ₨", "INR LKR MUR NPR PKR SCR"),
        ("р руб", "RUB BYN"),
        ("грн", "UAH"),
        ("дин", "RSD"),
        ("ден", "MKD"),
        ("km", "BAM"),
        ("ksh", "KES"),
        ("₫", "VND"),
        ("₱", "PHP"),
        ("₾", "GEL"),
        ("₸", "KZT"),
        ("₦", "NGN"),
        ("֏", "AMD"),
        ("₼", "AZN"),
    )
    for sign in signs.split()
}
# Names that are a currency only after a number: “40 francs”, but not “Cabernet Franc 2019”.
NAMES = frozenset({"dollar", "dollars", "pound", "pounds", "franc", "francs", "yen", "lei"})
# Codes and signs that are ordinary words as well: “All prices”, “Top wines”.
_WORDS = {
    *NAMES,
    *_LOCAL_SIGNS,
    *("all", "top", "try", "cup", "pen", "bob", "mad", "gel", "sos", "mop", "cop", "r", "fr", "ft"),
}
_MARK = re.compile(r"(?:\b(?:us|au?|ca?|hk|s|nz|r|nt))?\$|[€£¥₹₩₽₺₴₪฿]|(?<![^\W_])[^\W\d_]{2,5}(?![^\W_])", re.I)


def currencies_of(mark: str, *, own: str = "") -> frozenset[str]:
    """Returns the currencies that a code or sign can mean, if any. `own` is the currency of whoever wrote it."""
    code = mark.strip().upper()
    if code in CURRENCIES:
        return frozenset({code})
    sign = fold(mark).strip(" .")
    if own in _OTHER_FRANCS and sign in ("fr", "franc", "francs"):
        return frozenset({own})
    return CURRENCY_SIGNS.get(sign) or _LOCAL_SIGNS.get(sign, frozenset())


def is_common_currency(mark: str) -> bool:
    """Returns True for “CHF” and “R”, but not for a local sign such as “RP”, which has other meanings."""
    return bool(currencies_of(mark)) and fold(mark).strip(" .") not in _LOCAL_SIGNS


def pattern_of(signs: Iterable[str]) -> str:
    """Returns a regular expression for any of the signs. It prefers the longest: “$us” to “$”."""
    longest_first = sorted(signs, key=lambda sign: (-len(sign), sign))
    return "|".join(map(re.escape, longest_first))


def split_currency(text: str) -> tuple[str, str]:
    """Returns the currency in a text, as a code or a sign, and the text without it. Of several, it returns none."""
    marks = [found for found in _MARK.finditer(text) if found[0].lower() not in _WORDS and currencies_of(found[0])]
    if not marks:
        return "", text
    possible = frozenset.intersection(*(currencies_of(found[0]) for found in marks))
    mark = next(iter(possible)) if len(possible) == 1 else marks[0][0] if possible else ""
    for found in reversed(marks):
        text = f"{text[: found.start()]} {text[found.end() :]}"
    return mark, text
