"""Holds back a row whose sale price is in another currency, or for fewer bottles, than its regular price. Pure.

Only the name of its column says so, as in “Sale price USD”, and the row would be read like the regular price.
"""

from __future__ import annotations

from pricing.catalogues.readers.building.listing_details import count_bottles
from pricing.catalogues.readers.cells.prices import InvalidCurrencyError, read_currency
from pricing.catalogues.readers.rows import RawRow
from pricing.money.currency_marks import currencies_of
from pricing.tables.columns import Column
from pricing.tables.headers import PER_BOTTLE


def check_sale(row: RawRow, sale: Column, usual_currency: str) -> RawRow:
    """Checks a row whose price is that in the column `sale`."""
    if sale.per == PER_BOTTLE and count_bottles(row) > 1:
        reason = "The sale price is for one bottle, but the row is for a case. Give both prices for the same bottles."
    elif sale.currency and _has_other_currency(row, sale.currency, usual_currency):
        reason = "The sale price is not in the currency of the row. Give both prices in the same currency."
    else:
        return row
    return row._replace(unclear=reason)


def _has_other_currency(row: RawRow, mark: str, usual_currency: str) -> bool:
    try:
        currency = read_currency(row.price, row_currency=row.currency, default=usual_currency)
    except InvalidCurrencyError:  # the row is rejected for that
        return False
    return currency not in currencies_of(mark, own=usual_currency)
