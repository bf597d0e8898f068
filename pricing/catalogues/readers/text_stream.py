"""Reads a file as text in pieces, unpacked and decoded. Pure.

Memory does not grow with the file. If the file cannot be read further, the text before that point comes first and
UnreadableCatalogueError follows. A gzip file that was cut off or damaged never ends as if it were complete.
"""

from __future__ import annotations

import codecs
import io
import re
import zlib
from collections.abc import Callable, Iterator
from itertools import chain
from typing import BinaryIO, cast

from pricing import labels
from pricing.catalogues.readers.options import FileLimits, encoding_named
from pricing.catalogues.readers.rows import UnreadableCatalogueError
from pricing.catalogues.readers.workbook import ZIP, workbook_to_csv

HEAD_LENGTH = 1 << 16  # characters that are enough to detect the format
MAX_LINE_LENGTH = 1_000_000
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
    """The text of one file. `head` is its beginning; `pieces` and `lines` can be read once."""

    def __init__(self, pieces: Iterator[str]) -> None:
        self.head = ""
        self._error: UnreadableCatalogueError | None = None
        try:
            while len(self.head) < HEAD_LENGTH and (piece := next(pieces, None)) is not None:
                self.head += piece
        except UnreadableCatalogueError as error:
            self._error = error  # raised after the head, which may have rows
        if not self.head.strip():
            raise self._error or UnreadableCatalogueError("The file is empty.")
        self._rest = pieces
        self.ended = False  # true after a line was requested beyond the last one
        self.open_end = False  # true after `lines` has returned a last line without a line break

    def pieces(self) -> Iterator[str]:
        yield self.head
        if self._error:
            raise self._error
        yield from self._rest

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
                raise UnreadableCatalogueError(reason, line=number + len(group))
            number += len(group)
            yield group
        if begun:
            self.open_end = not begun.endswith("\r")
            yield [begun]
        self.ended = True


def open_text(
    stream: BinaryIO,
    *,
    encoding: str,
    limits: FileLimits,
    is_table: Callable[[str], bool],
    decimal_sign: str = "",
    delimiter: str = "",
) -> Text:
    """Opens a workbook as CSV, and any other file as it is. `is_table` finds the sheet: see workbook.py."""
    beginning, stream = peek(stream, len(ZIP))
    if beginning != ZIP:
        return open_stream(stream, encoding=encoding, limits=limits)
    return Text(workbook_to_csv(stream, limits, is_table=is_table, decimal_sign=decimal_sign, delimiter=delimiter))


def open_stream(stream: BinaryIO, *, encoding: str, limits: FileLimits) -> Text:
    """Unpacks and decodes a file. `encoding` is the merchant's setting, which overrides that of an XML declaration."""
    pieces = decompress(stream, limits)
    first = next(pieces, b"")
    declared = _XML_ENCODING.search(first[:200])
    fallback = encoding_named(encoding) or (encoding_named(declared[1].decode()) if declared else "")
    return Text(decode(chain((first,), pieces), fallback))


# --- Gzip -------------------------------------------------------------------------------------------------------

PIECE = 1 << 18
GZIP = b"\x1f\x8b"
GZIP_WINDOW = 31  # makes zlib expect a gzip header and checksum
RATIO_FROM = 10_000_000  # unpacked bytes before the ratio counts: a short file may repeat itself
# Other kinds of files, by their first bytes.
UNSUPPORTED = {
    ZIP: labels.ZIP_UNSUPPORTED,
    b"\xd0\xcf\x11\xe0": "This workbook is in an old Excel format or has a password. Save it as .xlsx or CSV.",
    b"%PDF": "PDF files are not supported. Send a CSV file or an Excel workbook.",
    b"BZh": "bzip2 is not supported. Compress the file with gzip, or send it uncompressed.",
    b"\xfd7zXZ": "xz is not supported. Compress the file with gzip, or send it uncompressed.",
    b"\x28\xb5\x2f\xfd": "zstd is not supported. Compress the file with gzip, or send it uncompressed.",
}


