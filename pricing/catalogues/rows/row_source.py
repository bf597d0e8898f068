"""Reads the rows of a stored catalogue file with the merchant's settings.

The settings are saved with the file when it is first read. So the same file always gives the same rows under the same
numbers, whenever it is read again.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict, fields, replace
from typing import Any

from django.conf import settings
from django.db.models import QuerySet

from pricing import labels
from pricing.catalogues.files import open_file
from pricing.catalogues.readers.cells.availability import is_sold_out, is_unavailable
from pricing.catalogues.readers.cells.prices import is_amount
from pricing.catalogues.readers.columns.scanned_sheet import KeepAlive, do_nothing
from pricing.catalogues.readers.open_catalogue import open_catalogue
from pricing.catalogues.readers.options import FileSettings, Format
from pricing.catalogues.readers.report.sheets import SheetReport
from pricing.catalogues.readers.rows import RawRow, RejectedRow
from pricing.catalogues.rows import example_offers
from pricing.catalogues.rows.problems import Problem, Problems
from pricing.catalogues.rows.row_interpreter import RowInterpreter
from pricing.catalogues.rows.staging import NumberedRow
from pricing.import_settings import ImportSettings
from pricing.models import CatalogueFile, CatalogueSettings, Merchant, PriceSource
from pricing.money.number_format import NumberColumn, NumberStyle, UnclearNumbersError
from pricing.tables.decoding import encoding_named
from pricing.tables.limits import FileLimits, UnreadableFileError
from pricing.tables.row_count import check_row_count
from pricing.tables.text_stream import open_texts
from pricing.tables.workbooks.worded_numbers import as_shown

MAX_QUESTIONS = 5  # in the reason for a refusal; the report has all
# The fields of FileSettings that are not stored in "file".
OTHER_SETTINGS = ("shop", "merchant_tax", "is_written_by_us", "is_preview", "has_only_wines")


class FileRefusedError(Exception):
    """Nothing of the file is imported. The message says why and what to do."""


class DecimalSignError(FileRefusedError):
    """The prices do not show which sign is the decimal one. `cells` are some of them."""

    def __init__(self, error: UnclearNumbersError) -> None:
        self.cells = list(error.cells[:5])
        super().__init__(f"{error} For example: {', '.join(self.cells)}. Nothing was imported.")


def load_settings(merchant: Merchant) -> CatalogueSettings:
    """Returns the merchant's settings, or the defaults if an operator has deleted them."""
    return CatalogueSettings.objects.filter(merchant=merchant).first() or CatalogueSettings(merchant=merchant)


def file_limits() -> FileLimits:
    return FileLimits(settings.CATALOGUE_MAX_TEXT_BYTES, settings.CATALOGUE_MAX_INFLATION, settings.CATALOGUE_MAX_ROWS)


def file_settings(stored: CatalogueSettings) -> FileSettings:
    """Converts a merchant's settings for the readers. Raises ValueError, which starts with the name of the field."""
    merchant = stored.merchant
    same = {each.name for each in fields(FileSettings)} - {"currency", "unsaid_size_ml", *OTHER_SETTINGS}
    return FileSettings(
        currency=stored.currency or merchant.currency,
        unsaid_size_ml=merchant.default_size_ml,
        **{name: getattr(stored, name) for name in same},
    )


def snapshot_settings(stored: CatalogueSettings, *, charset: str = "") -> ImportSettings:
    """Returns the settings that are saved with a file. Raises FileRefusedError.

    `charset` was declared with the upload and overrides the merchant's setting (RFC 9110, 8.3.2).
    """
    try:
        values = asdict(file_settings(stored))
    except ValueError as error:
        raise FileRefusedError(f"The merchant's catalogue settings are not valid. {error}") from None
    values["encoding"] = encoding_named(charset) or values["encoding"]
    values["open_end"] = values["open_end"] or _has_open_end(stored.merchant_id)
    chosen, answers = values.pop("chosen_columns"), values.pop("sheet_answers")
    for name in OTHER_SETTINGS:
        del values[name]
    return ImportSettings(
        file={**values, "columns": dict(values["columns"])},
        chosen_columns=chosen,
        sheet_answers=answers,
        merchant_tax=stored.merchant.tax,
        has_only_wines=stored.has_only_wines,
        absent=stored.absent,
        smallest_share=stored.smallest_share,
        short_files=stored.short_files,
        take_broken=stored.take_broken,
        answers_since=stored.answers_since.isoformat() if stored.answers_since else None,
    )


