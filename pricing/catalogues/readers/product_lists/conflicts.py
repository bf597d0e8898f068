"""Finds fields of a product that contradict each other. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from pricing.catalogues.readers.product_lists.xml_products import Product
from pricing.catalogues.readers.rows import RejectedRow


def find_conflict(product: Product, source_id: str, fields: Mapping[str, str]) -> RejectedRow | None:
    """Rejects a product that has one of these elements twice, with different texts."""
    field = next((field for path, field in fields.items() if path in product.conflicts), None)
    return RejectedRow(product.line, field, "The row has two different values.", source_id) if field else None