def decompress(stream: BinaryIO, limits: FileLimits) -> Iterator[bytes]:
    """Yields the non-empty pieces of a file, unpacked if it is gzip. Raises UnreadableCatalogueError."""
    first = stream.read(PIECE)
    while len(first) < max(map(len, UNSUPPORTED)) and (more := stream.read(PIECE)):
        first += more
    for magic, reason in UNSUPPORTED.items():
        if first.startswith(magic):
            raise UnreadableCatalogueError(reason)
    pieces = _gunzip(first, stream, limits) if first.startswith(GZIP) else _read_pieces(first, stream)
    size = 0
    for piece in pieces:
        size += len(piece)
        if size > limits.text_bytes:
            raise UnreadableCatalogueError(f"The file has more than {limits.text_bytes:,} bytes. Send several files.")
        yield piece


def _read_pieces(piece: bytes, stream: BinaryIO) -> Iterator[bytes]:
    while piece:
        yield piece
        piece = stream.read(PIECE)


def _gunzip(packed: bytes, stream: BinaryIO, limits: FileLimits) -> Iterator[bytes]:
    """Unpacks all members of the file: programs that compress in parallel write several."""
    member = zlib.decompressobj(GZIP_WINDOW)
    size_in, size_out = len(packed), 0
    while packed:
        try:
            piece = member.decompress(packed, PIECE)
        except zlib.error as error:
            raise UnreadableCatalogueError("The gzip data is damaged. Send the file again.") from error
        size_out += len(piece)
        if size_out > RATIO_FROM and size_out > size_in * limits.inflation:
            raise UnreadableCatalogueError(
                f"The uncompressed file is more than {limits.inflation} times larger. Send it uncompressed."
            )
        if piece:
            yield piece
        packed = member.unconsumed_tail
        if member.eof:
            packed = member.unused_data.lstrip(b"\0")  # some files are padded with zeros
            while not packed and (more := stream.read(PIECE)):
                size_in += len(more)
                packed = more.lstrip(b"\0")
            if not packed:
                return
            if len(packed) < len(GZIP):
                packed += stream.read(PIECE)
            if not packed.startswith(GZIP):
                raise UnreadableCatalogueError("There is extra data after the gzip data. Send the file again.")
            member = zlib.decompressobj(GZIP_WINDOW)
        elif not packed:
            packed = stream.read(PIECE)
            size_in += len(packed)
    raise UnreadableCatalogueError("The gzip data is incomplete. Send the file again.")


# --- Encodings --------------------------------------------------------------------------------------------------

# A file is decoded by its byte order mark, as UTF-8, in the merchant's encoding, or as Windows-1252. No character is
# replaced or left out, and an encoding that gives implausible text is refused. All these encodings share ASCII, so one
# pass is enough: the choice is made at the first other character.
UTF_16 = {codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}
DEFAULT_FALLBACK = "cp1252"
# Combinations that Western text does not have, but text in other encodings has when it is read as cp1252.
_SYMBOLS = "¡¤¦§¨¬\u00ad¯°²³¸¹¼½¾¿×÷ªº"
_IMPLAUSIBLE = re.compile(
    r"[^\W\d_][‚ƒ„†‡ˆ‰‹›•˜™€¢£¥§©®±µ¶][^\W\d_]"  # a Mac's “Château” is “Ch‰teau”
    rf"|[^\W\d_ªº][{_SYMBOLS}][^\W\d_]"  # Polish “białe” is “bia³e”
    rf"|[{_SYMBOLS}±·][{_SYMBOLS}±·]|[¤¦¨¬¯¸][^\W\d_]"  # Chinese
    r"|[a-zß-öø-ÿ][À-ÖØ-ÞŠŽŒŸ][a-zß-öø-ÿ]"  # a capital within a word
    r"|[A-Z][ŠŽŸ][a-z]"
    r"|[À-ÖØ-öø-ÿŠŽšž]{4}"  # Russian “вино” is “âèíî”
    r"|[õÕ](?![eE])|[ÞþðÐ]"  # Hungarian “szőlő” is “szõlõ”, Turkish “ağa” is “aða”
    r"|\b[ÈØ][eiouy]"  # Czech “Černé” is “Èerné”
)
MAX_CHECKED = 1_000_000  # characters that are checked for plausibility
DETECTION_BYTES = 1 << 18  # decide between UTF-8 and the merchant's encoding
ADVICE = "Save the file as UTF-8, or specify its encoding."


