"""Reads the price, currency, sale dates and availability of a row. Pure.

An empty, zero or “on request” price is None. Anything uncertain is refused, never guessed: negative prices, words, too
many decimals, or a currency that contradicts the row's.
"""

from __future__ import annotations

import re
from datetime import UTC, datetime, time, timedelta
from decimal import ROUND_HALF_UP, Decimal
from functools import lru_cache

from pricing import labels
from pricing.catalogues.readers.number_format import NumberStyle, count_decimals, parse_cell
from pricing.constants import CURRENCIES, LARGEST_NATIVE_PRICE, LARGEST_PRICE, PRICE_CURRENCY
from pricing.search.text import fold

STORED_DECIMALS = 2  # of an offer's price
CENT = Decimal("0.01")
MAX_DIGITS = 28  # of Python's default decimal context
# Currencies whose number of decimals is not 2 (ISO 4217).
MINOR_UNITS = {
    **dict.fromkeys(("BIF", "CLP", "DJF", "GNF", "ISK", "JPY", "KMF", "KRW"), 0),
    **dict.fromkeys(("PYG", "RWF", "UGX", "VND", "VUV", "XAF", "XOF", "XPF"), 0),
    **dict.fromkeys(("BHD", "IQD", "JOD", "KWD", "LYD", "OMR", "TND"), 3),
}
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
# Normalized texts for a missing price.
NO_PRICE_WORDS = frozenset(
    {
        *("", "-", "--", "n/a", "(n/a)", "na", "none", "null", "nil", "tba", "poa", "p.o.a.", "por", "on request"),
        *("price on request", "price on application", "auf anfrage", "preis auf anfrage", "sur demande"),
        *("prix sur demande", "nous consulter"),
    }
)
_ERROR = re.compile(r"#(?:[^\W\d_]+(?:/[^\W\d_]+|/0)?[!?]?|#+)")
_NOTHING = re.compile(r"[0., '-]*")


class InvalidPriceError(Exception):
    """The cell is not a price. The message is for the merchant."""


class InvalidCurrencyError(Exception):
    """The currency is unknown, missing or contradictory. The message is for the merchant."""


def read_price(text: str, style: NumberStyle, *, currency: str, unit: str = "currency") -> Decimal | None:
    """Returns the price with two decimals, or None if there is none. Raises InvalidPriceError."""
    if is_formula_error(text):
        raise InvalidPriceError(labels.FORMULA_ERROR.format(cell=text.strip()[:20]))
    cell = parse_cell(text)
    if cell is None:
        if is_no_price(text):
            return None
        raise InvalidPriceError("This is not a price.")
    if "-" in cell.before or "(" in cell.before or cell.after == "-":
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
    if " ".join(fold(text).split()) in NO_PRICE_WORDS:
        return True
    cell = parse_cell(text)
    return cell is not None and bool(_NOTHING.fullmatch(cell.number))


def read_currency(text: str, *, row_currency: str, default: str) -> str:
    """Returns the currency of a price: the row's, else that in the price cell, else the merchant's `default`.

    Raises InvalidCurrencyError if there is none, if cell and row contradict, or if a sign is ambiguous.
    """
    possible = possible_currencies(row_currency) if row_currency else None
    cell = parse_cell(text)
    for mark in (cell.before, cell.after) if cell else ():
        sign = mark.strip(" -()/")
        if not sign:
            continue
        named = possible_currencies(sign)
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


def possible_currencies(mark: str) -> frozenset[str]:
    """Returns the currencies that a code or sign can mean. Raises InvalidCurrencyError if it is unknown."""
    code = mark.strip().upper()
    if code in CURRENCIES:
        return frozenset({code})
    if known := CURRENCY_SIGNS.get(fold(mark).strip(" .")):
        return known
    raise InvalidCurrencyError("This is not a currency. Write its code, such as USD.")


# --- Sales ------------------------------------------------------------------------------------------------------


class UnclearDatesError(Exception):
    """The text is not a period: two times, the earlier one first."""


def current_price(regular: str, sale: str, dates: str, now: datetime) -> str:
    """Returns the text of the price that counts at `now`. Raises UnclearDatesError."""
    if not sale or is_no_price(sale):
        return regular
    if not dates:
        return sale
    begins, ends = parse_period(dates)
    return sale if begins <= now < ends else regular


