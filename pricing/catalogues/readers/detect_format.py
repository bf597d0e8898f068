"""Detects the format of a catalogue file from its beginning. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable

from pricing.catalogues.readers.options import FileSettings, Format
from pricing.catalogues.readers.product_lists import google, vivino, wine_searcher
from pricing.catalogues.readers.product_lists.xml_products import DOCUMENT_TYPE
from pricing.tables.headers import normalize_name
from pricing.tables.limits import MAX_HEADER_LINE, UnreadableFileError
from pricing.tables.text_stream import HEAD_LENGTH, Text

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
    vivino.VIVINO_ROOT: Format.VIVINO_XML,
    wine_searcher.WINE_SEARCHER_ROOT: Format.WINE_SEARCHER_XML,
}
# Shop systems add their exports here. One that is known by its rows wins even over the setting “delimited”.
EXPORTS_BY_ROWS: dict[Format, Callable[[str], bool]] = {}  # called with the beginning of the text
EXPORTS_BY_HEADER: dict[Format, Callable[[set[str]], bool]] = {}  # called with the normalised names of the columns


def is_web_page(head: str) -> bool:
    return bool(_WEB_PAGE.match(head))


def reject_unsupported(head: str) -> None:
    """Raises UnreadableFileError for files that are often sent by mistake, whatever the settings are."""
    if is_web_page(head):
        raise UnreadableFileError(
            "This is a web page, perhaps a sign-in page. Sign in and download the price list itself.",
            line=1,
        )
    if head.lstrip()[:1] in ("{", "["):
        raise UnreadableFileError(
            "JSON files are not supported. Send the list as CSV, XML or an Excel workbook.", line=1
        )


def detect_format(name: str, text: Text, settings: FileSettings) -> Format:
    """Returns the format by the settings, by the beginning of the text, and by the file's name only if needed.

    Raises UnreadableFileError if the format is unknown or uncertain.
    """
    head = text.head[:HEAD_LENGTH]
    if settings.format in ("", Format.DELIMITED):
        for export, has_its_rows in EXPORTS_BY_ROWS.items():
            if has_its_rows(head):
                return export
    if settings.format:
        return Format(settings.format)
    if head.lstrip().startswith("<") and not text.name:
        return _detect_xml(text.head)
    lines = [each for each in head.splitlines()[:MAX_HEADER_LINE] if each.strip()] or [""]
    if settings.columns or settings.chosen_columns or not _is_headerless_wine_searcher(lines[0]):
        return next((found for line in lines if (found := _detect_text(line)) != Format.DELIMITED), Format.DELIMITED)
    if _WINE_SEARCHER_ROW.match(lines[0]) or re.search(r"wine[-_ ]?searcher", name, re.IGNORECASE):
        return Format.WINE_SEARCHER_TEXT
    raise UnreadableFileError(
        "The first line must have the names of the columns. If this is a Wine-Searcher list without them, contact us.",
        line=1,
    )


def _detect_xml(head: str) -> Format:
    found = _ROOT.match(head)
    root = found["root"].lower() if found else ""
    if found and root == "!doctype":
        raise UnreadableFileError(DOCUMENT_TYPE, line=1 + head.count("\n", 0, found.end()))
    if known := _FORMATS_BY_ROOT.get(root):
        return known
    if root in ("rss", "feed"):
        if google.GOOGLE_NAMESPACE in head:
            return Format.GOOGLE_XML
        message = f"This {'RSS' if root == 'rss' else 'Atom'} feed has no Google product elements (g:price and others)."
        raise UnreadableFileError(message, line=1)
    if wine_searcher.WINE_SEARCHER_MARKS.search(head):
        return Format.WINE_SEARCHER_XML
    message = (
        f"This XML file begins with <{root}>. We do not know this format. Send Google's RSS or Atom feed,"
        f" Wine-Searcher's <{wine_searcher.WINE_SEARCHER_ROOT}> or Vivino's <{vivino.VIVINO_ROOT}>."
    )
    raise UnreadableFileError(message, line=1)


def _detect_text(line: str) -> Format:
    names = {normalize_name(name) for delimiter in "\t,;|" for name in line.split(delimiter)}
    for export, is_its_header in EXPORTS_BY_HEADER.items():
        if is_its_header(names):
            return export
    if {"id", "title", "price"} <= names and names & _GOOGLE_COLUMNS:
        return Format.GOOGLE_TEXT
    return Format.DELIMITED


def _is_headerless_wine_searcher(line: str) -> bool:
    cells = line.split("|")
    return len(cells) == len(wine_searcher.WINE_SEARCHER_ORDER.split("|")) and "price" not in map(normalize_name, cells)
