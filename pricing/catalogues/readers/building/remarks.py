"""Applies what Wine-Searcher's feeds say beside a price: that the bottle is damaged, and a minimum order. Pure."""

from __future__ import annotations

import re
from decimal import Decimal

from pricing import labels
from pricing.catalogues.readers.building.listing_details import read_details
from pricing.catalogues.readers.cells.prices import is_no_price
from pricing.catalogues.readers.rows import RawRow
from pricing.names.damage import describes_damage
from pricing.tables.headers import BOTTLE

_BOTTLES = re.compile(rf"([0-9]{{1,3}})(?:[.,]0+)?(?: ?(?:{BOTTLE})\.?)?", re.IGNORECASE)
# Without a separator of thousands, it can be multiplied before the file's number format is known.
_PLAIN_PRICE = re.compile(r"(?P<before>[^0-9.,]*)(?P<number>[0-9]{1,9}(?:[.,][0-9]{1,2})?)(?P<after>[^0-9]*)")


def apply_remarks(row: RawRow, description: str, minimum: str) -> RawRow:
    if describes_damage(description):
        return row._replace(unclear=labels.DAMAGED_BOTTLE)
    if row.unclear or is_no_price(row.price) or not re.search(r"[1-9]", minimum):
        return row
    return _sell_by(row, minimum)


def _sell_by(row: RawRow, minimum: str) -> RawRow:
    """Turns a bottle into a case of the minimum. If the row is a case already, that may count bottles or cases."""
    bottles, price = _BOTTLES.fullmatch(minimum), _PLAIN_PRICE.fullmatch(row.price)
    if bottles and int(bottles[1]) == 1:
        return row
    if not (bottles and price) or read_details(row._replace(price_per="")).terms.is_case:
        return row._replace(unclear=labels.MINIMUM_UNCLEAR.format(minimum=minimum[:30]))
    total = str(Decimal(price["number"].replace(",", ".")) * int(bottles[1]))
    if "," in price["number"]:
        total = total.replace(".", ",")
    return row._replace(price=f"{price['before']}{total}{price['after']}", pack=bottles[1], price_per="")
