"""Finds the families of wines that were stored without one. A shop's new wine gets its family in identify.py."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection

from django.db.models import Exists, OuterRef, Q

from jobs.lib.database import execute
from pricing.listings.identifying.known_wines import KnownWines
from pricing.models import IN_CATALOGUE, Listing, Wine
from pricing.names import keys
from pricing.names.families import Family, NewFamilies, find_family
from pricing.names.matching import KnownWine, SoughtWine
from pricing.names.wine_names import WineName

SAVE_FAMILIES = """
UPDATE pricing_wine SET family_id = given.family_id, matched_version = %s
FROM unnest(%s::text[], %s::uuid[]) AS given (id, family_id) WHERE pricing_wine.id = given.id
"""


def place_in_families(wine_ids: Collection[str]) -> list[str]:
    """Gives a family to those of the wines that have none. Returns the IDs of those that are not alone in it.

    The caller has locked the wines and stored their keys.
    """
    # Until an upgrade has matched its listings again, a wine may have another wine's price.
    is_checked = Q(matched_version=keys.VERSION) | ~Exists(Listing.objects.filter(wine=OuterRef("pk")))
    unplaced = Wine.objects.filter(IN_CATALOGUE, is_checked, pk__any_of=wine_ids, family_id=None)
    # A key leads to the wines with the lowest IDs, so these must have their families first.
    unplaced_ids = list(unplaced.order_by("pk").values_list("pk", flat=True))
    if not unplaced_ids:
        return []
    known = KnownWines()
    known.load(unplaced_ids)
    wines = [known.by_id[wine_id] for wine_id in unplaced_ids]
    known.load_near([described for wine in wines for described in wine.descriptions[:2]])
    names_in_shops = _list_names_in_shops(known)
    new_families = NewFamilies(known.near)
    for wine in wines:
        new_families.place(wine, *_find_family(wine, known, names_in_shops))
    new_families.join_others()
    execute(SAVE_FAMILIES, [keys.VERSION, unplaced_ids, [wine.family_id for wine in wines]])
    sizes = Counter(wine.family_id for wine in known.by_id.values())
    return [wine.id for wine in wines if sizes[wine.family_id] > 1]


ShopNames = dict[KnownWine, dict[str, dict[str, WineName]]]  # by wine, merchant and source ID


def _list_names_in_shops(known: KnownWines) -> ShopNames:
    """Returns the names of each wine, by shop and listing. A wine's first shop comes first."""
    names: ShopNames = defaultdict(lambda: defaultdict(dict))
    for wine, aliases in known.aliases.items():
        for source, description in aliases:  # the newest of a listing counts
            if source.merchant_id:
                names[wine][source.merchant_id][source.source_id] = description.name
    return names


def _find_family(wine: KnownWine, known: KnownWines, names_in_shops: ShopNames) -> tuple[SoughtWine, Family | None]:
    """Decides as the import of the wine's first shop would: by that shop's title, or else by the wine's own name."""
    first_shop = next(iter(names_in_shops[wine]), "")
    prices = {currency: min(amounts) for currency, amounts in wine.prices.items()}
    products = [SoughtWine(described, prices=prices) for described in reversed(wine.descriptions[:2])]
    for product in products:
        candidates = list(known.near(product.description))
        for candidate in candidates:
            candidate.shop_names = names_in_shops[candidate].get(first_shop, {})
        if family := find_family(product, candidates):
            return product, family
    return products[0], None
