"""Reads feeds for Wine-Searcher: XML, and text with pipes, with or without column names. Pure."""

from __future__ import annotations

import re
from datetime import datetime

from pricing.catalogues.readers.building.builder import TableFormat
from pricing.catalogues.readers.building.remarks import apply_remarks
from pricing.catalogues.readers.cells.availability import NOT_PUBLISHED, is_other_sale
from pricing.catalogues.readers.cells.tax import read_tax_cell, to_fields
from pricing.catalogues.readers.columns.kinds import ColumnNames, kinds_named
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.product_lists import xml_products
from pricing.catalogues.readers.product_lists.conflicts import find_conflict
from pricing.catalogues.readers.rows import RawRow, Rows, derive_id, validate
from pricing.names.stated_terms import NO_TERMS
from pricing.tables.text_stream import Text

WINE_SEARCHER_ROOT = "wine-searcher-datafeed"
# Plugins write the same elements under other roots, such as <items><item>. Only Wine-Searcher has these.
WINE_SEARCHER_MARKS = re.compile(r"<(?:unit|bottle)[-_]size\b|<wine[-_]?name\b", re.IGNORECASE)
WINE_SEARCHER_ORDER = (
    "SKU|name|description|vintage|unit-size|price|stock|url|min-order|tax|offer-type|delivery-time|LWIN|imageurl"
)
# Including the names of an older version.
_WINE_SEARCHER_NAMES: ColumnNames = {
    ColumnKind.SOURCE_ID: ("sku",),
    ColumnKind.TITLE: ("name", "wine name", "winename"),
    ColumnKind.SIZE: ("unit size", "unitsize", "bottle size", "bottlesize"),
    ColumnKind.VINTAGE: ("vintage",),
    ColumnKind.LWIN: ("lwin",),
    ColumnKind.PRICE: ("price",),
    ColumnKind.AVAILABILITY: ("stock",),
    ColumnKind.URL: ("url", "link", "deeplink"),
    ColumnKind.IMAGE_URL: ("imageurl", "image url", "image"),
    ColumnKind.TAX: ("tax",),
    ColumnKind.OFFER_TYPE: ("offer type", "offertype"),
    ColumnKind.CONDITION: ("description",),
    ColumnKind.MINIMUM: ("min order", "minorder"),
}
_WINE_SEARCHER_PATHS = {
    field: tuple(name.replace(" ", "-") for name in names) for field, names in _WINE_SEARCHER_NAMES.items()
}
# The format has no such elements, but merchants add them.
_TAG_PATHS = (
    *("grape", "grapes", "varietal", "variety", "colour", "color", "type", "category"),
    *("appellation", "region", "country"),
)
TABLE = TableFormat(kinds_named(_WINE_SEARCHER_NAMES), fixed=WINE_SEARCHER_ORDER.split("|"))


def read_wine_searcher_xml(text: Text, settings: FileSettings, now: datetime) -> Rows:
    """Yields the products. A price is for the whole `unit-size`, such as `6 x 75cl`, and has no currency."""
    wanted = [path for paths in _WINE_SEARCHER_PATHS.values() for path in paths] + list(_TAG_PATHS)
    for product in xml_products.read_products(text, elements=("row", "wine", "item", "product"), wanted=wanted):
        texts = product.texts
        # The fields have the names of RawRow's.
        values = {
            str(field): next((texts[path] for path in paths if texts.get(path)), "")
            for field, paths in _WINE_SEARCHER_PATHS.items()
        }
        values["tax"], values["terms"] = to_fields(read_tax_cell(values["tax"], NO_TERMS))
        if is_other_sale(offer_type=values.pop("offer_type")):
            values["availability"] = NOT_PUBLISHED
        if not values["source_id"]:
            values["source_id"] = derive_id(values["title"], values["size"], values["vintage"], values["lwin"])
        conflict = find_conflict(product, values["source_id"], {"price": "price"})
        description, minimum = values.pop("condition"), values.pop("minimum")
        row = conflict or validate(RawRow(line=product.line, tags=product.read_tags(_TAG_PATHS), **values))
        yield apply_remarks(row, description, minimum) if isinstance(row, RawRow) else row
