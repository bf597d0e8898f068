"""Reads the prices of cellar files. How they are written is detected for a whole sheet. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection
from contextlib import suppress
from decimal import ROUND_HALF_UP, Decimal
from functools import lru_cache

from pricing.constants import LARGEST_PRICE
from pricing.money import CENT
from pricing.money.amount_text import split_amount
from pricing.money.currency_marks import currencies_of
from pricing.money.number_format import NumberStyle, UnclearNumbersError, count_decimals, detect_numbers
from pricing.tables.headers import PER_CASE
from pricing.tables.price_words import drop_price_words, split_price_words
from winecellar.cellars.bottles.cells import EMPTY_WORDS, RowError, quote
from winecellar.cellars.importing import labels
from winecellar.cellars.importing.parsed_rows import UnreadableCellarFileError

Price = tuple[Decimal | None, str]
NO_PRICE: Price = (None, "")
AmountParser = Callable[[str], Decimal | None]

MAX_DIGITS = 20  # of a price that a spreadsheet has computed
# What a sign means if neither the owner nor the file says more.
USUAL_CURRENCIES = {"USD": "$", "SEK": "kr", "JPY": "¥"}
_CLEAR = re.compile(r"[0-9]{1,15}(?:[.,][0-9]{1,2})?")  # in any language


def to_price(amount: Decimal | None, cell: str, bottles: int = 1) -> Decimal | None:
    """Returns the price of one of the bottles, rounded to the cent. 0 means that none was recorded."""
    price = (amount / bottles).quantize(CENT, ROUND_HALF_UP) if amount else None
    if price and price > LARGEST_PRICE:
        raise RowError(labels.PRICE_OUT_OF_RANGE.format(cell=quote(cell), maximum=LARGEST_PRICE))
    return price or None


def drop_known_words(cell: str, bottles: int, size_ml: int) -> str:
    """Drops words such as “incl. VAT” or “each” from the price of so many bottles, unless they may contradict that."""
    worded = split_price_words(cell)
    if worded is None or worded.per == PER_CASE or worded.size_ml not in (None, size_ml):
        return cell
    if bottles > 1 and (worded.per or worded.says_each):
        return cell
    return worded.amount


def has_currency(cell: str) -> bool:
    parts = split_amount(drop_price_words(cell))
    return bool(parts and parts.signs)


def find_currency(cell: str, *marks: str, default: str) -> tuple[str, bool]:
    """Returns the currency of a price, and whether it is certain. Raises RowError.

    `marks` are the signs or codes of its row and its header. They count where the cell leaves a choice.
    """
    parts = None if _CLEAR.fullmatch(cell) else split_amount(cell.replace("~", ""))  # people estimate: “~45”
    signs = parts.signs if parts else []
    return _choose_currency((*signs, *marks), default)


@lru_cache(maxsize=1_000)
def _choose_currency(marks: tuple[str, ...], default: str) -> tuple[str, bool]:
    possible: frozenset[str] = frozenset()
    for mark in filter(None, marks):
        if not (named := currencies_of(mark, own=default)):
            raise RowError(labels.UNKNOWN_CURRENCY.format(cell=quote(mark)))
        possible = (possible & named or possible) if possible else named
    if len(possible) == 1 or default in possible:
        return default if default in possible else min(possible), True
    return next((code for code in USUAL_CURRENCIES if code in possible), default), False


def ask_about_currency(assumed: str, *, default: str) -> str:
    """Returns the question about an uncertain currency. Only a sign makes us assume another than the default."""
    if assumed == default:
        return labels.CURRENCY_ASSUMED.format(currency=assumed)
    return labels.CURRENCY_OF_SIGN.format(sign=USUAL_CURRENCIES[assumed], currency=assumed)


def make_amount_parser(cells: Collection[str], decimal_sign: str) -> AmountParser:
    """Returns a function that parses one cell of a sheet whose prices are `cells`. It raises RowError.

    `decimal_sign` is the user's choice, or "" to detect it. Raises UnreadableCellarFileError if that is unclear.
    """
    amounts = [drop_price_words(cell) for cell in cells]
    style = NumberStyle.of_setting(decimal_sign) if decimal_sign else _detect_style(amounts)

    def parse_amount(cell: str) -> Decimal | None:
        if _CLEAR.fullmatch(cell):  # most prices; much faster than `split_amount`
            return Decimal(cell.replace(",", "."))
        if cell.lower() in EMPTY_WORDS:
            return None
        parts = split_amount(cell)
        if parts is None or "-" in parts.before or len(digits := re.sub(r"[^0-9]", "", parts.number)) > MAX_DIGITS:
            raise RowError(labels.NOT_A_PRICE.format(cell=quote(cell)))
        if _CLEAR.fullmatch(parts.number):
            return Decimal(parts.number.replace(",", "."))
        places = count_decimals(parts.number, style)
        if places is None:
            raise RowError(labels.PRICE_FORMAT_DIFFERS.format(cell=quote(cell)))
        return Decimal(int(digits)).scaleb(-places)

    return parse_amount


def _detect_style(cells: Collection[str]) -> NumberStyle:
    with suppress(UnclearNumbersError):
        return detect_numbers(cells)
    try:  # people type both 12.50 and 12,50
        return detect_numbers(cell for cell in cells if not _CLEAR.fullmatch(re.sub(r"[^0-9.,' ]", "", cell).strip()))
    except UnclearNumbersError as error:
        problem = error.reason.partition(". ")[0]  # what follows is advice for merchants
        raise UnreadableCellarFileError(
            labels.CHOOSE_DECIMAL_SEPARATOR.format(problem=problem, examples=", ".join(error.cells[:3]))
        ) from error
