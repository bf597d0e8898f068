"""Reads Shopify's product export: CSV with a row for each variant, and more rows for pictures. Pure."""

from __future__ import annotations

from contextlib import suppress
from datetime import datetime

from pricing.catalogues.readers.building.builder import RowBuilder, TableFormat
from pricing.catalogues.readers.cells.availability import NOT_PUBLISHED, is_hidden, read_quantity
from pricing.catalogues.readers.columns.layout import Layout
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.rows import UNCOUNTED, RawRow, RejectedRow, validate
from pricing.following.product_pages.variants.attributes import read_attributes
from pricing.following.shops.exports import strip_unpublished
from pricing.following.shops.product_lines import IN_STOCK
from pricing.following.shops.shopify import OPTIONS, name_options, variant_handle
from pricing.names.codes import InvalidCodeError, read_gtin
from pricing.tables.columns import Kind
from pricing.tables.sheets import Sheet
from pricing.text import fold

# The columns are those of help.shopify.com/en/manual/products/import-export/using-csv and of older exports. A product's
# own fields are only in its first row. Prices have no currency, and products that the shop hides are unavailable.
_KINDS = (
    Kind(ColumnKind.SOURCE_ID, "Handle", ("handle", "url handle")),
    Kind(ColumnKind.TITLE, "Wine name", ("title",)),
    Kind(ColumnKind.PRICE, "Price", ("variant price", "price")),
    Kind(ColumnKind.PUBLISHED, "Published", ("published", "published on online store")),
    Kind("status", "Status", ("status",)),
    Kind("sku", "Product ID", ("variant sku", "sku")),
    Kind(ColumnKind.GTIN, "Bar code", ("variant barcode", "barcode", "variant barcodes", "barcodes")),
    Kind("tracker", "Stock is tracked", ("variant inventory tracker", "inventory tracker")),
    Kind(ColumnKind.QUANTITY, "Bottles in stock", ("variant inventory qty", "inventory quantity")),
    Kind("policy", "Sold when out of stock", ("variant inventory policy", "continue selling when out of stock")),
    *(Kind(f"option{number}", f"Option {number}", (f"option{number} value",)) for number in (1, 2, 3)),
    *(Kind(f"option{number}_name", f"Name of option {number}", (f"option{number} name",)) for number in (1, 2, 3)),
    Kind(ColumnKind.IMAGE_URL, "Picture", ("image src", "product image url")),
    Kind("variant_image", "Picture of the variant", ("variant image", "variant image url")),
    Kind(ColumnKind.PRODUCER, "Producer", ("vendor",)),
    Kind(ColumnKind.CATEGORY, "Category", ("type",)),
    Kind("tags", "Tags", ("tags",)),
)
_PRODUCT_FIELDS = ("title", "published", "status", "image_url", "producer", "category", "tags", "metafields")
_OVERSELLING_POLICIES = frozenset({"continue", "true"})


def is_shopify_header(names: set[str]) -> bool:
    return bool({"handle", "url handle"} & names) and "option1 value" in names


class _VariantBuilder(RowBuilder):
    def __init__(self, sheet: Sheet, layout: Layout, settings: FileSettings, now: datetime) -> None:
        super().__init__(sheet, layout, settings, now)
        self.product: dict[str, str] = {}  # the product's first row

    def convert(self, cells: list[str], line: int) -> RawRow | RejectedRow | None:
        row = {name: cells[place] for name, place in self.places.items()}
        row |= {"handle": row.get("source_id", ""), "price": cells[self.price.place]}
        row["metafields"] = self.tags.read(cells)
        if row["handle"] != self.product.get("handle") or row.get("title"):
            self.product = row
        row |= {name: self.product.get(name, "") for name in _PRODUCT_FIELDS}
        if not row["price"]:
            return None  # another picture of the product
        names = [self.product.get(f"{option}_name", "") for option in OPTIONS]
        options = name_options(names, [row.get(option, "") for option in OPTIONS])
        handle = variant_handle(row["handle"], options)
        raw = RawRow(
            line=line,
            source_id=row.get("sku") or handle,
            handle=handle,
            title=row["title"],
            gtin=_choose_barcode(row.get("gtin", "")),
            price=row["price"],
            currency=self.context.currency,
            availability=_availability(row),
            url=f"/products/{row['handle']}",
            image_url=row.get("variant_image") or row["image_url"],
            producer=row["producer"],
            category=", ".join(filter(None, (row["category"], row["tags"]))),
            tags=row["metafields"],
        )
        raw = read_attributes(raw.title, options=options).fill(raw)
        return validate(strip_unpublished(raw))


def _choose_barcode(cell: str) -> str:
    """Returns the first valid GTIN of a cell such as “asin:B00X; ean:4006381333931”, or else its first code."""
    codes = [each.rpartition(":")[2].strip("' ") for each in cell.split(";")]
    for code in codes:
        with suppress(InvalidCodeError):
            read_gtin(code)
            return code
    return codes[0]


def _availability(row: dict[str, str]) -> str:
    """Returns UNCOUNTED for tracked stock without a quantity, as in the export of a shop with several locations."""
    if is_hidden(row["published"]) or is_hidden(row["status"]):
        return NOT_PUBLISHED
    quantity = row.get("quantity", "")
    is_oversold = fold(row.get("policy", "")) in _OVERSELLING_POLICIES and not read_quantity(quantity)
    is_untracked = "tracker" in row and not row["tracker"]
    if is_oversold or is_untracked:
        return IN_STOCK
    if row.get("tracker") and not quantity:
        return UNCOUNTED
    return quantity


TABLE = TableFormat(_KINDS, _VariantBuilder)
