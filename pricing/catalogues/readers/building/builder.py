"""Turns the rows of a sheet into those of a price list. Pure.

A row is read completely or rejected with its line.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from operator import itemgetter

from pricing import labels
from pricing.catalogues.readers.building.case_examples import CaseExamples
from pricing.catalogues.readers.building.full_names import FullNames
from pricing.catalogues.readers.building.listing_details import read_details
from pricing.catalogues.readers.building.lookalikes import Lookalikes
from pricing.catalogues.readers.building.other_offers import is_other_offer
from pricing.catalogues.readers.building.remarks import apply_remarks
from pricing.catalogues.readers.building.stock_words import StockWords
from pricing.catalogues.readers.building.unclear_cases import CaseRows, is_unit_chosen
from pricing.catalogues.readers.building.unclear_sales import check_sale
from pricing.catalogues.readers.cells import sections, size_in_ids
from pricing.catalogues.readers.cells.availability import (
    NOT_PUBLISHED,
    add_cases,
    add_quantity,
    is_hidden,
    is_other_sale,
)
from pricing.catalogues.readers.cells.bottles import BottleCells, BottleColumns, ColumnSample
from pricing.catalogues.readers.cells.packs import try_find_packing
from pricing.catalogues.readers.cells.price_units import UNCLEAR, PriceUnit, read_unit_cell
from pricing.catalogues.readers.cells.prices import estimate_amount, is_no_price
from pricing.catalogues.readers.cells.sales import (
    UnclearDatesError,
    current_price,
    find_end,
    has_expired,
    join_dates,
)
from pricing.catalogues.readers.cells.sizes import add_unit, are_units
from pricing.catalogues.readers.cells.tax import override, read_tax_cell, to_fields
from pricing.catalogues.readers.columns.counts import SEVERAL_CASES
from pricing.catalogues.readers.columns.drinks import Categories
from pricing.catalogues.readers.columns.guesses import guess_columns
from pricing.catalogues.readers.columns.kinds import IDENTIFYING, KINDS, ColumnNames, kind_chosen_for, kinds_named
from pricing.catalogues.readers.columns.layout import Layout, read_layout
from pricing.catalogues.readers.columns.scanned_sheet import KeepAlive, ScannedSheet, do_nothing
from pricing.catalogues.readers.columns.tags import TagColumns
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.rows import (
    MAX_ID_LENGTH,
    PER_BOTTLE,
    RawRow,
    RejectedRow,
    Rows,
    derive_id,
    is_no_id,
    validate,
)
from pricing.names.bottle_sizes import BOTTLE_ML, Packing
from pricing.names.details import find_years, has_year_only_in_remarks
from pricing.tables.columns import Column, Evidence, Kind, normalize_name, recognize
from pricing.tables.headers import PER_CASE, read_name
from pricing.tables.kinds import ONE_MAGNUM, count_magnums
from pricing.tables.limits import UnreadableFileError
from pricing.tables.price_words import WordedPrice, split_price_words
from pricing.tables.sheets import Row, Sheet, describe_width
from pricing.tables.text_stream import Text
from pricing.text import fold

# Fields whose beginning looks complete, but means another product or price.
AMBIGUOUS_IF_CUT = ("source_id", "title", "size", "pack", "lwin", "wine_id", "price", "sale_price")
# A field of RawRow gets the cell of the ColumnKind with its name, except for these, which are derived.
DERIVED = ("title", "producer", "price", "price_per", "category", "tax", "tags", "pack")
PER_OF_KIND: dict[str, str] = {ColumnKind.BOTTLE_PRICE: PER_BOTTLE, ColumnKind.CASE_PRICE: PER_CASE}
EMPTY = -1  # the place of the cell that each row gets at its end, for the fields that the file does not have
Fields = dict[str, str]  # the texts of a RawRow by their names, in its order


class RowBuilder:
    """Builds the rows of one sheet. `headings` counts the rows that were taken for headings."""

    def __init__(self, sheet: Sheet, layout: Layout, settings: FileSettings, now: datetime) -> None:
        assert layout.price is not None
        self.sheet, self.layout, self.settings, self.now = sheet, layout, settings, now
        self.places = places = layout.places
        self.price = layout.price
        self.copied = [(name, places[name]) for name in RawRow._fields if name in places and name not in DERIVED]
        self.names = FullNames(layout.columns, title_place=places.get(ColumnKind.TITLE), shop=settings.shop)
        self.lookalikes = Lookalikes(layout.columns if isinstance(sheet, ScannedSheet) else (), sheet)
        self.pack_place = self.place(ColumnKind.PACK)
        self.unit_place = self.place(ColumnKind.PRICE_PER)
        self.measure_place = self.place(ColumnKind.MEASURE)
        self.quantity_place = self.place(ColumnKind.QUANTITY)
        self.cases_place = self.place(ColumnKind.CASES)
        self.tax_place = self.place(ColumnKind.TAX)
        self.condition_place, self.minimum_place = self.place(ColumnKind.CONDITION), self.place(ColumnKind.MINIMUM)
        self.has_remarks = ColumnKind.CONDITION in places or ColumnKind.MINIMUM in places
        self.sale_place = self.place(ColumnKind.SALE_PRICE)
        self.sale_column, self.usual_currency = self.column(ColumnKind.SALE_PRICE), settings.currency
        self.case_place = EMPTY if self.price.kind == ColumnKind.CASE_PRICE else self.place(ColumnKind.CASE_PRICE)
        self.status_places = [column.place for column in layout.columns if column.kind == ColumnKind.PUBLISHED]
        self.categories = Categories(layout.columns)
        self.tags = TagColumns(layout.columns, sheet)
        hiding = (ColumnKind.OFFER_TYPE, ColumnKind.BUNDLE, ColumnKind.EXPIRY)
        self.may_hide = bool(self.status_places) or any(kind in places for kind in hiding)
        self.expiry_place = self.place(ColumnKind.EXPIRY)
        self.size_column = self.column(ColumnKind.SIZE)
        self.after_size_place = self._find_column_after_size()
        self.has_size_units = self.after_size_place != EMPTY and are_units(sheet.values(self.after_size_place))
        title_column = self.column(ColumnKind.TITLE)
        self.stock_words = StockWords(layout)
        self.is_unit_chosen = is_unit_chosen(self.price, settings) and not layout.is_unit_unanswered
        # Below the title “Prices per bottle”, the column keeps that kind also after the answer “the whole case”.
        means_one_bottle = self.price.kind == ColumnKind.BOTTLE_PRICE and layout.unit != PER_CASE
        self.is_bottle_chosen = self.is_unit_chosen and means_one_bottle
        self.cases = CaseRows(
            title=title_column if ColumnKind.TITLE in places else self.column(ColumnKind.TITLE_REST),
            size=self.size_column,
            pack=self.column(ColumnKind.PACK),
            is_answered=self.is_unit_chosen,
            is_documented=not self.is_merchants_own,
        )
        self.waiting_below_cases: list[RawRow] = []
        self.case_examples = CaseExamples(size_place=self.size_column.place, pack_place=self.pack_place)
        self.shows_cases = self.is_merchants_own and not self.price.per
        self.bottles = BottleColumns(
            size=self._sample(ColumnKind.SIZE),
            pack=self._sample(ColumnKind.PACK),
            price_per=self._sample(ColumnKind.PRICE_PER),
            completes_titles=self.is_merchants_own,
        )
        self.terms_of_tax_column = read_name(self.column(ColumnKind.TAX).name).terms
        self.derives_ids = ColumnKind.SOURCE_ID not in places
        # Spreadsheets leave out empty cells at the end of a row, but it must have these.
        identifying = min(places[kind] for kind in IDENTIFYING if kind in places)
        self.needed = 1 + max(self.price.place, identifying, places.get(ColumnKind.SOURCE_ID, 0))
        last = "price" if layout.columns[-1] == self.price else layout.columns[-1].kind
        self.last_field = last if last in AMBIGUOUS_IF_CUT and not settings.open_end else ""
        self.sections = sections.Sections(layout.context)
        if title_column.evidence in (Evidence.WORD, Evidence.CELLS):
            self.sections.add(title_column.name)  # “Red wines, Vintage, Price”
        self.headings = 0
        self.doubted: list[tuple[Column, Callable[[str], bool]]] = []
        self.other_readings: list[tuple[Column, RowBuilder]] = []
        self._enter(layout.context)

    @cached_property
    def is_merchants_own(self) -> bool:
        """Returns False for a documented format, and for a table that we have written from a shop's pages."""
        return isinstance(self.sheet, ScannedSheet) and not self.settings.is_written_by_us

    @property
    def unit_answer(self) -> str:
        """Returns what a person has said that a plain price is for, or ""."""
        if not self.is_unit_chosen or self.price.per or self.price.kind == ColumnKind.CASE_PRICE:
            return ""
        return PER_BOTTLE if self.is_bottle_chosen else PER_CASE

    def place(self, kind: str) -> int:
        return self.places.get(kind, EMPTY)

    def picker(self, *kinds: str) -> Callable[[list[str]], Sequence[str]]:
        return itemgetter(*map(self.place, kinds))

    def column(self, kind: str) -> Column:
        return self.layout.columns[self.places[kind]] if kind in self.places else Column(EMPTY, "")

    def hold_rows(self, column: Column, doubts: Callable[[str], bool]) -> None:
        """Lets the rows wait whose cell is in doubt, unless the column is read for what it may say."""
        if column.kind in ("", ColumnKind.CATEGORY):
            self.doubted.append((column, doubts))

    def hold_other_offers(self, column: Column, other: Layout) -> None:
        """Lets the rows wait that get another offer if the question about the column is answered with that layout."""
        known = (self.layout, *(reading.layout for _, reading in self.other_readings))
        if other.price is None:
            self.doubted.append((column, bool))
        elif other.is_price_list and all(other.places != layout.places for layout in known):
            self.other_readings.append((column, type(self)(self.sheet, other, self.settings, self.now)))

    def rows(self) -> Rows:
        above, lacks_line_break = "", self.sheet.lacks_line_break
        for row in self.sheet.rows:
            line, cells, heading, missing, error = row
            if heading and not self._is_product(row):
                self._add_heading(row)
                self.headings += 1
                continue
            if self.sections.new:
                self._enter(self.sections.enter())
            if (error or missing or lacks_line_break(row)) and (rejected := self._check(row, above)):
                yield rejected
                continue
            above = cells[-1]
            cells.append("")
            built = self.convert(cells, line)
            if self.other_readings and isinstance(built, RawRow):
                built = self._check_other_readings(built, cells)
            if self.is_merchants_own and isinstance(built, RawRow) and built.availability:
                built = self.stock_words.read(built, cells)
            if cells[self.sale_place] and isinstance(built, RawRow) and built.price != cells[self.price.place]:
                built = check_sale(built, self.sale_column, self.usual_currency)
            if self.has_remarks and isinstance(built, RawRow):
                built = apply_remarks(built, cells[self.condition_place], cells[self.minimum_place])
            if self.doubted and isinstance(built, RawRow):
                built = self._check_doubted(built, cells)
            if self.lookalikes.places and isinstance(built, RawRow):
                self.lookalikes.add(built, cells)
            if self.shows_cases and isinstance(built, RawRow):
                self.case_examples.add(built, cells)
            if built:
                yield built

    def convert(self, cells: list[str], line: int) -> RawRow | RejectedRow | None:
        """Converts the cells of a row, with the empty one at their end. Returns None if it has no product.

        It runs for each of a million rows, so a step is called only if the row needs it.
        """
        fields = self.defaults.copy()
        for name, place in self.copied:
            fields[name] = cells[place]
        fields["price"] = cells[self.price.place]
        fields["currency"] = fields["currency"] or self.context.currency
        unit = self.unit if self.unit_place == EMPTY else self._read_unit(cells)
        if cells[self.case_place] and is_no_price(fields["price"]) and not cells[self.sale_place]:
            fields["price"] = cells[self.case_place]  # sold only by the case
            unit = PriceUnit(PER_CASE, unit.pack)
        terms, worded = self.context.terms, None
        if not fields["price"][-1:].isdigit() and (worded := _read_price_words(fields["price"], unit)):
            fields["price"] = worded.amount
            unit = PriceUnit(worded.per or unit.per, unit.pack)
            terms = override(terms, worded.terms)
            fields["tax"], fields["terms"] = to_fields(terms)
        if unit.per == PER_BOTTLE:
            fields["price_per"] = PER_BOTTLE
        if self.categories.places:
            fields["category"] = self.categories.read(cells, colour=fields["category"])
        if self.tags.topics:
            fields["tags"] = self.tags.read(cells)
        fields["producer"], name = self.names.read(cells)
        fields["title"] = name
        self._identify_product(fields, cells, unit)
        if cells[self.sale_place] or cells[self.expiry_place]:
            try:
                fields["price"], fields["ends_at"] = self._current_price(fields["price"], cells, worded)
            except UnclearDatesError as error:
                return RejectedRow(line, ColumnKind.SALE_DATES, str(error), fields["source_id"])
        if cells[self.quantity_place] or cells[self.cases_place]:
            quantity = add_cases(cells[self.quantity_place], cells[self.cases_place])
            fields["availability"] = add_quantity(fields["availability"], quantity)
        if self.may_hide and not self._is_for_sale(cells):
            fields["availability"] = NOT_PUBLISHED
        if tax := cells[self.tax_place]:
            terms = override(terms, read_tax_cell(tax, self.terms_of_tax_column))
            fields["tax"], fields["terms"] = to_fields(terms)
        raw = RawRow._make((line, *fields.values()))
        raw = self._check_case(raw, cells, name, unit)
        names_size = (worded and worded.size_ml) or count_magnums(raw.availability)
        # A fast check for almost all rows.
        is_short = len("".join(fields.values())) <= MAX_ID_LENGTH or max(map(len, fields.values())) <= MAX_ID_LENGTH
        if is_short and raw.title and not is_no_id(raw.source_id) and not names_size:
            return raw
        return _compare_sizes(raw, worded) if names_size else validate(raw)

    def unapplied_footer(self) -> str:
        """Returns a line below the last row that says something new about the prices, or ""."""
        for heading in filter(sections.is_about_prices, self.sections.new):
            if sections.combine((self.context, sections.read_title(heading))) != self.context:
                return heading[: sections.MAX_LENGTH]
        return ""

    def _sample(self, kind: str) -> ColumnSample:
        """Returns a column with its cells. Of a documented format we know only the first, which must decide nothing."""
        is_known = kind in self.places and isinstance(self.sheet, ScannedSheet)
        return ColumnSample(self.column(kind), self.sheet.values(self.places[kind]) if is_known else ())

    def _find_column_after_size(self) -> int:
        """Returns the place of the column that may have the units of the sizes."""
        place = self.size_column.place + 1
        has_next = 0 < place < len(self.layout.columns) and isinstance(self.sheet, ScannedSheet)
        return place if has_next else EMPTY

    def _add_heading(self, row: Row) -> None:
        self.sections.add(row.heading)
        self.names.add_heading(row)
        for _, reading in self.other_readings:
            reading._add_heading(row)

    def _enter(self, context: sections.Context) -> None:
        """Begins a section, and prepares the fields that all its rows start with."""
        self.context = context
        self.has_section = bool(context.size or context.vintage or context.producer)
        per = PER_OF_KIND.get(self.price.kind, "")
        is_said_by_heading = context.per != self.layout.context.per and not self.price.per
        if is_said_by_heading:
            per = context.per
        self.is_below_cases = is_said_by_heading and per == PER_CASE
        self.unit = PriceUnit(per, context.pack)
        self.defaults: Fields = {name: "" for name in RawRow._fields if name != "line"}
        self.defaults["tax"], self.defaults["terms"] = to_fields(context.terms)
        if ColumnKind.COLOUR not in self.places:
            self.defaults["category"] = context.colour

    def _check_other_readings(self, row: RawRow, cells: list[str]) -> RawRow:
        for column, reading in self.other_readings:
            if reading.sections.new:
                reading._enter(reading.sections.enter())
            if not is_other_offer(row, reading.convert(cells, row.line)):
                continue
            if row.unclear and read_details(row).unclear:  # it waits already, and keeps its reason
                return row
            return row._replace(unclear=labels.OFFER_IN_QUESTION.format(column=column.title[:60]))
        return row

    def _check_doubted(self, row: RawRow, cells: list[str]) -> RawRow:
        for column, doubts in self.doubted:
            if (cell := cells[column.place]) and doubts(cell):
                return row._replace(unclear=labels.CELL_IN_QUESTION.format(cell=cell[:30], column=column.title[:60]))
        return row

    def _check_case(self, row: RawRow, cells: list[str], name: str, unit: PriceUnit) -> RawRow:
        """Returns the row, marked as unclear if its price may be for one bottle or for its case."""
        if self.is_below_cases and self._may_be_for_one_bottle(cells):
            return row._replace(unclear=labels.HEADING_NAMES_CASES)
        if self.is_below_cases and self._has_only_pack(cells):
            return self._check_below_cases(row, cells, name)
        if unit.per in (PER_BOTTLE, PER_CASE):
            return row
        return self.cases.check(row, cells, name=name, heading=self.context.size_text, per=unit.per)

    def _check_below_cases(self, row: RawRow, cells: list[str], name: str) -> RawRow:
        """Checks a row with a pack below a heading of cases."""
        checked = self.cases.check(row, cells, name=name, heading=self.context.size_text, per="")
        if self.cases.waiting[-1:] == [checked]:
            self.waiting_below_cases.append(checked)
        return checked

    def _read_unit(self, cells: list[str]) -> PriceUnit:
        """Returns what a row's price is for. Its cell overrides a title, but not the name of the price's column."""
        cell = cells[self.unit_place]
        stated = read_unit_cell(cell)
        if self.price.per:
            return PriceUnit(self.unit.per, stated.pack or self.unit.pack)
        if stated.per:
            return PriceUnit(stated.per, stated.pack or self.unit.pack)
        is_in_case = cells[self.pack_place] not in ("", "1")
        return PriceUnit(UNCLEAR) if cell or (is_in_case and not self.unit.per) else self.unit

    def _may_be_for_one_bottle(self, cells: list[str]) -> bool:
        """Returns whether a person's choice, or another amount as the case price, speaks against a heading of cases."""
        price = estimate_amount(cells[self.price.place]) or estimate_amount(cells[self.sale_place])
        if not price or cells[self.unit_place]:
            return False
        has_other_case_price = self.case_place != EMPTY and price != estimate_amount(cells[self.case_place])
        return self.is_bottle_chosen or has_other_case_price

    def _has_only_pack(self, cells: list[str]) -> bool:
        """Returns whether a row has a pack, but no unit. “Cases of 12” above it may only say what it comes in."""
        return cells[self.pack_place] not in ("", "1") and not cells[self.unit_place]

    def _identify_product(self, fields: Fields, cells: list[str], unit: PriceUnit) -> None:
        """Completes the fields that say which product it is: title, size, vintage, producer and ID."""
        section_size = self._add_section(fields) if self.has_section else ""
        own = BottleCells(fields["size"], cells[self.pack_place], cells[self.unit_place], section_size)
        if self.derives_ids:  # with all details, also those that the name implies
            details = [cells[column.place] for column in self.names.details]
            fields["source_id"] = _derive_id(fields, self._write_size_in_id(own, unit, fields["title"]), details)
        if self.context.vintage and not fields["vintage"] and has_year_only_in_remarks(fold(fields["title"])):
            fields["vintage"] = self.context.vintage  # only now, since the IDs of such rows are stored without it
        after_size = cells[self.after_size_place]
        if self.has_size_units:
            own = own._replace(size=add_unit(own.size, after_size))
        fields["title"], bottles = self.bottles.read(
            own, unit, title=fields["title"], measure=cells[self.measure_place], after_size=after_size
        )
        fields["size"], fields["pack"], fields["unclear"] = bottles
        if self.names.details:
            name, producer = fields["title"], fields["producer"]
            fields["title"] = self.names.add_details(name, cells, producer=producer, category=fields["category"])
            fields["short_title"], fields["name_details"] = name, self.names.join_details(cells)

    def _add_section(self, fields: Fields) -> str:
        """Adds the section's vintage and producer where the row has none. Returns its size, if the title has none."""
        context, title = self.context, fields["title"]
        if context.vintage and not (fields["vintage"] or find_years(fold(title))):
            fields["vintage"] = context.vintage
        if not fields["producer"]:
            fields["producer"] = context.producer
        return "" if context.size and try_find_packing(title) else context.size

    def _write_size_in_id(self, cells: BottleCells, unit: PriceUnit, title: str) -> str:
        pack = cells.pack
        if unit.per == PER_CASE and (not pack or read_unit_cell(cells.price_per).pack):
            pack = unit.pack
        return size_in_ids.write_cells(self.size_column.size(cells.size) or cells.section_size, pack, title, unit.per)

    def _current_price(self, regular: str, cells: list[str], words: WordedPrice | None) -> tuple[str, str]:
        """Returns the sale price within its dates or else the regular one, and its end. Raises UnclearDatesError."""
        dates = cells[self.place(ColumnKind.SALE_DATES)]
        begins = cells[self.place(ColumnKind.SALE_BEGINS)]
        ends = cells[self.place(ColumnKind.SALE_ENDS)]
        sale, period = cells[self.sale_place], dates or join_dates(begins, ends)
        if words and (worded := split_price_words(sale)) and worded._replace(amount=words.amount) == words:
            sale = worded.amount  # it only repeats the words of the regular price
        ends_at = find_end(sale=sale, dates=period, expiry=cells[self.expiry_place], now=self.now)
        return current_price(regular, sale, period, self.now), ends_at

    def _is_for_sale(self, cells: list[str]) -> bool:
        if has_expired(cells[self.expiry_place], self.now):
            return False
        offer_type = cells[self.place(ColumnKind.OFFER_TYPE)]
        bundle = cells[self.place(ColumnKind.BUNDLE)]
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
        is_whole_price = self.last_field.endswith("price") and has_cents
        if self.sheet.lacks_line_break(row) and self.last_field and not is_whole_price:
            reason = (
                "The file ends here without a line break, so this row may be cut off. End the file with a line break,"
                " or contact us if your files never have one."
            )
            return RejectedRow(row.line, self.last_field, reason)
        return None


