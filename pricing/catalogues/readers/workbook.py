"""Converts Excel workbooks (.xlsx) to CSV text, for the imports of catalogues and cellars. Pure.

Dates are ISO 8601, numbers have a decimal point and the currency of their cell's format, and each row is one line, so
that line numbers are row numbers. Memory grows only with the workbook's table of texts, whose size is limited.
"""

from __future__ import annotations

import csv
import io
import re
import tempfile
import warnings
import zipfile
import zlib
from collections.abc import Callable, Iterator
from datetime import datetime, time
from functools import lru_cache
from typing import Any, BinaryIO
from xml.etree.ElementTree import ParseError

from pricing import labels
from pricing.catalogues.readers.options import FileLimits
from pricing.catalogues.readers.prices import InvalidCurrencyError, possible_currencies
from pricing.catalogues.readers.rows import UnreadableCatalogueError

ZIP = b"PK\x03\x04"
PIECE = 1 << 20
IN_MEMORY = 1 << 23  # bytes of a file; larger ones go to disk
MAX_TEXT_BYTES = 200_000_000  # of the table of texts, which is loaded completely
RATIO_FROM = 100_000_000  # unpacked bytes before the ratio counts
ROWS_PER_PIECE = 500
FIRST_CUSTOM_FORMAT = 164  # Excel shows the formats before it in each reader's own currency
NOT_COMPUTED = "#UNCOMPUTED!"
DAMAGED = "The file is damaged or not an Excel workbook. Save it again as .xlsx or CSV."
_CURRENCY = re.compile(r"\[\$([^\]\-]+)(?:-[0-9A-Fa-f]+)?\]|\"([^\"]{1,4})\"|([€£¥$])")
_FORMULA = re.compile(rb"<(?:\w+:)?f[ />]")
_ZEROS = re.compile(r"0{2,}")
# The errors that openpyxl raises for a damaged workbook.
_DAMAGE_ERRORS = (
    *(zipfile.BadZipFile, ParseError, ValueError, KeyError, TypeError, IndexError, AttributeError, OSError),
    *(zlib.error, EOFError, NotImplementedError, RuntimeError),
)


def workbook_to_csv(
    packed: BinaryIO,
    limits: FileLimits,
    *,
    is_table: Callable[[str], bool],
    decimal_sign: str = "",
    delimiter: str = "",
) -> Iterator[str]:
    """Yields the first visible sheet whose beginning `is_table`, or else the first one with any cells, in pieces.

    `decimal_sign` and `delimiter` are those that the reader of the text expects. Raises UnreadableCatalogueError.
    """
    with tempfile.SpooledTemporaryFile(IN_MEMORY) as file:
        while piece := packed.read(PIECE):
            file.write(piece)
        size = file.tell()
        file.seek(0)
        try:
            has_formulas = _check_archive(file, size, limits)
            values, formulas = _load(file), _load(file, formulas=True) if has_formulas else None
        except _DAMAGE_ERRORS as error:
            raise UnreadableCatalogueError(DAMAGED) from error

        def pieces(number: int) -> Iterator[str]:
            with_formulas = formulas.worksheets[number] if formulas else None
            return _sheet_to_csv(values.worksheets[number], with_formulas, decimal_sign or ".", delimiter or ",")

        visible = [number for number, sheet in enumerate(values.worksheets) if sheet.sheet_state == "visible"]
        heads = {number: next(pieces(number), "") for number in visible}
        filled = [number for number, head in heads.items() if head.strip(f"\n{delimiter or ','}")]
        chosen = next((number for number in filled if is_table(heads[number])), next(iter(filled), None))
        if chosen is not None:
            yield from pieces(chosen)


def _check_archive(file: Any, size: int, limits: FileLimits) -> bool:
    """Refuses other files and too large ones. Returns whether any sheet has formulas."""
    with zipfile.ZipFile(file) as archive:
        parts = {part.filename: part.file_size for part in archive.infolist()}
        if "xl/workbook.xml" not in parts:
            if "content.xml" in parts:
                raise UnreadableCatalogueError(
                    "OpenDocument spreadsheets are not supported. Save the file as .xlsx or CSV."
                )
            raise UnreadableCatalogueError(labels.ZIP_UNSUPPORTED)
        unpacked = sum(parts.values())
        if unpacked > limits.text_bytes or (unpacked > RATIO_FROM and unpacked > size * limits.inflation):
            raise UnreadableCatalogueError("The workbook is too large. Send it as CSV or in several files.")
        if parts.get("xl/sharedStrings.xml", 0) > MAX_TEXT_BYTES:
            raise UnreadableCatalogueError(
                f"The workbook has more than {MAX_TEXT_BYTES:,} bytes of text. Send it as CSV."
            )
        with_formulas = [name for name in parts if name.endswith((".xml", ".rels")) and _has_formulas(archive, name)]
        return bool(with_formulas)


