"""Reads the price of a page without any product markup, if its template leaves no doubt.

An ID is unique on a page, so elements with IDs such as `product-price` hold the page's own price. Lists of
products use classes or numbered IDs.
"""

from __future__ import annotations

import re

from selectolax.lexbor import LexborHTMLParser, LexborNode

from pricing.following.product_pages.document import attribute, clean_text
from pricing.following.product_pages.lines import ADD_TO_CART
from pricing.following.product_pages.markup import Node
from pricing.following.product_pages.shown import ShownPrices
from pricing.money.amount_text import NUMBER, amount_of, currencies_around

_OTHER_PRICE = re.compile(
    r"[0-9]|ship|deliver|total|cart|basket|sav|unit|tax|vat|net|used|member|min|max|filter|relat|recomm|similar|sell",
    re.IGNORECASE,
)
_BESIDE = "a *, aside *, nav *, footer *"


def read_unmarked(page: LexborHTMLParser, shown: ShownPrices) -> list[Node]:
    """Returns a product without a name, or nothing. Only the button for the cart tells that it is in stock."""
    if not (page.css("h1") and any(map(_adds_to_cart, page.css("button, input")))):
        return []
    beside = {each.mem_id for each in page.css(_BESIDE)}
    prices = {}
    for element in page.css('[id*="price" i]'):
        if element.mem_id not in beside and not _OTHER_PRICE.search(attribute(element, "id")):
            text = clean_text(element.text())
            number = NUMBER.search(text)
            is_alone = number and len(text) - len(number[0]) <= len("USD ")
            if number and is_alone and currencies_around(number) and shown.current(amount_of(number)):
                prices[amount_of(number)] = text
    return [{"offers": {"price": text}} for text in prices.values()] if len(prices) == 1 else []


def _adds_to_cart(control: LexborNode) -> bool:
    names = " ".join(attribute(control, each) for each in ("id", "name", "class"))
    is_usable = "disabled" not in control.attrs and attribute(control, "type") != "hidden"
    return is_usable and bool(ADD_TO_CART.search(names))
