"""Reads the product on a shop's page from its schema.org data: JSON-LD, microdata, or else Open Graph. Pure.

>>> read_product('<script type="application/ld+json">{"@type": "Product", "name": "Krug", …}</script>', url="…")
"""

from __future__ import annotations

import html
import json
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from html.parser import HTMLParser
from typing import Any
from urllib.parse import parse_qsl, urljoin, urlsplit

from pricing import labels
from pricing.listings.listed import strip_html

MAX_PAGE_LENGTH = 2_000_000  # characters
MAX_TEXT_LENGTH = 500
MAX_PRODUCTS = 500
MAX_OBJECT_DEPTH, MAX_ELEMENT_DEPTH = 12, 300
PRODUCTS = frozenset({"product", "productgroup", "productmodel", "individualproduct"})
OUT_OF_STOCK = frozenset({"outofstock", "soldout", "discontinued", "out of stock", "oos"})


class UnreadablePageError(Exception):
    """There is no single product with a price on the page. The message gives the user the reason."""


@dataclass(frozen=True, slots=True)
class PageProduct:
    """The texts of a product, as the page has them. A sold-out product may have no price."""

    name: str
    price: str
    currency: str
    in_stock: bool
    producer: str = ""
    category: str = ""
    gtin: str = ""
    image_url: str = ""


def read_product(page: str, *, url: str) -> PageProduct:
    """Returns the product that a page is about. Raises UnreadablePageError."""
    page = page[:MAX_PAGE_LENGTH]
    problem = UnreadablePageError(labels.NO_PRODUCT)
    for find in (_find_json_ld, _find_microdata, _find_open_graph):
        products = [each for each in find(page) if _text(each.get("name"))]
        if products:
            product = _choose(products, url)
            try:
                return _to_product(product, url)
            except UnreadablePageError as error:  # A widget for reviews may describe the product without its price.
                problem = error
    raise problem


# --- Choosing the product and its offer -------------------------------------------------------------------------

Node = Mapping[str, Any]


def _choose(products: list[Node], url: str) -> Node:
    """Returns the page's own product among those that it also recommends."""
    own = [each for each in products if _is_page(each, url)] or [each for each in products if not _links(each)]
    names = {_text(each.get("name")) for each in own or products}
    if len(names) > 1:
        raise UnreadablePageError(labels.SEVERAL_PRODUCTS)
    return (own or products)[0]


def _links(node: Node) -> list[str]:
    return [link for name in ("url", "@id") if (link := _text(node.get(name))).startswith(("http", "/"))]


def _is_page(node: Node, url: str) -> bool:
    return any(_address(urljoin(url, link)) == _address(url) for link in _links(node))


def _address(url: str) -> tuple[str, str]:
    try:
        parts = urlsplit(url)
    except ValueError:
        return "", ""
    return parts.netloc.lower().removeprefix("www."), parts.path.rstrip("/")


def _to_product(node: Node, url: str) -> PageProduct:
    variant, offer = _choose_offer(node, url)
    price, currency = _read_price(offer)
    in_stock = _text(offer.get("availability")).rpartition("/")[2].lower() not in OUT_OF_STOCK
    if not price and (in_stock or not offer):
        raise UnreadablePageError(labels.NO_PRICE)
    both = (variant, node)
    name = _text(variant.get("name")) or _text(node.get("name"))
    option = _text(offer.get("name"))  # such as the size
    if option.casefold() not in name.casefold():
        name = f"{name} {option}"
    images = (_first_link(each.get("image")) for each in both)
    gtins = (_text(each.get(name)) for each in both for name in ("gtin13", "gtin", "gtin14", "gtin12", "gtin8"))
    return PageProduct(
        name=strip_html(name)[:MAX_TEXT_LENGTH],
        price=price,
        currency=currency.upper(),
        in_stock=in_stock,
        producer=strip_html(_name(node.get("brand")) or _name(node.get("manufacturer"))),
        category=strip_html(", ".join(filter(None, map(_name, _list(node.get("category")))))),
        gtin=next(filter(None, gtins), ""),
        image_url=urljoin(url, link) if (link := next(filter(None, images), "")) else "",
    )


def _choose_offer(node: Node, url: str) -> tuple[Node, Node]:
    """Returns the chosen variant and its offer: the one that the address names, else the first in stock."""
    variants: list[Node] = [each for each in _list(node.get("hasVariant")) if isinstance(each, dict)] or [node]
    found = [(variant, offer) for variant in variants for offer in _offers(variant.get("offers"))]
    chosen = dict(parse_qsl(urlsplit(url).query)).get("variant")
    named = [each for each in found if chosen and any(chosen in _text(side.get("url")) for side in each)]
    priced = [each for each in named or found if any(_read_price(each[1]))]
    in_stock = [each for each in priced if "OutOfStock" not in _text(each[1].get("availability"))]
    return next(iter(in_stock or priced or found), (node, {}))


def _offers(value: Any) -> Iterator[Node]:
    for offer in _list(value):
        if isinstance(offer, dict):
            inner = list(_offers(offer.get("offers")))
            yield from inner or [offer]


def _read_price(offer: Node) -> tuple[str, str]:
    for node in (offer, *(each for each in _list(offer.get("priceSpecification")) if isinstance(each, dict))):
        if price := _text(node.get("price")) or _text(node.get("lowPrice")):
            return price, _text(node.get("priceCurrency")) or _text(offer.get("priceCurrency"))
    return "", ""


def _text(value: Any) -> str:
    value = value[0] if isinstance(value, list) and value else value
    if isinstance(value, dict):
        value = value.get("@value", value.get("@id"))
    if isinstance(value, bool) or not isinstance(value, str | int | float):
        return ""
    return str(value).replace("\0", "").strip()


def _name(value: Any) -> str:
    value = value[0] if isinstance(value, list) and value else value
    return _text(value.get("name")) if isinstance(value, dict) else _text(value)


def _first_link(value: Any) -> str:
    value = value[0] if isinstance(value, list) and value else value
    return _text(value.get("url") or value.get("contentUrl")) if isinstance(value, dict) else _text(value)


def _list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [] if value is None else [value]


# --- JSON-LD ----------------------------------------------------------------------------------------------------

_SCRIPT = re.compile(r"<script[^>]{0,300}application/ld\+json[^>]{0,300}>", re.IGNORECASE)
_SCRIPT_END = re.compile("</script", re.IGNORECASE)
_COMMENT_MARKS = re.compile(r"^\s*(?:<!--|//<!\[CDATA\[|<!\[CDATA\[)|(?:-->|//\]\]>|\]\]>)\s*$")


def _find_json_ld(page: str) -> Iterator[Node]:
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
        types = {_text(each).rpartition("/")[2].lower() for each in _list(value.get("@type"))}
        if types & PRODUCTS:
            yield value
        else:
            yield from _find_products(list(value.values()), depth + 1)


# --- Microdata --------------------------------------------------------------------------------------------------

_VOID = frozenset(
    ("area", "base", "br", "col", "embed", "hr", "img", "input", "link", "meta", "source", "track", "wbr")
)
_LINKS = {"a": "href", "area": "href", "link": "href", "img": "src", "source": "src", "object": "data", "data": "value"}


def _find_microdata(page: str) -> Iterator[Node]:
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


# --- Open Graph -------------------------------------------------------------------------------------------------

_META = re.compile(r"<meta\s[^>]{0,2000}>", re.IGNORECASE)
_ATTRIBUTE = re.compile(r"""(property|name|content)\s*=\s*(?:"([^"]*)"|'([^']*)')""", re.IGNORECASE)


def _find_open_graph(page: str) -> Iterator[Node]:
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
