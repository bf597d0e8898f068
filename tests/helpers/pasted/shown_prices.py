"""Reads pages that have a price both in their markup and in their text."""

from pricing.following.product_pages.product import UnreadablePageError
from pricing.following.product_pages.reader import extract_product
from pricing.following.product_pages.variants.listing_details import is_price_clear, read_details
from tests.helpers.pasted.markup import offer, page, product


def read(body, *offers):
    html = page(product(*offers or [euros()]), body=body)
    return extract_product(html.encode(), "text/html; charset=utf-8", "https://shop.example/figeac")


def euros(price="40", **more):
    return offer(price, priceCurrency="EUR", **more)


def published(body, *offers):
    """Describes each offer that others could see: its price, and what else sets it apart."""
    try:
        page_product = read(body, *offers)
    except UnreadablePageError:
        return []
    described = []
    for variant in page_product.variants:
        if variant.in_stock and variant.price and is_price_clear(variant):
            details = read_details(page_product, variant)
            size = details.packing.size_ml if details.packing else 750
            facts = [f"{variant.price.normalize():f}", details.terms.key]
            facts += ["net" * (details.tax == "excluded"), f"{size} ml" * (size != 750)]
            described.append(" ".join(filter(None, facts)))
    return described
