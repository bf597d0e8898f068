"""Keeps a merchant's price without tax apart from its price with tax for the same wine."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from pricing.constants import TAX_EXCLUDED
from pricing.models import Listing, Merchant
from pricing.terms import Basis, Terms


def separate_untaxed(merchant: Merchant, listings: Collection[Listing]) -> list[int]:
    """Gives listings without tax the basis EX_VAT, in memory, if the merchant lists their wine with tax too.

    Otherwise the lower price would hide the one that people pay. Returns the stored listings that have to follow.
    """
    wine_ids = {each.wine_id for each in listings if each.wine_id and each.tax}
    if not wine_ids:
        return []
    stored = Listing.objects.filter(merchant=merchant, wine__pk__any_of=wine_ids)
    ids = {each.pk for each in listings}
    others = [each for each in stored.only("wine", "terms", "tax") if each.pk not in ids]
    taxed = {(each.wine_id, each.terms) for each in (*listings, *others) if each.tax != TAX_EXCLUDED}

    def hides_a_price(listing: Listing) -> bool:
        is_untaxed = listing.tax == TAX_EXCLUDED and not Terms.parse(listing.terms).basis
        return is_untaxed and listing.wine_id in wine_ids and (listing.wine_id, listing.terms) in taxed

    for listing in filter(hides_a_price, listings):
        listing.terms = replace(Terms.parse(listing.terms), basis=Basis.EX_VAT).key
    return [each.pk for each in filter(hides_a_price, others)]


def record_with_next_file(listing_ids: Collection[int]) -> None:
    if listing_ids:
        unlocked = Listing.objects.filter(pk__in=listing_ids).select_for_update(skip_locked=True)
        Listing.objects.filter(pk__in=list(unlocked.values_list("pk", flat=True))).update(price_digest=None)
