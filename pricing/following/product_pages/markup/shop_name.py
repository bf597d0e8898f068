"""Takes the shop's name out of a product's name: some shop systems mark up the title of the page. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from pricing.following.product_pages.document import clean_text
from pricing.following.product_pages.markup.formats import Node, nodes_of, text_of
from pricing.following.product_pages.markup.own_product import name_of
from pricing.names.shop_names import find_shop_ending, is_producer


def take_shop_name(products: list[Node], *, heading: str, shops: Collection[str]) -> tuple[str, str]:
    """Returns the product's name, and what was removed from it. Removes that from the names in the nodes too."""
    name = next(filter(None, map(name_of, products)), heading)
    brands = (clean_text(text_of(product.get("brand"), "name")) for product in products)
    producer = next((brand for brand in brands if all(is_producer(brand, shop=shop) for shop in shops)), "")
    removed = find_shop_ending(name, shops=shops, producer=producer) or _find_beginning(name, heading, shops, producer)
    if removed:
        for node in _list_named_nodes(products):
            node["name"] = name_of(node).replace(removed, "")
    return name.replace(removed, ""), removed


def _find_beginning(name: str, heading: str, shops: Collection[str], producer: str) -> str:
    """Returns the shop's name and its separator if the product's name begins with them, or an empty string.

    A shop's own label begins with its name too, so the rest has to be the heading.
    """
    beginning = name.removesuffix(heading)
    is_shop = beginning != name and find_shop_ending(f"{heading} | {beginning}", shops=shops, producer=producer)
    return beginning if is_shop and not beginning.strip()[-1].isalnum() else ""


def _list_named_nodes(products: list[Node]) -> Iterator[Node]:
    models = [*products, *(model for product in products for model in nodes_of(product.get("hasvariant")))]
    offers = [offer for model in models for offer in nodes_of(model.get("offers"))]
    offers += [inner for offer in offers for inner in nodes_of(offer.get("offers"))]
    items = [item for offer in offers for item in nodes_of(offer.get("itemoffered"))]
    return filter(name_of, [*models, *offers, *items])
