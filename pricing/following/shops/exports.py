"""Treats the rows of all shop systems' exports alike. Pure."""

from pricing.catalogues.readers.availability import NOT_PUBLISHED
from pricing.catalogues.readers.rows import RawRow


def drop_unpublished_price(raw: RawRow) -> RawRow:
    """Leaves a draft without a price, as its webhook does, so that it adds no wine."""
    if raw.availability == NOT_PUBLISHED:
        return raw._replace(price="")
    return raw
