"""Reads the product on a shop's page from its schema.org data: JSON-LD, microdata, or else Open Graph. Pure.

>>> read_product('<script type="application/ld+json">{"@type": "Product", "name": "Krug", …}</script>', url="…")
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any
from urllib.parse import parse_qsl, urljoin, urlsplit

from pricing import labels
from pricing.listings.listed import strip_html
from pricing.sources.page_markup import (
    Node,
    find_json_ld,
    find_microdata,
    find_open_graph,
    list_of,
    text_of,
)

MAX_PAGE_LENGTH = 2_000_000  # characters
MAX_TEXT_LENGTH = 500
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
    for find in (find_json_ld, find_microdata, find_open_graph):
        products = [each for each in find(page) if text_of(each.get("name"))]
        if products:
            product = _choose(products, url)
            try:
                return _to_product(product, url)
            except UnreadablePageError as error:  # A widget for reviews may describe the product without its price.
                problem = error
    raise problem


def _choose(products: list[Node], url: str) -> Node:
    """Returns the page's own product among those that it also recommends."""
    own = [each for each in products if _is_page(each, url)] or [each for each in products if not _links(each)]
    names = {text_of(each.get("name")) for each in own or products}
    if len(names) > 1:
        raise UnreadablePageError(labels.SEVERAL_PRODUCTS)
    return (own or products)[0]


def _links(node: Node) -> list[str]:
    return [link for name in ("url", "@id") if (link := text_of(node.get(name))).startswith(("http", "/"))]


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
    in_stock = text_of(offer.get("availability")).rpartition("/")[2].lower() not in OUT_OF_STOCK
    if not price and (in_stock or not offer):
        raise UnreadablePageError(labels.NO_PRICE)
    both = (variant, node)
    name = text_of(variant.get("name")) or text_of(node.get("name"))
    option = text_of(offer.get("name"))  # such as the size
    if option.casefold() not in name.casefold():
        name = f"{name} {option}"
    images = (_first_link(each.get("image")) for each in both)
    gtins = (text_of(each.get(name)) for each in both for name in ("gtin13", "gtin", "gtin14", "gtin12", "gtin8"))
    return PageProduct(
        name=strip_html(name)[:MAX_TEXT_LENGTH],
        price=price,
        currency=currency.upper(),
        in_stock=in_stock,
        producer=strip_html(_name(node.get("brand")) or _name(node.get("manufacturer"))),
        category=strip_html(", ".join(filter(None, map(_name, list_of(node.get("category")))))),
        gtin=next(filter(None, gtins), ""),
        image_url=urljoin(url, link) if (link := next(filter(None, images), "")) else "",
    )


def _choose_offer(node: Node, url: str) -> tuple[Node, Node]:
    """Returns the chosen variant and its offer: the one that the address names, else the first in stock."""
    variants: list[Node] = [each for each in list_of(node.get("hasVariant")) if isinstance(each, dict)] or [node]
    found = [(variant, offer) for variant in variants for offer in _offers(variant.get("offers"))]
    chosen = dict(parse_qsl(urlsplit(url).query)).get("variant")
    named = [each for each in found if chosen and any(chosen in text_of(side.get("url")) for side in each)]
    priced = [each for each in named or found if any(_read_price(each[1]))]
    in_stock = [each for each in priced if "OutOfStock" not in text_of(each[1].get("availability"))]
    return next(iter(in_stock or priced or found), (node, {}))


def _offers(value: Any) -> Iterator[Node]:
    for offer in list_of(value):
        if isinstance(offer, dict):
            inner = list(_offers(offer.get("offers")))
            yield from inner or [offer]


def _read_price(offer: Node) -> tuple[str, str]:
    for node in (offer, *(each for each in list_of(offer.get("priceSpecification")) if isinstance(each, dict))):
        if price := text_of(node.get("price")) or text_of(node.get("lowPrice")):
            return price, text_of(node.get("priceCurrency")) or text_of(offer.get("priceCurrency"))
    return "", ""


def _name(value: Any) -> str:
    value = value[0] if isinstance(value, list) and value else value
    return text_of(value.get("name")) if isinstance(value, dict) else text_of(value)


def _first_link(value: Any) -> str:
    value = value[0] if isinstance(value, list) and value else value
    return text_of(value.get("url") or value.get("contentUrl")) if isinstance(value, dict) else text_of(value)
