"""Loads wines with their listings, and tells what the matcher has decided about them from what people have."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from dataclasses import dataclass
from datetime import timedelta

from django.contrib.admin.models import LogEntry

from pricing.models import IN_CATALOGUE, AnyOffer, Listing, Wine
from pricing.names.listed import MatchedBy

ONE_IMPORT = timedelta(minutes=5)  # a listing, and the wine that is made of it, are stored in one transaction
DECIDED = (MatchedBy.PERSON, MatchedBy.WINE_ID)


@dataclass(frozen=True)
class StoredWine:
    """A wine with its listings, the oldest first.

    `is_edited`: an operator has saved it in the admin. `is_sent_by_id`: a merchant sends prices for its ID.
    """

    wine: Wine
    listings: list[Listing]
    is_edited: bool
    is_sent_by_id: bool

    @property
    def automatic(self) -> list[Listing]:
        """Returns the listings that neither an operator nor their merchant has given to the wine."""
        return [listing for listing in self.listings if listing.matched_by not in DECIDED]

    @property
    def is_left_to_matcher(self) -> bool:
        """Returns whether it was made of a listing, and no person has had a say about it or its listings."""
        is_decided = self.is_edited or self.is_sent_by_id or self.automatic != self.listings
        return self.founder is not None and not is_decided

    @property
    def founder(self) -> Listing | None:
        """Returns the listing that the wine was made of, if it still has it."""
        ages = ((self.wine.created_at - listing.created_at, listing) for listing in self.automatic)
        return next((listing for age, listing in ages if timedelta(0) <= age < ONE_IMPORT), None)


def load_stored_wines(wine_ids: Collection[str]) -> list[StoredWine]:
    """Leaves out the wines that are no longer in the catalogue: 4 queries."""
    listings = defaultdict(list)
    for listing in Listing.objects.filter(wine__pk__any_of=wine_ids).select_related("merchant").order_by("pk"):
        listings[listing.wine_id].append(listing)
    entries = LogEntry.objects.filter(content_type__app_label="pricing", content_type__model="wine")
    edited = set(entries.filter(object_id__in=wine_ids).order_by().values_list("object_id", flat=True))
    wines = Wine.objects.filter(IN_CATALOGUE, pk__any_of=wine_ids).order_by("pk")
    offers = AnyOffer.objects.filter(wine__pk__any_of=wine_ids).values_list("wine", "merchant")
    listed = {(listing.wine_id, listing.merchant_id) for of_wine in listings.values() for listing in of_wine}
    sent_by_id = {wine_id for wine_id, _ in set(offers) - listed}
    return [StoredWine(wine, listings[wine.pk], wine.pk in edited, wine.pk in sent_by_id) for wine in wines]
