"""Tells a page's own product from those that it recommends or lists, by their links and the page's headings."""

from __future__ import annotations

import re
from functools import cached_property

from selectolax.lexbor import LexborHTMLParser

from pricing import labels
from pricing.following.product_pages.addresses import is_same_page
from pricing.following.product_pages.document import absolute_url, attribute, clean_text, words_of
from pricing.following.product_pages.markup.formats import IS_LISTED, Node, nodes_of, text_of
from pricing.following.product_pages.product import UnreadablePageError

MAX_HEADINGS = 5
ENOUGH_WORDS = 0.75  # of a name or a heading must be in the other
_YEAR = re.compile(r"(?:19|20)[0-9]{2}")
_TITLE_PARTS = re.compile(r"\s[|–—•:-]\s")


def name_of(node: Node) -> str:
    return clean_text(text_of(node.get("name")))


class PageSubject:
    """What a page says that it is about."""

    def __init__(self, page: LexborHTMLParser, tags: dict[str, str], url: str) -> None:
        self._page, self.url = page, url
        canonical = page.css_first('link[rel="canonical" i]')
        self.canonical_url = absolute_url(url, attribute(canonical, "href")) if canonical else ""
        self._addresses = [url, self.canonical_url] if self.canonical_url else [url]
        elements = [*page.css("h1")[:MAX_HEADINGS], *page.css("head title")[:1]]
        texts = [clean_text(each.text(separator=" ")) for each in elements] + [clean_text(tags.get("og:title", ""))]
        self.heading = next(filter(None, texts), "")
        texts += [_TITLE_PARTS.split(text)[0] for text in texts]  # without the shop's name
        self._headings = set(filter(None, map(words_of, texts)))

    def choose(self, products: list[Node]) -> list[Node]:
        """Returns the nodes that describe the page's product or its variants. Raises UnreadablePageError."""
        ranked = [(rank, node) for node in products if (rank := self._rank(node))]
        if not ranked:
            return []
        (_, best_likeness), best = max(ranked, key=lambda each: each[0])
        name = words_of(name_of(best))
        others = [(rank, node) for rank, node in ranked if words_of(name_of(node)) != name]
        is_linked = self._is_linked(best)
        # Variants may be products of their own, with the size in their names.
        variants = [node for _, node in others if is_linked and self._is_linked(node) and self._is_variant(node, best)]
        if any(
            rank == (is_linked, best_likeness) and all(node is not each for each in variants) for rank, node in others
        ):
            raise UnreadablePageError(labels.SEVERAL_PRODUCTS)
        same = [node for _, node in ranked if words_of(name_of(node)) == name]
        return [node for node in same if not is_linked or self._is_linked(node) or not self._links(node)] + variants

    def _rank(self, node: Node) -> tuple[bool, float] | None:
        """Returns whether a product links to this page, and how like a heading its name is. None if it is another."""
        name = words_of(name_of(node))
        likeness = max((len(name & each) / len(name | each) for each in self._headings), default=0)
        fits = not self._headings or not name or any(_fits(name, each) for each in self._headings)
        if self._is_linked(node):
            # Some themes give recommended products the address of the page that they are on.
            is_own = likeness == 1 or (name not in self._linked_names and (fits or not node.get(IS_LISTED)))
            return (True, likeness) if is_own else None
        if self._links(node) or node.get(IS_LISTED) or name in self._linked_names:
            return (False, likeness) if likeness == 1 else None
        return (False, likeness) if fits else None

    def _links(self, node: Node) -> list[str]:
        variants = [node, *nodes_of(node.get("hasvariant"))]
        offers = [offer for each in variants for offer in nodes_of(each.get("offers"))]
        links = [text_of(each.get("url")) for each in variants + offers]
        if (identifier := text_of(node.get("@id"))).startswith(("http", "/")) and "/#" not in identifier:
            links.append(identifier)
        return [url for link in links if not link.startswith("#") and (url := absolute_url(self.url, link))]

    def _is_linked(self, node: Node) -> bool:
        return any(map(self.is_here, self._links(node)))

    def is_here(self, link: str) -> bool:
        return any(is_same_page(link, address) for address in self._addresses)

    def _is_variant(self, node: Node, other: Node) -> bool:
        return set(self._links(node)) != set(self._links(other))

    @cached_property
    def _linked_names(self) -> set[frozenset[str]]:
        """Returns the words of each link to another page."""
        links = ((absolute_url(self.url, attribute(each, "href")), each) for each in self._page.css("a[href]"))
        names = {words_of(clean_text(each.text(separator=" "))) for url, each in links if url and not self.is_here(url)}
        return names - {frozenset()}


def _fits(name: frozenset[str], heading: frozenset[str]) -> bool:
    years = [set(filter(_YEAR.fullmatch, each)) for each in (name, heading)]
    if all(years) and years[0].isdisjoint(years[1]):
        return False
    name, heading = name - years[0] or name, heading - years[1] or heading
    return len(name & heading) >= ENOUGH_WORDS * min(len(name), len(heading))
