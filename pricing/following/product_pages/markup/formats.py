"""Finds the products in a page's JSON-LD, microdata, RDFa and Open Graph tags.

All become nodes in the form that JSON-LD has, with keys in lower case and without prefixes.
"""

from __future__ import annotations

import html
import json
import re
from decimal import Decimal
from typing import Any

from selectolax.lexbor import LexborHTMLParser, LexborNode

from pricing.following.product_pages.document import attribute, clean_text

MAX_PRODUCTS = 500
PRODUCTS = frozenset({"product", "productgroup", "productmodel", "individualproduct", "someproducts"})
IS_LISTED = "@listed"  # our mark on a product in a list or beside the main content
_LINKS = {"a": "href", "area": "href", "link": "href", "img": "src", "source": "src", "object": "data", "data": "value"}
_LINK_PROPERTIES = frozenset({"url", "image", "availability", "itemcondition", "pricetype"})
_READ_PROPERTIES = _LINK_PROPERTIES | {
    *("name", "brand", "manufacturer", "category", "sku", "size", "value", "minvalue", "unitcode", "unittext"),
    *("gtin", "gtin8", "gtin12", "gtin13", "gtin14", "price", "lowprice", "highprice", "pricecurrency", "currency"),
    *("amountofthisgood", "valueaddedtaxincluded", "countryoforigin", "color", "keywords"),
}
# Comments and trailing commas, which JSON does not allow. Strings are matched first, to keep them.
_NOT_JSON = re.compile(r'("(?:[^"\\]|\\.)*+")|/\*.*?(?:\*/|\Z)|//[^\n]*|,(?=\s*+[}\]])', re.DOTALL)
_START = re.compile(r"\{|\[\s*\{")

Node = dict[str, Any]


