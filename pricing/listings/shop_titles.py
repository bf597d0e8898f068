"""Finds what shops call the wines of their offers, so that people can check a match."""

from __future__ import annotations

from collections.abc import Collection

from jobs.lib.database import fetch_tuples
from pricing.names.display_names import missing_producer
from pricing.names.shop_names import is_producer
from pricing.shopper import OfferKey

ShopTitles = dict[tuple[str, OfferKey], str]  # by wine ID and offer

# The cheapest listing sets an offer's price.
CHEAPEST_LISTINGS = """
SELECT DISTINCT ON (wine_id, merchant_id, terms) wine_id, merchant_id, terms, title, producer, merchant.name
FROM pricing_listing listing JOIN pricing_merchant merchant ON merchant.id = listing.merchant_id
WHERE wine_id = ANY (%s) ORDER BY wine_id, merchant_id, terms, price, listing.id
"""


def load_titles(wine_ids: Collection[str], *, using: str = "default") -> ShopTitles:
    """Returns the titles of these wines' offers: 1 query, or none. A price that was sent by wine ID has no title."""
    rows = fetch_tuples(CHEAPEST_LISTINGS, [list(wine_ids)], using=using) if wine_ids else []
    return {
        (wine_id, OfferKey(merchant_id, terms)): _quote(title, producer, shop)
        for wine_id, merchant_id, terms, title, producer, shop in rows
    }


def _quote(title: str, producer: str, shop: str) -> str:
    """Returns “Les Clos 2019” by Raveneau, or only the title if it names the producer."""
    quoted = f"“{' '.join(title.split())}”"
    if is_producer(producer, shop=shop) and missing_producer(title, producer):
        return f"{quoted} by {' '.join(producer.split())}"
    return quoted
