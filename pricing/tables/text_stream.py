"""Reads a file as text in pieces, unpacked and decoded, and a workbook as one text for each sheet. Pure.

Memory does not grow with the file. If the file cannot be read further, the text before that point comes first and
UnreadableFileError follows. A gzip file that was cut off or damaged never ends as if it were complete.
"""

from __future__ import annotations

import io
import re
from collections.abc import Iterator
from itertools import chain
from typing import BinaryIO, cast

from pricing.money.local_signs import find_local_signs
from pricing.tables.compression import decompress
from pricing.tables.decoding import decode, encoding_named
from pricing.tables.limits import MAX_LINE_LENGTH, FileLimits, UnreadableFileError
from pricing.tables.workbooks.archive import OLD_EXCEL, ZIP
from pricing.tables.workbooks.process import read_workbook

HEAD_LENGTH = 1 << 16  # characters that are enough to detect the format
EMPTY = "The file is empty."
_XML_ENCODING = re.compile(rb"""<\?xml[^>]{0,100}?\sencoding\s*=\s*["']([A-Za-z0-9._-]{1,40})["']""")


class _Rejoined(io.RawIOBase):
    """A stream whose first bytes were already read."""

    def __init__(self, beginning: bytes, rest: BinaryIO) -> None:
        self._beginning = beginning
        self._rest = rest

    def read(self, size: int = -1) -> bytes:
        beginning, self._beginning = self._beginning, b""
        return beginning or self._rest.read(size)


def peek(stream: BinaryIO, count: int) -> tuple[bytes, BinaryIO]:
    """Returns the first bytes of a stream, and a stream that still has them."""
    beginning = b""
    while len(beginning) < count and (more := stream.read(count - len(beginning))):
        beginning += more
    return beginning, cast(BinaryIO, _Rejoined(beginning, stream))


class Text:
    """The text of one file or sheet. `head` is its beginning; `pieces` and `lines` can be read once.

    Only the sheets of a workbook have a `name`. They are CSV with commas, and each row is one line.
    """

    def __init__(self, pieces: Iterator[str], name: str = "", hidden: bool = False) -> None:
        self.name = name
        self.hidden = hidden
        self.head = ""
        self._error: UnreadableFileError | None = None
        try:
            while len(self.head) < HEAD_LENGTH and (piece := next(pieces, None)) is not None:
                self.head += piece
        except UnreadableFileError as error:
            self._error = error  # raised after the head, which may have rows
        if not self.head.strip():
            self.check_head()
            if not name:
                raise UnreadableFileError(EMPTY)
        self._rest = pieces
        self.ended = False  # true after a line was requested beyond the last one
        self.open_end = False  # true after `lines` has returned a last line without a line break

    def pieces(self) -> Iterator[str]:
        yield self.head
        self.check_head()
        yield from self._rest

    def check_head(self) -> None:
        """Raises the UnreadableFileError that has cut the head short, if there was one."""
        if self._error:
            raise self._error

    def lines(self) -> Iterator[str]:
        """Yields the lines with their line breaks: \\n, \\r\\n or \\r."""
        return chain.from_iterable(self._line_groups())

    def _line_groups(self) -> Iterator[list[str]]:
        begun, number = "", 1
        for piece in self.pieces():
            group = io.StringIO(begun + piece, newline="").readlines()
            # A carriage return at the very end may be the first half of a line break.
            begun = group.pop() if group and not group[-1].endswith("\n") else ""
            if len(begun) > MAX_LINE_LENGTH:
                reason = f"A line has more than {MAX_LINE_LENGTH:,} characters, so this is not a list of rows."
                raise UnreadableFileError(reason, line=number + len(group))
            number += len(group)
            yield group
        if begun:
            self.open_end = not begun.endswith("\r")
            yield [begun]
        self.ended = True


def open_texts(
    stream: BinaryIO, *, encoding: str, limits: FileLimits, decimal_sign: str = "", currency: str = ""
) -> Iterator[Text]:
    """Yields the text of a file, or of each sheet with cells. A text cannot be read after the next one was requested.

    A workbook's numbers get the `decimal_sign`, or a point. `currency` is that of the file's sender.
    Raises UnreadableFileError.
    """
    beginning, stream = peek(stream, len(ZIP))
    if beginning not in (ZIP, OLD_EXCEL):
        yield open_stream(stream, encoding=encoding, limits=limits)
        return
    is_empty = True
    for name, hidden, pieces in read_workbook(stream, limits, decimal_sign or ".", find_local_signs(currency)):
        is_empty = False
        text = Text(pieces, name, hidden)
        yield text
        text.check_head()  # the caller may have skipped this sheet, but the later ones are missing too
    if is_empty:
        raise UnreadableFileError(EMPTY)


def open_stream(stream: BinaryIO, *, encoding: str, limits: FileLimits) -> Text:
    """Unpacks and decodes a file. `encoding` is the merchant's setting, which overrides that of an XML declaration."""
    pieces = decompress(stream, limits)
    first = next(pieces, b"")
    declared = _XML_ENCODING.search(first[:200])
    fallback = encoding_named(encoding) or (encoding_named(declared[1].decode()) if declared else "")
    return Text(decode(chain((first,), pieces), fallback))
