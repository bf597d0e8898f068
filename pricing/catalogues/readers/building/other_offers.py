"""Compares two readings of a row, while a question about the columns of its list is open. Pure."""

from __future__ import annotations

from pricing.catalogues.readers.building.listing_details import read_details
from pricing.catalogues.readers.cells.availability import is_unavailable
from pricing.catalogues.readers.cells.prices import estimate_amount
from pricing.catalogues.readers.rows import RawRow, RejectedRow
from pricing.constants import TAX_EXCLUDED
from pricing.names.bottle_sizes import BOTTLE_ML

# The fields from which the bottle and the terms of its price are read.
DETAILS = ("title", "size", "pack", "price_per", "vintage", "tax", "terms", "unclear")


def is_other_offer(row: RawRow, other: RawRow | RejectedRow | None) -> bool:
    """Returns whether the two differ in price, size or vintage, or in whether they are for sale."""
    if not isinstance(other, RawRow):
        return True
    if not _is_for_sale(row) and not _is_for_sale(other):
        return False
    if _describe_price(row) != _describe_price(other):
        return True
    if all(getattr(row, name) == getattr(other, name) for name in DETAILS):  # reading a name is slow
        return False
    return _describe_bottle(row) != _describe_bottle(other)


def _is_for_sale(row: RawRow) -> bool:
    return bool(estimate_amount(row.price)) and not is_unavailable(row.availability)


def _describe_price(row: RawRow) -> tuple[object, ...]:
    return estimate_amount(row.price), row.currency, is_unavailable(row.availability)


def _describe_bottle(row: RawRow) -> tuple[object, ...]:
    details = read_details(row)
    size_ml = details.packing.size_ml if details.packing else BOTTLE_ML
    return size_ml, details.vintage, details.terms, details.tax == TAX_EXCLUDED, bool(details.unclear)
