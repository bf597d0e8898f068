"""Unpacks a gzip file in pieces, within limits, and refuses other archives. Pure."""

from __future__ import annotations

import zlib
from collections.abc import Iterator
from typing import BinaryIO

from pricing import labels
from pricing.catalogues.readers.options import FileLimits
from pricing.catalogues.readers.rows import UnreadableCatalogueError
from pricing.catalogues.readers.workbook import ZIP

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
