"""Reads the prices of cellar files. How they are written is detected for a whole column. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from decimal import ROUND_HALF_UP, Decimal

from pricing.catalogues.readers.number_format import NumberStyle, count_decimals, detect_numbers, parse_cell
from pricing.catalogues.readers.rows import UnclearNumbersError
from pricing.constants import CURRENCIES, LARGEST_PRICE
from winecellar.cellars import labels
from winecellar.cellars.files.cells import EMPTY_WORDS, RowError, quote
from winecellar.cellars.files.csv_table import UnreadableCellarFileError

# The values of a bottle whose field is empty or cannot be read.
NO_PRICE: tuple[Decimal | None, str] = (None, "")
AmountParser = Callable[[str], Decimal | None]

CENT = Decimal("0.01")
MAX_DIGITS = 15  # of a price


def parse_price(cell: str, currency: str, parse_amount: AmountParser) -> tuple[Decimal | None, str]:
    """Returns the amount, rounded to the cent, and its currency. 0 means that no price was recorded."""
    try:
        amount = parse_amount(cell)
    except ValueError as error:
        raise RowError(str(error)) from error
    amount = amount.quantize(CENT, ROUND_HALF_UP) if amount else None
    if not amount:
        return NO_PRICE
    if not 0 < amount <= LARGEST_PRICE:
        raise RowError(labels.PRICE_OUT_OF_RANGE.format(cell=quote(cell), maximum=LARGEST_PRICE))
    if currency.upper() not in CURRENCIES:
        raise RowError(
            labels.CURRENCY_MISSING.format(cell=quote(cell))
            if not currency
            else labels.UNKNOWN_CURRENCY.format(cell=quote(currency))
        )
    return amount, currency.upper()


def make_amount_parser(cells: Iterable[str], decimal_sign: str) -> AmountParser:
    """Returns a function that parses one cell of a file whose prices are `cells`. It raises ValueError.

    `decimal_sign` is the user's choice, or "" to detect it. Raises UnreadableCellarFileError if that is unclear.
    """
    try:
        style = NumberStyle.of_setting(decimal_sign) if decimal_sign else detect_numbers(cells)
    except UnclearNumbersError as error:
        problem = error.reason.partition(". ")[0]  # what follows is advice for merchants
        raise UnreadableCellarFileError(
            labels.CHOOSE_DECIMAL_SEPARATOR.format(problem=problem, examples=", ".join(error.cells[:3]))
        ) from error
    # Most prices match this, which is much faster than `parse_cell`.
    simple = re.compile(
        rf"[0-9]{{1,{MAX_DIGITS}}}(?:{re.escape(style.decimal)}[0-9]{{1,2}})?" if style.decimal else "[0-9]+"
    )

    def parse_amount(cell: str) -> Decimal | None:
        if simple.fullmatch(cell) and len(cell) <= MAX_DIGITS:
            return Decimal(cell.replace(",", "."))
        if cell.lower() in EMPTY_WORDS:
            return None
        parts = parse_cell(cell)
        places = count_decimals(parts.number, style) if parts else None
        if parts is None or places is None:
            raise ValueError(labels.PRICE_FORMAT_DIFFERS.format(cell=quote(cell)))
        digits = re.sub(r"[^0-9]", "", parts.number)
        if "-" in parts.before or len(digits) > MAX_DIGITS:
            raise ValueError(labels.NOT_A_PRICE.format(cell=quote(cell)))
        return Decimal(int(digits)).scaleb(-places)

    return parse_amount
