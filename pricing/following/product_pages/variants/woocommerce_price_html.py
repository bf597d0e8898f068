"""Finds the amounts in `price_html`, which is a product's price as WooCommerce displays it. Pure."""

from __future__ import annotations

import re
from decimal import Decimal

from pricing.following.product_pages.visible.amounts import AmountKind, ShownPrice
from pricing.following.product_pages.visible.product_area import MAX_HTML_LENGTH, ProductArea, area_of
from pricing.money.tax_rates import round_to_cent

# A shop may display four decimals or more. The reader of pages would take only the whole number.
_LONG_FRACTION = re.compile(r"(?<![0-9])([0-9]{1,12})([.,])([0-9]{4,})")
# A plugin may strike out a whole sale. The reader of pages would take its sale price for the current one.
_STRUCK_TWICE = re.compile(r"(<del\b[^<>]*>)\s*<del\b[^<>]*>(.*?)</del>", re.DOTALL)


def read_area(price_html: str) -> ProductArea:
    price_html = _STRUCK_TWICE.sub(r"\1\2", price_html[:MAX_HTML_LENGTH])
    return area_of(_LONG_FRACTION.sub(_round_fraction, price_html))


def _round_fraction(number: re.Match[str]) -> str:
    whole, point, fraction = number.groups()
    return str(round_to_cent(Decimal(f"{whole}.{fraction}"))).replace(".", point)


def list_prices(area: ProductArea, currency: str) -> list[ShownPrice]:
    """Returns the current amounts, except those in another currency."""
    current = [shown for shown in area.amounts if shown.kind is AmountKind.PRICE]
    return [shown for shown in current if currency in shown.currencies or not shown.currencies]


def list_struck(area: ProductArea) -> list[Decimal]:
    return [shown.amount for shown in area.amounts if shown.kind is AmountKind.FORMER]
