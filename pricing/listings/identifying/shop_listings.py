"""Loads what a shop has listed as the known wines, and recognises a product that has only got a new ID.

Such a product keeps its wine, and is no arrival. If its name alone is not enough, as with “Chablis”, its price must
stay within a factor of 2, and be equal while the old ID is on sale.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Callable, Collection
from dataclasses import replace

from jobs.lib.database import fetch_by_index, fetch_tuples
from pricing.listings.identifying.known_wines import KnownWines
from pricing.listings.identifying.same_rows import is_derived
from pricing.listings.state import KNOWN_PRICE
from pricing.models import Merchant
from pricing.names import matching, rewording
from pricing.names.likeness import contradict
from pricing.names.matching import Description, KnownWine, SoughtWine
from pricing.names.shop_names import is_producer

# A merchant's files and its webhooks have different IDs for the same products, so they are not compared.
FIND_SHOP_LISTINGS = f"""
SELECT wine_id, source_id, title, producer, category, currency, {KNOWN_PRICE}::float / coalesce(pack, 1)
FROM pricing_listing WHERE wine_id = ANY (%(ids)s) AND merchant_id || '' = %(merchant)s AND in_file = %(in_file)s
"""  # noqa: S608  (constants)
# Vintages and sizes of one wine may have one barcode. A listing without a wine counts as a product of its own.
FIND_SHARED_BARCODES = """
SELECT l.gtin FROM pricing_listing l LEFT JOIN pricing_wine w ON w.id = l.wine_id
WHERE l.merchant_id = %(merchant)s AND l.gtin = ANY (%(barcodes)s)
GROUP BY l.gtin HAVING count(DISTINCT coalesce(w.family_id::text, l.wine_id, l.source_id)) > 1
"""
# Returns those of some source IDs that the file that is being imported has.
FindInFile = Callable[[Collection[str]], Collection[str]]


def assume_all_listed(source_ids: Collection[str]) -> Collection[str]:
    """Stands in for the last file while none is being imported."""
    return source_ids


class ShopListings:
    """The stored listings of one merchant, apart from those that are being identified."""

    def __init__(self, merchant: Merchant, known: KnownWines, in_file: FindInFile | None) -> None:
        self._merchant, self._known, self._in_file = merchant, known, in_file
        self._loaded: set[str] = set()
        self._without_price: set[str] = set()
        self._missing: dict[KnownWine, list[SoughtWine]] = defaultdict(list)  # in the last file, and not in this one

    def load(self, changed: Collection[str]) -> None:
        """Gives the known wines their `shop_names`, without those of the `changed` source IDs."""
        wine_ids = sorted(self._known.by_id.keys() - self._loaded)
        self._loaded.update(wine_ids)
        if not (wine_ids and self._merchant.pk):
            return
        values = {"ids": wine_ids, "merchant": self._merchant.pk, "in_file": self._in_file is not None}
        rows = [row for row in fetch_by_index(FIND_SHOP_LISTINGS, values) if row[1] not in changed]
        current = set(self._in_file([row[1] for row in rows])) if self._in_file and rows else None
        for wine_id, source_id, title, producer, category, currency, price in rows:
            wine = self._known.by_id[wine_id]
            producer_name = producer if is_producer(producer, shop=self._merchant.name) else ""
            described = replace(wine.descriptions[0], title=title, producer=producer_name, category=category)
            if current is None or source_id in current:
                wine.shop_names[source_id] = described.name
            elif price:
                self._missing[wine].append(SoughtWine(described, source_id, prices={currency: price}))
            if not price:
                self._without_price.add(source_id)

    def find_shared_barcodes(self, barcodes: Collection[str]) -> set[str]:
        """Returns those of the barcodes that the shop has given to different wines."""
        if not barcodes:
            return set()
        values = {"merchant": self._merchant.pk, "barcodes": sorted(barcodes)}
        return {barcode for (barcode,) in fetch_tuples(FIND_SHARED_BARCODES, values)}

    def find_by_title(self, product: SoughtWine, wines: Collection[KnownWine]) -> KnownWine | None:
        """Returns the wine that the shop has sold under this title. Of several, the one with the nearest price."""
        found = (wine for wine in wines if self._had_title(product, wine) and self._has_near_price(product, wine))
        return min(found, key=lambda wine: matching.price_factor(product, wine.prices) or math.inf, default=None)

    def list_replaced(self, product: SoughtWine, wine: KnownWine) -> list[SoughtWine]:
        """Returns the rows that have just left a list without IDs, and had the price of this new row."""
        if not is_derived(product.source_id):
            return []
        return [old for old in self._missing.get(wine, ()) if old.prices.items() <= product.prices.items()]

    def _had_title(self, product: SoughtWine, wine: KnownWine) -> bool:
        new = product.description
        if any(contradict(new.name, name) for name in set(wine.shop_names.values())):
            return False
        aliases = self._known.aliases[wine]
        return any(source.merchant_id == self._merchant.pk and _is_same_title(new, old) for source, old in aliases)

    def _has_near_price(self, product: SoughtWine, wine: KnownWine) -> bool:
        """Returns whether the product's price is near the wine's, or equal to it while the shop sells both.

        Two products that are on sale together at different prices may be two producers' “Chablis”.
        """
        is_on_sale = not self._without_price.issuperset(wine.shop_names)
        factor = matching.price_factor(product, wine.prices)
        return factor == 1 if is_on_sale else (factor or 1) <= matching.MAX_PRICE_FACTOR


def _is_same_title(new: Description, old: Description) -> bool:
    is_contradicted = contradict(new.name, old.name) or matching.have_other_lwins(new, old)
    return not is_contradicted and new.name.style == old.name.style and rewording.has_same_words(new, old)
