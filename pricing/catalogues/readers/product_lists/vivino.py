"""Reads XML feeds for Vivino. Pure."""

from __future__ import annotations

from datetime import datetime

from pricing.catalogues.readers.cells.packs import read_pack
from pricing.catalogues.readers.cells.size_in_ids import write_pack
from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.product_lists import xml_products
from pricing.catalogues.readers.product_lists.conflicts import find_conflict
from pricing.catalogues.readers.rows import RawRow, Rows, derive_id, validate
from pricing.tables.text_stream import Text

VIVINO_ROOT = "vivino-product-list"
_FIELDS = ("product-name", "price", "bottle-size", "bottle-quantity", "bottles", "inventory-count", "link")
# Some programs write these outside of <extras>, or call it <extra>.
_EXTRAS = ("product-id", "vintage", "ean", "upc", "jan", "producer", "color", "appellation", "country")
_PLACES = ("", "extras/", "extra/")
_TAGS = ("varietal", "varietals", "varietals/varietal", "grape", "grapes", "region", "wine-type", "type")
_TAG_PATHS = frozenset(f"{place}{name}" for place in _PLACES for name in _TAGS)
_VIVINO_PATHS = ("bottles@size", *_FIELDS, *_TAG_PATHS, *(f"{place}{name}" for place in _PLACES for name in _EXTRAS))


def read_vivino(text: Text, settings: FileSettings, now: datetime) -> Rows:
    """Yields a row for each product. Its price is for all bottles of the quantity, and has no currency."""
    for product in xml_products.read_products(text, elements=("product",), wanted=_VIVINO_PATHS):
        get = product.texts.get
        extras = {name: next((found for place in _PLACES if (found := get(place + name))), "") for name in _EXTRAS}
        title = get("product-name", "")
        quantity = get("bottle-quantity") or get("bottles") or ""
        size = get("bottle-size") or get("bottles@size") or ""
        bottles = read_pack(quantity, size)
        gtin = extras["ean"] or extras["upc"] or extras["jan"]
        source_id = extras["product-id"] or derive_id(title, write_pack(size, quantity), extras["vintage"], gtin)
        raw = RawRow(
            line=product.line,
            source_id=source_id,
            title=title,
            size=bottles.size,
            pack=bottles.pack,
            unclear=bottles.unclear,
            vintage=extras["vintage"],
            gtin=gtin,
            price=get("price", ""),
            availability=get("inventory-count", ""),
            url=get("link", ""),
            producer=extras["producer"],
            category=", ".join(filter(None, (extras[name] for name in ("color", "appellation", "country")))),
            tags=product.read_tags(_TAG_PATHS),
        )
        yield find_conflict(product, source_id, {"price": "price"}) or validate(raw)
