"""Gives stored listings and their prices the terms that their titles state, such as “in bond”."""

from __future__ import annotations

from collections.abc import Sequence

from pricing.history import moved_prices
from pricing.listings import state
from pricing.models import AnyOffer, HeldPrice, Listing, Wine
from pricing.names.listed import with_terms_of_title
from pricing.terms import PLAIN


def give_terms_of_titles(wine: Wine, listings: Sequence[Listing]) -> None:
    """Gives a locked wine's listings the terms in their titles, and their shops' offers and history too."""
    for listing in listings:
        listed = with_terms_of_title(state.listing_details(listing))
        listing.terms, listing.tax = listed.terms.key, listed.tax
    state.save(listings)
    for merchant_id in {listing.merchant_id for listing in listings}:
        _give_terms(wine, [listing for listing in listings if listing.merchant_id == merchant_id])


def _give_terms(wine: Wine, listings: Sequence[Listing]) -> None:
    """Gives a shop's plain offer, held prices and history the terms of its listings.

    If those differ, the cheapest listing's count, since the prices were those of the cheapest.
    """
    listing = min(listings, key=lambda each: (each.price is None, each.price))
    merchant, terms = listing.merchant, listing.terms
    plain = AnyOffer.objects.filter(wine=wine, merchant=merchant, terms=PLAIN)
    if terms == PLAIN:
        if listing.tax:
            plain.update(tax=listing.tax)
        return
    events = [
        each for each in moved_prices.find_events(wine.pk) if (each.merchant_id, each.terms) == (merchant.pk, PLAIN)
    ]
    moved_prices.set_terms([each.event_id for each in events], wine_id=wine.pk, terms=terms)
    HeldPrice.objects.filter(wine=wine, merchant=merchant, terms=PLAIN).update(terms=terms, tax=listing.tax)
    # An import may have been here first, and published the offer on its terms.
    if not AnyOffer.objects.filter(wine=wine, merchant=merchant, terms=terms).exists():
        plain.update(terms=terms, tax=listing.tax)
    plain.delete()
