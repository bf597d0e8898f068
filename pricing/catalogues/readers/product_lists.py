"""Reads the product lists that shops write for Google, Wine-Searcher and Vivino, and Shopify's export. Pure.

Google's fields are those of its product data specification (support.google.com/merchants/answer/7052112).
Wine-Searcher's page for merchants (wine-searcher.com/trade/datafeed) defines the order of the text's columns. Vivino
publishes its format only to its merchants; these fields are those that feed plugins for WooCommerce write.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from datetime import datetime

from pricing.catalogues.readers import csv_rows, xml_rows
from pricing.catalogues.readers.columns import ColumnMap, normalize_name
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.prices import (
    NOT_PUBLISHED,
    UnclearDatesError,
    current_price,
    is_hidden,
    read_quantity,
)
from pricing.catalogues.readers.rows import RawRow, RejectedRow, Rows, add_measure, add_pack, derive_id, validate
from pricing.catalogues.readers.shop_products import ONLY_VARIANT
from pricing.catalogues.readers.text_stream import Text
from pricing.catalogues.readers.xml_rows import Product
from pricing.listings.details import sort_options
from pricing.search.text import fold


def _find_conflict(product: Product, source_id: str, fields: Mapping[str, str]) -> RejectedRow | None:
    """Rejects a product that has one of these elements twice, with different texts."""
    field = next((field for path, field in fields.items() if path in product.conflicts), None)
    return RejectedRow(product.line, field, "The row has two different values.", source_id) if field else None


# --- Google Merchant Center: RSS 2.0 and Atom with the `g` namespace --------------------------------------------

GOOGLE_NAMESPACE = "http://base.google.com/ns/1.0"
# RSS and Atom have elements of these names too, which count if Google's own are missing.
_SHARED = ("id", "title", "link", "image-link")
_OWN = (
    *("size", "gtin", "price", "availability", "sale-price", "sale-price-effective-date"),
    *("multipack", "unit-pricing-measure", "brand", "product-type", "google-product-category"),
)
_GOOGLE_PATHS = ("link@href", *_SHARED, *(f"g:{name}" for name in (*_SHARED, *_OWN)))


def read_google(text: Text, settings: FileSettings, now: datetime) -> Rows:
    for product in xml_rows.read_products(
        text, elements=("item", "entry"), wanted=_GOOGLE_PATHS, prefixes={GOOGLE_NAMESPACE: "g:"}
    ):
        yield _read_google_product(product, now)


def _read_google_product(product: Product, now: datetime) -> RawRow | RejectedRow:
    """Reads a product. Its price is for all bottles of `multipack`; `unit_pricing_measure` is the total volume."""
    get = product.texts.get
    title = get("g:title") or get("title") or ""
    pack, total = get("g:multipack", ""), get("g:unit-pricing-measure", "")
    size, gtin = add_measure(get("g:size", ""), title, pack=pack, total=total), get("g:gtin", "")
    source_id = get("g:id") or get("id") or derive_id(title, size, gtin)
    unique = {"g:price": "price", "g:sale-price": "sale_price", "g:id": "source_id"}
    if conflict := _find_conflict(product, source_id, unique):
        return conflict
    sale, dates = get("g:sale-price", ""), get("g:sale-price-effective-date", "")
    try:
        price = current_price(get("g:price", ""), sale, dates, now)
    except UnclearDatesError as error:
        return RejectedRow(product.line, ColumnKind.SALE_DATES, str(error), source_id)
    return validate(
        RawRow(
            line=product.line,
            source_id=source_id,
            title=title,
            size=size,
            gtin=gtin,
            price=price,
            availability=get("g:availability", ""),
            url=get("g:link") or get("link") or get("link@href") or "",
            image_url=get("g:image-link") or get("image-link") or "",
            producer=get("g:brand", ""),
            category=get("g:product-type") or get("g:google-product-category") or "",
        )
    )


# --- Wine-Searcher: XML, and text with pipes, with or without column names --------------------------------------

WINE_SEARCHER_ROOT = "wine-searcher-datafeed"
# Plugins write the same elements under other roots, such as <items><item>. Only Wine-Searcher has these.
WINE_SEARCHER_MARKS = re.compile(r"<(?:unit|bottle)[-_]size\b|<wine[-_]?name\b", re.IGNORECASE)
WINE_SEARCHER_ORDER = (
    "SKU|name|description|vintage|unit-size|price|stock|url|min-order|tax|offer-type|delivery-time|LWIN|imageurl"
)
# Including the names of an older version.
_WINE_SEARCHER_NAMES: csv_rows.ColumnNames = {
    ColumnKind.SOURCE_ID: ("sku",),
    ColumnKind.TITLE: ("name", "wine name", "winename"),
    ColumnKind.SIZE: ("unit size", "unitsize", "bottle size", "bottlesize"),
    ColumnKind.VINTAGE: ("vintage",),
    ColumnKind.LWIN: ("lwin",),
    ColumnKind.PRICE: ("price",),
    ColumnKind.AVAILABILITY: ("stock",),
    ColumnKind.URL: ("url", "link", "deeplink"),
    ColumnKind.IMAGE_URL: ("imageurl", "image url", "image"),
}
_WINE_SEARCHER_PATHS = {
    field: tuple(name.replace(" ", "-") for name in names) for field, names in _WINE_SEARCHER_NAMES.items()
}


def read_wine_searcher_text(text: Text, settings: FileSettings, now: datetime) -> Rows:
    return csv_rows.read(text, settings, now, _WINE_SEARCHER_NAMES, fixed=WINE_SEARCHER_ORDER.split("|"))


def read_wine_searcher_xml(text: Text, settings: FileSettings, now: datetime) -> Rows:
    """Yields the products. A price is for the whole `unit-size`, such as `6 x 75cl`, and has no currency."""
    wanted = [path for paths in _WINE_SEARCHER_PATHS.values() for path in paths]
    for product in xml_rows.read_products(text, elements=("row", "wine", "item", "product"), wanted=wanted):
        texts = product.texts
        # The fields have the names of RawRow's.
        values = {
            str(field): next((texts[path] for path in paths if texts.get(path)), "")
            for field, paths in _WINE_SEARCHER_PATHS.items()
        }
        if not values["source_id"]:
            values["source_id"] = derive_id(values["title"], values["size"], values["vintage"], values["lwin"])
        conflict = _find_conflict(product, values["source_id"], {"price": "price"})
        yield conflict or validate(RawRow(line=product.line, **values))


# --- Vivino: XML ------------------------------------------------------------------------------------------------

VIVINO_ROOT = "vivino-product-list"
_FIELDS = ("product-name", "price", "bottle-size", "bottle-quantity", "bottles", "inventory-count", "link")
# Some programs write these outside of <extras>, or call it <extra>.
_EXTRAS = ("product-id", "vintage", "ean", "upc", "jan", "producer", "color", "appellation", "country")
_PLACES = ("", "extras/", "extra/")
_VIVINO_PATHS = ("bottles@size", *_FIELDS, *(f"{place}{name}" for place in _PLACES for name in _EXTRAS))


def read_vivino(text: Text, settings: FileSettings, now: datetime) -> Rows:
    """Yields a row for each product. Its price is for all bottles of the quantity, and has no currency."""
    for product in xml_rows.read_products(text, elements=("product",), wanted=_VIVINO_PATHS):
        get = product.texts.get
        extras = {name: next((found for place in _PLACES if (found := get(place + name))), "") for name in _EXTRAS}
        title = get("product-name", "")
        quantity = get("bottle-quantity") or get("bottles") or ""
        size = add_pack(quantity, get("bottle-size") or get("bottles@size") or "")
        gtin = extras["ean"] or extras["upc"] or extras["jan"]
        source_id = extras["product-id"] or derive_id(title, size, extras["vintage"], gtin)
        raw = RawRow(
            line=product.line,
            source_id=source_id,
            title=title,
            size=size,
            vintage=extras["vintage"],
            gtin=gtin,
            price=get("price", ""),
            availability=get("inventory-count", ""),
            url=get("link", ""),
            producer=extras["producer"],
            category=", ".join(filter(None, (extras[name] for name in ("color", "appellation", "country")))),
        )
        yield _find_conflict(product, source_id, {"price": "price"}) or validate(raw)


# --- Shopify's product export: CSV with a row for each variant, and more rows for pictures ----------------------

# The columns are those of help.shopify.com/en/manual/products/import-export/using-csv and of older exports. A product's
# own fields are only in its first row. Prices have no currency, and products that the shop hides are unavailable.
SHOPIFY_NAMES: csv_rows.ColumnNames = {
    ColumnKind.SOURCE_ID: ("handle", "url handle"),
    ColumnKind.TITLE: ("title",),
    ColumnKind.PRICE: ("variant price", "price"),
}
# Shopify's names of the other columns that we read.
_SHOPIFY_COLUMNS = {
    "published": ("published", "published on online store"),
    "status": ("status",),
    "sku": ("variant sku", "sku"),
    "barcode": ("variant barcode", "barcode"),
    "tracker": ("variant inventory tracker", "inventory tracker"),
    "quantity": ("variant inventory qty", "inventory quantity"),
    "policy": ("variant inventory policy", "continue selling when out of stock"),
    "option1": ("option1 value",),
    "option2": ("option2 value",),
    "option3": ("option3 value",),
    "image": ("image src", "product image url"),
    "vendor": ("vendor",),
    "type": ("type",),
    "variant_image": ("variant image", "variant image url"),
}
_PRODUCT_FIELDS = ("title", "published", "status", "image", "vendor", "type")
_OVERSELLING_POLICIES = frozenset({"continue", "true"})


def is_shopify_header(names: set[str]) -> bool:
    return bool({"handle", "url handle"} & names) and "option1 value" in names


def read_shopify(text: Text, settings: FileSettings, now: datetime) -> Rows:
    return csv_rows.read(text, settings, now, SHOPIFY_NAMES, builder=_VariantBuilder)


class _VariantBuilder(csv_rows.RowBuilder):
    def __init__(
        self, text: Text, header: csv_rows.Header, columns: ColumnMap, settings: FileSettings, now: datetime
    ) -> None:
        super().__init__(text, header, columns, settings, now)
        names = [normalize_name(name) for name in header.names]
        self.places = {
            field: names.index(name) for field, usual in _SHOPIFY_COLUMNS.items() for name in usual if name in names
        }
        self.places |= {"handle": columns.places[ColumnKind.SOURCE_ID], "title": columns.places[ColumnKind.TITLE]}
        self.places["price"] = columns.places[ColumnKind.PRICE]
        self.currency = columns.currency
        self.product: dict[str, str] = {}  # the product's first row

    def convert(self, cells: list[str], line: int) -> RawRow | RejectedRow | None:
        row = {name: cells[place].strip() for name, place in self.places.items()}
        if row["handle"] != self.product.get("handle") or row["title"]:
            self.product = row
        row |= {name: self.product.get(name, "") for name in _PRODUCT_FIELDS}
        if not row["price"]:
            return None  # another picture of the product
        options = [
            row[name] for name in ("option1", "option2", "option3") if row.get(name, "") not in ("", ONLY_VARIANT)
        ]
        size, vintage, rest = sort_options(options)
        return validate(
            RawRow(
                line=line,
                source_id=row.get("sku") or "/".join([row["handle"], *options]),
                title=" ".join([row["title"], *rest]) if row["title"] else "",
                size=size,
                vintage=vintage,
                gtin=row.get("barcode", "").lstrip("'"),
                price=row["price"],
                currency=self.currency,
                availability=_availability(row),
                url=f"/products/{row['handle']}",
                image_url=row.get("variant_image") or row["image"],
                producer=row["vendor"],
                category=row["type"],
            )
        )


def _availability(row: dict[str, str]) -> str:
    if is_hidden(row["published"]) or is_hidden(row["status"]):
        return NOT_PUBLISHED
    quantity = row.get("quantity", "")
    is_oversold = fold(row.get("policy", "")) in _OVERSELLING_POLICIES and not read_quantity(quantity)
    return "" if is_oversold or ("tracker" in row and not row["tracker"]) else quantity  # "": sold without any in stock
