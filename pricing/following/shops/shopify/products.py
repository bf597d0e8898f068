"""Reads the rows of Shopify's public product list, `products.json`. Pure."""

from __future__ import annotations

from datetime import datetime

from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.rows import RawRow, Rows, validate
from pricing.following.product_pages.variants.attributes import read_attributes
from pricing.following.shops.product_lines import IN_STOCK, SOLD_OUT, get_first, get_objects, get_text, read_products
from pricing.following.shops.shopify import OPTIONS, name_options, variant_handle
from pricing.names.listed import strip_html
from pricing.tables.text_stream import Text


def read_rows(text: Text, settings: FileSettings, now: datetime) -> Rows:
    """Yields a row for each variant. Prices are in the shop's currency, which the products do not name."""
    for line, product in read_products(text):
        title, handle = strip_html(get_text(product, "title")), get_text(product, "handle")
        image = get_text(get_first(product, "images"), "src")
        tags = product.get("tags")
        tags = [tag for tag in tags if isinstance(tag, str)] if isinstance(tags, list) else [get_text(product, "tags")]
        category = ", ".join(filter(None, [get_text(product, "product_type"), *tags]))
        names = [get_text(option, "name") for option in get_objects(product, "options")]
        for variant in get_objects(product, "variants"):
            options = name_options(names, [get_text(variant, name) for name in OPTIONS])
            system_id = f"shopify/{get_text(product, 'id')}/{get_text(variant, 'id')}"
            row = RawRow(
                line,
                source_id=system_id,
                system_id=system_id,
                handle=variant_handle(handle, options),
                title=title,
                gtin=get_text(variant, "barcode"),
                price=get_text(variant, "price"),
                availability=IN_STOCK if variant.get("available", True) else SOLD_OUT,
                url=f"{get_text(product, 'market')}/products/{handle}" if handle else "",
                image_url=get_text(variant.get("featured_image"), "src") or image,
                producer=strip_html(get_text(product, "vendor")),
                category=category,
            )
            yield validate(read_attributes(title, options=options).fill(row))