def _compare_sizes(row: RawRow, price: WordedPrice | None) -> RawRow | RejectedRow:
    """Checks a row whose price or stock names a size, as in “25 €/75cl” and “3 Magnums”. It must be the row's own."""
    packing = read_details(row).packing or Packing(1, BOTTLE_ML)
    if price and price.size_ml not in (None, packing.size_ml):
        return RejectedRow(row.line, ColumnKind.PRICE, labels.PRICE_FOR_OTHER_SIZE, row.source_id)
    if packing == ONE_MAGNUM:
        row = row._replace(availability=count_magnums(row.availability) or row.availability)
    return validate(row)


def _read_price_words(price: str, unit: PriceUnit) -> WordedPrice | None:
    """Returns what the words in a price say. If they contradict its row, they stay, so that it is rejected."""
    worded = split_price_words(price)
    if worded and worded.per and unit.per not in ("", worded.per):
        return None
    if worded and worded.says_each and unit.per == PER_CASE:  # it may be each bottle of the case
        return None
    return worded


def _derive_id(fields: Fields, size: str, details: Sequence[str]) -> str:
    """Returns the ID of a row in a file without IDs."""
    name = fields["title"]
    if name and fields["producer"].casefold() not in name.casefold():
        name = f"{fields['producer']} {name}"
    return derive_id(name, size, fields["vintage"], fields["gtin"], fields["lwin"], fields["wine_id"], *details)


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
        sheet = self.open_sheet(text, settings)
        return sheet, read_layout(sheet, self.recognize(sheet, self.kinds), settings)

    def open_sheet(self, text: Text, settings: FileSettings, keep_alive: KeepAlive = do_nothing) -> Sheet:
        """Raises UnreadableFileError."""
        chosen = [(name, kind) for kind, name in settings.columns.items()]
        for kinds in settings.chosen_columns.values():
            chosen += (kinds or {}).items()
        for answers in settings.sheet_answers.values():
            chosen += answers.get("unanswered", {}).items()
        own = [kind_chosen_for(normalize_name(name), kind) for name, kind in chosen if normalize_name(name)]
        if not self.is_documented:  # `sort_counts` finds these columns only by their bare numbers
            own += [kind_chosen_for(name, ColumnKind.CASES) for name in SEVERAL_CASES]
        sheet = Sheet(text, (*self.kinds, *own), delimiter=settings.delimiter, fixed=self.fixed)
        return sheet if self.is_documented else ScannedSheet(sheet, keep_alive)


def read(
    text: Text, settings: FileSettings, now: datetime, names: ColumnNames | None = None, *, fixed: Sequence[str] = ()
) -> Iterator[RawRow | RejectedRow]:
    """Reads a table in a format of your own, with these column names. Raises UnreadableFileError."""
    if names:
        table = TableFormat(kinds_named(names), fixed=fixed)
    else:
        table = TableFormat(fixed=fixed, is_documented=False, recognize=guess_columns)
    sheet, layout = table.open(text, settings)
    if layout.problem:
        raise UnreadableFileError(layout.problem, line=sheet.header_line)
    yield from RowBuilder(sheet, layout, settings, now).rows()
