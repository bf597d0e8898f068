"""Finds the links of a page, and tells by their looks which lead to products and to further pages of its list."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from selectolax.lexbor import LexborHTMLParser, LexborNode, SelectolaxError

from pricing import labels
from pricing.following.product_pages.addresses import with_parameters
from pricing.following.product_pages.document import absolute_url, attribute, parse
from pricing.following.product_pages.product import PageTooComplexError
from pricing.following.product_pages.reader import CPU_SECONDS, MEMORY_BYTES
from pricing.money.amount_text import NUMBER, currencies_around
from security.capped_process import CapExceededError, run_capped

MAX_LINKS = 10_000
CARD_LEVELS = 4  # between a product's link and the element that also has its price
MAX_CARD_LINKS = 8
MAX_CARD_LENGTH = 600
_PAGE_NUMBER = re.compile(r"[1-9][0-9]{0,2}")
_PAGER = re.compile(r"pagina|pager|paging|(?<![a-z])next(?![a-z])|load-?more", re.IGNORECASE)
_WORD = re.compile(r"[^\W\d_]{4}")
_YEAR = re.compile(r"\b(?:19|20)[0-9]{2}\b")


class PageLink(NamedTuple):
    url: str
    may_be_product: bool = False
    is_paging: bool = False
    is_nofollow: bool = False


def read_links(body: bytes, *, content_type: str, url: str) -> list[PageLink]:
    """Parses the page with the limits of `read_product`. Raises PageTooComplexError."""
    try:
        return run_capped(
            extract_links, body, content_type, url, cpu_seconds=CPU_SECONDS, memory_bytes=MEMORY_BYTES, preload=__name__
        )
    except (CapExceededError, SelectolaxError) as error:
        raise PageTooComplexError(labels.PAGE_TOO_COMPLEX) from error


def extract_links(body: bytes, content_type: str, url: str) -> list[PageLink]:
    """Does the work of `read_links`, without its limits."""
    page = parse(body, content_type)
    page.strip_tags(["script", "style"])
    base = page.css_first("base[href]")
    base_url = absolute_url(url, attribute(base, "href")) if base else ""
    elements = page.css('a[href], area[href], link[rel~="next" i]')[:MAX_LINKS]
    page_numbers, cards = _find_page_numbers(elements), _Cards()
    links = list(_read_page_buttons(page, url))
    for element in elements:
        href, relations = attribute(element, "href"), attribute(element, "rel").lower().split()
        target = absolute_url(base_url or url, href)
        if not target or href.startswith("#"):
            continue
        is_paging = "next" in relations or _text(element) in page_numbers or _is_in_pager(element)
        may_be_product = not is_paging and (_names_vintage(element) or cards.has_price_beside(element))
        links.append(PageLink(target, may_be_product, is_paging, "nofollow" in relations))
    return links


def _find_page_numbers(links: list[LexborNode]) -> set[str]:
    """Returns the numbers that are near another or near 1, unlike the sizes of a page in “12 | 24 | 48”."""
    numbers = {1} | {int(text) for text in map(_text, links) if _PAGE_NUMBER.fullmatch(text)}
    return {str(number) for number in numbers if numbers & {number - 2, number - 1, number + 1}}


def _is_in_pager(link: LexborNode) -> bool:
    if _text(link).isdigit():
        return False
    return any(element and _PAGER.search(attribute(element, "class")) for element in (link, link.parent))


def _read_page_buttons(page: LexborHTMLParser, url: str) -> Iterator[PageLink]:
    """Yields a link for each radio button that leads to a page of the list.

    Shopware's pages are radio buttons, which a script turns into a parameter.
    """
    for button in page.css('.pagination input[type="radio"][name]')[:MAX_LINKS]:
        name, number = attribute(button, "name"), attribute(button, "value")
        if _PAGE_NUMBER.fullmatch(number):
            yield PageLink(with_parameters(url, {name: number}), is_paging=True)


def _names_vintage(link: LexborNode) -> bool:
    """Returns whether a link's text is a name with a vintage. “2019” and “Vintage 2019” are filters."""
    text = _text(link)
    return _YEAR.search(text) is not None and len(text.partition("(")[0].split()) > 2


class _Cards:
    """Finds the small elements that show a price. Remembers them, since thousands of links may share one."""

    def __init__(self) -> None:
        self._is_card: dict[int, bool] = {}

    def has_price_beside(self, link: LexborNode) -> bool:
        if _text(link) and not _WORD.search(_text(link)):  # a filter such as “€10 – €20”
            return False
        element = link
        for _ in range(CARD_LEVELS):
            if element.mem_id not in self._is_card:
                self._is_card[element.mem_id] = _is_card(element)
            if self._is_card[element.mem_id]:
                return True
            if element.parent is None or element.parent.tag in ("head", "body", "main", "header", "nav"):
                break
            element = element.parent
        return False


def _is_card(element: LexborNode) -> bool:
    text = _text(element)
    if len(text) > MAX_CARD_LENGTH or not any(map(currencies_around, NUMBER.finditer(text))):
        return False
    return len(element.css("a[href]")) <= MAX_CARD_LINKS


def _text(element: LexborNode) -> str:
    return " ".join(element.text(separator=" ").split())
