"""Suggests wines to an operator who matches a listing by hand."""

from pricing.listings.state import listing_details
from pricing.models import IN_CATALOGUE, Listing, Wine
from pricing.models.fields import Shared
from pricing.names.details import comparable
from pricing.names.matching import find_mismatch

MAX_RANKED = 50  # wines that share the most words with a listing, from which the best are chosen


def suggest_wines(listing: Listing, *, limit: int = 5) -> list[Wine]:
    """Returns wines of the listing's vintage and size that share words with it, most likely first: 1 query."""
    listed = listing_details(listing)
    words = set(listed.name.split())
    wines = Wine.objects.filter(IN_CATALOGUE, words__overlap=sorted(words))
    if listed.vintage:
        wines = wines.filter(vintage=listed.vintage.year)
    if listed.packing:
        wines = wines.filter(size_ml=listed.packing.size_ml)
    nearest = wines.annotate(shared=Shared("words", sorted(words))).order_by("-shared", "pk")[:MAX_RANKED]

    def rank(wine: Wine) -> tuple[int, int, int]:
        return -len(words & set(comparable(wine.name).split())), -len(words & set(wine.words)), len(wine.words)

    fitting: list[Wine] = [wine for wine in nearest if find_mismatch(listed, wine) is None]
    return sorted(fitting, key=rank)[:limit]
