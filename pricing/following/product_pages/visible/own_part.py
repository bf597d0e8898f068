"""Tells the elements that describe a page's own product from menus, carts, reviews and other products."""

from __future__ import annotations

import re
from collections.abc import Iterator

from selectolax.lexbor import LexborHTMLParser, LexborNode

from pricing.following.product_pages.document import attribute, clean_text, words_of
from pricing.following.product_pages.visible.lines import OTHER_PRODUCTS
from pricing.following.product_pages.visible.product_area import ENOUGH_WORDS
from pricing.following.product_pages.wording import shop_words
from pricing.text import fold

MAX_ELEMENTS = 1_000
MAX_LEVELS = 60
_HEADINGS = "h1, h2, h3, h4, h5"
_BUTTONS = 'button, input[type="submit"]'
_APART_TAGS = frozenset({"aside", "nav", "footer", "header", "dialog", "template", "a", "label"})
_APART = re.compile(
    rf"{OTHER_PRODUCTS.pattern}|(?<![a-z])(?:reviews?|comments?|filters?|facets?|menu|modal|quick-?view|compar(?:e|ison)"
    r"|sidebar|widget_\w+|similar|carousel|slider|size-(?:guide|chart))(?![a-z])"
)
_PRODUCT = '[itemtype$="/Product"], li.product, .type-product, [data-product-card]'


class OwnPart:
    """What follows the product's heading, until a heading begins other products."""

    def __init__(self, page: LexborHTMLParser, name: str) -> None:
        self.page = page
        self._heading = _find_heading(page, name)
        self._around = {each.mem_id for each in _ancestors(self._heading)} if self._heading else set()
        products = page.css(_PRODUCT)
        is_only = len(products) == 1 and products[0].tag != "li"  # the heading may be above it
        self._products = set() if is_only else {each.mem_id for each in products}
        self._is_apart: dict[int, bool] = {}

    def select(self, selector: str) -> Iterator[LexborNode]:
        """Yields the elements of the product, and none if no heading names it."""
        if self._heading is None:
            return
        wanted = {each.mem_id for each in self.page.css(selector)}
        elements = self.page.css(f"{selector}, {_HEADINGS}, {_BUTTONS}")
        start = [each.mem_id for each in elements].index(self._heading.mem_id) + 1
        others: set[int] = set()  # the elements around headings of other products
        follows_button = False
        for element in elements[start : start + MAX_ELEMENTS]:
            path = [each for each in (element, *_ancestors(element)) if each.mem_id not in self._around]
            if any(self._stands_apart(each) or each.mem_id in others for each in path):
                continue
            if element.mem_id in wanted:
                yield element
            elif element.tag in ("button", "input"):
                follows_button = True
            elif _names_others(element) or _is_link(element):
                if section := next((each for each in path if _text(each) != _text(element)), None):
                    others.add(section.mem_id)
                elif follows_button or _names_others(element):  # above the button, a link may be to the producer
                    return

    def _stands_apart(self, element: LexborNode) -> bool:
        if element.mem_id not in self._is_apart:
            names = f"{attribute(element, 'class')} {attribute(element, 'id')}".lower()
            is_apart = element.tag in _APART_TAGS or element.mem_id in self._products or _APART.search(names)
            self._is_apart[element.mem_id] = bool(is_apart)
        return self._is_apart[element.mem_id]


def _ancestors(element: LexborNode) -> Iterator[LexborNode]:
    for _ in range(MAX_LEVELS):
        if element.parent is None or not element.parent.is_element_node:
            return
        element = element.parent
        yield element


def _find_heading(page: LexborHTMLParser, name: str) -> LexborNode | None:
    own_words = words_of(name)
    for heading in (*page.css("h1"), *page.css("h2, h3"))[:MAX_ELEMENTS]:
        words = words_of(_text(heading))
        if words and len(words & own_words) >= ENOUGH_WORDS * min(len(words), len(own_words)):
            return heading
    return None


def _names_others(heading: LexborNode) -> bool:
    return shop_words.OTHER_PRODUCTS.search(fold(_text(heading))) is not None


def _is_link(heading: LexborNode) -> bool:
    """Returns whether it links to another page."""
    link = heading.css_first("a[href]")
    return link is not None and attribute(link, "href")[:1] not in ("", "#")


def _text(element: LexborNode) -> str:
    return clean_text(element.text(separator=" "))