def join_dates(begins: str, ends: str) -> str:
    """Joins two dates, either of which may be missing, to a period in Google's format."""
    return f"{begins or '1900-01-01'}/{ends or '2999-01-01'}" if begins or ends else ""


@lru_cache(maxsize=1024)  # the sales of a shop share their dates
def parse_period(dates: str) -> tuple[datetime, datetime]:
    """Returns the beginning and the exclusive end of a period. Raises UnclearDatesError."""
    try:
        begin, end = (part.strip() for part in dates.split("/"))
        begins, ends = _parse_time(begin, is_end=False), _parse_time(end, is_end=True)
    except (ValueError, OverflowError):
        begins, ends = datetime.max.replace(tzinfo=UTC), datetime.min.replace(tzinfo=UTC)
    if begins >= ends:
        message = "Write the dates of a sale as two times with a slash, such as 2030-02-24T13:00Z/2030-02-28T15:30Z."
        raise UnclearDatesError(message)
    return begins, ends


def _parse_time(text: str, *, is_end: bool) -> datetime:
    """Parses a time, or a date, which includes its last day."""
    parsed = datetime.fromisoformat(text)
    if len(text) <= len("2030-02-24"):
        parsed = datetime.combine(parsed, time()) + timedelta(days=is_end)
    return parsed if parsed.tzinfo else parsed.replace(tzinfo=UTC)


# --- Availability: unknown words are refused, so that a sold-out wine never has a price -------------------------

# Normalized. Wines that can be ordered now count as available, even if they are delivered later.
AVAILABLE_WORDS = frozenset(
    {
        *("in stock", "instock", "available", "yes", "y", "true", "on sale", "limited availability", "low stock"),
        *("preorder", "pre order", "backorder", "back order", "available for order", "en primeur", "pre arrival"),
        *("ja", "auf lager", "lagernd", "verfugbar", "lieferbar", "sofort lieferbar", "vorbestellbar", "subskription"),
        *("oui", "en stock", "disponible", "disponibile", "si", "precommande", "sur commande"),
    }
)
UNAVAILABLE_WORDS = frozenset(
    {
        *("out of stock", "outofstock", "unavailable", "not available", "sold out", "no", "n", "false", "discontinued"),
        *("nein", "ausverkauft", "nicht verfugbar", "nicht lieferbar", "nicht auf lager", "vergriffen"),
        *("non", "epuise", "rupture", "rupture de stock", "en rupture", "en rupture de stock", "indisponible"),
        *("non disponible", "agotado", "esaurito"),
    }
)
NOT_PUBLISHED = "unavailable"  # the availability of a product that its shop does not show
HIDDEN_WORDS = UNAVAILABLE_WORDS | {"0", "-1", "draft", "archived", "unlisted"}
_STOCK = re.compile(r"[<>]?\s*(-?[0-9]{1,9})(?:[.,]0+)?\s*\+?(?:\s*(?:bottles?|btls?|flaschen?|bouteilles?|st|stk))?")


class UnclearAvailabilityError(Exception):
    """The text is neither a number nor a known word."""


def is_available(text: str) -> bool:
    """Reads a word or a number of bottles. An empty text means yes. Raises UnclearAvailabilityError."""
    words = " ".join(re.sub(r"[_\-.]+(?=\D|$)", " ", fold(text)).split())
    if not words or words in AVAILABLE_WORDS:
        return True
    if words in UNAVAILABLE_WORDS:
        return False
    if found := _STOCK.fullmatch(" ".join(text.lower().split())):
        return int(found[1]) > 0
    raise UnclearAvailabilityError(
        "The availability is unclear. Write “in stock”, “out of stock” or the number of bottles."
    )


def read_quantity(text: str) -> int | None:
    """Returns how many bottles there are at least: “12+” are 12, “<6” is one. None for a word."""
    found = _STOCK.fullmatch(" ".join(text.lower().split()))
    if found is None:
        return None
    quantity = max(int(found[1]), 0)
    return min(quantity, 1) if text.lstrip().startswith("<") else quantity


def add_quantity(availability: str, quantity: str) -> str:
    """Returns the stock count in place of a word such as “in stock”."""
    try:
        return quantity if read_quantity(quantity) and is_available(availability) else availability
    except UnclearAvailabilityError:
        return availability


def is_hidden(text: str) -> bool:
    """Returns whether a “published” or “status” cell hides the product. An empty cell does not."""
    return text.strip().lower() in HIDDEN_WORDS or fold(text).strip() in UNAVAILABLE_WORDS
