"""Reads prices as people type them: “230,50”, “$1,250”, “1.250,50 €”, “120 kr” or “CHF 1'250.–”.

Writes them for pages and emails, in the format of the reader's region.
"""

from __future__ import annotations

import re
from decimal import Decimal
from functools import cache, lru_cache

from babel import Locale
from babel.numbers import NumberPattern, get_currency_precision, parse_pattern

from pricing.money.amount_text import NUMBER, amount_of, split_amount
from pricing.money.conversion import Converted
from pricing.money.currency_marks import currencies_of
from pricing.regions.formats import RegionFormat, current_format

SIGNS = {"USD": "$", "EUR": "€", "GBP": "£", "JPY": "¥"}  # those that we write; others get their code
ENGLISH = Locale("en")
NO_BREAK = "\u00a0"
_LAKHS = re.compile(r"[1-9][0-9]?(?:,[0-9]{2})+,[0-9]{3}(?:\.[0-9]{1,2})?")
_CURRENCY_OF_SIGN = {sign: code for code, sign in SIGNS.items()}
# Amounts and percentages in the default format.
_WRITTEN = re.compile(
    rf"(?P<sign>[$€£¥]|\b[A-Z]{{3}}{NO_BREAK})(?P<amount>[0-9]{{1,3}}(?:,[0-9]{{3}})*(?:\.[0-9]{{2}})?)|[0-9]+\.[0-9]%"
)


class UnclearAmountError(ValueError):
    """Three digits follow the reader's decimal mark: “12,500” in Germany may be a slip for 12,50 or for 12.500."""


def read_amount(text: str, *, strict: bool = False) -> Decimal:
    """Returns an amount with two decimals. Raises ValueError if the text is not an amount or has more decimals.

    Other regions' notations are accepted where they can mean only one thing. For a reader whose region is unknown,
    “1.250” is 1250, unless `strict` is set.
    """
    region = current_format()
    parts = split_amount(text)
    if parts is None or not parts.is_money:
        raise ValueError("not an amount")
    digits = parts.number.rstrip(".,")
    if region.has_lakhs and _LAKHS.fullmatch(digits):
        digits = digits.replace(",", "")
    number = NUMBER.fullmatch(digits)
    if number is None or (number["cents"] and number["mark"] == number["separator"]):
        raise ValueError("not an amount")
    if (region.country or strict) and not number["cents"] and digits.count(region.decimal_mark) == 1:
        raise UnclearAmountError("not an amount")
    return amount_of(number)


def names_other_currency(text: str, currency: str) -> bool:
    """Returns whether an amount has a sign or code that cannot mean this currency. “kr” can mean any crown."""
    parts = split_amount(text)
    signs = parts.signs if parts else []
    return any(currency not in currencies_of(sign, own=currency) for sign in signs)


def currency_sign(currency: str) -> str:
    return SIGNS.get(currency, currency)


def format_money(amount: Decimal, currency: str, *, short: bool = False) -> str:
    """Returns “$1,234.50”, “1.234,50 €” or “CHF 88.00”, after “≈” if it is converted. `short` omits zero cents."""
    is_whole = short and amount == amount.to_integral_value()
    text = _write_amount(Decimal(amount or 0), currency, is_whole, current_format())  # no −0
    return f"≈{NO_BREAK}{text}" if isinstance(amount, Converted) else text


@lru_cache(maxsize=1_024)  # an email names its price many times, and Babel is slow
def _write_amount(amount: Decimal, currency: str, is_whole: bool, region: RegionFormat) -> str:
    pattern = _pattern(currency, is_whole, region)
    return region.marks(pattern.apply(amount, ENGLISH, currency=currency, currency_digits=False))


def localize_amounts(text: str) -> str:
    """Rewrites the amounts and percentages of a stored sentence, which has the default format, for the reader."""

    def rewrite(found: re.Match[str]) -> str:
        if not found["sign"]:
            return current_format().marks(found[0])
        currency = _CURRENCY_OF_SIGN.get(found["sign"], found["sign"].strip())
        return format_money(Decimal(found["amount"].replace(",", "")), currency)

    return _WRITTEN.sub(rewrite, text)


def format_original(amount: Decimal | None) -> str:
    """Returns the amount that a converted one was made from, or ""."""
    return format_money(*amount.original) if isinstance(amount, Converted) and amount.original else ""


def format_price(amount: Decimal, currency: str) -> str:
    """Returns “€39.00”, or “≈ €135.29 (£115.00)” for a converted amount."""
    text, original = format_money(amount, currency), format_original(amount)
    return f"{text} ({original})" if original else text


@cache
def _pattern(currency: str, is_whole: bool, region: RegionFormat) -> NumberPattern:
    """Returns a pattern of our own, since Babel's has no space after a code and a hyphen as its minus."""
    decimals = 0 if is_whole else min(get_currency_precision(currency), 2)
    digits = f"{'#,#' if region.has_lakhs else ''}#,##0.{'0' * decimals}".rstrip(".")
    sign = "¤" if currency in SIGNS else "¤¤"
    space = NO_BREAK if region.is_sign_apart or currency not in SIGNS else ""
    positive = space.join((sign, digits) if region.is_sign_first else (digits, sign))
    return parse_pattern(f"{positive};−{positive}")
