"""Reads the products of an XML file one by one, as the texts of their elements. Pure; used by the XML formats.

Memory does not grow with the file, however it is nested. Document types are refused, so there are no entities to expand
or fetch. A file that was cut off raises UnreadableFileError.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple
from xml.parsers import expat

from pricing.origins.tags import write_tags
from pricing.tables.limits import UnreadableFileError
from pricing.tables.text_stream import Text

MAX_DEPTH = 32
MAX_PRODUCT_LENGTH = 100_000  # characters of the elements that are read
MAX_TOKEN_BYTES = 1_000_000  # of one tag or comment, which the parser keeps in memory
MAX_NAMES = 1_000  # of elements, attributes and prefixes: the parser never forgets one
MAX_NAME_LENGTH = 200
PIECE = 1 << 16
DOCUMENT_TYPE = "The file has a document type declaration (<!DOCTYPE …>). Remove it."
_SEPARATOR = " "  # between namespace and name; neither can contain a space
CUT_OFF = frozenset(
    {
        expat.errors.codes[message]
        for message in (
            expat.errors.XML_ERROR_NO_ELEMENTS,
            expat.errors.XML_ERROR_UNCLOSED_TOKEN,
            expat.errors.XML_ERROR_UNCLOSED_CDATA_SECTION,
            expat.errors.XML_ERROR_PARTIAL_CHAR,
        )
    }
)
UNBOUND_PREFIX = expat.errors.codes[expat.errors.XML_ERROR_UNBOUND_PREFIX]


class Product(NamedTuple):
    """The texts of a product's elements by path: `price`, `extras/vintage`, or `link@href` for an attribute.

    `conflicts` has the paths that occur more than once with different texts. `elements` has every path and text,
    in the order of the file.
    """

    line: int
    texts: dict[str, str]
    conflicts: set[str]
    elements: list[tuple[str, str]]

    def read_tags(self, paths: Collection[str]) -> str:
        """Returns the texts of all these elements as tags. Their names are the labels."""
        return write_tags((path.rpartition("/")[2], text) for path, text in self.elements if path in paths)


def read_products(
    text: Text, *, elements: Collection[str], wanted: Collection[str], prefixes: dict[str, str] | None = None
) -> Iterator[Product]:
    """Yields the products, which are these `elements`, with the `wanted` paths. Raises UnreadableFileError.

    Names are lower case with `-` for `_`, and without their namespace, unless `prefixes` has a prefix for it.
    """
    collector = _Collector(frozenset(elements), frozenset(wanted), prefixes or {})
    fed = 0
    for piece in text.pieces():
        for start in range(0, len(piece), PIECE):
            data = piece[start : start + PIECE].encode()
            fed += len(data)
            yield from collector.feed(data, fed)
    yield from collector.feed(b"", fed, final=True)


class _Collector:
    """Handles the events of the parser. The handlers run about thirty times per product."""

    def __init__(self, elements: frozenset[str], wanted: frozenset[str], prefixes: dict[str, str]) -> None:
        self.elements = elements
        self.wanted = wanted
        self.with_attributes = {path.partition("@")[0] for path in wanted if "@" in path}
        self.prefixes = prefixes
        self.names: dict[str, str] = {}  # normalized names by those in the file
        self.ready: list[Product] = []
        self.depth_outside = 0  # open elements that are not part of a product
        self.path: list[str] = []  # paths of the open elements within the product
        self.product: Product | None = None
        self.text_path = ""  # the path whose text is being collected
        self.text_pieces: list[str] = []
        self.size = 0
        self.parser = expat.ParserCreate("utf-8", _SEPARATOR)
        self.parser.buffer_text = True
        self.parser.StartDoctypeDeclHandler = self.refuse_document_type
        self.parser.StartNamespaceDeclHandler = self.declare_namespace
        self.parser.StartElementHandler = self.start_element
        self.parser.EndElementHandler = self.end_element
        self.parser.CharacterDataHandler = self.add_text

    def feed(self, data: bytes, fed: int, *, final: bool = False) -> Iterator[Product]:
        try:
            self.parser.Parse(data, final)
        except expat.ExpatError as error:
            yield from self.ready
            raise UnreadableFileError(_describe_error(error, final=final), line=error.lineno) from error
        except UnreadableFileError:
            yield from self.ready
            raise
        yield from self.ready
        self.ready.clear()
        if fed - self.parser.CurrentByteIndex > MAX_TOKEN_BYTES:
            raise self.error(f"A tag has more than {MAX_TOKEN_BYTES:,} bytes.")

    def start_element(self, name: str, attributes: dict[str, str]) -> None:
        normalized = self.names.get(name) or self.add_name(name)
        for attribute in attributes:
            if attribute not in self.names:
                self.add_name(attribute)
        path = self.path
        if self.product is None:
            if normalized in self.elements:
                self.product = Product(self.parser.CurrentLineNumber, {}, set(), [])
                self.size = 0
                return
            self.depth_outside += 1
        else:
            here = f"{path[-1]}/{normalized}" if path else normalized
            path.append(here)
            if here in self.wanted:
                self.text_path = here
                self.text_pieces.clear()
            if here in self.with_attributes:
                for attribute, text in attributes.items():
                    self.set_text(f"{here}@{attribute.lower()}", text)
        if self.depth_outside + len(path) > MAX_DEPTH:
            raise self.error(f"The elements have more than {MAX_DEPTH} nested levels.")

    def end_element(self, _: str) -> None:
        if self.path:
            here = self.path.pop()
            if here == self.text_path:
                self.add_element(here, "".join(self.text_pieces).strip())
                self.text_path = ""
        elif self.product is not None:
            self.ready.append(self.product)
            self.product = None
        else:
            self.depth_outside -= 1

    def add_text(self, data: str) -> None:
        if self.text_path:
            self.text_pieces.append(data)
            self.size += len(data)
            if self.size > MAX_PRODUCT_LENGTH:
                raise self.error(f"A product has more than {MAX_PRODUCT_LENGTH:,} characters.")

    def add_element(self, path: str, text: str) -> None:
        assert self.product is not None
        self.set_text(path, text)
        if text:  # so MAX_PRODUCT_LENGTH limits their number
            self.product.elements.append((path, text))

    def set_text(self, path: str, text: str) -> None:
        """Keeps the first text that is not empty."""
        assert self.product is not None
        text = text.strip()
        texts = self.product.texts
        if not texts.get(path):
            texts[path] = text
        elif text and text != texts[path]:
            self.product.conflicts.add(path)

    def declare_namespace(self, prefix: str | None, _: str | None) -> None:
        self.add_name(f"xmlns:{prefix}")

    def add_name(self, name: str) -> str:
        """Remembers a new name and returns its normalized form."""
        namespace, _, local = name.rpartition(_SEPARATOR)
        self.names[name] = self.prefixes.get(namespace, "") + local.lower().replace("_", "-")
        if len(self.names) > MAX_NAMES or len(name) > MAX_NAME_LENGTH:
            raise self.error(
                f"The file has more than {MAX_NAMES:,} names, or one longer than {MAX_NAME_LENGTH} characters."
            )
        return self.names[name]

    def refuse_document_type(self, *_: object) -> None:
        raise self.error(DOCUMENT_TYPE)

    def error(self, reason: str) -> UnreadableFileError:
        return UnreadableFileError(reason, line=self.parser.CurrentLineNumber)


def _describe_error(error: expat.ExpatError, *, final: bool) -> str:
    if final and error.code in CUT_OFF:
        return "The file is incomplete: the last element is not closed. Send it again."
    if error.code == UNBOUND_PREFIX:
        return 'A prefix is not declared. Google\'s prefix g needs xmlns:g="http://base.google.com/ns/1.0".'
    return f"The file is not valid XML: {expat.ErrorString(error.code)}."
