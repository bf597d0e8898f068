"""Reads feeds for Google Merchant Center: RSS 2.0 and Atom with the `g` namespace. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime

from pricing.catalogues.readers.cells.availability import NOT_PUBLISHED, is_other_sale
from pricing.catalogues.readers.cells.packs import add_measure, read_pack
from pricing.catalogues.readers.cells.sales import UnclearDatesError, current_price, find_end, has_expired
from pricing.catalogues.readers.cells.size_in_ids import write_pack
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.product_lists import xml_products
from pricing.catalogues.readers.product_lists.conflicts import find_conflict
from pricing.catalogues.readers.product_lists.xml_products import Product
from pricing.catalogues.readers.rows import RawRow, RejectedRow, Rows, derive_id, validate
from pricing.origins.tags import TagTopic, write_tags
from pricing.tables.text_stream import Text

GOOGLE_NAMESPACE = "http://base.google.com/ns/1.0"
# RSS and Atom have elements of these names too, which count if Google's own are missing.
_SHARED = ("id", "title", "link", "image-link")
_OWN = (
    *("size", "gtin", "price", "availability", "sale-price", "sale-price-effective-date", "expiration-date"),
    *("multipack", "unit-pricing-measure", "brand", "product-type", "google-product-category", "is-bundle", "color"),
)
_DETAIL_NAME, _DETAIL_VALUE = "g:product-detail/g:attribute-name", "g:product-detail/g:attribute-value"
_LABELS = tuple(f"g:custom-label-{number}" for number in range(5))
_GOOGLE_PATHS = (
    "link@href",
    *_SHARED,
    _DETAIL_NAME,
    _DETAIL_VALUE,
    *_LABELS,
    *(f"g:{name}" for name in (*_SHARED, *_OWN)),
)


def read_google(text: Text, settings: FileSettings, now: datetime) -> Rows:
    for product in xml_products.read_products(
        text, elements=("item", "entry"), wanted=_GOOGLE_PATHS, prefixes={GOOGLE_NAMESPACE: "g:"}
    ):
        yield _read_google_product(product, now)


def _read_google_product(product: Product, now: datetime) -> RawRow | RejectedRow:
    """Reads a product. Its price is for all bottles of `multipack`; `unit_pricing_measure` is the total volume."""
    get = product.texts.get
    title = get("g:title") or get("title") or ""
    pack, total = get("g:multipack", ""), get("g:unit-pricing-measure", "")
    bottles = add_measure(read_pack(pack, get("g:size", "")), title, total)
    gtin = get("g:gtin", "")
    source_id = get("g:id") or get("id") or derive_id(title, write_pack(bottles.size, bottles.pack, title), gtin)
    unique = {"g:price": "price", "g:sale-price": "sale_price", "g:id": "source_id"}
    if conflict := find_conflict(product, source_id, unique):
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
            size=bottles.size,
            pack=bottles.pack,
            unclear=bottles.unclear,
            gtin=gtin,
            price=price,
            ends_at=find_end(sale=sale, dates=dates, expiry=get("g:expiration-date", ""), now=now),
            availability=_read_availability(product, now),
            url=get("g:link") or get("link") or get("link@href") or "",
            image_url=get("g:image-link") or get("image-link") or "",
            producer=get("g:brand", ""),
            category=", ".join(
                filter(None, (get("g:color"), get("g:product-type") or get("g:google-product-category")))
            ),
            tags=write_tags(_list_descriptions(product)),
        )
    )


def _read_availability(product: Product, now: datetime) -> str:
    get = product.texts.get
    if is_other_sale(bundle=get("g:is-bundle", "")) or has_expired(get("g:expiration-date", ""), now):
        return NOT_PUBLISHED
    return get("g:availability", "")


def _list_descriptions(product: Product) -> Iterator[tuple[str, str]]:
    """Yields the product's details, custom labels and further types, each with a label."""
    detail_name = ""
    for path, text in product.elements:
        if path == _DETAIL_NAME:
            detail_name = text
        elif path == _DETAIL_VALUE:
            yield detail_name, text
            detail_name = ""
        elif path in _LABELS or (path == "g:product-type" and text != product.texts[path]):
            yield TagTopic.OTHER, text
