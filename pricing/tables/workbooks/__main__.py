"""Converts the workbook on standard input to CSV on standard output, for process.py."""

from __future__ import annotations

import csv
import json
import resource
import sys
import warnings
import zipfile
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import BinaryIO, TextIO

from pricing.tables.limits import (
    MAX_COLUMNS,
    MAX_HEADER_LINE,
    MAX_SHEETS,
    TOO_MANY_COLUMNS,
    FileLimits,
    UnreadableFileError,
)
from pricing.tables.workbooks import archive, ods, xls, xlsx
from pricing.tables.workbooks.cells import Formatted, SheetCells, to_text
from pricing.tables.workbooks.process import MARK
from pricing.tables.workbooks.worded_numbers import mark_number

# The caps grow with the rows, since the libraries keep all texts and a little of each row.
BASE_MEMORY, MEMORY_PER_ROW = 160_000_000, 1_500
BASE_SECONDS, ROWS_PER_SECOND = 10, 200
BYTES_PER_SECOND = 200_000  # unpacked, since empty cells with a format take time too
MAX_SECONDS_FOR_BYTES = 40  # a web request may be waiting, in a transaction that may idle for a minute
ROWS_OF_XLS = 65_536  # of one sheet


def main() -> None:
    warnings.simplefilter("ignore")  # about drawings and styles, which are not needed
    # openpyxl imports NumPy if it is installed, as with the extra `labels`. Its threads would use up the memory.
    sys.modules["numpy"] = None  # type: ignore[assignment]
    limits, decimal_sign, own_signs = json.loads(sys.argv[1])
    with open(sys.stdout.fileno(), "w", encoding="utf-8", errors="replace", closefd=False) as out:
        try:
            convert(sys.stdin.buffer, out, FileLimits(*limits), decimal_sign, tuple(own_signs))
            message = ["end"]
        except UnreadableFileError as error:
            message = ["error", error.reason]
        except MemoryError:
            message = ["error", archive.TOO_COMPLEX]
        except Exception:  # the libraries raise errors of every kind for a damaged file
            message = ["error", archive.DAMAGED]
        out.write(f"{MARK}{json.dumps(message)}\n")


def convert(
    file: BinaryIO, out: TextIO, limits: FileLimits, decimal_sign: str, own_signs: tuple[str, ...] = ()
) -> None:
    writer = csv.writer(out, lineterminator="\n")
    rows = size = 0
    for count, sheet in enumerate(_open(file, limits), start=1):
        if count > MAX_SHEETS:
            raise UnreadableFileError(f"The workbook has more than {MAX_SHEETS} sheets. Split it into several files.")
        line = width = 0
        for number, cells in _texts(sheet, decimal_sign, own_signs):
            if not line:
                out.write(f"{MARK}{json.dumps(['sheet', sheet.name or str(count), sheet.hidden])}\n")
            out.write("\n" * (number - line - 1))
            width = max(width, len(cells))
            size += writer.writerow(cells + [""] * (width - len(cells)))
            line, rows = number, rows + 1
            limits.check_rows(rows - count * MAX_HEADER_LINE)
            limits.check_bytes(size, size)  # a text is stored once, however many cells have it


def _open(file: BinaryIO, limits: FileLimits) -> Iterable[SheetCells]:
    is_old = file.read(len(archive.OLD_EXCEL)) == archive.OLD_EXCEL
    size = file.seek(0, 2)
    file.seek(0)
    if is_old:
        limits.check_bytes(size, size)
        _cap(rows=min(size // 100, ROWS_OF_XLS), unpacked=size)
        return xls.read(file)
    _cap(rows=0, unpacked=0)
    zipped = zipfile.ZipFile(file)
    unpacked = sum(part.file_size for part in zipped.infolist())
    limits.check_bytes(unpacked, size)
    _cap(rows=0, unpacked=unpacked)
    if ods.CONTENT in zipped.namelist():
        _cap(rows=ods.count_rows(zipped, limits), unpacked=unpacked)
        return ods.read(zipped)
    if xlsx.WORKBOOK in zipped.namelist():
        scans = xlsx.scan(zipped, limits)
        _cap(rows=sum(scan.rows for scan in scans.values()), unpacked=unpacked)
        return xlsx.read(file, scans)
    raise UnreadableFileError(archive.ZIP_UNSUPPORTED)


def _cap(*, rows: int, unpacked: int) -> None:
    seconds_for_bytes = min(unpacked // BYTES_PER_SECOND, MAX_SECONDS_FOR_BYTES)
    caps = {
        resource.RLIMIT_CORE: 0,
        resource.RLIMIT_AS: BASE_MEMORY + rows * MEMORY_PER_ROW,
        resource.RLIMIT_CPU: BASE_SECONDS + max(rows // ROWS_PER_SECOND, seconds_for_bytes),
    }
    for name, cap in caps.items():
        with suppress(ValueError, OSError):  # a lower cap exists, or macOS has none for memory
            resource.setrlimit(name, (cap, resource.getrlimit(name)[1]))


def _texts(sheet: SheetCells, decimal_sign: str, own_signs: tuple[str, ...]) -> Iterator[tuple[int, list[str]]]:
    """Yields the rows with text, without the empty cells at their end. Repeats cells that are merged downwards."""
    merged: dict[int, tuple[int, str]] = {}  # the last row and the text, by column
    for number, values in sheet.rows:
        cells = [_write_cell(value, decimal_sign, own_signs) for value in values]
        while cells and not cells[-1]:
            cells.pop()
        if len(cells) > MAX_COLUMNS:
            raise UnreadableFileError(TOO_MANY_COLUMNS)
        if not cells:
            continue
        for place, (last, text) in list(merged.items()):
            if number > last:
                del merged[place]
            else:
                cells += [""] * (place + 1 - len(cells))
                cells[place] = text
        for place, last in sheet.merges.pop(number, ()):
            if last > number and place < len(cells):
                merged[place] = (last, cells[place])
        yield number, cells


def _write_cell(value: object, decimal_sign: str, own_signs: tuple[str, ...]) -> str:
    text = to_text(value, decimal_sign, own_signs)
    if isinstance(value, Formatted):
        return mark_number(text, to_text(value.number, decimal_sign))
    return text


if __name__ == "__main__":
    main()