def choose_settings(file: CatalogueFile, stored: CatalogueSettings) -> ImportSettings:
    """Returns the settings for a merchant's own file. One at a link is its whole list. Raises FileRefusedError."""
    chosen = snapshot_settings(stored, charset=file.charset)
    if file.link_id:
        chosen.source, chosen.absent, chosen.take_broken = file.link_id, CatalogueSettings.Absent.WITHDRAW, False
    return chosen


def imported_files(merchant_id: str) -> QuerySet[CatalogueFile]:
    """Returns the merchant's imported files, the last one first."""
    return CatalogueFile.objects.filter(merchant=merchant_id, status=CatalogueFile.Status.DONE).order_by("-pk")


def is_list_from_link(source: PriceSource) -> bool:
    """Returns whether the merchant's offers depend on this link, since no other file has come after its last."""
    last = imported_files(source.merchant_id or "").only("link_id", "settings").first()
    return last is not None and source.pk in (last.link_id, last.read_with.source)  # earlier releases set no `link_id`


def _has_open_end(merchant_id: str) -> bool:
    """Returns whether the merchant's files normally end without a line break, which otherwise suggests truncation.

    The first file may end either way, since there is none to compare it with.
    """
    done = imported_files(merchant_id).filter(error="")
    last = done.values_list("open_end", flat=True).first()
    return bool(last) or not done.exists()


def asks_about_cases(file: CatalogueFile) -> bool:
    """Returns whether it is a merchant's own table, whose rows with a case wait until we know what a price is for."""
    return file.has_format(Format.DELIMITED) and not _is_from_pages(file)


def _is_from_pages(file: CatalogueFile) -> bool:
    """Returns whether we have written the file ourselves, from a followed shop's product pages."""
    source_id = file.read_with.source
    return source_id is not None and PriceSource.objects.filter(pk=source_id, kind=PriceSource.Kind.SITEMAP).exists()


def describe_waiting(sheets: Sequence[Mapping[str, Any]]) -> str:
    """Returns why a file is refused until a person has decided how its sheets are read, or ""."""
    questions = [
        f"Sheet “{sheet['name']}”: {question}" if len(sheets) > 1 else question
        for sheet in sheets
        if sheet["waits"]
        for question in sheet["questions"]
    ]
    return labels.COLUMNS_UNCLEAR.format(questions=" ".join(questions[:MAX_QUESTIONS])) if questions else ""


