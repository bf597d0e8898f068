"""Corrects the listings whose titles turn out to have the shop's name, and the wines that were named after them."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace
from datetime import datetime

from django.db import transaction

from pricing.corrections import rules, services
from pricing.listings import state
from pricing.listings.identifying import identify, wine_store
from pricing.listings.identifying.wines import describe
from pricing.models import IN_CATALOGUE, Listing, Wine, WineAlias
from pricing.names.listed import MatchedBy, read_listing
from pricing.names.matching import describe_listing
from pricing.names.vocabulary import spell_words


def remove_shop_name(shop_name: str, *, merchant_id: str, source_ids: Collection[str], now: datetime) -> None:
    """Renames each listing and its wine, and merges that into the wine that it is. Raises CorrectionError if busy.

    `shop_name` is the text in the titles, with its separator. A listing without a wine needs only its next price.
    """
    named = Listing.objects.filter(merchant=merchant_id, source_id__in=source_ids, title__contains=shop_name)
    wines = Wine.objects.filter(IN_CATALOGUE, pk__in=named.values("wine"))
    for wine_id in wines.order_by("pk").values_list("pk", flat=True):
        with transaction.atomic():
            wine = services.lock([wine_id])[wine_id]
            listings = named.filter(wine=wine).select_related("merchant").order_by("pk")
            if renamed := [listing for listing in listings if not _has_given_size(shop_name, listing.title)]:
                _rename_listings(renamed, shop_name, now)
                _correct_wine(wine, renamed[0], shop_name, now)


def _has_given_size(shop_name: str, title: str) -> bool:
    """Returns whether the shop's name in a title was read as its size or vintage.

    The listings of “Magnum Wines” are wines of another size. Their next prices move them there.
    """
    old, new = (
        describe_listing(read_listing(each), shop="", default_size_ml=None)
        for each in (title, title.replace(shop_name, ""))
    )
    return (old.size_ml, old.vintage) != (new.size_ml, new.vintage)


def _rename_listings(listings: list[Listing], shop_name: str, now: datetime) -> None:
    for listing in listings:
        title = listing.title.replace(shop_name, "")
        state.set_details(listing, replace(state.listing_details(listing), title=title, name=read_listing(title).name))
        aliases = WineAlias.objects.filter(wine=listing.wine, merchant_id=listing.merchant_id)
        aliases.filter(source_id=listing.source_id, title__contains=shop_name).delete()
    state.save(listings)
    wine_store.remember(identify.find_new_aliases(listings, now=now), now=now)


def _correct_wine(wine: Wine, listing: Listing, shop_name: str, now: datetime) -> None:
    """Leaves a wine alone that has its name from elsewhere, and the match of an operator."""
    shop_words = set(spell_words(read_listing(shop_name).name))
    if not shop_words or not shop_words <= set(spell_words(read_listing(wine.name).name)):
        return
    facts = state.describe_stored(listing).facts
    wine.name, wine.producer, wine.family_id = facts.name, facts.producer, None
    wine.save(update_fields=["name", "producer", "family_id"])
    found = None if listing.matched_by == MatchedBy.PERSON else identify.find_other_wine(listing, now=now)
    if found and not rules.find_obstacle(wine, found):
        services.merge(wine_id=wine.pk, into_id=found.id, now=now, is_automatic=True)
    else:
        describe(wines=[wine], now=now)