def decode(pieces: Iterator[bytes], fallback: str) -> Iterator[str]:
    """Yields the text of a file without its byte order mark. `fallback` is one of options.ENCODINGS, or "".

    Raises UnreadableCatalogueError after the text that could be decoded.
    """
    head = b""
    for piece in pieces:
        head += piece
        if len(head) >= len(codecs.BOM_UTF8):
            break
    decoder = _Decoder(fallback)
    if fallback:
        while len(head) < DETECTION_BYTES and (piece := next(pieces, b"")):
            head += piece
    if head.startswith(codecs.BOM_UTF8):
        decoder = _Decoder(None)
        head = head[len(codecs.BOM_UTF8) :]
    elif name := UTF_16.get(head[:2]):
        decoder = _Decoder(None, name)
        head = head[2:]
    elif fallback and not _is_utf_8(head):
        decoder.switch_to(fallback)  # from the start, since some of its characters may look like UTF-8
    yield from decoder.decode(head)
    for piece in pieces:
        yield from decoder.decode(piece)
    yield from decoder.decode(b"", final=True)


def _is_utf_8(beginning: bytes) -> bool:
    try:
        codecs.getincrementaldecoder("utf-8")().decode(beginning)
    except UnicodeDecodeError:
        return False
    return True


class _Decoder:
    """Decodes UTF-8 (or the encoding of the mark). If that fails and all text before was ASCII, switches encodings."""

    def __init__(self, fallback: str | None, name: str = "utf-8") -> None:
        self.fallback = fallback  # None: there was a byte order mark, so no other encoding is possible
        self.encoding = name
        self.decoder = codecs.getincrementaldecoder(name)()
        self.other = ""  # the encoding after a switch
        self.tail = ""  # the end of the last piece, since an implausible combination may span two
        self.checked = 0  # characters checked for plausibility
        self.beyond_ascii = False
        self.line = 1

    def decode(self, data: bytes, *, final: bool = False) -> Iterator[str]:
        if self.other:
            yield from self._decode_other(data, final=final)
            return
        try:
            text = self.decoder.decode(data, final)
        except UnicodeDecodeError as error:
            whole = bytes(error.object)
            before = whole[: error.start].decode(self.encoding)
            yield from self._emit(before)
            if self.fallback is None or self.beyond_ascii:
                reason = (
                    f"This line is not {self.encoding[:6].upper()} like the lines before it. Save the file as UTF-8."
                )
                raise UnreadableCatalogueError(reason, line=self.line) from error
            self.switch_to(self.fallback or DEFAULT_FALLBACK)
            yield from self._decode_other(whole[error.start :], final=final)
        else:
            yield from self._emit(text)

    def switch_to(self, name: str) -> None:
        self.other = name
        self.decoder = codecs.getincrementaldecoder(name)()

    def _decode_other(self, data: bytes, *, final: bool) -> Iterator[str]:
        try:
            text = self.decoder.decode(data, final)
        except UnicodeDecodeError as error:
            yield from self._emit(bytes(error.object)[: error.start].decode(self.other))
            raise UnreadableCatalogueError(
                f"This is neither UTF-8 nor {self.other}. {ADVICE}", line=self.line
            ) from error
        if not self.fallback and self.checked < MAX_CHECKED:
            self._require_plausible(text)
        yield from self._emit(text)

    def _require_plausible(self, text: str) -> None:
        with_tail = self.tail + text
        if found := _IMPLAUSIBLE.search(with_tail):
            line = self.line + with_tail.count("\n", len(self.tail), found.start())
            raise UnreadableCatalogueError(
                f"This is not UTF-8, and we could not detect the encoding. {ADVICE}", line=line
            )
        self.checked += len(text)

    def _emit(self, text: str) -> Iterator[str]:
        text, nul, _ = text.partition("\0")
        if text:
            self.beyond_ascii = self.beyond_ascii or not text.isascii()
            self.line += text.count("\n")
            self.tail = (self.tail + text[-3:])[-3:]
            yield text
        if nul:
            raise UnreadableCatalogueError(
                "The file contains NUL characters, so it is not a text file. Save it as UTF-8.", line=self.line
            )