class CatalogueReader:
    """Reads one file once and counts its rows. `remarks` has the first rows that could not be read."""

    def __init__(self, file: CatalogueFile, *, is_preview: bool = False) -> None:
        read_with = file.read_with  # see snapshot_settings
        self.settings = FileSettings(
            **read_with.file,
            chosen_columns=read_with.chosen_columns,
            sheet_answers=read_with.sheet_answers,
            shop=file.merchant.name,
            merchant_tax=read_with.merchant_tax,
            is_written_by_us=_is_from_pages(file),
            is_preview=is_preview,
            has_only_wines=read_with.has_only_wines,
        )
        self.rows = self.unread = self.nameless = 0
        self.remarks: list[RejectedRow] = []
        self.problems = Problems(None)
        self.open_end = self.has_price = False
        self.has_unpriced_stock = False  # only looked for until a row has a price
        self.broken = ""
        self._sheets: list[SheetReport] = []
        self._is_read = False
        self._file = file
        self.last_file = imported_files(file.merchant_id).first()
        self._take_broken = read_with.take_broken
        self._prices = NumberColumn()

    def batches(self, size: int, *, keep_alive: KeepAlive = do_nothing) -> Iterator[list[NumberedRow]]:
        """Yields the rows with their numbers, in batches of about `size`. Raises FileRefusedError."""
        limits = file_limits()
        batch: list[NumberedRow] = []
        try:
            if not self._take_broken:
                check_row_count(open_file(self._file), limits)
            catalogue = open_catalogue(
                open_file(self._file),
                name=self._file.name,
                settings=self.settings,
                limits=limits,
                now=self._file.as_of,
                last_sheets=(self.last_file and self.last_file.sheets) or (),
                keep_alive=keep_alive,
            )
            self._sheets = catalogue.sheets
            for row in catalogue.rows:
                if isinstance(row, RejectedRow):
                    batch += self._reject(row)
                else:
                    self.rows += 1
                    batch.append((self.rows, row))
                if len(batch) >= size:
                    yield self._with_prices_read(batch)
                    batch = []
            self.open_end = catalogue.text.open_end
        except UnreadableFileError as error:
            if not (self._take_broken and self.rows):
                raise FileRefusedError(f"{error} Nothing was imported.") from None
            self.broken = f"{error} The rows before the error were imported."
        if batch:
            yield self._with_prices_read(batch)
        self._is_read = True

    def sheets(self) -> list[dict[str, Any]]:
        """Returns how the sheets were read, for `CatalogueFile.sheets`."""
        return [self._describe_sheet(sheet) for sheet in self._sheets]

    def require_answers(self) -> None:
        """Raises FileRefusedError if a person must decide how the file is read."""
        if refusal := describe_waiting(self.sheets()):
            raise FileRefusedError(refusal)

    def finish(self) -> RowInterpreter:
        """Decides how prices are written, now that all were read. Raises FileRefusedError."""
        if not self.rows:
            reasons = "".join(f" Line {row.line}: {row.reason}" for row in self.remarks[:3])
            raise FileRefusedError(f"The file has no readable rows.{reasons} Nothing was imported.")
        if self.settings.decimal_sign:
            return RowInterpreter(self.settings, NumberStyle.of_setting(self.settings.decimal_sign))
        try:
            return RowInterpreter(self.settings, self._prices.style())
        except UnclearNumbersError as error:
            raise DecimalSignError(error) from None

    def _describe_sheet(self, sheet: SheetReport) -> dict[str, Any]:
        """Replaces the sheet's example rows by their offers, or by none if we cannot read the file's prices."""
        interpreter, now = self._find_interpreter(), self._file.as_of
        described: dict[str, Any] = asdict(sheet) | {"examples": []}
        if interpreter:
            described["examples"] = [example_offers.describe(picked, interpreter, now) for picked in sheet.examples]
        if question := sheet.unit_question:
            offers = example_offers.describe_answers(question, interpreter, now) if interpreter else {}
            described["unit_question"] = {"text": question.text, "offers": offers}
        return described

    def _find_interpreter(self) -> RowInterpreter | None:
        if not self._is_read:
            return None
        try:
            return self.finish()
        except FileRefusedError:
            return None

    def _with_prices_read(self, batch: list[NumberedRow]) -> list[NumberedRow]:
        rows = [row for n, row in batch if n is not None]
        self._prices.feed(row.price for row in rows)
        self.has_price = self.has_price or any(is_amount(row.price) for row in rows)
        if not self.has_price:
            self.has_unpriced_stock |= any(map(_is_unpriced_stock, rows))
        return batch

    def _reject(self, row: RejectedRow) -> list[NumberedRow]:
        """Counts the row. If its ID is known, it is staged without a number, so that its listing is not absent."""
        self.unread += 1
        self.problems.add("unread", [Problem(row)])
        if len(self.remarks) < settings.CATALOGUE_REMARKS:
            self.remarks.append(row)
        if row.source_id:
            return [(None, RawRow(row.line, row.source_id, ""))]
        self.nameless += 1
        return []


def _is_unpriced_stock(row: RawRow) -> bool:
    """Returns whether a row without an amount would end its offer without saying that it has sold out."""
    return not (is_sold_out(row.price) or is_unavailable(row.availability))


EXCERPT_LENGTH = 20_000  # characters
EXCERPT_SEARCH = 50_000_000  # bytes that are searched for a product


def read_excerpt(file: CatalogueFile, *, source_id: str = "") -> str:
    """Returns an excerpt of a stored file, from its start or from a product. Returns "" if the file was deleted."""
    limits = replace(file_limits(), text_bytes=EXCERPT_SEARCH)
    product = re.compile(rf"(?<!\w){re.escape(source_id.rpartition('/')[2])}(?!\w)")
    found = first = ""
    with suppress(UnreadableFileError):
        for text in open_texts(open_file(file), encoding=file.charset, limits=limits):
            first = first or text.head
            for line in text.lines():
                if found or not source_id or product.search(line):
                    found += line
                if len(found) > EXCERPT_LENGTH:
                    return as_shown(found)[:EXCERPT_LENGTH]
    return as_shown(found or first)[:EXCERPT_LENGTH]
