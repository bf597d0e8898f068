"""Treats the rows of all shop systems' exports alike. Pure."""

from pricing.catalogues.readers.cells.availability import NOT_PUBLISHED
from pricing.catalogues.readers.rows import RawRow


def strip_unpublished(raw: RawRow) -> RawRow:
    """Leaves a draft without a price and a link, by which listings/recording.py knows that it must add no wine."""
    if raw.availability == NOT_PUBLISHED:
        return raw._replace(price="", url="")
    return raw
