"""Opens a catalogue file: detects its format and returns its rows. Pure.

Rows come in the file's order, each ID once. If the file cannot be read to its end, UnreadableCatalogueError follows the
rows before that point. Memory grows only with the IDs, by about twenty bytes each.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from datetime import datetime
from hashlib import blake2b
from typing import BinaryIO, NamedTuple

from pricing.catalogues.readers import csv_rows, product_lists, shop_products
from pricing.catalogues.readers.columns import COLUMN_NAMES, normalize_name
from pricing.catalogues.readers.csv_rows import MAX_HEADER_LINE
from pricing.catalogues.readers.options import JSON_FORMATS, FileLimits, FileSettings, Format
from pricing.catalogues.readers.rows import RejectedRow, Rows, UnreadableCatalogueError
from pricing.catalogues.readers.text_stream import Text, open_text
from pricing.catalogues.readers.xml_rows import DOCUMENT_TYPE

READERS: dict[Format, Callable[[Text, FileSettings, datetime], Rows]] = {
    Format.DELIMITED: csv_rows.read,
    Format.GOOGLE_XML: product_lists.read_google,
    Format.GOOGLE_TEXT: csv_rows.read,  # Google's columns have the usual names
    Format.SHOPIFY_TEXT: product_lists.read_shopify,
    Format.WINE_SEARCHER_XML: product_lists.read_wine_searcher_xml,
    Format.WINE_SEARCHER_TEXT: product_lists.read_wine_searcher_text,
    Format.VIVINO_XML: product_lists.read_vivino,
    Format.SHOPIFY_JSON: shop_products.read_shopify,
    Format.WOOCOMMERCE_JSON: shop_products.read_woocommerce,
}


class Catalogue(NamedTuple):
    """An open file. Its rows can be read once."""

    format: Format
    rows: Rows
    text: Text


def open_catalogue(
    stream: BinaryIO, *, name: str, settings: FileSettings, limits: FileLimits, now: datetime
) -> Catalogue:
    """Opens a file. Raises UnreadableCatalogueError, as may its rows.

    `name` is the file name, or "". `now` is the time of its prices, which decides whether a sale price counts.
    """

    def is_table(head: str) -> bool:
        return any(csv_rows.has_header(head, settings, names) for names in (COLUMN_NAMES, product_lists.SHOPIFY_NAMES))

    text = open_text(
        stream,
        encoding=settings.encoding,
        limits=limits,
        is_table=is_table,
        decimal_sign=settings.decimal_sign,
        delimiter=settings.delimiter,
    )
    if settings.format not in JSON_FORMATS:
        reject_unsupported(text.head)
    found = Format(settings.format) if settings.format else detect_format(name, text.head, settings)
    return Catalogue(found, _reject_duplicates(READERS[found](text, settings, now), limits), text)


# --- Duplicates -------------------------------------------------------------------------------------------------

BUCKETS = 1 << 16
DIGEST_BYTES = 10  # stored in a bucket; the first two bytes of a digest select the bucket


class IdSet:
    """A set of texts that stores a digest of each, in a sixth of the memory of Python's set.

    A new text is taken for a known one if both have the same 96-bit digest, which is practically impossible.
    """

    def __init__(self) -> None:
        self._buckets = [b""] * BUCKETS

    def add(self, text: str) -> bool:
        """Returns whether the text was new."""
        digest = blake2b(text.encode(), digest_size=2 + DIGEST_BYTES).digest()
        number, rest = digest[0] << 8 | digest[1], digest[2:]
        bucket = self._buckets[number]
        place = bucket.find(rest)
        while place > 0 and place % DIGEST_BYTES:  # spans the end of one digest and the beginning of the next
            place = bucket.find(rest, place + 1)
        if place >= 0:
            return False
        self._buckets[number] = bucket + rest
        return True


def _reject_duplicates(rows: Rows, limits: FileLimits) -> Rows:
    seen = IdSet()
    for number, row in enumerate(rows, start=1):
        if number > limits.rows:
            raise UnreadableCatalogueError(
                f"The file has more than {limits.rows:,} rows. Send several files.", line=row.line
            )
        if isinstance(row, RejectedRow):
            yield row  # its ID stays free, since a later row may be the right one
        elif seen.add(row.source_id):
            yield row
        else:
            reason = "An earlier row has the same product ID. Only that row was imported."
            yield RejectedRow(row.line, "source_id", reason, row.source_id)


# --- Detecting the format ---------------------------------------------------------------------------------------

# Both patterns match a comment as a whole and never backtrack into it (possessive, atomic). Otherwise many comments
# before something that is not a root would take exponential time.
_WEB_PAGE = re.compile(
    r"\s*+(?:(?><!--.*?-->)\s*+)*+<(?:!doctype\s+html|html|head|body|script)\b", re.IGNORECASE | re.DOTALL
)
_ROOT = re.compile(r"\s*+(?:(?><\?.*?\?>|<!--.*?-->)\s*+)*+<(?:[\w.-]+:)?(?P<root>[\w.-]+|!DOCTYPE)", re.DOTALL)
# A row of Wine-Searcher's list without column names: the sixth cell is a price, and the eighth a URL.
_WINE_SEARCHER_ROW = re.compile(r"(?:[^|]*\|){5}\s*[0-9][0-9.,]*\s*\|[^|]*\|\s*https?://", re.ASCII)
_GOOGLE_COLUMNS = frozenset({"google product category", "sale price effective date", "image link", "item group id"})
_FORMATS_BY_ROOT = {
    product_lists.VIVINO_ROOT: Format.VIVINO_XML,
    product_lists.WINE_SEARCHER_ROOT: Format.WINE_SEARCHER_XML,
}


def is_web_page(head: str) -> bool:
    return bool(_WEB_PAGE.match(head))


def reject_unsupported(head: str) -> None:
    """Raises UnreadableCatalogueError for files that are often sent by mistake, whatever the settings are."""
    if is_web_page(head):
        raise UnreadableCatalogueError(
            "This is a web page, perhaps a sign-in page. Sign in and download the price list itself.",
            line=1,
        )
    if head.lstrip()[:1] in ("{", "["):
        raise UnreadableCatalogueError(
            "JSON files are not supported. Send the list as CSV, XML or an Excel workbook.", line=1
        )


def detect_format(name: str, head: str, settings: FileSettings) -> Format:
    """Returns the format by the beginning of the file, and by its name only where that is not enough.

    Raises UnreadableCatalogueError if the format is unknown or uncertain.
    """
    if head.lstrip().startswith("<"):
        return _detect_xml(head)
    lines = [each for each in head.splitlines()[:MAX_HEADER_LINE] if each.strip()] or [""]
    if settings.columns or not _is_headerless_wine_searcher(lines[0]):
        return next((found for line in lines if (found := _detect_text(line)) != Format.DELIMITED), Format.DELIMITED)
    if _WINE_SEARCHER_ROW.match(lines[0]) or re.search(r"wine[-_ ]?searcher", name, re.IGNORECASE):
        return Format.WINE_SEARCHER_TEXT
    raise UnreadableCatalogueError(
        "The first line must have the names of the columns. If this is a Wine-Searcher list without them, contact us.",
        line=1,
    )


def _detect_xml(head: str) -> Format:
    found = _ROOT.match(head)
    root = found["root"].lower() if found else ""
    if found and root == "!doctype":
        raise UnreadableCatalogueError(DOCUMENT_TYPE, line=1 + head.count("\n", 0, found.end()))
    if known := _FORMATS_BY_ROOT.get(root):
        return known
    if root in ("rss", "feed"):
        if product_lists.GOOGLE_NAMESPACE in head:
            return Format.GOOGLE_XML
        message = f"This {'RSS' if root == 'rss' else 'Atom'} feed has no Google product elements (g:price and others)."
        raise UnreadableCatalogueError(message, line=1)
    if product_lists.WINE_SEARCHER_MARKS.search(head):
        return Format.WINE_SEARCHER_XML
    message = (
        f"This XML file begins with <{root}>. We do not know this format. Send Google's RSS or Atom feed,"
        f" Wine-Searcher's <{product_lists.WINE_SEARCHER_ROOT}> or Vivino's <{product_lists.VIVINO_ROOT}>."
    )
    raise UnreadableCatalogueError(message, line=1)


def _detect_text(line: str) -> Format:
    names = {normalize_name(name) for delimiter in "\t,;|" for name in line.split(delimiter)}
    if product_lists.is_shopify_header(names):
        return Format.SHOPIFY_TEXT
    if {"id", "title", "price"} <= names and names & _GOOGLE_COLUMNS:
        return Format.GOOGLE_TEXT
    return Format.DELIMITED


def _is_headerless_wine_searcher(line: str) -> bool:
    cells = line.split("|")
    return len(cells) == len(product_lists.WINE_SEARCHER_ORDER.split("|")) and "price" not in map(normalize_name, cells)
