"""Collects what a page's markup says about its own product, its shop and other products, in all formats."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import chain
from urllib.parse import urlsplit

from selectolax.lexbor import LexborHTMLParser

from pricing.following.product_pages.document import absolute_url, clean_text, words_of
from pricing.following.product_pages.markup import formats
from pricing.following.product_pages.markup.formats import Node, list_of, nodes_of, term_of, text_of
from pricing.following.product_pages.markup.own_product import PageSubject, name_of
from pricing.names.shop_names import is_producer

_SHOPS = frozenset({"organization", "website", "store", "onlinestore", "liquorstore", "localbusiness"})


class PageMarkup:
    """A page's JSON-LD, microdata, RDFa and Open Graph, in that order. The page's product has the `own_nodes`."""

    def __init__(self, page: LexborHTMLParser, url: str) -> None:
        """Raises UnreadablePageError if the page's product could be any of several."""
        tags = formats.read_meta_tags(page)
        json_ld = formats.read_json_ld(page)
        self._products_by_format = [
            formats.find_products(json_ld),
            formats.find_products(formats.read_microdata(page)),
            formats.find_products(formats.read_rdfa(page)),
        ]

        self.subject = PageSubject(page, tags, url)
        self.own_nodes_by_format: list[list[Node]] = []
        for products in (*self._products_by_format, formats.read_open_graph(tags)):
            if nodes := self.subject.choose(products):
                self.own_nodes_by_format.append(nodes)
        self.own_nodes = list(chain.from_iterable(self.own_nodes_by_format))

        self.shop_names = self._find_shop_names(json_ld, tags, url)
        self.image_url = absolute_url(url, tags.get("og:image", ""))

    @property
    def has_any_product(self) -> bool:
        return bool(self.own_nodes) or any(self._products_by_format)

    @property
    def has_several_products(self) -> bool:
        return any(len(products) > 1 for products in self._products_by_format)

    def list_other_products(self) -> list[str]:
        """Returns the names of the products that the page only recommends or lists."""
        own_ids = {id(node) for node in self.own_nodes}
        products = chain.from_iterable(self._products_by_format)
        return [name_of(node) for node in products if id(node) not in own_ids]

    def find_producer(self, product_name: str, *, in_facts: str) -> str:
        """Returns the brand, or else the producer that the facts state, unless it is the shop."""
        brands = []
        for node in self.own_nodes:
            brands += [clean_text(text_of(node.get(key), "name")) for key in ("brand", "manufacturer")]

        for brand in (*brands, in_facts):
            words = words_of(brand)
            if not words:
                continue
            if words <= words_of(product_name):  # a brand in the product's name is that of its maker
                return brand
            if all(is_producer(brand, shop=shop) for shop in self.shop_names):
                return brand
        return ""

    def join_categories(self, *, in_facts: str) -> str:
        """Returns the markup's categories and the one that the facts state, each once."""
        categories = []
        for node in self.own_nodes:
            categories += [text_of(each, "name") for each in list_of(node.get("category"))]
        distinct = dict.fromkeys(filter(None, [*categories, in_facts]))
        return clean_text(", ".join(distinct))

    def find_destinations(self) -> frozenset[str]:
        """Returns the countries to which the product's offers are delivered."""
        countries = []
        for offer in self._list_own_offers():
            for rate in nodes_of(offer.get("shippingdetails")):
                if term_of(rate.get("doesnotship")) == "true":
                    continue
                for region in nodes_of(rate.get("shippingdestination")):
                    countries += list_of(region.get("addresscountry"))
        return frozenset(clean_text(text_of(each, "name")).upper() for each in countries)

    def _find_shop_names(self, json_ld: list[Node], tags: dict[str, str], url: str) -> set[str]:
        organisations = []
        for document in json_ld:
            nodes = [document, *nodes_of(document.get("@graph"))]
            organisations += [name_of(node) for node in nodes if term_of(node.get("@type")) in _SHOPS]
        sellers = [text_of(offer.get("seller"), "name") for offer in self._list_own_offers()]
        site_name = clean_text(tags.get("og:site_name", ""))
        host_parts = (urlsplit(url).hostname or "").split(".")
        return {*organisations, *sellers, site_name, *host_parts[:-1]}

    def _list_own_offers(self) -> Iterator[Node]:
        for node in self.own_nodes:
            yield from nodes_of(node.get("offers"))