def _has_formulas(archive: zipfile.ZipFile, name: str) -> bool:
    """Searches a part of the workbook. Refuses document types, so that there are no entities to expand."""
    found = False
    with archive.open(name) as part:
        tail = b""  # a match may span two pieces
        while piece := part.read(PIECE):
            data = tail + piece
            if b"<!DOCTYPE" in data or b"\0" in piece:
                raise UnreadableCatalogueError(DAMAGED)
            found = found or bool(_FORMULA.search(data))
            tail = piece[-16:]
    return found and name.startswith("xl/worksheets/")


def _load(file: Any, *, formulas: bool = False) -> Any:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # about drawings and styles, which are not needed
        import openpyxl  # noqa: PLC0415  (a tenth of the time in which a command starts)

        return openpyxl.load_workbook(file, read_only=True, data_only=not formulas, keep_links=False)


def _sheet_to_csv(sheet: Any, formulas: Any, decimal_sign: str, delimiter: str) -> Iterator[str]:
    """Yields a sheet as CSV. `formulas` is the same sheet with its formulas, to find those that were never computed."""
    out = io.StringIO()
    writer = csv.writer(out, delimiter=delimiter, lineterminator="\n")
    sheet.reset_dimensions()  # some programs write wrong dimensions
    if formulas is not None:
        formulas.reset_dimensions()
    formula_rows = formulas.iter_rows() if formulas is not None else iter(())
    width = 0
    try:
        for number, row in enumerate(sheet.iter_rows(), start=1):
            cells = [_format_cell(cell, decimal_sign) for cell in row]
            for place, formula in enumerate(next(formula_rows, ())):
                if formula.data_type == "f" and not cells[place]:
                    cells[place] = NOT_COMPUTED
            while cells and not cells[-1]:  # empty cells with a format
                cells.pop()
            width = max(width, len(cells))
            writer.writerow(cells + [""] * (width - len(cells)) if cells else cells)
            if not number % ROWS_PER_PIECE:
                yield out.getvalue()
                out.seek(0)
                out.truncate()
        yield out.getvalue()
    except _DAMAGE_ERRORS as error:
        raise UnreadableCatalogueError(DAMAGED) from error


def _format_cell(cell: Any, decimal_sign: str) -> str:
    value = cell.value
    if value is None:
        return ""
    if isinstance(value, str):
        return " ".join(value.splitlines()) if "\n" in value or "\r" in value else value
    if isinstance(value, bool):
        return "TRUE" if value else "FALSE"
    if isinstance(value, (int, float)):
        mark, width = _parse_format(cell.number_format) if cell.style_array.numFmtId >= FIRST_CUSTOM_FORMAT else ("", 0)
        number = _format_number(value).replace(".", decimal_sign)
        return f"{mark} {number}" if mark else number.zfill(width)
    if isinstance(value, datetime) and value.time() == time():
        return value.date().isoformat()
    return value.isoformat(" ") if isinstance(value, datetime) else str(value)


def _format_number(value: float) -> str:
    """Formats a number with at most 15 digits, as Excel does, but never with 3 decimals, which could be thousands."""
    text = str(value) if isinstance(value, int) else f"{value:.15g}"
    if "e" in text:
        text = f"{value:.15f}".rstrip("0").rstrip(".")
    whole, point, decimals = text.partition(".")
    return f"{whole}.{decimals}0" if len(decimals) == 3 else f"{whole}{point}{decimals}"


@lru_cache(maxsize=1_000)
def _parse_format(code: str | None) -> tuple[str, int]:
    """Returns the currency that a format shows, and the width to which `00000` pads numbers with zeros."""
    first = (code or "").split(";")[0]
    found = _CURRENCY.search(first)
    mark = next((each for each in found.groups() if each), "").strip() if found else ""
    return (mark if _is_currency(mark) else ""), len(first) if _ZEROS.fullmatch(first) else 0


def _is_currency(mark: str) -> bool:
    try:
        return bool(mark and possible_currencies(mark))
    except InvalidCurrencyError:
        return False
