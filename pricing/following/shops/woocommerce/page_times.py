"""Tells when WooCommerce has written a product's page, since a cache need not say how old its copy is. Pure."""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta

# WooCommerce names this field by PHP's `uniqid`: the seconds and microseconds at which it writes the page.
_QUANTITY_FIELD = re.compile(rb"\bquantity_([0-9a-f]{8})([0-9a-f]{5})\b")


def find_written_at(page: bytes) -> datetime | None:
    """Returns the time by the shop's clock. A product that is sold out has no such field, nor has every theme."""
    found = _QUANTITY_FIELD.search(page)
    if found is None:
        return None
    return datetime.fromtimestamp(int(found[1], 16), UTC) + timedelta(microseconds=int(found[2], 16))