def list_of(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [] if value is None else [value]


def nodes_of(value: Any) -> list[Node]:
    return [each for each in list_of(value) if isinstance(each, dict)]


def text_of(value: Any, *keys: str) -> str:
    """Returns the first text of a property. `keys` say where to look if the value is a node."""
    for each in list_of(value):
        if isinstance(each, dict):
            found = next((text for key in (*keys, "@value") if (text := text_of(each.get(key)))), "")
        else:
            found = str(each).strip() if isinstance(each, str | int | Decimal) else ""
        if found:
            return found
    return ""


def term_of(value: Any) -> str:
    """Returns `outofstock` for `https://schema.org/OutOfStock`, `out_of_stock` and other spellings."""
    return re.sub(r"[\W_]", "", _local_name(text_of(value, "@id", "name").rstrip("/")))


def _local_name(name: str) -> str:
    return re.split("[/:#]", name)[-1].lower()


def find_products(documents: list[Node]) -> list[Node]:
    """Returns the products in documents, except those within products, such as similar ones."""
    products: list[Node] = []
    seen: set[int] = set()  # references can lead in circles
    waiting = [(node, False) for node in reversed(documents)]
    while waiting and len(products) < MAX_PRODUCTS:
        node, is_listed = waiting.pop()
        if id(node) in seen:
            continue
        seen.add(id(node))
        types = {term_of(each) for each in list_of(node.get("@type"))}
        if types & PRODUCTS:
            products.append({IS_LISTED: is_listed} | node)
        elif "offer" in types and (offered := nodes_of(node.get("itemoffered"))):
            products.append({"offers": node, IS_LISTED: is_listed} | offered[0])
        else:
            is_listed = is_listed or bool(types & {"itemlist", "offercatalog"})
            waiting += [(inner, is_listed) for value in reversed(node.values()) for inner in reversed(nodes_of(value))]
    return products


def read_json_ld(page: LexborHTMLParser) -> list[Node]:
    identified: dict[str, Node] = {}
    references: list[Node] = []

    def to_node(pairs: list[tuple[str, Any]]) -> Node:
        node = {_local_name(key): value for key, value in pairs}
        if isinstance(node.get("@id"), str):
            if node.keys() <= {"@id", "@type"}:
                references.append(node)
            else:
                identified.setdefault(node["@id"], node)
        return node

    decoder = json.JSONDecoder(object_pairs_hook=to_node, parse_float=Decimal, strict=False)
    scripts = page.css('script[type*="ld+json" i]')
    documents = [node for script in scripts for node in _decode_script(script.text(), decoder)]
    for reference in references:
        reference.update(identified.get(reference["@id"], {}))
    return documents


def _decode_script(text: str, decoder: json.JSONDecoder) -> list[Node]:
    for attempt in (text, html.unescape(text)):  # some shops escape it
        repaired, nodes, at = _NOT_JSON.sub(lambda found: found[1] or "", attempt), [], 0
        while start := _START.search(repaired, at):
            try:
                value, at = decoder.raw_decode(repaired, start.start())
            except (ValueError, ArithmeticError, RecursionError):
                break
            nodes += nodes_of(value)
        if nodes:
            return nodes
    return []


def read_microdata(page: LexborHTMLParser) -> list[Node]:
    return _read_items(page, scope="[itemscope], [itemtype]", type_name="itemtype", property_name="itemprop")


def read_rdfa(page: LexborHTMLParser) -> list[Node]:
    return _read_items(page, scope="[typeof]", type_name="typeof", property_name="property")


def _read_items(page: LexborHTMLParser, *, scope: str, type_name: str, property_name: str) -> list[Node]:
    items: dict[int, Node] = {each.mem_id: {"@type": attribute(each, type_name).split()} for each in page.css(scope)}
    for element in page.css(f"aside [{type_name}], nav [{type_name}], footer [{type_name}]"):
        items[element.mem_id][IS_LISTED] = True
    outermost = dict(items)
    for element in page.css(f"[{property_name}]") if items else []:
        parent = element.parent
        while parent and parent.mem_id not in items:
            parent = parent.parent
        if parent is None:
            continue
        for name in map(_local_name, attribute(element, property_name).split()):
            outermost.pop(element.mem_id, None)
            if value := items.get(element.mem_id) or (name in _READ_PROPERTIES and _value_of(element, name)):
                items[parent.mem_id].setdefault(name.lstrip("@"), []).append(value)
    return list(outermost.values())


def _value_of(element: LexborNode, name: str) -> str:
    link = _LINKS.get(element.tag or "", "href") if name in _LINK_PROPERTIES or element.tag == "data" else "content"
    if value := attribute(element, "content") or attribute(element, link):
        return value
    return clean_text(_join_name(element) if name == "name" else element.text())


def _join_name(element: LexborNode) -> str:
    """Puts a space before a subtitle, but not into “1<sup>er</sup>” or “L’<b>Enclos</b>”."""
    name = ""
    for node in element.traverse(include_text=True):
        text = node.text_content or ""
        begins_word = name[-1:].isalnum() and (text[:1].isupper() or text[:1].isdigit())
        if begins_word or node.tag in ("small", "br", "div", "p"):
            name += " "
        name += text
    return name


def read_meta_tags(page: LexborHTMLParser) -> dict[str, str]:
    tags: dict[str, str] = {}
    for meta in page.css("meta[content]"):
        tags.setdefault((attribute(meta, "property") or attribute(meta, "name")).lower(), attribute(meta, "content"))
    return tags


def read_open_graph(tags: dict[str, str]) -> list[Node]:
    def tag(name: str) -> str:
        return tags.get(f"product:{name}") or tags.get(f"og:{name}") or tags.get(f"og:product:{name}", "")

    if not tag("price:amount"):
        return []
    offer = {
        "price": tag("sale_price:amount") or tag("price:amount"),
        "pricecurrency": tag("price:currency"),
        "availability": tag("availability"),
        "itemcondition": tag("condition"),
    }
    return [{"@type": "Product", "name": tag("title"), "image": tag("image"), "brand": tag("brand"), "offers": offer}]
