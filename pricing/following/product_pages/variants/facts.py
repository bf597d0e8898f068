"""Finds the facts that a page states about its own product: in tables, lists and the markup."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice

from selectolax.lexbor import LexborNode

from pricing.catalogues.readers.columns.kinds import KINDS
from pricing.following.product_pages.document import clean_text
from pricing.following.product_pages.markup.formats import Node, list_of, nodes_of, text_of
from pricing.following.product_pages.variants.attributes import Attribute
from pricing.following.product_pages.visible.own_part import OwnPart
from pricing.origins.tags import join_tags
from pricing.tables.columns import is_known_name
from pricing.tables.kinds import is_amount

MAX_NAME_LENGTH = 40
MAX_VALUE_LENGTH = 120  # a longer text is a description
_TAG_PROPERTIES = ("countryoforigin", "color", "keywords")
_DESCRIPTIONS = '[itemprop="description"], [class*="description"], [id*="description"]'
MAX_DESCRIPTIONS = 10
_CONTROLS = "select, input, button"  # these offer a choice


def read_facts(own_part: OwnPart, products: list[Node]) -> list[Attribute]:
    """Returns the attributes in the page's tables, lists and markup.

    `products` are the nodes of the page's own product.
    """
    pairs = [pair for element in own_part.select("tr, dt, li") if (pair := _read_pair(element))]
    facts = []
    for name, value in dict.fromkeys([*pairs, *_read_properties(products)]):
        is_short = 0 < len(name) <= MAX_NAME_LENGTH and 0 < len(value) <= MAX_VALUE_LENGTH
        is_price = is_amount(value) and not value.replace(",", "").replace(".", "").isdigit()
        if is_short and not is_price:
            facts.append(Attribute(name, tuple(value.split(", "))))
    return facts


def read_description(own_part: OwnPart, products: list[Node]) -> str:
    """Returns the product's descriptions in the markup and on the page, as one text."""
    marked_up = [text_of(product.get("description")) for product in products[:MAX_DESCRIPTIONS]]
    shown = [_text(element) for element in islice(own_part.select(_DESCRIPTIONS), MAX_DESCRIPTIONS)]
    return ". ".join([*map(clean_text, marked_up), *shown])


def read_marked_up_tags(products: list[Node]) -> str:
    """Returns schema.org's country, colour and keywords of a product as tags."""
    values = [each for product in products for name in _TAG_PROPERTIES for each in list_of(product.get(name))]
    return join_tags(*(clean_text(text_of(value, "name")) for value in values))


def _read_pair(element: LexborNode) -> tuple[str, str] | None:
    """Returns the name and the value in a row of two cells, a definition, or an item such as “Size: 1.5 l”."""
    if element.tag == "li":
        if element.css_first(f"ul, ol, table, dl, {_CONTROLS}"):
            return None
        name, _, value = _text(element).partition(":")
        return name.strip(), value.strip()
    cells = (
        [element, *_definitions(element)] if element.tag == "dt" else [each for each in element.iter() if _text(each)]
    )
    if len(cells) < 2 or (element.tag == "tr" and len(cells) > 2) or any(cell.css_first(_CONTROLS) for cell in cells):
        return None
    name, value = _text(cells[0]).rstrip(" :"), ", ".join(map(_text, cells[1:]))
    is_header = cells[1].tag == "th" or (is_known_name(value, KINDS) and value.isalpha() and _is_first_row(element))
    return None if is_header else (name, value)


def _is_first_row(element: LexborNode) -> bool:
    return element.tag == "tr" and element.parent is not None and element.parent.css_first("tr") == element


def _definitions(term: LexborNode) -> Iterator[LexborNode]:
    sibling = term.next
    while sibling is not None and sibling.tag != "dt":
        if sibling.tag == "dd":
            yield sibling
        sibling = sibling.next


def _text(element: LexborNode) -> str:
    return clean_text(element.text(separator=" ")).replace(" ,", ",")


def _read_properties(products: list[Node]) -> Iterator[tuple[str, str]]:
    """Reads schema.org's `additionalProperty`, unless variants are products of their own, each with other ones."""
    if len({text_of(product.get("name")) for product in products if product.get("additionalproperty")}) > 1:
        return
    for product in products:
        for each in nodes_of(product.get("additionalproperty")):
            value = ", ".join(text_of(value, "name") for value in list_of(each.get("value")))
            yield clean_text(text_of(each.get("name"))), clean_text(f"{value} {text_of(each.get('unittext'))}")
