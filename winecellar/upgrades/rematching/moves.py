"""Moves the listings that today's matcher would not give to their wine, and merges wines that it would not make."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace
from datetime import datetime

from django.db.models import Q

from pricing.corrections import rules, services
from pricing.listings.identifying import identify, wine_store
from pricing.listings.identifying.known_wines import KnownWines
from pricing.listings.identifying.same_rows import AliasSource
from pricing.listings.state import describe_stored
from pricing.models import Correction, LikelyDuplicate, Listing, Wine
from pricing.names.matching import Description, KnownWine, SoughtWine, find_wine
from pricing.text import fold
from winecellar.upgrades.rematching.stored_wines import StoredWine, load_stored_wines


def find_mismatched(wine_ids: Collection[str]) -> list[str]:
    """Returns those of the wines that `correct` may change. Takes no locks."""
    stored_wines = [stored for stored in load_stored_wines(wine_ids) if stored.automatic]
    known = KnownWines()
    own_names = [describe_stored(stored.listings[0]) for stored in stored_wines]
    known.load_near(own_names, wine_ids=wine_ids)
    mismatched = []
    for stored, described in zip(stored_wines, own_names, strict=True):
        others = (wine for wine in known.near(described) if wine.id != stored.wine.pk)
        if find_strangers(stored, known) or find_wine(SoughtWine(described), others).wine:
            mismatched.append(stored.wine.pk)
    return mismatched


def correct(wine_id: str, now: datetime) -> None:
    """Corrects a wine in the caller's transaction. Raises CorrectionError if it is busy."""
    for stored in load_stored_wines([wine_id]):
        known = KnownWines()
        known.load([wine_id])
        for listing in find_strangers(stored, known):
            move_away(listing, now)
    for stored in load_stored_wines([wine_id]):
        if original := _find_original(stored, now):
            services.merge(wine_id=wine_id, into_id=original.pk, now=now, is_automatic=True)


def move_away(listing: Listing, now: datetime) -> None:
    """Moves a listing to the wine that the matcher finds for it, or to a new one."""
    assert listing.wine_id is not None  # it was loaded by its wine
    other = identify.find_other_wine(listing, now=now)
    to_id = other.id if other else None
    services.move_listings(listing_ids=[listing.pk], wine_id=listing.wine_id, to_id=to_id, now=now, is_automatic=True)


def note_near_names(wine_ids: Collection[str]) -> None:
    """Stores the pairs of these wines and those that they may be. The caller has locked the wines."""
    known = KnownWines()
    known.load(wine_ids)
    wines = list(known.by_id.values())
    known.load_near([wine.descriptions[0] for wine in wines])
    noted = LikelyDuplicate.objects.filter(Q(wine__in=wine_ids) | Q(other__in=wine_ids)).values_list("wine", "other")
    pairs = {frozenset(pair) for pair in noted}
    near_names = []
    for wine in wines:
        product = SoughtWine(wine.descriptions[0], prices={code: min(prices) for code, prices in wine.prices.items()})
        others = (other for other in known.near(product.description) if other.id < wine.id)
        new = (other for other in others if frozenset((wine.id, other.id)) not in pairs)
        near_names += wine_store.list_near_names(wine, find_wine(product, new))
    wine_store.save_near_names(near_names)


def find_strangers(stored: StoredWine, known: KnownWines) -> list[Listing]:
    """Gives the wine its listings once more, and returns those that do not fit.

    Only names count: prices have changed since, and a sale makes no other wine.
    """
    full = known.by_id[stored.wine.pk]
    merged_names = known.list_aliases(full, AliasSource("", ""))
    wine = replace(full, descriptions=[full.descriptions[0], *merged_names], prices={})
    titles = {listing: _list_titles(listing, full, known) for listing in stored.listings}
    fitting = [listing for listing in stored.listings if _must_stay(listing, stored, titles[listing][0])]
    for listing in fitting:
        wine.descriptions += titles[listing]
    waiting = [listing for listing in stored.listings if listing not in fitting]
    for listing in [*waiting, *waiting]:  # twice, since one may fit only by the title of a later one
        of_shop = (other for other in fitting if _are_in_one_list(listing, other))
        wine.shop_names = {other.source_id: titles[other][0].name for other in of_shop}
        products = (SoughtWine(title, listing.source_id) for title in titles[listing])
        if listing not in fitting and any(find_wine(product, [wine]).wine for product in products):
            fitting.append(listing)
            wine.descriptions += titles[listing]
    return [listing for listing in waiting if listing not in fitting]


def _list_titles(listing: Listing, wine: KnownWine, known: KnownWines) -> list[Description]:
    """Returns a listing's description, and its earlier ones: a reworded listing keeps its wine."""
    own = wine.descriptions[0]
    current = replace(describe_stored(listing), vintage=own.vintage, size_ml=own.size_ml)
    earlier = known.list_aliases(wine, AliasSource(listing.merchant_id, listing.source_id))
    return [current, *(alias for alias in earlier if alias.title != current.title)]


def _must_stay(listing: Listing, stored: StoredWine, described: Description) -> bool:
    """Returns whether a listing keeps its wine: the wine was made of it, or it was not matched automatically.

    A name such as “Rioja Reserva” matches nothing, not even the wine that was made of it.
    """
    is_first = listing == stored.listings[0] and fold(described.facts.name) == fold(stored.wine.name)
    return is_first or listing == stored.founder or listing not in stored.automatic


def _are_in_one_list(listing: Listing, other: Listing) -> bool:
    """Returns whether two listings are on sale together in the same list of one shop.

    A shop's file and its webhooks list the same products, and a listing without a price may have been replaced.
    """
    are_sold = listing.price is not None and other.price is not None
    return are_sold and (listing.merchant_id, listing.in_file) == (other.merchant_id, other.in_file)


def _find_original(stored: StoredWine, now: datetime) -> Wine | None:
    """Returns the older wine that all listings would get today, unless a person has had a say about this one."""
    wine = stored.wine
    if not stored.is_left_to_matcher:
        return None
    others = [identify.find_other_wine(listing, now=now) for listing in stored.listings]
    other_ids = {other.id if other else None for other in others}
    original = Wine.objects.filter(pk=other_ids.pop()).first() if len(other_ids) == 1 else None
    if original is None or (original.created_at, original.pk) > (wine.created_at, wine.pk):
        return None
    return None if rules.find_obstacle(wine, original) or _were_kept_apart(wine, original) else original


def _were_kept_apart(one: Wine, other: Wine) -> bool:
    both = [one, other]
    dismissed = LikelyDuplicate.objects.filter(wine__in=both, other__in=both, dismissed_at__isnull=False)
    return dismissed.exists() or Correction.objects.filter(source__in=both, target__in=both).exists()
