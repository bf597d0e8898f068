"""Finds the products in a page's JSON-LD, microdata and Open Graph tags, as schema.org nodes. Pure."""

from __future__ import annotations

import html
import json
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from html.parser import HTMLParser
from typing import Any

MAX_PRODUCTS = 500
MAX_OBJECT_DEPTH, MAX_ELEMENT_DEPTH = 12, 300
PRODUCTS = frozenset({"product", "productgroup", "productmodel", "individualproduct"})


Node = Mapping[str, Any]


def text_of(value: Any) -> str:
    value = value[0] if isinstance(value, list) and value else value
    if isinstance(value, dict):
        value = value.get("@value", value.get("@id"))
    if isinstance(value, bool) or not isinstance(value, str | int | float):
        return ""
    return str(value).replace("\0", "").strip()


def list_of(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [] if value is None else [value]


_SCRIPT = re.compile(r"<script[^>]{0,300}application/ld\+json[^>]{0,300}>", re.IGNORECASE)
_SCRIPT_END = re.compile("</script", re.IGNORECASE)
_COMMENT_MARKS = re.compile(r"^\s*(?:<!--|//<!\[CDATA\[|<!\[CDATA\[)|(?:-->|//\]\]>|\]\]>)\s*$")


def find_json_ld(page: str) -> Iterator[Node]:
    at = 0
    while (script := _SCRIPT.search(page, at)) and (end := _SCRIPT_END.search(page, script.end())):
        at = end.end()
        text = _COMMENT_MARKS.sub("", page[script.end() : end.start()].rstrip("; \n")).strip("; \n")
        for attempt in (text, html.unescape(text)):  # some shops escape it
            try:
                document = json.loads(attempt, strict=False)
            except (ValueError, RecursionError):
                continue
            yield from _find_products(document)
            break


def _find_products(value: Any, depth: int = 0) -> Iterator[Node]:
    """Yields the products in a document, except those within products, such as similar ones."""
    if depth > MAX_OBJECT_DEPTH:
        return
    if isinstance(value, list):
        for each in value[:MAX_PRODUCTS]:
            yield from _find_products(each, depth + 1)
    elif isinstance(value, dict):
        types = {text_of(each).rpartition("/")[2].lower() for each in list_of(value.get("@type"))}
        if types & PRODUCTS:
            yield value
        else:
            yield from _find_products(list(value.values()), depth + 1)


_VOID = frozenset(
    ("area", "base", "br", "col", "embed", "hr", "img", "input", "link", "meta", "source", "track", "wbr")
)
_LINKS = {"a": "href", "area": "href", "link": "href", "img": "src", "source": "src", "object": "data", "data": "value"}


def find_microdata(page: str) -> Iterator[Node]:
    if "itemscope" not in page:
        return
    parser = _ItemParser()
    parser.feed(page)
    parser.close()
    yield from _find_products(parser.items)


@dataclass(slots=True)
class _OpenElement:
    tag: str
    item: dict[str, Any] | None = None
    property_names: tuple[str, ...] = ()
    texts: list[str] | None = None


class _ItemParser(HTMLParser):
    """Collects the items of a page in the form that JSON-LD has."""

    def __init__(self) -> None:
        super().__init__()
        self.items: list[dict[str, Any]] = []
        self._open: list[_OpenElement] = []

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        given = {name: value or "" for name, value in attrs}
        element = _OpenElement(tag, property_names=tuple(given.get("itemprop", "").split()))
        if "itemscope" in given:
            element.item = {"@type": given.get("itemtype", "")}
            if not element.property_names:
                self.items.append(element.item)
            self._set(element.property_names, element.item)
        elif element.property_names:
            value = given.get("content") or given.get(_LINKS.get(tag, ""))
            if value is None and tag not in _VOID:
                element.texts = []
            else:
                self._set(element.property_names, value or "")
        if tag not in _VOID and len(self._open) < MAX_ELEMENT_DEPTH:
            self._open.append(element)

    def handle_endtag(self, tag: str) -> None:
        if not any(element.tag == tag for element in self._open):
            return
        while self._open:
            element = self._open.pop()
            if element.texts is not None:
                self._set(element.property_names, " ".join("".join(element.texts).split()))
            if element.tag == tag:
                return

    def handle_data(self, data: str) -> None:
        for element in self._open:
            if element.texts is not None:
                element.texts.append(data)

    def _set(self, names: Iterable[str], value: Any) -> None:
        item = next((each.item for each in reversed(self._open) if each.item is not None), None)
        if item is not None:
            for name in names:
                item.setdefault(name, []).append(value)


_META = re.compile(r"<meta\s[^>]{0,2000}>", re.IGNORECASE)
_ATTRIBUTE = re.compile(r"""(property|name|content)\s*=\s*(?:"([^"]*)"|'([^']*)')""", re.IGNORECASE)


def find_open_graph(page: str) -> Iterator[Node]:
    found: dict[str, str] = {}
    for meta in _META.finditer(page):
        given = {name.lower(): html.unescape(double or single) for name, double, single in _ATTRIBUTE.findall(meta[0])}
        found.setdefault(given.get("property", given.get("name", "")).lower(), given.get("content", ""))
    price = found.get("product:price:amount") or found.get("og:price:amount")
    if price:
        offer = {
            "price": price,
            "priceCurrency": found.get("product:price:currency") or found.get("og:price:currency"),
            "availability": (found.get("product:availability") or found.get("og:availability") or "").lower(),
        }
        yield {
            "name": found.get("og:title"),
            "image": found.get("og:image"),
            "brand": found.get("product:brand"),
            "offers": offer,
        }
