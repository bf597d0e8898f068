"""Turns the rows of a sheet into those of a price list. Pure.

A row is read completely or rejected with its line.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from operator import itemgetter

from pricing.catalogues.readers import sections
from pricing.catalogues.readers.availability import NOT_PUBLISHED, add_quantity, is_hidden, is_other_sale
from pricing.catalogues.readers.columns import IDENTIFYING, KINDS, SIDE_FIELDS, ColumnNames, kinds_named
from pricing.catalogues.readers.guesses import guess_columns
from pricing.catalogues.readers.layout import Layout, read_layout
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.packs import add_measure, is_pack, single_bottle, try_find_packing, try_read_packing
from pricing.catalogues.readers.prices import is_no_price
from pricing.catalogues.readers.rows import (
    MAX_ID_LENGTH,
    PER_BOTTLE,
    RawRow,
    RejectedRow,
    Rows,
    derive_id,
    validate,
)
from pricing.catalogues.readers.sales import UnclearDatesError, current_price, join_dates
from pricing.catalogues.readers.tax_cells import override, read_tax_cell, to_fields
from pricing.names.details import find_years
from pricing.tables.columns import Column, Evidence, Kind, normalize_name, recognize
from pricing.tables.headers import PER_CASE, read_name
from pricing.tables.limits import UnreadableFileError
from pricing.tables.sheets import Row, Sheet, describe_width
from pricing.tables.text_stream import Text
from pricing.text import fold

# Fields whose beginning looks complete, but means another product or price.
AMBIGUOUS_IF_CUT = ("source_id", "title", "size", "pack", "lwin", "wine_id", "price", "sale_price")
COPIED = ("source_id", "title", "size", "vintage", "gtin", "lwin", "wine_id", "currency", "availability")
FURTHER = ("url", "image_url", "producer", "pack", "measure", "quantity", "tax", "sale_price")
SALE_DATES = (ColumnKind.SALE_DATES, ColumnKind.SALE_BEGINS, ColumnKind.SALE_ENDS)
EMPTY = -1  # the place of the cell that each row gets at its end, for the fields that the file does not have


class RowBuilder:
    """Builds the rows of one sheet. `headings` counts the rows that were taken for headings."""

    def __init__(self, sheet: Sheet, layout: Layout, settings: FileSettings, now: datetime) -> None:
        assert layout.price is not None
        self.sheet, self.layout, self.now = sheet, layout, now
        self.places = places = layout.places
        self.price = layout.price
        self.pick = self.picker(*COPIED, *FURTHER)
        self.pick_sides = self.picker(*SIDE_FIELDS)
        self.status_places = [each.place for each in layout.columns if each.kind == ColumnKind.PUBLISHED]
        self.name_places = [each.place for each in layout.columns if each.kind == ColumnKind.TITLE_REST]
        self.has_other_sales = ColumnKind.OFFER_TYPE in places or ColumnKind.BUNDLE in places
        self.case_place = (
            places.get(ColumnKind.CASE_PRICE, EMPTY) if self.price.kind != ColumnKind.CASE_PRICE else EMPTY
        )
        self.size_column = self.column(ColumnKind.SIZE)
        self.has_size_unit = bool(self.size_column.unit)
        self.terms_of_tax_column = read_name(self.column(ColumnKind.TAX).name).terms
        self.derives_ids = ColumnKind.SOURCE_ID not in places
        # Spreadsheets leave out empty cells at the end of a row, but it must have these.
        identifying = min(places[kind] for kind in IDENTIFYING if kind in places)
        self.needed = 1 + max(self.price.place, identifying, places.get(ColumnKind.SOURCE_ID, 0))
        last = "price" if layout.columns[-1] == self.price else layout.columns[-1].kind
        self.last_field = last if last in AMBIGUOUS_IF_CUT and not settings.open_end else ""
        self.sections = sections.Sections(layout.context)
        if (name := self.column(ColumnKind.TITLE)).evidence in (Evidence.WORD, Evidence.CELLS):
            self.sections.add(name.name)  # “Red wines, Vintage, Price”
        self.headings = 0
        self._enter(layout.context)

    def picker(self, *kinds: str) -> Callable[[list[str]], Sequence[str]]:
        return itemgetter(*(self.places.get(kind, EMPTY) for kind in kinds))

    def column(self, kind: str) -> Column:
        return self.layout.columns[self.places[kind]] if kind in self.places else Column(EMPTY, "")

    def rows(self) -> Rows:
        text, above = self.sheet.text, ""
        for row in self.sheet.rows:
            line, cells, heading, missing, error = row
            if heading and not self._is_product(row):
                self.sections.add(heading)
                self.headings += 1
                continue
            if self.sections.new:
                self._enter(self.sections.enter())
            if (error or missing or text.open_end) and (rejected := self._check(row, above)):
                yield rejected
                continue
            above = cells[-1]
            cells.append("")
            if built := self.convert(cells, line):
                yield built

    def convert(self, cells: list[str], line: int) -> RawRow | RejectedRow | None:
        """Converts the cells of a row, with the empty one at their end. Returns None if it has no product."""
        (
            source_id, title, size, vintage, gtin, lwin, wine_id, currency, availability,
            url, image_url, producer, pack, measure, quantity, tax, sale,
        ) = self.pick(cells)  # fmt: skip
        context, price, per = self.context, cells[self.price.place], self.per
        if self.case_place != EMPTY and cells[self.case_place] and is_no_price(price) and not sale:
            price, per = cells[self.case_place], PER_CASE  # sold only by the case
        for place in self.name_places:
            title = title if fold(cells[place]) in fold(title) else f"{title} {cells[place]}".lstrip()
        if self.has_size_unit:
            size = self.size_column.size(size)
        if self.has_section:
            size, vintage, producer = self._add_section(title, size, vintage, producer)
        if pack or measure or per == PER_CASE:
            size = _add_pack(size, title, pack or (context.pack if per == PER_CASE else ""), measure, per)
        if self.derives_ids:
            name = title if not title or producer.casefold() in title.casefold() else f"{producer} {title}"
            source_id = derive_id(
                name, single_bottle(size) if per == PER_BOTTLE else size, vintage, gtin, lwin, wine_id
            )
        if sale:
            dates, begins, ends = self.picker(*SALE_DATES)(cells)
            try:
                price = current_price(price, sale, dates or join_dates(begins, ends), self.now)
            except UnclearDatesError as error:
                return RejectedRow(line, ColumnKind.SALE_DATES, str(error), source_id)
        if quantity:
            availability = add_quantity(availability, quantity)
        if (self.status_places or self.has_other_sales) and not self._is_for_sale(cells):
            availability = NOT_PUBLISHED
        category = ", ".join(filter(None, self.pick_sides(cells)))
        if context.colour and ColumnKind.COLOUR not in self.places:
            category = f"{context.colour}, {category}".removesuffix(", ")
        terms = to_fields(override(context.terms, read_tax_cell(tax, self.terms_of_tax_column))) if tax else self.terms
        texts = (
            source_id, title, size, vintage, gtin, lwin, wine_id, price, currency or context.currency, availability,
            url, image_url, producer, category, *terms, PER_BOTTLE if per == PER_BOTTLE else "",
        )  # fmt: skip
        raw = RawRow(line, *texts)
        # A fast check for almost all rows.
        if source_id and title and max(map(len, texts)) <= MAX_ID_LENGTH and "E+" not in source_id:
            return raw
        return validate(raw)

    def unapplied_footer(self) -> str:
        """Returns a line below the last row that says something new about the prices, or ""."""
        for heading in filter(sections.is_about_prices, self.sections.new):
            if sections.combine((self.context, sections.read_title(heading))) != self.context:
                return heading[: sections.MAX_LENGTH]
        return ""

    def _enter(self, context: sections.Context) -> None:
        self.context, self.terms = context, to_fields(context.terms)
        self.has_section = bool(context.size or context.vintage or context.producer)
        self.per = {ColumnKind.BOTTLE_PRICE: PER_BOTTLE, ColumnKind.CASE_PRICE: PER_CASE}.get(
            ColumnKind(self.price.kind), ""
        )
        if context.per != self.layout.context.per and not self.price.per:  # a heading says otherwise
            self.per = context.per

    def _add_section(self, title: str, size: str, vintage: str, producer: str) -> tuple[str, str, str]:
        """Returns size, vintage and producer, with those of the section where the row has none."""
        context = self.context
        if context.size and not (size or try_find_packing(title)):
            size = context.size
        if context.vintage and not (vintage or find_years(fold(title))):
            vintage = context.vintage
        return size, vintage, producer or context.producer

    def _is_for_sale(self, cells: list[str]) -> bool:
        offer_type, bundle = self.picker(ColumnKind.OFFER_TYPE, ColumnKind.BUNDLE)(cells)
        is_shown = not any(is_hidden(cells[place]) for place in self.status_places)
        return is_shown and not is_other_sale(offer_type=offer_type, bundle=bundle)

    def _is_product(self, row: Row) -> bool:
        """Returns whether a row with a single text is a product that lacks the rest, rather than a heading."""
        place, text = row.cells.index(row.heading), row.heading
        if sections.read_heading(text)._replace(colour="", producer="") != sections.NOTHING:
            return bool(find_years(fold(text))) and place == self.places.get(ColumnKind.TITLE) and len(text.split()) > 3
        if place == self.places.get(ColumnKind.SOURCE_ID):
            return " " not in text and any(map(str.isdigit, text))
        if place == self.places.get(ColumnKind.TITLE):
            return self.derives_ids and bool(find_years(fold(text)) or re.search(r"\bN\.?V\b", text))
        return place in (self.price.place, *(self.places.get(kind) for kind in IDENTIFYING))

    def _check(self, row: Row, cell_above: str) -> RejectedRow | None:
        """Rejects a row that is too short or too long, or that may be cut off."""
        width = len(row.cells)
        if row.error or width - row.missing < self.needed:
            source_id = "" if self.derives_ids else row.cells[self.places[ColumnKind.SOURCE_ID]]
            return RejectedRow(row.line, "", row.error or describe_width(width - row.missing, width), source_id)
        # A last price with two decimals, like the one above it, is complete.
        has_cents = all(re.search(r"[.,][0-9]{2}\D*$", cell) for cell in (row.cells[-1], cell_above))
        if self.sheet.text.open_end and self.last_field and not (self.last_field.endswith("price") and has_cents):
            reason = (
                "The file ends here without a line break, so this row may be cut off. End the file with a line break,"
                " or contact us if your files never have one."
            )
            return RejectedRow(row.line, self.last_field, reason)
        return None


def _add_pack(size: str, title: str, pack: str, measure: str, per: str) -> str:
    """Returns the size with the number of bottles that the price is for."""
    if not size and re.search(r"[0-9]\s*[cm]?l\b|magnum", pack, re.IGNORECASE) and try_read_packing(pack):
        size, pack = pack, ""  # “6 x 150cl”
    if per == PER_BOTTLE:
        return size
    size = add_measure(size, title, pack=pack, total=measure)
    if per == PER_CASE and not (pack or is_pack(size) or re.match(r"1\s*x", size) or _names_pack(title)):
        return f"case, {size}"  # without the number of bottles, which makes the size unclear
    return size


def _names_pack(title: str) -> bool:
    packing = try_find_packing(title)
    return packing is not None and packing.pack > 1


@dataclass(frozen=True)
class TableFormat:
    """A format of price lists that are tables. `fixed` are its columns in a file without a header.

    We ask no questions about the other columns of a documented format.
    """

    kinds: Sequence[Kind] = KINDS
    builder: type[RowBuilder] = RowBuilder
    fixed: Sequence[str] = ()
    is_documented: bool = True
    recognize: Callable[[Sheet, Sequence[Kind]], list[Column]] = recognize

    def open(self, text: Text, settings: FileSettings) -> tuple[Sheet, Layout]:
        """Raises UnreadableFileError."""
        chosen = (key for each in settings.chosen_columns.values() for key in each or ())
        own = Kind("", "", tuple(filter(None, map(normalize_name, (*settings.columns.values(), *chosen)))))
        sheet = Sheet(text, (*self.kinds, own), delimiter=settings.delimiter, fixed=self.fixed)
        return sheet, read_layout(sheet, self.recognize(sheet, self.kinds), settings)


def read(
    text: Text, settings: FileSettings, now: datetime, names: ColumnNames | None = None, *, fixed: Sequence[str] = ()
) -> Iterator[RawRow | RejectedRow]:
    """Reads a table in a format of your own, with these column names. Raises UnreadableFileError."""
    table = TableFormat(kinds_named(names), fixed=fixed) if names else TableFormat(fixed=fixed, recognize=guess_columns)
    sheet, layout = table.open(text, settings)
    if layout.problem:
        raise UnreadableFileError(layout.problem, line=sheet.header_line)
    yield from RowBuilder(sheet, layout, settings, now).rows()
