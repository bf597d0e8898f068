"""Reads what WooCommerce displays as a product's price, with the words beside it, and its minimum quantity. Pure."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping
from decimal import Decimal
from typing import Any

from pricing.catalogues.readers.rows import RawRow
from pricing.catalogues.readers.tax_cells import to_fields
from pricing.following.product_pages.product_area import MAX_HTML_LENGTH, area_of
from pricing.following.product_pages.shown import AmountKind
from pricing.following.product_pages.shown_terms import read_price_terms
from pricing.following.shops.product_lines import get_text
from pricing.money.tax_rates import MAX_TAX_FACTOR, round_to_cent
from pricing.names.listed import read_listing, strip_html
from pricing.names.stated_terms import NO_TERMS, StatedTerms, split_terms

_PRICE = re.compile(r"[0-9]{1,18}(?:\.[0-9]{1,4})?")
# A shop may display four decimals or more. The reader of pages would take only the whole number.
_LONG_FRACTION = re.compile(r"(?<![0-9])([0-9]{1,12})([.,])([0-9]{4,})")
_QUANTITY = re.compile(r"([0-9]{1,3})(?:\.0*)?")


def add_terms(row: RawRow, product: Mapping[str, Any]) -> RawRow:
    if not _PRICE.fullmatch(row.price):
        return row
    row = _add_shown_terms(row, get_text(product, "price_html")[:MAX_HTML_LENGTH])
    return _sell_by(row, _read_minimum(product.get("add_to_cart")))


def _add_shown_terms(row: RawRow, price_html: str) -> RawRow:
    """Returns the row with the tax and terms that its displayed price states.

    The API has prices as the shop displays them. Only their suffix says how, and it may add the other price.
    """
    stated = split_terms(strip_html(price_html))[0]
    if stated == NO_TERMS:
        return row
    price = Decimal(row.price)
    paid, stated = read_price_terms(price, area_of(price_html)) or (price, stated)
    tax, terms = to_fields(stated)
    return row._replace(price=_write_like(row.price, paid), tax=tax, terms=terms)


def read_displayed_price(entered: Decimal, currency: str, price_html: str) -> tuple[Decimal, StatedTerms]:
    """Returns the amount and the terms that a webhook's `price_html` displays, or else the entered price.

    The amount is the first current one that tax alone can set apart from the entered price.
    """
    area = area_of(_LONG_FRACTION.sub(_round_fraction, price_html[:MAX_HTML_LENGTH]))
    for shown in area.amounts:
        is_price = shown.kind is AmountKind.PRICE and (currency in shown.currencies or not shown.currencies)
        if is_price and entered / MAX_TAX_FACTOR <= shown.amount <= entered * MAX_TAX_FACTOR:
            return read_price_terms(shown.amount, area) or (shown.amount, NO_TERMS)
    return entered, NO_TERMS


def read_price_range(price_html: str) -> tuple[Decimal, ...]:
    """Returns the amounts that a variable product's `price_html` displays, without one that is struck out."""
    area = area_of(_LONG_FRACTION.sub(_round_fraction, price_html[:MAX_HTML_LENGTH]))
    current = [shown.amount for shown in area.amounts if shown.kind is not AmountKind.FORMER]
    return tuple(current[:2])


def _round_fraction(number: re.Match[str]) -> str:
    whole, point, fraction = number.groups()
    return str(round_to_cent(Decimal(f"{whole}.{fraction}"))).replace(".", point)


def _read_minimum(add_to_cart: Any) -> int:
    """Returns the least number that the cart accepts."""
    minimum, step = (_read_quantity(get_text(add_to_cart, name)) for name in ("minimum", "multiple_of"))
    return math.ceil(minimum / step) * step


def _read_quantity(text: str) -> int:
    number = _QUANTITY.fullmatch(text)
    return max(int(number[1]), 1) if number else 1


def _sell_by(row: RawRow, count: int) -> RawRow:
    """Turns a bottle into a case. If the product is called a case already, its price may be for either."""
    if count == 1:
        return row
    listed = read_listing(row.title, size=row.size)
    if listed.unclear or listed.terms.is_case:
        return row._replace(size=f"{row.size} at least {count}".lstrip())  # no size can be read from this
    bottle = f"{listed.packing.size_ml} ml" if listed.packing else "bottle"
    return row._replace(size=f"{count} x {bottle}", price=_write_like(row.price, Decimal(row.price) * count))


def _write_like(price: str, amount: Decimal) -> str:
    return f"{amount.quantize(Decimal(price)):f}"
