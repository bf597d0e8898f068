"""Reads WooCommerce's product export: CSV with a row for each product and each variation. Pure.

The format is that of WC_Product_CSV_Exporter. Its column names are in the shop's language, but its cells and the order
of its columns are not. Prices are as the merchant has entered them, and have no currency.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from typing import NamedTuple

from pricing.catalogues.readers.building.builder import RowBuilder, TableFormat
from pricing.catalogues.readers.cells.availability import NOT_PUBLISHED, read_quantity
from pricing.catalogues.readers.columns.kinds import KINDS
from pricing.catalogues.readers.columns.layout import Layout
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.rows import AS_ENTERED, RawRow, RejectedRow, Rows, validate
from pricing.following.product_pages.variants.attributes import Attribute, read_attributes
from pricing.following.shops.exports import strip_unpublished
from pricing.following.shops.product_lines import IN_STOCK, SOLD_OUT
from pricing.following.shops.woocommerce import OUTSIDE_CATALOGUE, system_id
from pricing.tables.columns import Column, Evidence, Kind, most, normalize_name, recognize
from pricing.tables.kinds import split_names
from pricing.tables.limits import MAX_HEADER_LINE
from pricing.tables.sheets import Sheet

# Kinds of columns that only this format has.
TYPE, SKU, PARENT, ATTRIBUTE, VISIBILITY = "product_type", "sku", "parent", "attribute", "visibility"
_NAMES = {
    ColumnKind.PRICE: """regular price, regularer preis, normaler preis, tarif regulier, prix regulier, precio normal,
        prezzo di listino, preco normal, reguliere prijs, normale prijs, ordinarie pris, normalpris, vanlig pris,
        ordinaer pris, normaali hinta, normaalihinta""",
    ColumnKind.SALE_PRICE: "prezzo in offerta, preco promocional, salgspris, alennettu hinta, alennushinta",
    ColumnKind.SALE_BEGINS: "date de debut de promo, datum an dem angebotspreis beginnt, startdatum actieprijs",
    ColumnKind.SALE_ENDS: "date de fin de promo, datum an dem angebotspreis endet, einddatum actieprijs",
    ColumnKind.AVAILABILITY: "vorratig, en inventario, in magazzino, em stock, varastossa",
    ColumnKind.QUANTITY: "magazzino, lagerbeholdning, varastosaldo",
    ColumnKind.CATEGORY: "categorias, categorieen, kategorier, osastot",
    ColumnKind.IMAGE_URL: "images, bilder, imagenes, immagini, afbeeldingen, billeder, kuvat",
}
_OWN_KINDS = (
    Kind(TYPE, "Product type", split_names("type, typ, tipo, tyyppi")),
    Kind(SKU, "SKU", split_names("sku, ugs, artikelnummer, artikelnr, varenummer, produktnummer, tuotetunnus sku")),
    Kind(
        PARENT,
        "Parent product",
        split_names("parent, ubergeordnetes produkt, superior, genitore, hoofd, overordnad, foraelder, forelder"),
    ),
    Kind(VISIBILITY, "Visibility in the catalogue"),  # known by its cells
    Kind(ATTRIBUTE, "Attribute", several=True),
)
_READ = (*_NAMES, "source_id", "title", "published", "gtin")
_TYPES = "simple|variable|variation|grouped|external"
_ROW = re.compile(rf'(?:"?[0-9.]*"?[,;\t] ?)?"?(?:{_TYPES})["\t,;]')
_ATTRIBUTE = re.compile(r"(?:att?ribu|eigensch|egenska|ominaisuu|maarit)\D*([0-9]+)")
_PRODUCT_ID = re.compile(r"[0-9]{1,20}")
_MEASURE = re.compile(r"\((?:k?g|lbs|oz|[cm]?m|in|yd)\)$")
_NEXT_VALUE = re.compile(r"(?<!\\), ")
# The distances of columns from those that are known in any language, in an export of all columns.
_FROM_VISIBILITY = {ColumnKind.TITLE: -3, ColumnKind.PUBLISHED: -2}
_FROM_TAX = {ColumnKind.SALE_BEGINS: -2, ColumnKind.SALE_ENDS: -1, ColumnKind.AVAILABILITY: 2, ColumnKind.QUANTITY: 3}
_FROM_WEIGHT = {
    ColumnKind.SALE_PRICE: 6,
    ColumnKind.PRICE: 7,
    ColumnKind.CATEGORY: 8,
    ColumnKind.IMAGE_URL: 11,
    PARENT: 14,
}


def is_export(head: str) -> bool:
    """Returns whether one of the first rows begins with WooCommerce's type of a product, after its ID."""
    return any(map(_ROW.match, head.splitlines()[1:MAX_HEADER_LINE]))


def _kinds() -> Iterator[Kind]:
    yield from _OWN_KINDS
    for kind in KINDS:
        names = (*split_names(_NAMES.get(ColumnKind(kind.key), "-")), *kind.names) if kind.key in _READ else ()
        is_code = kind.key == ColumnKind.GTIN  # “GTIN, UPC, EAN, or ISBN”
        yield Kind(kind.key, kind.label, names, kind.words if is_code else ())


