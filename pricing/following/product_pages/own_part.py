"""Tells the elements that describe a page's own product from menus, carts, reviews and other products."""

from __future__ import annotations

import re
from collections.abc import Iterator

from selectolax.lexbor import LexborHTMLParser, LexborNode

from pricing.following.product_pages import shop_words
from pricing.following.product_pages.document import attribute, clean_text, words_of
from pricing.following.product_pages.lines import OTHER_PRODUCTS
from pricing.following.product_pages.product_area import ENOUGH_WORDS
from pricing.text import fold

MAX_ELEMENTS = 1_000
MAX_LEVELS = 60
_HEADINGS = "h1, h2, h3, h4"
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
        self._products = {each.mem_id for each in page.css(_PRODUCT)}
        self._is_apart: dict[int, bool] = {}

    def select(self, selector: str) -> Iterator[LexborNode]:
        """Yields the elements of the product, and none if no heading names it."""
        if self._heading is None:
            return
        wanted = {each.mem_id for each in self.page.css(selector)}
        has_begun, others, count = False, None, 0  # `others` is the element around a heading of other products
        for element in self.page.css(f"{selector}, {_HEADINGS}"):
            has_begun = has_begun or element.mem_id == self._heading.mem_id
            if not has_begun or element.mem_id == self._heading.mem_id:
                continue
            if (count := count + 1) > MAX_ELEMENTS:
                return
            path = [each for each in (element, *_ancestors(element)) if each.mem_id not in self._around]
            if any(map(self._stands_apart, path)) or (others and any(each.mem_id == others for each in path)):
                continue
            if element.mem_id in wanted:
                yield element
            elif _names_other_products(element):
                section = next((each for each in path[1:] if _has_more_than(each, element)), None)
                if section is None:
                    return
                others = section.mem_id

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
        words = words_of(clean_text(heading.text(separator=" ")))
        if words and len(words & own_words) >= ENOUGH_WORDS * min(len(words), len(own_words)):
            return heading
    return None


def _names_other_products(heading: LexborNode) -> bool:
    """A heading does if it says so, or links to another page."""
    link = heading.css_first("a[href]")
    is_link = link is not None and attribute(link, "href")[:1] not in ("", "#")
    return is_link or shop_words.OTHER_PRODUCTS.search(fold(clean_text(heading.text()))) is not None


def _has_more_than(element: LexborNode, heading: LexborNode) -> bool:
    return element.css_first("table, dl, ul, form") is not None and element.mem_id != heading.mem_id
