"""Asks the matcher again about what came while a wrong correction stood, when that is undone.

Meanwhile the target had the source's names, and so attracted its new listings and vintages. What the matcher does not
give to the source now stays where it is, and so does what a person has placed. The caller has locked both families.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime
from uuid import UUID

from django.db import transaction
from django.db.models import Exists, OuterRef, Q

from pricing import callbacks
from pricing.listings.identifying import identify
from pricing.listings.identifying.wines import describe, publish_regrouped
from pricing.listings.recording import BY_MATCHER
from pricing.models import IN_CATALOGUE, AnyOffer, Arrival, Correction, LikelyDuplicate, Listing, Wine, WineAlias
from pricing.names.families import find_family


def find_listings(correction: Correction, *, now: datetime) -> list[int]:
    """Returns the IDs of the target's new listings that are the source. Changes nothing."""
    moved = correction.moved
    if "own_listings" not in moved:  # older corrections have not recorded which listings are new
        return []
    matched = Listing.objects.filter(wine=correction.target_id, matched_by__in=BY_MATCHER)
    new = list(matched.exclude(pk__in=[*moved["own_listings"], *moved["listings"]]).select_related("merchant"))
    if not new:
        return []
    with transaction.atomic():  # shows the matcher the names as they were, and is rolled back
        aliases = WineAlias.objects.filter(wine=correction.target_id)
        aliases.filter(pk__in=moved["aliases"]).update(wine=correction.source_id)
        for listing in new:
            aliases.filter(merchant_id=listing.merchant_id, source_id=listing.source_id).delete()
        found = [listing.pk for listing in new if _identify(listing, now) == correction.source_id]
        transaction.set_rollback(True)
    return found


def _identify(listing: Listing, now: datetime) -> str | None:
    [found] = identify.Identifier(listing.merchant, now=now).identify([identify.item_of(listing)])
    return found.wine.id if found.wine else None


def find_duplicates(correction: Correction, *, now: datetime) -> list[Wine]:
    """Returns the wines that the matcher added since it could not choose between the two, and that are the source."""
    pairs = LikelyDuplicate.objects.filter(dismissed_at=None)
    wines = Wine.objects.filter(IN_CATALOGUE, created_at__gt=correction.created_at)
    for wine_id in (correction.source_id, correction.target_id):
        wines = wines.filter(pk__in=pairs.filter(other=wine_id).values("wine"))
    return [wine for wine in wines.order_by("pk") if _is_duplicate(wine, correction.source_id, now)]


def _is_duplicate(wine: Wine, of_id: str, now: datetime) -> bool:
    listings = list(wine.listings.select_related("merchant"))
    if not listings or any(listing.matched_by not in BY_MATCHER for listing in listings):
        return False
    others = (identify.find_other_wine(listing, now=now) for listing in listings)
    return all(other is not None and other.id == of_id for other in others)


def return_vintages(correction: Correction, *, now: datetime) -> None:
    """Moves the new wines in the target's family to that of the source, if their first listing belongs there."""
    source, target = (Wine.objects.get(pk=pk) for pk in (correction.source_id, correction.target_id))
    if source.family_id is None or target.family_id in (None, source.family_id):
        return
    members = list(Wine.objects.filter(IN_CATALOGUE, family_id=target.family_id).order_by("pk"))
    new = [wine for wine in members if wine.created_at > correction.created_at and wine != target]
    older_names = {wine.name for wine in members if wine not in new}
    new_ids = {wine.pk for wine in new}
    moved = []
    for wine in new:
        if not _was_placed_by_person(wine, correction) and _join(wine, source.family_id, new_ids, older_names, now):
            moved.append(wine)
    if moved:
        describe(wines=moved, now=now)
        for wine in moved:
            callbacks.match_bottles_again(wine_id=wine.pk, except_ids=())
        publish_regrouped([source.pk, *(wine.pk for wine in members)], now=now)


def _was_placed_by_person(wine: Wine, undone: Correction) -> bool:
    later = Correction.objects.filter(pk__gt=undone.pk, is_automatic=False, undone_at=None)
    return later.filter(Q(target=wine) | Q(moved__members__has_key=wine.pk)).exists()


def _join(wine: Wine, family_id: UUID, new_ids: Collection[str], wrong_names: Collection[str], now: datetime) -> bool:
    """Gives a wine the family, if the matcher finds it. A name that the wine has from the wrong one is replaced."""
    listing = wine.listings.select_related("merchant").order_by("pk").first()
    if listing is None:
        return False
    identifier = identify.Identifier(listing.merchant, now=now)
    product = identifier.make_product(identify.item_of(listing))
    identifier.known.load_near([product.description])
    older = (known for known in identifier.known.near(product.description) if known.id not in new_ids)
    family = find_family(product, older)
    if family is None or family.id != family_id:
        return False
    wine.family_id = family_id
    if wine.name in wrong_names:
        facts = identify.name_new_wine(product.description, family)
        wine.name, wine.producer = facts.name, facts.producer
        wine.colour, wine.country, wine.region = facts.colour, facts.country, facts.region
    wine.save(update_fields=["family_id", "name", "producer", "colour", "country", "region"])
    return True


def return_arrivals(correction: Correction, *, from_id: str) -> None:
    """Lets the offers that have arrived meanwhile, and have just gone to the source, be new there."""
    same_shop = {"merchant": OuterRef("merchant"), "terms": OuterRef("terms")}
    Arrival.objects.filter(
        ~Exists(AnyOffer.objects.filter(wine=from_id, **same_shop)),
        ~Exists(Arrival.objects.filter(wine=correction.source_id, **same_shop)),
        wine=from_id,
        arrived_at__gt=correction.created_at,
    ).update(wine=correction.source_id)