def _recognize(sheet: Sheet, kinds: Sequence[Kind]) -> list[Column]:
    """Recognizes columns by their places if the export has all of them, and the rest by their names."""

    def with_cells(pattern: str) -> int | None:
        places = range(len(sheet.header))
        return next((place for place in places if most(sheet.values(place), re.compile(pattern).fullmatch)), None)

    visibility, tax = with_cells("visible|catalog|search|hidden"), with_cells("taxable|shipping|none")
    measures = [place for place, name in enumerate(sheet.header) if _MEASURE.search(name)]
    placed = {with_cells(rf"(?:{_TYPES})\b.*"): TYPE, visibility: VISIBILITY}
    if visibility and tax == visibility + 5 and len(measures) >= 4 and measures[3] + 12 <= len(sheet.header):
        for anchor, distances in ((visibility, _FROM_VISIBILITY), (tax, _FROM_TAX), (measures[0], _FROM_WEIGHT)):
            placed |= {anchor + distance: kind for kind, distance in distances.items()}
        placed.setdefault(2, SKU)
    placed |= {place: ATTRIBUTE for pair in _attribute_places(sheet.header) for place in pair}
    return [
        Column(each.place, each.name, placed[each.place], evidence=Evidence.NAME)
        if each.place in placed
        else replace(each, kind="" if each.kind in placed.values() else each.kind, tied=False)
        for each in recognize(sheet, kinds)
    ]


def _attribute_places(header: Sequence[str]) -> list[list[int]]:
    """Returns the places of each attribute's name and values, which are the first two of its columns."""
    groups: dict[str, list[int]] = {}
    for place, name in enumerate(header):
        if found := _ATTRIBUTE.search(normalize_name(name)):
            groups.setdefault(found[1], []).append(place)
    return [places[:2] for places in groups.values() if len(places) > 1]


class _Product(NamedTuple):
    row: RawRow
    attributes: list[Attribute]
    is_variation: bool


class _ProductBuilder(RowBuilder):
    def __init__(self, sheet: Sheet, layout: Layout, settings: FileSettings, now: datetime) -> None:
        super().__init__(sheet, layout, settings, now)
        self.pick_own = self.picker(TYPE, SKU, PARENT, "availability", "quantity", "published", VISIBILITY)
        self.attribute_places = [pair for pair in _attribute_places(sheet.header) if layout.columns[pair[1]].kind]
        self.parents: dict[str, _Product] = {}  # by what their variations call them
        self.waiting: list[tuple[str, _Product]] = []  # variations above their parents

    def rows(self) -> Rows:
        yield from super().rows()
        yield from (_complete(variation, self.parents.get(parent)) for parent, variation in self.waiting)

    def convert(self, cells: list[str], line: int) -> RawRow | RejectedRow | None:
        kind, sku, parent, status, quantity, published, visibility = self.pick_own(cells)
        product_id = cells[self.place(ColumnKind.SOURCE_ID)]
        if not self.derives_ids and not product_id:
            cells[self.places[ColumnKind.SOURCE_ID]] = sku
        raw = super().convert(cells, line)
        if not isinstance(raw, RawRow):
            return raw
        # 0 is private, -1 a draft, and 2 waits for a review.
        is_sold = published.lower() in ("", "1", "true") and visibility not in OUTSIDE_CATALOGUE
        raw = raw._replace(
            source_id=sku if self.derives_ids and sku else raw.source_id,
            system_id=system_id(product_id) if _PRODUCT_ID.fullmatch(product_id) else "",
            price_as=AS_ENTERED,
            availability=_availability(status, quantity) if is_sold else NOT_PUBLISHED,
            image_url=raw.image_url.partition(", ")[0],
        )
        attributes = [Attribute(cells[name], _split_values(cells[values])) for name, values in self.attribute_places]
        product = _Product(raw, attributes, is_variation=kind.startswith("variation"))
        if kind.startswith("variable"):
            self.parents |= dict.fromkeys((sku, f"id:{raw.source_id}"), product)
        elif product.is_variation and parent:
            if parent in self.parents:
                return _complete(product, self.parents[parent])
            self.waiting.append((parent, product))
            return None
        return _complete(product, None)


def _split_values(cell: str) -> tuple[str, ...]:
    return tuple(value.replace("\\,", ",") for value in _NEXT_VALUE.split(cell))


def _availability(status: str, quantity: str) -> str:
    """Returns a row's availability from its stock status and its quantity.

    The status decides. Its 1 means yes, and the quantity is empty or “parent” if the shop does not count.
    """
    if status == "0" or (not status and read_quantity(quantity) == 0):
        return SOLD_OUT
    return quantity if read_quantity(quantity) else IN_STOCK if status == "1" else status


def _complete(product: _Product, parent: _Product | None) -> RawRow | RejectedRow:
    """Adds the attributes to a row, and to a variation what only its parent has."""
    raw = product.row
    options, facts = (product.attributes, []) if product.is_variation else ([], product.attributes)
    if parent:
        facts = parent.attributes
        is_hidden = parent.row.availability == NOT_PUBLISHED
        raw = raw._replace(
            category=parent.row.category,
            tags=parent.row.tags,
            image_url=raw.image_url or parent.row.image_url,
            availability=NOT_PUBLISHED if is_hidden else raw.availability,
        )
    raw = read_attributes(raw.title, options=options, facts=facts).fill(raw)
    return validate(strip_unpublished(raw))


TABLE = TableFormat(tuple(_kinds()), _ProductBuilder, recognize=_recognize)
