"""Knows the signs and codes of currencies, and finds them in column names and titles. Pure."""

from __future__ import annotations

import re

from pricing.constants import CURRENCIES
from pricing.text import fold

# All currencies that are written with $, including pesos.
_DOLLARS = frozenset(
    {
        *("USD", "AUD", "BBD", "BMD", "BND", "BSD", "BZD", "CAD", "FJD", "GYD", "HKD", "JMD", "KYD", "LRD", "NAD"),
        *("NZD", "SGD", "TTD", "TWD", "XCD", "MXN", "ARS", "CLP", "COP", "UYU"),
    }
)
# The possible currencies of signs and abbreviations. The row or the merchant's settings decide between several.
CURRENCY_SIGNS: dict[str, frozenset[str]] = {
    "€": frozenset({"EUR"}),
    "euro": frozenset({"EUR"}),
    "euros": frozenset({"EUR"}),
    "£": frozenset({"GBP"}),
    "$": _DOLLARS,
    **{sign: frozenset({code}) for sign, code in (("us$", "USD"), ("$us", "USD"), ("a$", "AUD"), ("au$", "AUD"))},
    **{sign: frozenset({code}) for sign, code in (("c$", "CAD"), ("ca$", "CAD"), ("hk$", "HKD"), ("s$", "SGD"))},
    **{sign: frozenset({code}) for sign, code in (("nz$", "NZD"), ("r$", "BRL"), ("nt$", "TWD"))},
    "¥": frozenset({"JPY", "CNY"}),
    "fr": frozenset({"CHF"}),
    "sfr": frozenset({"CHF"}),
    "kr": frozenset({"DKK", "NOK", "SEK", "ISK"}),
    "zł": frozenset({"PLN"}),
    "kc": frozenset({"CZK"}),
    "ft": frozenset({"HUF"}),
    "r": frozenset({"ZAR"}),
    "₹": frozenset({"INR"}),
    "₩": frozenset({"KRW"}),
    "₽": frozenset({"RUB"}),
    "₺": frozenset({"TRY"}),
    "₴": frozenset({"UAH"}),
    "₪": frozenset({"ILS"}),
    "฿": frozenset({"THB"}),
}
CURRENCY_SIGNS["zl"] = CURRENCY_SIGNS["zł"]
# Codes and signs that are ordinary words as well: “All prices”, “Top wines”.
_WORDS = frozenset({"all", "top", "try", "cup", "pen", "bob", "mad", "gel", "sos", "mop", "cop", "r", "fr", "ft"})
_MARK = re.compile(r"(?:\b(?:us|au?|ca?|hk|s|nz|r|nt))?\$|[€£¥₹₩₽₺₴₪฿]|(?<![^\W_])[^\W\d_]{2,5}(?![^\W_])", re.I)


def currencies_of(mark: str) -> frozenset[str]:
    """Returns the currencies that a code or sign can mean, if any."""
    code = mark.strip().upper()
    return frozenset({code}) if code in CURRENCIES else CURRENCY_SIGNS.get(fold(mark).strip(" ."), frozenset())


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
