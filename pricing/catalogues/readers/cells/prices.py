"""Reads the price and currency of a row. Pure.

An empty, zero or “on request” price is None. Anything uncertain is refused, never guessed: negative prices, words, too
many decimals, or a currency that contradicts the row's.
"""

from __future__ import annotations

import re
from decimal import ROUND_HALF_UP, Decimal
from functools import lru_cache

from pricing import labels
from pricing.catalogues.readers.cells.availability import is_sold_out
from pricing.constants import LARGEST_NATIVE_PRICE, LARGEST_PRICE, PRICE_CURRENCY
from pricing.money import CENT
from pricing.money.amount_text import NUMBER, amount_of, split_amount
from pricing.money.currency_marks import currencies_of
from pricing.money.number_format import NumberStyle, count_decimals
from pricing.tables.price_words import drop_price_words
from pricing.text import fold

STORED_DECIMALS = 2  # of an offer's price
MAX_DIGITS = 28  # of Python's default decimal context
# Currencies whose number of decimals is not 2 (ISO 4217).
MINOR_UNITS = {
    **dict.fromkeys(("BIF", "CLP", "DJF", "GNF", "ISK", "JPY", "KMF", "KRW"), 0),
    **dict.fromkeys(("PYG", "RWF", "UGX", "VND", "VUV", "XAF", "XOF", "XPF"), 0),
    **dict.fromkeys(("BHD", "IQD", "JOD", "KWD", "LYD", "OMR", "TND"), 3),
}
# Normalized texts for a missing price.
NO_PRICE_WORDS = frozenset(
    {
        *("", "-", "--", "n/a", "(n/a)", "na", "none", "null", "nil", "tba", "poa", "p.o.a.", "por", "on request"),
        *("price on request", "price on application", "auf anfrage", "preis auf anfrage", "sur demande"),
        *("prix sur demande", "nous consulter", "su richiesta", "consultar", "a consultar", "op aanvraag"),
        *("pa forfragan", "pa foresporsel", "pa foresporgsel"),
    }
)
_ERROR = re.compile(r"#(?:[^\W\d_]+(?:/[^\W\d_]+|/0)?[!?]?|#+)")
_TWO_NUMBERS = re.compile(r"[0-9][.,'’\s]*[^0-9.,'’\s][^0-9]*[0-9]")
_NOTHING = re.compile(r"[0., '-]*")


class InvalidPriceError(Exception):
    """The cell is not a price. The message is for the merchant."""


class InvalidCurrencyError(Exception):
    """The currency is unknown, missing or contradictory. The message is for the merchant."""


def read_price(text: str, style: NumberStyle, *, currency: str, unit: str = "currency") -> Decimal | None:
    """Returns the price with two decimals, or None if there is none. Raises InvalidPriceError."""
    if is_formula_error(text):
        raise InvalidPriceError(labels.FORMULA_ERROR.format(cell=text.strip()[:20]))
    cell = split_amount(text)
    if cell is None:
        if is_no_price(text):
            return None
        raise InvalidPriceError(labels.SEVERAL_NUMBERS if _TWO_NUMBERS.search(text) else "This is not a price.")
    if cell.is_negative:
        raise InvalidPriceError("The price is negative.")
    digits = re.sub(r"[^0-9]", "", cell.number)
    if not digits.strip("0"):
        return None
    largest = LARGEST_PRICE if currency == PRICE_CURRENCY else LARGEST_NATIVE_PRICE
    decimals = count_decimals(cell.number, style)
    if len(digits) - (decimals or 0) > 15 or len(digits) > MAX_DIGITS:
        raise InvalidPriceError(labels.PRICE_TOO_HIGH.format(currency=currency, limit=largest))
    if decimals is None:
        advice = f"Use “{style.decimal}” as the decimal separator." if style.decimal else "Write it without decimals."
        raise InvalidPriceError(f"This price has a different format from the rest of the file. {advice}")
    currency_decimals = MINOR_UNITS.get(currency, 2)
    if unit == "cents":
        if decimals:
            raise InvalidPriceError("Prices in cents cannot have decimals.")
        decimals = currency_decimals
    amount = Decimal(int(digits)).scaleb(-decimals)
    if decimals > currency_decimals == STORED_DECIMALS:  # computed, such as 154.49999999999997 for 154.50
        amount = amount.quantize(CENT, ROUND_HALF_UP)
    allowed_decimals = min(currency_decimals, STORED_DECIMALS)
    if amount != amount.quantize(Decimal(1).scaleb(-allowed_decimals)):
        raise InvalidPriceError(f"Prices in {currency} can have at most {allowed_decimals} decimals.")
    if amount > largest:
        raise InvalidPriceError(labels.PRICE_TOO_HIGH.format(currency=currency, limit=largest))
    return amount.quantize(CENT)


def is_formula_error(text: str) -> bool:
    """Returns whether a cell has the error of a spreadsheet formula: #DIV/0!, #N/A, #WERT!, ####."""
    return bool(_ERROR.fullmatch(text.strip()))


def is_no_price(text: str) -> bool:
    """Returns whether a cell has no price: it is empty, zero, or has words such as “on request”."""
    if is_formula_error(text):
        return False
    if " ".join(fold(text).split()) in NO_PRICE_WORDS or (text[:1].isalpha() and is_sold_out(text)):
        return True
    cell = split_amount(text)
    return cell is not None and bool(_NOTHING.fullmatch(cell.number))


def is_amount(text: str) -> bool:
    """Returns whether a cell has a number other than zero, even if it proves to be no valid price."""
    return split_amount(text) is not None and not is_no_price(text)


@lru_cache(maxsize=20_000)
def estimate_amount(text: str) -> Decimal:
    """Returns a cell's amount before the file's number format is known, or 0. Use it only to compare cells."""
    cell = split_amount(drop_price_words(text))
    if cell is None or not cell.is_money:
        return Decimal(0)
    number = NUMBER.search(cell.number)
    return amount_of(number) if number else Decimal(0)


def read_currency(text: str, *, row_currency: str, default: str) -> str:
    """Returns the currency of a price: the row's, else that in the price cell, else the merchant's `default`.

    Raises InvalidCurrencyError if there is none, if cell and row contradict, or if a sign is ambiguous.
    """
    possible = possible_currencies(row_currency, own=default) if row_currency else None
    cell = split_amount(text)
    for sign in cell.signs if cell else ():
        if not (named := currencies_of(sign, own=default)):
            raise InvalidCurrencyError(labels.UNKNOWN_PRICE_WORDS.format(words=sign[:40]))
        possible = named if possible is None else possible & named
        if not possible:
            raise InvalidCurrencyError("The price has a different currency from its row, or two currencies.")
    if possible is None:
        if not default:
            raise InvalidCurrencyError("The currency is missing. Add a column for it, or specify your currency.")
        return default
    if len(possible) == 1:
        return next(iter(possible))
    if default in possible:
        return default
    raise InvalidCurrencyError(f"{row_currency or text} could be several currencies. Write the code, such as USD.")


def possible_currencies(mark: str, *, own: str = "") -> frozenset[str]:
    """Returns the currencies that a code or sign can mean. Raises InvalidCurrencyError if it is unknown."""
    if known := currencies_of(mark, own=own):
        return known
    raise InvalidCurrencyError("This is not a currency. Write its code, such as USD.")
